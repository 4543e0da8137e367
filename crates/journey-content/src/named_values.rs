//! Traits and event properties in templates, which are found by the same names as in expressions.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{find_trait, normalized_name};
use minijinja::value::{Enumerator, Object, Value};

use crate::tags::{TokenKind, tags};

/// A map that also finds a field by another spelling of its name.
pub(crate) struct NamedValues {
    pub(crate) fields: BTreeMap<String, Value>,
    pub(crate) are_traits: bool,
}

impl std::fmt::Debug for NamedValues {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.fields.fmt(formatter)
    }
}

impl Object for NamedValues {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        let name = key.as_str()?;
        let found = if self.are_traits {
            find_trait(&self.fields, name)
        } else {
            let exact = self.fields.get(name);
            exact.or_else(|| self.fields.get(&*normalized_name(name)))
        };
        found.cloned()
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(
            self.fields
                .keys()
                .map(|name| Value::from(name.as_str()))
                .collect(),
        )
    }
}

/// The traits that a template reads by a quoted name, as in `customer.traits["Loyalty Tier"]`.
pub(crate) fn quoted_traits(source: &str) -> Vec<String> {
    let mut names = Vec::new();
    for tag in tags(source) {
        for [root, _, map, open, name, close] in tag.tokens.array_windows() {
            let is_index =
                [root.text, map.text, open.text, close.text] == ["customer", "traits", "[", "]"];
            if is_index && name.kind == TokenKind::Literal {
                names.push(name.text.trim_matches(['"', '\'']).to_owned());
            }
        }
    }
    names
}
