//! The providers that the console offers for a kind, and the fields of each one's form.

use crate::key::{Key, ValueType};

/// A provider that the console offers.
#[derive(Debug)]
pub struct Preset {
    /// Identifies the preset, and is the suggested name of the connector.
    pub id: &'static str,
    /// The provider's name.
    pub title: &'static str,
    /// One sentence about the provider.
    pub summary: &'static str,
    /// The value of the key `provider`, or empty.
    pub provider: &'static str,
    /// The fields at the top of the form. The kind's required keys are there in any case.
    pub(crate) fields: &'static [PresetField],
}

/// A key that a preset shows at the top of its form, and what the preset changes about it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PresetField {
    pub(crate) key: &'static str,
    label: Option<&'static str>,
    help: Option<&'static str>,
    choices: Option<&'static [(&'static str, &'static str)]>,
    is_required: bool,
}

/// A field of a preset's form.
#[derive(Debug, Clone, Copy)]
pub struct FormField {
    /// The key, with the preset's own label, help and choices.
    pub key: Key,
    /// Whether the user must fill it in.
    pub is_required: bool,
    /// Whether most users leave it empty.
    pub is_advanced: bool,
}

impl Preset {
    pub(crate) const fn new(id: &'static str, title: &'static str, summary: &'static str) -> Self {
        Self {
            id,
            title,
            summary,
            provider: "",
            fields: &[],
        }
    }

    pub(crate) const fn provider(mut self, provider: &'static str) -> Self {
        self.provider = provider;
        self
    }

    pub(crate) const fn fields(mut self, fields: &'static [PresetField]) -> Self {
        self.fields = fields;
        self
    }

    /// The form for a kind with these keys: the listed fields, and then the other keys that a stored
    /// connector can have. A table of secrets has no field.
    #[must_use]
    pub fn form(&self, keys: &[Key]) -> Vec<FormField> {
        let listed = self.fields.iter().filter_map(|field| {
            let key = keys.iter().find(|key| key.name == field.key)?;
            Some(field.apply_to(*key))
        });
        let others = keys.iter().filter(|key| {
            let is_listed = self.fields.iter().any(|field| field.key == key.name);
            let has_field = key.is_storable() && key.value_type != ValueType::SecretTable;
            has_field && !is_listed && !key.is_preset_only
        });
        let others = others.map(|key| FormField {
            key: *key,
            is_required: needs_input(key),
            is_advanced: !needs_input(key),
        });
        listed.chain(others).collect()
    }
}

fn needs_input(key: &Key) -> bool {
    key.is_required_if_stored() && key.generator.is_none()
}

/// Shows a key as it is declared.
pub(crate) const fn field(key: &'static str) -> PresetField {
    PresetField {
        key,
        label: None,
        help: None,
        choices: None,
        is_required: false,
    }
}

impl PresetField {
    pub(crate) const fn label(mut self, label: &'static str) -> Self {
        self.label = Some(label);
        self
    }

    pub(crate) const fn help(mut self, help: &'static str) -> Self {
        self.help = Some(help);
        self
    }

    pub(crate) const fn choices(mut self, all: &'static [(&'static str, &'static str)]) -> Self {
        self.choices = Some(all);
        self
    }

    pub(crate) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    fn apply_to(&self, key: Key) -> FormField {
        FormField {
            key: Key {
                label: self.label.unwrap_or(key.label),
                help: self.help.unwrap_or(key.help),
                choices: self.choices.unwrap_or(key.choices),
                ..key
            },
            is_required: self.is_required || needs_input(&key),
            is_advanced: false,
        }
    }
}
