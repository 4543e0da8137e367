//! The messages that the worker has received.

use std::collections::BTreeMap;

use journey_client::wire;
use parking_lot::Mutex;

/// A redelivery has the same effect ID, so it is stored once.
#[derive(Debug, Default)]
pub(super) struct Inbox(Mutex<BTreeMap<String, Message>>);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Message {
    pub(super) journey: String,
    pub(super) customer_id: String,
    /// The words of the body: the IDs of the events or customers that caused the message. Only a
    /// digest has several.
    pub(super) causes: Vec<String>,
}

impl Inbox {
    pub(super) fn receive(&self, effect: &wire::Effect) -> anyhow::Result<()> {
        let words = effect.rendered["body"].split_whitespace();
        let message = Message {
            journey: effect.journey.clone(),
            customer_id: effect.customer_id.clone(),
            causes: words.map(str::to_owned).collect(),
        };
        let causes = message.causes.clone();
        let earlier = self.0.lock().insert(effect.effect_id.clone(), message);
        anyhow::ensure!(
            earlier.as_ref().is_none_or(|it| it.causes == causes),
            "invariant messages: {} was {earlier:?}, and is now {causes:?}",
            effect.effect_id
        );
        Ok(())
    }

    pub(super) fn of_journey(&self, journey: &str) -> Vec<Message> {
        let messages = self.0.lock();
        let found = messages.values().filter(|it| it.journey == journey);
        found.cloned().collect()
    }

    /// The number of the journey's messages for each cause.
    pub(super) fn counts(&self, journey: &str) -> BTreeMap<String, usize> {
        let mut counts = BTreeMap::new();
        for cause in self
            .of_journey(journey)
            .into_iter()
            .flat_map(|it| it.causes)
        {
            *counts.entry(cause).or_default() += 1;
        }
        counts
    }
}
