//! Schemas: what a workspace declares about its events and traits.
//!
//! Schemas are optional: undeclared events and traits pass unchanged. Declared values are converted
//! to their type or rejected. A declared event with an undeclared property is rejected.

mod conform;
pub(crate) mod read;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use journey_types::{EventName, SchemaId, Value};

use crate::calendar::ZONE_TRAITS;
use crate::canonical::map;

pub use conform::SchemaRefusal;
pub(crate) use conform::{as_declared, fits};

/// The type of a declared property or trait.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PropertyType {
    /// A whole number.
    Int,
    /// Any number.
    Double,
    /// Text.
    Text,
    /// True or false.
    Bool,
    /// A date or a time, in any form that [`TimeValue`](crate::TimeValue) reads.
    Time,
    /// A list of any values.
    List,
    /// A map of any values.
    Map,
}

/// One schema document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Schema {
    /// Its id.
    pub id: SchemaId,
    /// The declared events.
    pub events: BTreeMap<EventName, EventSchema>,
    /// The declared traits; empty: any trait passes.
    pub traits: BTreeMap<String, PropertyType>,
}

/// The declared properties of one event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventSchema {
    properties: BTreeMap<String, PropertyType>,
    names: BTreeSet<String>,
}

/// All schemas in effect together.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Schemas {
    events: BTreeMap<EventName, EventSchema>,
    /// The traits that a document declares.
    traits: BTreeMap<String, PropertyType>,
    /// The declared and the built-in traits.
    trait_names: BTreeSet<String>,
}

/// Text traits that need no declaration, beside the [`ZONE_TRAITS`].
const BUILT_IN_TRAITS: [&str; 4] = ["locale", "email", "phone", "preferred_channel"];

impl PropertyType {
    /// The scalar types by name. Columns of a map and global variables can have only these.
    pub const WORDS: [(&'static str, Self); 5] = [
        ("int", Self::Int),
        ("double", Self::Double),
        ("text", Self::Text),
        ("bool", Self::Bool),
        ("time", Self::Time),
    ];

    /// The types that a schema can declare, by name.
    pub const SCHEMA_WORDS: [(&'static str, Self); 7] = {
        let [int, double, text, boolean, time] = Self::WORDS;
        [
            int,
            double,
            text,
            boolean,
            time,
            ("list", Self::List),
            ("map", Self::Map),
        ]
    };

    /// The keyword in documents.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Int => "int",
            Self::Double => "double",
            Self::Text => "text",
            Self::Bool => "bool",
            Self::Time => "time",
            Self::List => "list",
            Self::Map => "map",
        }
    }
}

impl fmt::Display for PropertyType {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.word())
    }
}

impl EventSchema {
    /// An event with these properties and no others.
    #[must_use]
    pub fn new(properties: BTreeMap<String, PropertyType>) -> Self {
        let names = properties.keys().cloned().collect();
        Self { properties, names }
    }

    /// The properties by name.
    #[must_use]
    pub const fn properties(&self) -> &BTreeMap<String, PropertyType> {
        &self.properties
    }

    /// The names of the properties.
    pub(crate) const fn names(&self) -> &BTreeSet<String> {
        &self.names
    }
}

impl Schemas {
    /// Adds a document. If declarations conflict, the later one wins.
    pub fn add(&mut self, schema: &Schema) {
        self.events.extend(schema.events.clone());
        self.traits.extend(schema.traits.clone());
        if !self.traits.is_empty() {
            let built_in = BUILT_IN_TRAITS.iter().chain(&ZONE_TRAITS);
            self.trait_names
                .extend(built_in.map(|name| (*name).to_owned()));
            self.trait_names.extend(self.traits.keys().cloned());
        }
    }

    /// The schema of an event, or `None` if the event is undeclared.
    #[must_use]
    pub fn event(&self, name: &EventName) -> Option<&EventSchema> {
        self.events.get(name)
    }

    /// The declared events.
    #[must_use]
    pub const fn events(&self) -> &BTreeMap<EventName, EventSchema> {
        &self.events
    }

    /// The declared traits.
    #[must_use]
    pub const fn traits(&self) -> &BTreeMap<String, PropertyType> {
        &self.traits
    }

    /// The type of a declared trait.
    #[must_use]
    pub fn trait_type(&self, name: &str) -> Option<PropertyType> {
        let built_in = || {
            self.trait_names
                .contains(name)
                .then_some(PropertyType::Text)
        };
        self.traits.get(name).copied().or_else(built_in)
    }

    /// The declared traits, `None` where any trait passes.
    pub(crate) fn trait_names(&self) -> Option<&BTreeSet<String>> {
        (!self.trait_names.is_empty()).then_some(&self.trait_names)
    }
}

/// The canonical form: types by event and property.
pub(crate) fn canonical(schema: &Schema) -> Value {
    let types = |types: &BTreeMap<String, PropertyType>| {
        let typed =
            |(name, kind): (&String, &PropertyType)| (name.clone(), Value::text(kind.word()));
        Value::Map(types.iter().map(typed).collect())
    };
    let events = schema
        .events
        .iter()
        .map(|(name, event)| (name.to_string(), types(event.properties())))
        .collect();
    map([
        ("schema", Value::text(schema.id.as_str())),
        ("events", Value::Map(events)),
        ("traits", types(&schema.traits)),
    ])
}

#[cfg(test)]
mod tests;
