//! Counts ignored fields, so that each name is reported once rather than per event.

use std::collections::BTreeMap;
use std::fmt;

use journey_expression::shortened;

/// Maximum number of names that are counted separately. A forwarder adds only a few; more come from
/// a producer that uses values as keys.
const NAMES_MAX: usize = 32;

/// The number of events with each ignored field.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct IgnoredFields {
    by_name: BTreeMap<String, u64>,
    /// The count for names beyond `NAMES_MAX`.
    n_others: u64,
}

impl IgnoredFields {
    /// Whether no field was ignored.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.by_name.is_empty()
    }

    pub(super) fn add(&mut self, name: &str) {
        if let Some(n_events) = self.by_name.get_mut(name) {
            *n_events += 1;
        } else if self.by_name.len() < NAMES_MAX {
            self.by_name.insert(name.to_owned(), 1);
        } else {
            self.n_others += 1;
        }
    }
}

impl fmt::Display for IgnoredFields {
    /// "`a` (in 3 events), `b` (in 1 event)".
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name_idx, (name, n_events)) in self.by_name.iter().enumerate() {
            let comma = if name_idx == 0 { "" } else { ", " };
            let events = if *n_events == 1 { "event" } else { "events" };
            write!(
                formatter,
                "{comma}`{}` (in {n_events} {events})",
                shortened(name)
            )?;
        }
        if self.n_others > 0 {
            write!(formatter, " and {} more", self.n_others)?;
        }
        Ok(())
    }
}
