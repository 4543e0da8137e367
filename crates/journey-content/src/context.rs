//! The variables of a message that depend on its content: the brand and the locale.

use std::sync::Arc;

use journey_expression::{EvaluationError, Scope};
use journey_types::{Channel, Value};
use minijinja::value::Value as TemplateValue;

use crate::brand::{BRAND, Brand};
use crate::language::{TextLanguages, is_same_language};
use crate::locale_filters::LOCALE;
use crate::values::{Reads, context};
use crate::{Content, Variant};

impl Content {
    /// Whether a template reads `brand`.
    pub fn reads_brand(&self) -> bool {
        self.templates.reads.values().any(|reads| reads.brand)
    }

    /// A field of `brand` that a template prints without a test or default, and that none of these
    /// brands has.
    pub fn missing_brand_field(&self, brands: &[&Brand]) -> Option<&'static str> {
        let is_set = |name: &str| {
            let mut fields = brands.iter().flat_map(|brand| brand.template_fields());
            fields.any(|(field, value)| field == name && value.is_some())
        };
        let printed = (self.templates.reads.values()).flat_map(|reads| &reads.bare_brand_fields);
        printed.copied().find(|name| !is_set(name))
    }

    /// The content as it renders in a workspace with this brand.
    #[must_use]
    pub fn with_brand(&self, brand: &Brand) -> Self {
        Self {
            brand: Some(Arc::new(brand.clone())),
            ..self.clone()
        }
    }

    pub(crate) fn context(
        &self,
        variant: &Variant,
        reads: &Reads,
        scope: &Scope<'_>,
        is_html: bool,
    ) -> Result<TemplateValue, EvaluationError> {
        let locale = locale_of(variant, reads, scope);
        let mut own = Vec::from_iter(locale.map(|locale| (LOCALE, TemplateValue::from(locale))));
        if reads.brand {
            // As for a trait, `~` would render null as a word.
            let unset = TemplateValue::from(reads.joins.then_some(""));
            let no_brand = Brand::default();
            let brand = self.brand.as_deref().unwrap_or(&no_brand);
            own.push((BRAND, brand.template_value(&unset)));
        }
        context(reads, scope, is_html, own)
    }

    /// The locale of the dates, numbers and footer of the channel's variant at `position`.
    pub(crate) fn locale_at<'l>(
        &'l self,
        channel: &Channel,
        position: usize,
        scope: &Scope<'l>,
    ) -> Option<&'l str> {
        let variant = self.variants.get(channel)?.get(position)?;
        let reads = self.templates.reads.get(&(channel.clone(), position))?;
        locale_of(variant, reads, scope)
    }
}

fn locale_of<'l>(variant: &'l Variant, reads: &Reads, scope: &Scope<'l>) -> Option<&'l str> {
    let customer = scope.customer.traits.get("locale").and_then(Value::as_text);
    match &variant.locale {
        // The customer's region applies, unless the customer names only the language.
        Some(own) => customer
            .filter(|customer| customer.contains(['-', '_']) && is_same_language(customer, own))
            .or(Some(own)),
        None => (reads.languages.get_or_init(|| TextLanguages::of(variant))).locale_for(customer),
    }
}
