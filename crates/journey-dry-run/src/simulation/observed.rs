//! Collects durations, messages and observations during a simulation.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use journey_customer::journeys::{Ending, InstanceFact};
use journey_customer::kernel::{Fact, FactBody};
use journey_partition::FactObserver;
use journey_types::{CustomerKey, JourneyId};
use serde::{Deserialize, Serialize};

use super::comparison::Observation;
use crate::sent_message::SentMessage;

/// Maximum number of messages kept with their text. A sample is enough for review.
pub(super) const MESSAGES_KEPT_MAX: usize = 100;

/// A message and its recipient.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct SentTo {
    /// The customer.
    pub customer_id: String,
    /// The message.
    #[serde(flatten)]
    pub message: SentMessage,
}

/// The data collected from facts.
#[derive(Debug, Clone, Default)]
pub(super) struct Observed {
    /// The durations of completed instances in seconds, by journey.
    pub(super) durations: BTreeMap<JourneyId, Vec<f64>>,
    /// The first messages.
    pub(super) messages: Vec<SentTo>,
    pub(super) n_messages: u64,
    /// Observations that were not compared yet. `None` if there is no comparison.
    observations: Option<Vec<Observation>>,
}

/// A handle to the collected data, shared with the observed partition.
#[derive(Debug, Default)]
pub(super) struct Observer(Arc<Mutex<Observed>>);

impl Observer {
    pub(super) fn fact_observer(&self) -> FactObserver {
        let observed = Arc::clone(&self.0);
        Box::new(move |customer, fact| lock(&observed).record(customer, fact))
    }

    /// Takes the observations since the last call. The first call starts the collection.
    pub(super) fn observations(&self) -> Vec<Observation> {
        lock(&self.0)
            .observations
            .replace(Vec::new())
            .unwrap_or_default()
    }

    /// Takes the data collected so far.
    pub(super) fn take(&self) -> Observed {
        std::mem::take(&mut *lock(&self.0))
    }
}

fn lock(observed: &Mutex<Observed>) -> MutexGuard<'_, Observed> {
    observed.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Observed {
    fn record(&mut self, customer: &CustomerKey, fact: &Fact) {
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
