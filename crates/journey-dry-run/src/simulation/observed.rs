//! What is noted of a simulation while the journeys run.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use journey_customer::{Ending, Fact, FactBody, InstanceFact};
use journey_partition::FactObserver;
use journey_types::{CustomerKey, JourneyId};
use serde::{Deserialize, Serialize};

use super::comparison::Observation;
use crate::sent_message::SentMessage;

/// Messages kept with their text: enough to see how they read; nobody reads on.
pub(super) const MESSAGES_KEPT_MAX: usize = 100;

/// A message and who got it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SentTo {
    /// The customer.
    pub customer_id: String,
    /// What they got.
    #[serde(flatten)]
    pub message: SentMessage,
}

/// What was noted.
#[derive(Debug, Clone, Default)]
pub(super) struct Observed {
    /// Seconds that completed instances took, by journey.
    pub(super) durations: BTreeMap<JourneyId, Vec<f64>>,
    /// The first messages.
    pub(super) messages: Vec<SentTo>,
    pub(super) n_messages: u64,
    /// What was not compared yet; `None` where nothing is.
    observations: Option<Vec<Observation>>,
}

/// Shares what it notes with the partition that it looks at.
#[derive(Debug, Default)]
pub(super) struct Observer(Arc<Mutex<Observed>>);

impl Observer {
    pub(super) fn of_facts(&self) -> FactObserver {
        let observed = Arc::clone(&self.0);
        Box::new(move |customer, fact| lock(&observed).note(customer, fact))
    }

    /// What has happened since the last call; before the first, nothing is kept.
    pub(super) fn observations(&self) -> Vec<Observation> {
        lock(&self.0)
            .observations
            .replace(Vec::new())
            .unwrap_or_default()
    }

    /// What was noted so far.
    pub(super) fn take(&self) -> Observed {
        std::mem::take(&mut *lock(&self.0))
    }
}

fn lock(observed: &Mutex<Observed>) -> MutexGuard<'_, Observed> {
    observed.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Observed {
    fn note(&mut self, customer: &CustomerKey, fact: &Fact) {
        if let Some(observations) = &mut self.observations {
            observations.extend(Observation::of(customer, fact));
        }
        if let Some(message) = SentMessage::of(fact) {
            self.n_messages += 1;
            if self.messages.len() < MESSAGES_KEPT_MAX {
                let customer_id = customer.customer.to_string();
                self.messages.push(SentTo {
                    customer_id,
                    message,
                });
            }
        }
        if let FactBody::Instance(InstanceFact::Ended {
            instance,
            entered_at,
            ending: Ending::Completed | Ending::Goal(_),
            ..
        }) = &fact.body
        {
            #[expect(
                clippy::cast_precision_loss,
                reason = "milliseconds of a simulation fit a double"
            )]
            let seconds = fact.stamp.since(*entered_at).ms() as f64 / 1e3;
            let durations = self.durations.entry(instance.journey.clone());
            durations.or_default().push(seconds);
        }
    }
}
