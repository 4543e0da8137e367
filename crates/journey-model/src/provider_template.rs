//! The `variables` of a template that a provider stores, such as an approved WhatsApp template.
//!
//! Each variable becomes a field of its variant, so it is checked and rendered like any other.

use journey_types::sms::{TEMPLATE_ID, VARIABLE_PREFIX};

use crate::fields::Fields;
use crate::reading::Reader;
use crate::yaml::{Entry, Node};

/// Takes `variables` from a variant. Returns the field name and the template of each variable.
pub(crate) fn read_variables<'n>(
    reader: &mut Reader<'_, '_>,
    variant: &mut Fields<'n>,
    templates: &[&Entry],
) -> Vec<(String, &'n Node)> {
    let Some(Entry { key, value }) = variant.take_entry("variables") else {
        return Vec::new();
    };
    if templates.iter().all(|it| it.key.text != TEMPLATE_ID) {
        let message = "`variables` fill a provider's template, and require `template_id`";
        let advice = "add `template_id`, or write the values into `body`";
        reader.problems.error(key.span.clone(), message, advice);
    }
    let variables = Fields::of(value, "`variables`", reader.problems).map(Fields::rest);
    let field = |it: &'n Entry| (format!("{VARIABLE_PREFIX}{}", it.key.text), &it.value);
    variables.into_iter().flatten().map(field).collect()
}
