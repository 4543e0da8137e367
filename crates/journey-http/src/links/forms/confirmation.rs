//! Prepares a form's confirmation email, and checks it before the form promises it.
//!
//! The result of the real send depends on the customer, so a response must not show it. This check
//! reports only a failure that every address would have. Like the real send, it does not see the
//! submitted values, which would let a stranger put text in an email to any address.

use std::collections::BTreeMap;

use journey_content::canonical_locale;
use journey_expression::{CustomerScope, Derived, NoHistory, Scope, resolve_zone};
use journey_model::{Catalog, SignupForm};
use journey_types::{CustomerId, Timestamp};

use super::signup::{LOCALE, Signup};

/// The values of the traits that the customer lacks: the visitor's language, and an empty text for
/// each trait without which the email would fail.
pub(super) fn default_traits(
    catalog: &Catalog,
    form: &SignupForm,
    signup: &Signup,
) -> BTreeMap<String, String> {
    let content = catalog
        .within(&form.workspace)
        .contents
        .get(&form.confirmation);
    let needs = content.map(|content| content.needs()).unwrap_or_default();
    let reads = needs.values().flat_map(|needs| &needs.traits);
    let names = reads.filter_map(|read| read.path.strip_prefix("customer.traits."));
    let blanks = names.map(|name| (name.to_owned(), String::new()));
    let locale = signup
        .traits
        .get(LOCALE)
        .and_then(|tag| canonical_locale(tag));
    blanks
        .chain(locale.map(|tag| (LOCALE.to_owned(), tag)))
        .collect()
}

/// Returns why the email cannot be sent to anybody, if that is known.
pub(super) fn problem(catalog: &Catalog, form: &SignupForm, now: Timestamp) -> Option<String> {
    let catalog = catalog.within(&form.workspace);
    let content = catalog.contents.get(&form.confirmation)?;
    let mut channels = content.variants.keys();
    let Some(channel) = channels.find(|channel| catalog.policies.is_email(channel)) else {
        return Some("the content has no email variant".to_owned());
    };
    // Only a turn has the values that such a content reads.
    if !content.is_reproducible() || content.depends_on_customer(channel) {
        return None;
    }
    let (id, traits) = (CustomerId::new("subscriber").ok()?, BTreeMap::new());
    let scope = Scope {
        event: None,
        entry: None,
        input: None,
        instance: None,
        vars: None,
        customer: CustomerScope {
            id: &id,
            traits: &traits,
            lifecycle: None,
            zone: resolve_zone(None, None, None),
        },
        history: &NoHistory,
        journeys: &NoHistory,
        derived: Derived::nothing(),
        now,
    };
    let error = content.render(channel, &scope).err()?;
    Some(error.reason)
}
