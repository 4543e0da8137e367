//! The types that schemas declare for properties and traits.

use std::fmt;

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
    /// A date or a time, in any form that [`TimeValue`](crate::time_value::TimeValue) reads.
    Time,
    /// A list of any values.
    List,
    /// A map of any values.
    Map,
}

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
