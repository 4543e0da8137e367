//! Runs copies of real customers forward, and counts the messages that they get.

mod repetition;

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::{Arc, Mutex, PoisonError};

use journey_content::placeholder_variable;
use journey_customer::kernel::{Count, Fact};
use journey_customer::messaging::impersonal_reason;
use journey_customer::profile::IngestMode;
use journey_model::{Catalog, StepKind};
use journey_partition::{Dispatch, ForkedCustomers, PartitionError, PartitionFork};
use journey_types::{Channel, CustomerId, IsOver, JourneyId, StepId, TimeSpan, Timestamp, Value};

pub use self::repetition::{PastEvent, Repetition};

/// The maximum length of a forecast, in days. A year includes every anniversary.
pub const FORECAST_DAYS_MAX: u32 = 366;
/// The longest repeated period, in days: the whole weeks within the archive's default retention.
pub const REPEAT_DAYS_MAX: u32 = 28;

/// The inputs that a live forecast and a changed one share.
pub struct Forecaster<'f> {
    /// The partition of the customers.
    pub fork: &'f PartitionFork,
    /// The customers.
    pub customers: ForkedCustomers<'f>,
    /// The end of each day, exclusive.
    pub day_ends: &'f [Timestamp],
    /// The events that the customers repeat.
    pub repetition: &'f Repetition,
    /// Cancels the forecast.
    pub is_over: IsOver,
}

/// The result of a forecast under one catalog.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct MessageForecast {
    /// The number of messages by day, journey and channel.
    pub messages: BTreeMap<(u32, JourneyId, Channel), u64>,
    /// The messages of each day.
    pub days: Vec<SampleSum>,
    /// For each invented customer, the copied customer whose events it repeats.
    pub invented: BTreeMap<CustomerId, CustomerId>,
    /// The customers with at least one message.
    pub recipients: BTreeMap<CustomerId, Recipient>,
    /// By journey and reason code.
    pub holds: BTreeMap<(JourneyId, String), Holds>,
    /// The number of instances that were parked, by journey.
    pub parked: BTreeMap<JourneyId, u64>,
    /// The messages of broadcasts. Customers in other forecasts can have the same address.
    pub copies: Vec<BroadcastCopy>,
}

/// One message of a broadcast.
#[derive(Debug, PartialEq, Eq)]
pub struct BroadcastCopy {
    /// A hash of the broadcast and the id of the address.
    pub hash: u64,
    /// Its key in [`MessageForecast::messages`].
    pub key: (u32, JourneyId, Channel),
    /// The recipient.
    pub customer: CustomerId,
}

/// A sum over the copied customers. An invented customer is sampled together with its original.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct SampleSum {
    /// The sum.
    pub sum: i64,
    /// The sum of the squares of each copied customer's part.
    pub squares: u64,
}

/// The messages of one customer.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Recipient {
    /// The number of messages.
    pub n_messages: u32,
    /// The sum of a hash of each message's day, journey, step, channel and text.
    digest: u64,
}

/// How often one rule has held back a message.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Holds {
    /// Deferrals, including those into a digest.
    pub n_deferred: u64,
    /// Messages that are never sent.
    pub n_skipped: u64,
}

/// A reason why a message is late or missing.
enum Setback {
    Deferred(String),
    Skipped(String),
    Parked,
}

impl Setback {
    fn all_of(fact: &Fact) -> impl Iterator<Item = (JourneyId, Self)> {
        fact.body.meta().counts().filter_map(|(journey, _, count)| {
            let setback = if let Count::MessageDeferred { reason, .. } = count {
                Self::Deferred(impersonal_reason(reason).to_owned())
            } else if let Count::MessageRefused(reason) = count {
                Self::Skipped(impersonal_reason(reason).to_owned())
            } else {
                matches!(count, Count::Parked { .. }).then_some(Self::Parked)?
            };
            Some((journey.clone(), setback))
        })
    }
}

impl std::fmt::Debug for Forecaster<'_> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Forecaster(from {})", self.fork.now())
    }
}

impl Forecaster<'_> {
    /// Runs the customers to the end of the last day, as if this catalog were published.
    ///
    /// # Errors
    /// [`PartitionError::Interrupted`] when `is_over` returns true.
    pub fn run(&self, catalog: &Arc<Catalog>) -> Result<MessageForecast, PartitionError> {
        let mut partition = self.fork.open(catalog, self.customers)?;
        let shared = Arc::new(Mutex::new(MessageForecast::default()));
        let observed = Arc::clone(&shared);
        partition.observe(Box::new(move |_, fact| {
            for (journey, setback) in Setback::all_of(fact) {
                let mut observed = observed.lock().unwrap_or_else(PoisonError::into_inner);
                observed.add_setback(journey, setback);
            }
        }));
        partition.answer_steps(placeholder_results(catalog));
        partition.interrupt_when(Arc::clone(&self.is_over));
        partition.resume(self.customers)?;
        let mut events = self.repetition.events().peekable();
        let mut forecast = MessageForecast::default();
        for end in self.day_ends {
            while let Some((at, event, original)) = events.next_if(|it| it.0 < *end) {
                if let Some(original) = original {
                    forecast
                        .invented
                        .insert(event.customer.customer.clone(), original.clone());
                }
                partition.advance_to(at)?;
                partition.ingest(event, IngestMode::Live)?;
            }
            partition.advance_to(end.minus(TimeSpan::from_ms(1)))?;
            forecast.add_day(&partition.take_dispatches());
        }
        let mut observed = shared.lock().unwrap_or_else(PoisonError::into_inner);
        Ok(MessageForecast {
            holds: std::mem::take(&mut observed.holds),
            parked: std::mem::take(&mut observed.parked),
            ..forecast
        })
    }
}

/// A result for each call and task that a content reads, so that its message can be rendered.
fn placeholder_results(catalog: &Catalog) -> BTreeMap<StepId, Value> {
    let plans = catalog
        .journeys
        .keys()
        .filter_map(|id| catalog.newest_plan(id));
    let steps = plans.flat_map(|plan| &plan.steps);
    let work = steps.filter(|step| matches!(step.kind, StepKind::Call(_) | StepKind::Task(_)));
    let results = work.filter_map(|step| {
        let paths = catalog
            .contents
            .values()
            .flat_map(|content| content.variables());
        Some((
            step.id.clone(),
            placeholder_variable(step.id.as_str(), paths)?,
        ))
    });
    results.collect()
}

impl MessageForecast {
    /// Appends a day with these dispatches. Calls and tasks are not counted.
    fn add_day(&mut self, dispatches: &[Dispatch]) {
        let day = u32::try_from(self.days.len()).unwrap_or(u32::MAX);
        let mut recipients = Vec::new();
        for Dispatch { customer, row, .. } in dispatches {
            let Some((message, channel)) = row.message().zip(row.destination.channel()) else {
                continue;
            };
            let key = (day, row.journey.clone(), channel.clone());
            let mut hasher = DefaultHasher::new();
            (&key, &row.step, &message.rendered).hash(&mut hasher);
            let is_broadcast = row
                .journey
                .as_str()
                .starts_with(JourneyId::BROADCAST_PREFIX);
            if let Some(address) = message.address_id.filter(|_| is_broadcast) {
                let mut hasher = DefaultHasher::new();
                (&row.journey, address).hash(&mut hasher);
                self.copies.push(BroadcastCopy {
                    hash: hasher.finish(),
                    key: key.clone(),
                    customer: customer.customer.clone(),
                });
            }
            *self.messages.entry(key).or_default() += 1;
            recipients.push((&customer.customer, 1));
            let recipient = self
                .recipients
                .entry(customer.customer.clone())
                .or_default();
            recipient.n_messages += 1;
            recipient.digest = recipient.digest.wrapping_add(hasher.finish());
        }
        self.days.push(self.sum_of(recipients.into_iter()));
    }

    /// Sums the parts of the customers of this forecast.
    pub fn sum_of<'c>(&'c self, parts: impl Iterator<Item = (&'c CustomerId, i64)>) -> SampleSum {
        let mut by_original: BTreeMap<&CustomerId, i64> = BTreeMap::new();
        for (id, part) in parts {
            *by_original
                .entry(self.invented.get(id).unwrap_or(id))
                .or_default() += part;
        }
        SampleSum {
            sum: by_original.values().sum(),
            squares: by_original
                .values()
                .map(|it| it.unsigned_abs().pow(2))
                .sum(),
        }
    }

    fn add_setback(&mut self, journey: JourneyId, setback: Setback) {
        match setback {
            Setback::Deferred(why) => self.holds.entry((journey, why)).or_default().n_deferred += 1,
            Setback::Skipped(why) => self.holds.entry((journey, why)).or_default().n_skipped += 1,
            Setback::Parked => *self.parked.entry(journey).or_default() += 1,
        }
    }

    /// For each customer whose messages differ in `changed`, the number of additional messages.
    pub fn differences<'f>(
        &'f self,
        changed: &'f Self,
    ) -> impl Iterator<Item = (&'f CustomerId, i64)> {
        let new = changed.recipients.keys();
        let new = new.filter(|id| !self.recipients.contains_key(*id));
        self.recipients.keys().chain(new).filter_map(|id| {
            let of = |it: &Self| it.recipients.get(id).copied().unwrap_or_default();
            let (before, after) = (of(self), of(changed));
            let more = i64::from(after.n_messages) - i64::from(before.n_messages);
            (before != after).then_some((id, more))
        })
    }
}

#[cfg(test)]
mod tests;
