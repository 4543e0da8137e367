//! Which events came from which source, with which fields of which types. No value is kept.

use std::collections::BTreeMap;

use journey_expression::TimeValue;
use journey_types::Value;
use serde::Serialize;

/// Names of events and fields over all sources: far more than any tracking plan has.
const NAMES_MAX: usize = 200_000;

#[derive(Debug, Default)]
pub(super) struct Inventory {
    /// By the name of the event, then by source.
    pub(super) events: BTreeMap<String, BTreeMap<String, Sent>>,
    n_names: usize,
}

/// The events of one name from one source.
#[derive(Debug, Default, Serialize)]
pub(super) struct Sent {
    pub(super) events: u64,
    /// How often each field came with each type; null has none.
    pub(super) fields: BTreeMap<String, BTreeMap<&'static str, u64>>,
}

impl Inventory {
    pub(super) fn add(
        &mut self,
        name: &str,
        source: &str,
        properties: &BTreeMap<String, Value>,
    ) -> anyhow::Result<()> {
        let sent = self
            .events
            .entry(name.to_owned())
            .or_default()
            .entry(source.to_owned())
            .or_default();
        let n_before = sent.fields.len();
        sent.events += 1;
        for (field, value) in properties {
            let types = sent.fields.entry(field.clone()).or_default();
            if let Some(word) = type_of(value) {
                *types.entry(word).or_default() += 1;
            }
        }
        self.n_names += usize::from(sent.events == 1) + sent.fields.len() - n_before;
        anyhow::ensure!(
            self.n_names <= NAMES_MAX,
            "there are more than {NAMES_MAX} event and field names; does source `{source}` put \
             ids into names, as in `{name}`?"
        );
        Ok(())
    }

    /// Event, source, and what came.
    pub(super) fn iter(&self) -> impl Iterator<Item = (&str, &str, &Sent)> {
        self.events.iter().flat_map(|(event, sources)| {
            sources
                .iter()
                .map(|(source, sent)| (event.as_str(), source.as_str(), sent))
        })
    }
}

/// Digits alone are more often an id than a Unix time.
fn is_date_or_time(text: &str) -> bool {
    text.parse::<f64>().is_err() && TimeValue::parse(text).is_some()
}

fn type_of(value: &Value) -> Option<&'static str> {
    Some(match value {
        Value::Null => return None,
        Value::Bool(_) => "bool",
        Value::Int(_) => "int",
        Value::Double(_) => "double",
        Value::Text(text) if !is_date_or_time(text) => "text",
        Value::Text(_) | Value::Time(_) => "time",
        Value::List(_) => "list",
        Value::Map(_) => "map",
    })
}
