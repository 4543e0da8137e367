//! The meaning of a YAML value, with map keys in source order.

use journey_model::yaml::{Node, NodeValue};

/// A YAML value. Two maps are equal if they have the same entries in the same order.
#[derive(Debug, Clone, Default, PartialEq)]
pub enum Value {
    /// `null`.
    #[default]
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// An integer.
    Int(i64),
    /// Any other finite number.
    Float(f64),
    /// A string.
    Text(String),
    /// A sequence.
    List(Vec<Self>),
    /// A mapping with unique keys.
    Map(Vec<(String, Self)>),
}

impl Value {
    /// A map with these entries.
    #[must_use]
    pub fn map<const N: usize>(entries: [(&str, Self); N]) -> Self {
        Self::Map(entries.map(|(key, value)| (key.to_owned(), value)).into())
    }

    /// The value of a key, if this is a map that has the key.
    #[must_use]
    pub fn get(&self, key: &str) -> Option<&Self> {
        let entry = self.entries().iter().find(|(name, _)| name == key);
        entry.map(|(_, value)| value)
    }

    /// Like [`Self::get`], for changing the value.
    pub fn get_mut(&mut self, key: &str) -> Option<&mut Self> {
        let Self::Map(entries) = self else {
            return None;
        };
        let entry = entries.iter_mut().find(|(name, _)| name == key);
        entry.map(|(_, value)| value)
    }

    /// Sets a key. A new key is added last. A value that is not a map becomes an empty map first.
    pub fn set(&mut self, key: &str, value: Self) {
        self.set_before(key, value, &[]);
    }

    /// Like [`Self::set`], but a new key is added before the first of the `later` keys.
    pub fn set_before(&mut self, key: &str, value: Self, later: &[&str]) {
        if let Some(existing) = self.get_mut(key) {
            *existing = value;
        } else if let Self::Map(entries) = self {
            let is_later = |(name, _): &(String, Self)| later.contains(&name.as_str());
            let idx = entries.iter().position(is_later).unwrap_or(entries.len());
            entries.insert(idx, (key.to_owned(), value));
        } else {
            *self = Self::map([(key, value)]);
        }
    }

    /// Removes a key and returns its value.
    pub fn remove(&mut self, key: &str) -> Option<Self> {
        let Self::Map(entries) = self else {
            return None;
        };
        let idx = entries.iter().position(|(name, _)| name == key)?;
        Some(entries.remove(idx).1)
    }

    /// The string, if this is one.
    #[must_use]
    pub fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The items of a list. Empty for other values.
    #[must_use]
    pub fn items(&self) -> &[Self] {
        match self {
            Self::List(items) => items,
            _ => &[],
        }
    }

    /// Like [`Self::items`], for changing the items.
    pub fn items_mut(&mut self) -> &mut [Self] {
        match self {
            Self::List(items) => items,
            _ => &mut [],
        }
    }

    /// The entries of a map. Empty for other values.
    #[must_use]
    pub fn entries(&self) -> &[(String, Self)] {
        match self {
            Self::Map(entries) => entries,
            _ => &[],
        }
    }

    /// A string, number or boolean as a user would type it. Empty for other values.
    #[must_use]
    pub fn scalar_text(&self) -> String {
        match self {
            Self::Bool(flag) => flag.to_string(),
            Self::Int(number) => number.to_string(),
            Self::Float(number) => format!("{number:?}"),
            Self::Text(text) => text.clone(),
            Self::Null | Self::List(_) | Self::Map(_) => String::new(),
        }
    }

    /// The items of a list or the entries of a map. Items have no key.
    pub(crate) fn children(&self) -> Vec<(Option<&str>, &Self)> {
        let entries = self.entries().iter();
        let entries = entries.map(|(key, value)| (Some(key.as_str()), value));
        let items = self.items().iter().map(|item| (None, item));
        entries.chain(items).collect()
    }

    pub(crate) fn of_node(node: &Node) -> Self {
        match &node.value {
            NodeValue::Null | NodeValue::Refused => Self::Null,
            NodeValue::Bool(flag) => Self::Bool(*flag),
            NodeValue::Int(number) => Self::Int(*number),
            NodeValue::Double(number) => Self::Float(*number),
            NodeValue::Text(text) => Self::Text(text.clone()),
            NodeValue::List(items) => Self::List(items.iter().map(Self::of_node).collect()),
            NodeValue::Map(entries) => {
                let entries = entries.iter();
                let entries = entries.map(|it| (it.key.text.clone(), Self::of_node(&it.value)));
                Self::Map(entries.collect())
            }
        }
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Self::Bool(flag)
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<Vec<Self>> for Value {
    fn from(items: Vec<Self>) -> Self {
        Self::List(items)
    }
}
