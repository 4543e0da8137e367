//! Schemas: what a workspace declares about its events and traits.
//!
//! Schemas are optional: undeclared events and traits pass unchanged. Declared values are converted
//! to their type or rejected. A declared event with an undeclared property is rejected.

mod conform;
pub(crate) mod read;

use std::collections::{BTreeMap, BTreeSet};

use journey_expression::{PropertyType, ZONE_TRAITS};
use journey_types::{EventName, SchemaId, Value, find_trait};

use crate::document::canonical::map;

pub use conform::SchemaViolation;
pub(crate) use conform::{as_declared, fits};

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

pub(crate) fn is_built_in_trait(name: &str) -> bool {
    BUILT_IN_TRAITS.contains(&name) || ZONE_TRAITS.contains(&name)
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
        find_trait(&self.traits, name).copied().or_else(built_in)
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
