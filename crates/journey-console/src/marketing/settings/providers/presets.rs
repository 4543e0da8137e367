//! Finds the providers that the console offers. The kinds of `journey-delivery` declare them.

use std::collections::BTreeMap;

use journey_delivery::{FormField, KINDS, Kind, Preset};

/// A preset with its kind.
#[derive(Clone, Copy)]
pub(super) struct ProviderPreset {
    pub(super) kind: &'static Kind,
    pub(super) preset: &'static Preset,
}

impl ProviderPreset {
    pub(super) fn all() -> impl Iterator<Item = Self> {
        KINDS.iter().flat_map(|&kind| {
            let presets = kind.presets.iter();
            presets.map(move |preset| Self { kind, preset })
        })
    }

    /// The preset whose form edits these settings.
    pub(super) fn of(settings: &BTreeMap<String, String>) -> Option<Self> {
        let value = |key: &str| settings.get(key).map_or("", String::as_str);
        // A configured connector reports its provider even if its kind has no such key.
        let has_provider = |candidate: &Self| {
            candidate.kind.presets.len() == 1 || candidate.preset.provider == value("provider")
        };
        Self::all()
            .find(|candidate| candidate.kind.name == value("kind") && has_provider(candidate))
    }

    pub(super) fn fields(self) -> Vec<FormField> {
        self.preset.form(&self.kind.keys())
    }
}

/// The presets for email, or all others.
pub(super) fn listed(is_email: bool) -> impl Iterator<Item = &'static Preset> {
    let kinds = KINDS.iter().filter(move |kind| kind.is_mail == is_email);
    kinds.flat_map(|kind| kind.presets)
}
