//! The texts of messages, which only a claim renders.

use journey_content::{Rendered, unmark_html};
use journey_model::Catalog;
use journey_types::{ClusterKey, TimeSpan, Timestamp};

use super::World;
use crate::insight::Learned;
use crate::kernel::{Command, CustomerState, Reply};

impl World {
    /// The fields that a claim would send for each queued message.
    pub(crate) fn texts(&self) -> Vec<Rendered> {
        queued_texts(&self.state, &self.catalog, &self.learned, self.now)
    }

    /// Claims the oldest effect, and returns the fields of its dispatch, or why it has none.
    pub(crate) fn claim_text(&mut self) -> Result<Rendered, String> {
        let claim = Command::Claim {
            effect: *self.state.outbox.keys().next().unwrap(),
            until: self.now.plus(TimeSpan::from_secs(60)),
            worker: "w1".to_owned(),
        };
        match self.decide(&claim).unwrap() {
            Reply::Claimed { row, .. } => Ok(row.message().unwrap().rendered.clone()),
            Reply::Withdrawn { reason } => Err(reason),
            Reply::Held { .. } => Err("deferred".to_owned()),
            other => panic!("{other:?}"),
        }
    }
}

/// The fields that a claim would send for each message in the customer's outbox.
pub(crate) fn queued_texts(
    state: &CustomerState,
    catalog: &Catalog,
    learned: &Learned,
    now: Timestamp,
) -> Vec<Rendered> {
    let key = ClusterKey::new([1; 16]);
    let rows = state.outbox.values();
    let mut texts: Vec<_> = rows
        .filter_map(|row| state.text_of(row, catalog, &key, learned, now))
        .collect();
    texts.iter_mut().for_each(unmark_html);
    texts
}
