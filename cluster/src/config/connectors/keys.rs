//! Parses `[connectors.<name>]`: the keys of every connector here, and the others by their kind.
//!
//! `kind` can be the last key, so the keys of a kind are collected first. A key that no kind has is
//! rejected at once, which gives the error its line.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;

use journey_delivery::{KINDS, Kind, LostAnswer};
use journey_types::WorkspaceId;
use serde::de::{Error, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use toml::Table;

use super::{BreakerConfig, ConnectorConfig, ConnectorRate, RetryConfig};
use crate::config::Millis;
use crate::config::stream::StreamWebhookConfig;

const CONCURRENCY_DEFAULT: u32 = 16;

#[derive(Default)]
struct ConnectorKeys {
    kind: Option<KindName>,
    channels: Option<BTreeSet<String>>,
    workspace: Option<String>,
    timeout: Option<Millis>,
    concurrency: Option<u32>,
    rate: Option<ConnectorRate>,
    ca_file: Option<PathBuf>,
    lost_answer: LostAnswer,
    retry: RetryConfig,
    breaker: BreakerConfig,
    stream: Option<StreamWebhookConfig>,
    of_kind: Table,
}

/// The value of the key `kind`.
#[derive(Clone, Copy)]
struct KindName(&'static Kind);

/// A key that every connector or some kind has.
struct KnownKey(&'static str);

impl<'de> Deserialize<'de> for ConnectorConfig {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ConnectorKeys::default())
    }
}

impl<'de> Visitor<'de> for ConnectorKeys {
    type Value = ConnectorConfig;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a table of its keys")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<ConnectorConfig, A::Error> {
        while let Some(KnownKey(key)) = map.next_key()? {
            match key {
                "kind" => self.kind = Some(map.next_value()?),
                "channels" => self.channels = Some(map.next_value()?),
                "workspace" => self.workspace = Some(map.next_value()?),
                "timeout" => self.timeout = Some(map.next_value()?),
                "concurrency" => self.concurrency = Some(map.next_value()?),
                "rate" => self.rate = Some(map.next_value()?),
                "ca-file" => self.ca_file = Some(map.next_value()?),
                "lost-answer" => self.lost_answer = map.next_value()?,
                "retry" => self.retry = map.next_value()?,
                "breaker" => self.breaker = map.next_value()?,
                "stream" => self.stream = Some(map.next_value()?),
                _ => drop(self.of_kind.insert(key.to_owned(), map.next_value()?)),
            }
        }
        let KindName(kind) = self.kind.ok_or_else(|| A::Error::missing_field("kind"))?;
        self.into_config(kind).map_err(A::Error::custom)
    }
}

impl ConnectorKeys {
    fn into_config(self, kind: &'static Kind) -> Result<ConnectorConfig, String> {
        self.reject_keys_of_other_kinds(kind)?;
        let channels = || kind.channels.iter().map(|it| (*it).to_owned()).collect();
        let workspace = || WorkspaceId::default_workspace().to_string();
        let timeout = Millis::new(u64::try_from(kind.timeout.as_millis()).unwrap_or(u64::MAX));
        let endpoint = kind.parse(&self.of_kind)?;
        let provider = endpoint.provider();
        let concurrency = self.concurrency.or_else(|| provider?.connections_max());
        Ok(ConnectorConfig {
            channels: self.channels.unwrap_or_else(channels),
            workspace: self.workspace.unwrap_or_else(workspace),
            timeout: self.timeout.unwrap_or(timeout),
            concurrency: concurrency.unwrap_or(CONCURRENCY_DEFAULT),
            rate: self.rate.or_else(|| provider?.rate().map(ConnectorRate)),
            ca_file: self.ca_file,
            ca: None,
            lost_answer: self.lost_answer,
            retry: self.retry,
            breaker: self.breaker,
            stream: self.stream,
            endpoint,
            is_stored: false,
        })
    }

    fn reject_keys_of_other_kinds(&self, kind: &Kind) -> Result<(), String> {
        let own = kind.top_level_names();
        let is_set = |key: &str| {
            self.of_kind.contains_key(key) || (key == "stream" && self.stream.is_some())
        };
        for other in KINDS {
            let mut keys = other.top_level_names();
            keys.retain(|key| is_set(key) && !own.contains(key));
            if !keys.is_empty() {
                return Err(format!(
                    "a connector of kind `{}` has no `{}`; that is for kind `{}`",
                    kind.name,
                    keys.join("`, `"),
                    other.name
                ));
            }
        }
        Ok(())
    }
}

impl<'de> Deserialize<'de> for KindName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        let found = KINDS.iter().copied().find(|it| it.name == name);
        let names = KINDS.iter().map(|it| it.name);
        (found.map(Self)).ok_or_else(|| unknown("variant", &name, names))
    }
}

impl<'de> Deserialize<'de> for KnownKey {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        let found = known_keys().find(|it| *it == name);
        (found.map(Self)).ok_or_else(|| unknown("field", &name, known_keys()))
    }
}

fn known_keys() -> impl Iterator<Item = &'static str> {
    KINDS.iter().flat_map(|kind| kind.top_level_names())
}

/// An error in serde's own words, from which the loader derives its suggestion.
fn unknown<E: Error>(what: &str, name: &str, known: impl Iterator<Item = &'static str>) -> E {
    let mut seen = BTreeSet::new();
    let known: Vec<&str> = known.filter(|it| seen.insert(*it)).collect();
    let known = known.join("`, `");
    E::custom(format!(
        "unknown {what} `{name}`, expected one of `{known}`"
    ))
}

#[cfg(test)]
mod tests {
    use journey_delivery::{Key, Requirement};
    use toml::Value;

    use super::*;

    /// A declared key that nothing reads would accept any value.
    #[test]
    fn every_declared_key_is_read() {
        for kind in KINDS {
            let keys = kind.keys();
            let mut required = format!("kind = '{}'\n", kind.name);
            for key in &keys {
                if let (Requirement::Always, Some(example)) = (key.requirement, key.example) {
                    required.push_str(&format!("{} = {example}\n", key.name));
                }
            }
            let required: Table = required.parse().unwrap();
            required.clone().try_into::<ConnectorConfig>().unwrap();
            for name in keys.iter().flat_map(Key::configured_names) {
                let mut table = required.clone();
                table.extend(format!("{name} = 0.5").parse::<Table>().unwrap());
                if let Some(Value::Table(oauth)) = table.get_mut("oauth") {
                    oauth.entry("client-id").or_insert("a".into());
                }
                let error = table.try_into::<ConnectorConfig>().unwrap_err().to_string();
                // For an enum, `toml` does not quote the value.
                let is_read = error.contains("0.5") || error.contains("expected string only");
                assert!(is_read, "{name}: {error}");
            }
        }
    }

    /// The structs of the common sections have their own lists of fields.
    #[test]
    fn every_key_of_a_common_section_is_declared() {
        for section in ["retry", "breaker", "stream"] {
            let text = format!("{section}.unknown = 1");
            let error = toml::from_str::<ConnectorConfig>(&text).unwrap_err();
            let (_, fields) = error.message().split_once("expected").unwrap();
            let fields = fields.split('`').skip(1).step_by(2);
            let fields = Vec::from_iter(fields.map(|field| format!("{section}.{field}")));
            let mut declared = KINDS[0].keys();
            declared.retain(|key| key.section() == Some(section));
            assert_eq!(fields, Vec::from_iter(declared.iter().map(|key| key.name)));
        }
    }
}
