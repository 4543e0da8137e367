//! Defines the settings of a kind together with their keys, and reads them from TOML.
//!
//! The Rust type of a field gives its key the type, and decides whether the key is secret, is
//! required, or names a file.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;

use serde::de::DeserializeOwned;
use toml::Table;

use crate::error::EndpointError;
use crate::key::{Key, Requirement, ValueType};
use crate::secrets::{HiddenText, secret_of_file, secret_of_text};
use crate::signature::{Secret, SignatureScheme};

/// Defines a struct and its [`KeyGroup`]. Each field is `name: Type = Key`, or `name: Type` for
/// another group.
macro_rules! settings {
    (
        $(#[$attribute:meta])*
        $visibility:vis struct $name:ident {
            $($(#[$field_attribute:meta])* $field_visibility:vis $field:ident: $type:ty $(= $key:expr)?,)*
        }
    ) => {
        $(#[$attribute])*
        #[derive(Debug, PartialEq)]
        $visibility struct $name {
            $($(#[$field_attribute])* $field_visibility $field: $type,)*
        }

        impl $crate::settings::KeyGroup for $name {
            fn keys() -> Vec<$crate::key::Key> {
                [$(settings!(@keys $type $(, $key)?)),*].concat()
            }

            fn read(table: &toml::Table) -> Result<Self, String> {
                Ok(Self { $($field: settings!(@read table, $type $(, $key)?)?,)* })
            }
        }
    };
    (@keys $type:ty) => { <$type as $crate::settings::KeyGroup>::keys() };
    (@keys $type:ty, $key:expr) => { vec![$crate::settings::key_of_field::<$type>($key)] };
    (@read $table:ident, $type:ty) => { <$type as $crate::settings::KeyGroup>::read($table) };
    (@read $table:ident, $type:ty, $key:expr) => {
        <$type as $crate::settings::Field>::read(&$key, $table)
    };
}
pub(crate) use settings;

/// A struct that [`settings!`] has defined.
pub(crate) trait KeyGroup: Sized {
    fn keys() -> Vec<Key>;

    /// Reads the group's keys from a connector's table, and ignores all others.
    fn read(table: &Table) -> Result<Self, String>;
}

/// The type of a field that has one key.
pub(crate) trait Field: Sized {
    const TYPE: ValueType;
    const IS_OPTIONAL: bool = false;

    fn read(key: &Key, table: &Table) -> Result<Self, String>;
}

/// A field type that serde reads. Implement it for a kind's own enum or table.
pub(crate) trait PlainValue: DeserializeOwned {
    const TYPE: ValueType = ValueType::Text;
}

impl PlainValue for String {}

impl PlainValue for SignatureScheme {}

impl PlainValue for bool {
    const TYPE: ValueType = ValueType::Boolean;
}

impl PlainValue for HiddenText {
    const TYPE: ValueType = ValueType::Secret;
}

impl PlainValue for PathBuf {
    const TYPE: ValueType = ValueType::Path;
}

impl PlainValue for SocketAddr {
    const TYPE: ValueType = ValueType::Address;
}

impl PlainValue for Table {
    const TYPE: ValueType = ValueType::Toml;
}

impl<T: PlainValue> Field for T {
    const TYPE: ValueType = <T as PlainValue>::TYPE;

    fn read(key: &Key, table: &Table) -> Result<Self, String> {
        if <T as PlainValue>::TYPE == ValueType::Text {
            // For an enum, the error of `toml` would not quote a value of another type.
            value_at::<String>(key.name, table)?;
        }
        match (value_at(key.name, table)?, key.default) {
            (Some(value), _) => Ok(value),
            (None, Some(default)) => {
                let value = default
                    .parse::<toml::Value>()
                    .map_err(|error| describe(key.name, &error))?;
                deserialize(key.name, value)
            }
            (None, None) => Err(format!("missing field `{}`", key.name)),
        }
    }
}

impl<T: Field> Field for Option<T> {
    const TYPE: ValueType = T::TYPE;
    const IS_OPTIONAL: bool = true;

    fn read(key: &Key, table: &Table) -> Result<Self, String> {
        is_set(key, table).then(|| T::read(key, table)).transpose()
    }
}

/// An optional section, such as `oauth`.
impl<G: KeyGroup> KeyGroup for Option<G> {
    fn keys() -> Vec<Key> {
        let mut keys = G::keys();
        for key in &mut keys {
            if key.requirement == Requirement::Always {
                key.requirement = Requirement::InSection;
            }
        }
        keys
    }

    fn read(table: &Table) -> Result<Self, String> {
        let is_used = G::keys().iter().any(|key| is_set(key, table));
        is_used.then(|| G::read(table)).transpose()
    }
}

/// A secret that is given as text or in a file.
///
/// A missing secret is reported only by [`Self::load`], because the configuration file is parsed
/// before the environment adds its keys.
#[derive(Debug, PartialEq)]
pub(crate) struct SecretValue {
    key: &'static str,
    file_key: &'static str,
    text: Option<HiddenText>,
    file: Option<PathBuf>,
}

impl Field for SecretValue {
    const TYPE: ValueType = ValueType::Secret;

    fn read(key: &Key, table: &Table) -> Result<Self, String> {
        Ok(Self {
            key: key.name,
            file_key: key.file.map_or(key.name, |file| file.name),
            text: value_at(key.name, table)?,
            file: file_value(key, table)?,
        })
    }
}

impl SecretValue {
    /// The key that has set the secret. If none has, it is the key of the file.
    pub(crate) const fn key(&self) -> &'static str {
        if self.text.is_some() {
            self.key
        } else {
            self.file_key
        }
    }

    /// Returns the secret, and reads its file if it has one.
    pub(crate) fn load(&self) -> Result<Secret, EndpointError> {
        let secret = match (&self.file, &self.text) {
            (Some(path), None) => secret_of_file(path),
            (None, Some(text)) => secret_of_text(text.reveal()),
            (Some(_), Some(_)) => Err(format!("`{}` is also set; set only one", self.file_key)),
            (None, None) => Err("is required".to_owned()),
        };
        secret.map_err(|reason| EndpointError::setting(self.key(), reason))
    }
}

/// Secrets by name, each given as text or in a file.
#[derive(Debug, PartialEq)]
pub(crate) struct SecretTable {
    pub(crate) texts: BTreeMap<String, HiddenText>,
    pub(crate) files: BTreeMap<String, PathBuf>,
}

impl Field for SecretTable {
    const TYPE: ValueType = ValueType::SecretTable;
    const IS_OPTIONAL: bool = true;

    fn read(key: &Key, table: &Table) -> Result<Self, String> {
        Ok(Self {
            texts: value_at(key.name, table)?.unwrap_or_default(),
            files: file_value(key, table)?.unwrap_or_default(),
        })
    }
}

/// Completes a key with what the type of its field implies.
pub(crate) const fn key_of_field<F: Field>(key: Key) -> Key {
    let mut key = key.of_type(F::TYPE);
    if !F::IS_OPTIONAL && key.default.is_none() {
        key.requirement = Requirement::Always;
    }
    key
}

fn find<'t>(name: &str, table: &'t Table) -> Option<&'t toml::Value> {
    match name.split_once('.') {
        Some((section, name)) => table.get(section)?.get(name),
        None => table.get(name),
    }
}

fn is_set(key: &Key, table: &Table) -> bool {
    key.configured_names()
        .chain([key.name])
        .any(|name| find(name, table).is_some())
}

fn value_at<T: DeserializeOwned>(name: &str, table: &Table) -> Result<Option<T>, String> {
    let value = find(name, table).cloned();
    value.map(|value| deserialize(name, value)).transpose()
}

fn file_value<T: DeserializeOwned>(key: &Key, table: &Table) -> Result<Option<T>, String> {
    key.file.map_or(Ok(None), |file| value_at(file.name, table))
}

fn deserialize<T: DeserializeOwned>(name: &str, value: toml::Value) -> Result<T, String> {
    value.try_into().map_err(|error| describe(name, &error))
}

fn describe(name: &str, error: &toml::de::Error) -> String {
    let reason = error.to_string().trim_end().replace('\n', " ");
    format!("{reason} in `{name}`")
}
