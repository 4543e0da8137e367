//! Among the variants of her locale a customer gets the one for her stage and tone, else for her stage, else for
//! her tone, else the plain one.

use journey_types::{Channel, Value};

use super::Content;
use crate::care::field::CareField;
use crate::scope::Scope;

impl Content {
    /// Which variant of a channel a customer gets.
    #[must_use]
    pub fn position_for(&self, channel: &Channel, scope: &Scope<'_>) -> Option<usize> {
        let said = |name: &str| scope.customer.traits.get(name).and_then(Value::as_text);
        let locale = &self.choose(channel, said("locale"))?.variant.locale;
        let tone = || {
            said("tone").or_else(|| {
                (scope.derived.care(CareField::Active)? == &Value::Bool(true)).then_some("calm")
            })
        };
        let fitting = self
            .variants
            .get(channel)?
            .iter()
            .enumerate()
            .filter(|(_, it)| {
                it.locale == *locale
                    && (it.tone.is_none() || it.tone.as_deref() == tone())
                    && (it.stage.is_none() || it.stage.as_deref() == scope.customer.lifecycle)
            });
        fitting
            .max_by_key(|(_, it)| (it.stage.is_some(), it.tone.is_some()))
            .map(|(position, _)| position)
    }
}
