//! Applies events and `update` steps to the traits.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_expression::ZONE_TRAITS;
use journey_model::IdentityRules;
use journey_types::{
    ANONYMOUS_ID, CustomerEvent, DEFAULT_TRAITS, IDENTIFY, PLACEHOLDER_ID, Timestamp, Value,
    trait_key,
};

use super::fact::ProfileFact;
use super::{ALSO_KNOWN_AS, DEFAULT_TRAIT_SET_AT, Profile};
use crate::kernel::limits::IDENTIFIERS_MAX;
use crate::kernel::{OWN_SOURCE, Recorder};

/// Writes a customer's traits.
pub(crate) struct TraitHandler<'t> {
    pub(in crate::profile) identity_rules: &'t IdentityRules,
    pub(in crate::profile) stamp: Timestamp,
    pub(in crate::profile) recorder: Recorder<'t>,
}

impl TraitHandler<'_> {
    fn profile(&self) -> &Profile {
        &self.recorder.state().profile
    }

    /// Traits of stored format 1 have no timestamp. They get the stamp of the customer's previous
    /// turn.
    pub(crate) fn date_traits(&mut self) {
        let profile = self.profile();
        if profile.has_undated() {
            let is_undated = |name: &&String| !profile.set_at.contains_key(*name);
            let names = profile.traits.keys().filter(is_undated).cloned().collect();
            let set_at = self.recorder.state().stamp;
            self.recorder
                .record(ProfileFact::TraitsSetAgain { names, set_at });
        }
    }

    /// Returns the event without its default traits. With `may_set`, sets those that neither the
    /// customer nor the event has. A default `email` also replaces an earlier default.
    pub(crate) fn apply_default_traits(
        &mut self,
        event: &Arc<CustomerEvent>,
        may_set: bool,
    ) -> Arc<CustomerEvent> {
        let Some(defaults) = event.properties.get(DEFAULT_TRAITS) else {
            return Arc::clone(event);
        };
        let is_identify = event.name.as_str() == IDENTIFY;
        for (name, synonyms) in [("timezone", &ZONE_TRAITS[..]), ("locale", &["locale"][..])] {
            let is_known = synonyms.iter().any(|it| {
                self.profile().traits.contains_key(*it)
                    || (is_identify && event.properties.contains_key(*it))
            });
            if let Some(value) = defaults.field(name).filter(|_| may_set && !is_known) {
                self.write_traits([(&name.to_owned(), value)], DEFAULT_TRAIT_SET_AT);
            }
        }
        let email = defaults
            .field("email")
            .filter(|email| email.as_text().is_some());
        if let Some(email) = email.filter(|_| may_set) {
            self.write_traits([(&"email".to_owned(), email)], DEFAULT_TRAIT_SET_AT);
        }
        let mut event = CustomerEvent::clone(event);
        event.properties.remove(DEFAULT_TRAITS);
        Arc::new(event)
    }

    /// `identify` merges its properties into the traits; null deletes. A trait that was set later
    /// than the event occurred stays as it is.
    ///
    /// An identifier that `identify` or `alias` names but does not merge is stored as a trait.
    pub(crate) fn merge_identified(&mut self, event: &CustomerEvent) {
        if event.name.as_str() == IDENTIFY {
            let traits = event
                .properties
                .iter()
                .filter(|(name, _)| *name != ANONYMOUS_ID && *name != PLACEHOLDER_ID);
            self.write_traits(traits, event.occurred_at.min(self.stamp));
            self.record_source(event);
        }
        if let Some(other) = self.identity_rules.merge_candidate(event) {
            self.record_candidate(&other);
        }
    }

    /// Records the source of an event's traits. That uses space, so external sources are recorded
    /// only with an identity document.
    fn record_source(&mut self, event: &CustomerEvent) {
        let is_asked = !self.identity_rules.is_empty() || event.source.as_str() == OWN_SOURCE;
        if !is_asked {
            return;
        }
        let profile = self.profile();
        let is_new = |(name, value): &(&String, &Value)| {
            profile.traits.get(*name) == Some(value) && !profile.sources.contains_key(*name)
        };
        let names: Vec<String> = event
            .properties
            .iter()
            .filter(is_new)
            .map(|(name, _)| name.clone())
            .collect();
        if !names.is_empty() {
            self.recorder.record(ProfileFact::TraitsSourceSet {
                names,
                source: event.source.clone(),
            });
        }
    }

    /// Remembers an identifier that may be this person's.
    pub(crate) fn record_candidate(&mut self, identifier: &str) {
        let (mut known, other) = (self.profile().also_known_as(), Value::text(identifier));
        if !known.contains(&other) && known.len() < IDENTIFIERS_MAX {
            known.push(other);
            self.write_trait(ALSO_KNOWN_AS, &Value::List(known));
        }
    }

    /// Writes a trait now; null removes it.
    pub(crate) fn write_trait(&mut self, name: &str, value: &Value) {
        self.write_traits([(&name.to_owned(), value)], self.stamp);
    }

    /// Writes traits as of `set_at`, except those that were set later. Null removes a trait.
    ///
    /// A trait keeps the spelling in which it arrives. When another spelling arrives, it moves to
    /// its standard name. Spellings that arrive together are separate traits.
    fn write_traits<'v>(
        &mut self,
        traits: impl IntoIterator<Item = (&'v String, &'v Value)>,
        set_at: Timestamp,
    ) {
        let traits: BTreeMap<&String, &Value> = traits.into_iter().collect();
        let others = self.profile().other_spellings(&traits);
        let mut writes = Vec::with_capacity(traits.len());
        for (&name, &value) in &traits {
            let (key, profile) = (trait_key(name), self.profile());
            let spellings = || others.get(&*key).into_iter().flatten();
            let is_newer = |name: &String| profile.last_set(name, self.stamp) > Some(set_at);
            if is_newer(name) || spellings().any(is_newer) {
                continue;
            }
            let is_stored = |name: &&String| profile.traits.contains_key(*name);
            let moves = spellings().any(|other| is_stored(&other));
            let target = if moves { key.to_string() } else { name.clone() };
            let replaced = spellings()
                .chain([name])
                .filter(|other| is_stored(other) && **other != target);
            writes.extend(replaced.map(|other| (other.clone(), &Value::Null)));
            writes.push((target, value));
        }
        self.record_writes(&writes, set_at);
    }

    fn record_writes(&mut self, writes: &[(String, &Value)], set_at: Timestamp) {
        let mut unchanged = Vec::new();
        for &(ref name, value) in writes {
            let profile = self.profile();
            let last_set = profile.last_set(name, self.stamp);
            let value = Some(value).filter(|value| **value != Value::Null);
            if profile.traits.get(name) != value {
                self.recorder.record(ProfileFact::TraitChanged {
                    name: name.clone(),
                    value: value.cloned(),
                    set_at: Some(set_at),
                });
            } else if last_set != Some(set_at) {
                unchanged.push(name.clone());
            }
        }
        if !unchanged.is_empty() {
            self.recorder.record(ProfileFact::TraitsSetAgain {
                names: unchanged,
                set_at,
            });
        }
    }
}
