//! Replays events through one set of documents, on its own partition.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::kernel::Reply;
use journey_customer::profile::IngestMode;
use journey_model::Catalog;
use journey_partition::{Answer, AnsweredEffects, FactObserver, SoloOptions, SoloPartition};
use journey_types::{ClusterKey, CustomerEvent, EventName, TimeSpan, Timestamp};

use super::comparison::Observation;
use super::observed::Observer;
use super::report::Finish;
use super::totals::Totals;
use super::{LineCounts, Notice, RecordedEvents, SimulationOptions};
use crate::compile::Compiled;
use crate::error::DryRunError;

/// How long virtual time continues after the last event.
const RUN_AFTER_LAST_EVENT_MAX: TimeSpan = TimeSpan::from_days(400);
/// Maximum number of customers that the partition keeps in memory.
const HOSTED_CUSTOMERS_MAX: usize = 10_000;
/// Maximum bytes of customer state not yet flushed to the in-memory storage engine.
const DIRTY_SIZE_BYTES_MAX: usize = 256 * 1024 * 1024;
/// Maximum number of event names that are counted. Users compare the list with their journeys by
/// eye, so a longer one would not help.
const EVENT_NAMES_MAX: usize = 50;

/// The number of accepted events by name, for the first [`EVENT_NAMES_MAX`] names.
pub(super) type EventNames = BTreeMap<EventName, u64>;

pub(super) struct Replay {
    partition: SoloPartition,
    catalog: Arc<Catalog>,
    observer: Observer,
    until: Option<Timestamp>,
    lines: LineCounts,
    event_names: EventNames,
}

impl Replay {
    /// Starts without customers. `lines` holds the counts from reading the events.
    pub(super) fn begin(
        catalog: &Arc<Catalog>,
        start: Timestamp,
        options: &SimulationOptions,
        lines: LineCounts,
    ) -> Result<Self, DryRunError> {
        let mut partition = SoloPartition::in_memory(SoloOptions {
            decide: journey_customer::kernel::decide,
            cluster_key: ClusterKey::new([0; 16]),
            start,
            catalog: Arc::new(catalog.with_parallel_runs_live()),
            hosted_customers_max: HOSTED_CUSTOMERS_MAX,
            dirty_size_bytes_max: DIRTY_SIZE_BYTES_MAX,
            answers: AnsweredEffects::Everything,
        })?;
        partition.answer_steps(options.answers.clone());
        partition.interrupt_when(Arc::clone(&options.is_over));
        let observer = Observer::default();
        partition.observe(observer.fact_observer());
        Ok(Self {
            partition,
            catalog: Arc::clone(catalog),
            observer,
            until: options.until,
            lines,
            event_names: BTreeMap::new(),
        })
    }

    /// Replays all events, and also returns the time of the first one. With an observer, the report
    /// has no durations and no messages.
    pub(super) fn of_all(
        compiled: &Compiled,
        recorded: RecordedEvents,
        options: &SimulationOptions,
        observer: Option<FactObserver>,
        notice: &mut dyn FnMut(Notice),
    ) -> Result<(Self, Timestamp), DryRunError> {
        let events = recorded.sorter.finish();
        let mut events = events.map_err(DryRunError::Spill)?.peekable();
        let first = events.peek().and_then(|placed| placed.as_ref().ok());
        let start = first.map_or(Timestamp::EPOCH, |placed| placed.event.occurred_at);
        let mut replay = Self::begin(&compiled.catalog, start, options, recorded.lines)?;
        if let Some(observer) = observer {
            replay.partition.observe(observer);
        }
        for placed in events {
            let placed = placed.map_err(DryRunError::Spill)?;
            if let Some(reason) = replay.play(placed.event, placed.mode)? {
                let (file, line) = (&recorded.names[placed.file_idx], placed.line);
                notice(Notice::Rejected(format!("{file}:{line}: {reason}")));
            }
        }
        Ok((replay, start))
    }

    pub(super) const fn partition(&self) -> &SoloPartition {
        &self.partition
    }

    /// Ingests an event at its own time, unless that is after the end. Returns the reason if the
    /// event is rejected.
    pub(super) fn play(
        &mut self,
        event: CustomerEvent,
        mode: IngestMode,
    ) -> Result<Option<String>, DryRunError> {
        if self.until.is_some_and(|until| event.occurred_at > until) {
            self.lines.rejected += 1;
            self.lines.after_until += 1;
            return Ok(None);
        }
        // Advance for rejected events too, so that two replays stay in lockstep.
        self.partition.advance_to(event.occurred_at)?;
        let rejection = self.ingest(event, mode)?.err();
        self.lines.rejected += u64::from(rejection.is_some());
        Ok(rejection)
    }

    /// Takes the observations since the last call. The first call starts the collection.
    pub(super) fn observations(&self) -> Vec<Observation> {
        self.observer.observations()
    }

    /// Advances to the end, and returns the totals with the last observations. If this replay has
    /// only some customers, `last` is the time of the last event of all customers.
    pub(super) fn finish(
        &mut self,
        last: Option<Timestamp>,
    ) -> Result<(Totals, Vec<Observation>), DryRunError> {
        let last = last.unwrap_or(self.partition.now());
        let end = self.until.unwrap_or(last.plus(RUN_AFTER_LAST_EVENT_MAX));
        // A timer due at the very end still fires, in a turn stamped one millisecond later.
        let last_change = self.partition.run_out(end.plus(TimeSpan::from_ms(1)))?;
        let n_timers_left = self.partition.timers_left()?;
        let observations = self.observations();
        let finish = Finish {
            virtual_end: if n_timers_left > 0 {
                end
            } else {
                last_change.min(end)
            },
            n_timers_left,
            event_names: std::mem::take(&mut self.event_names),
        };
        let counts = self.partition.replica().lock().counts().clone();
        self.lines.links_customers = self.partition.has_linked_customers();
        let totals = Totals {
            counts,
            lines: self.lines,
            observed: self.observer.take(),
            finish,
        };
        Ok((totals, observations))
    }

    /// Validates and ingests one event as a node does. The inner error is the rejection reason.
    fn ingest(
        &mut self,
        mut event: CustomerEvent,
        mode: IngestMode,
    ) -> Result<Result<(), String>, DryRunError> {
        let at = event.occurred_at;
        if let Err(error) = event.validate(at) {
            return Ok(Err(error.to_string()));
        }
        let catalog = self.catalog.within(&event.customer.workspace);
        if let Err(error) = catalog.schemas.conform(&mut event)
            && !journey_customer::messaging::ConsentStatement::overrides_schema(&event, catalog)
        {
            return Ok(Err(error.to_string()));
        }
        let is_unmerged = catalog.identity.leaves_unmerged(&event);
        let name = event.name.clone();
        match self.partition.ingest(event, mode)? {
            Answer::Done {
                reply: Reply::Duplicate,
                ..
            } => self.lines.duplicate += 1,
            Answer::Done { .. } => {
                self.accept(name);
                self.lines.accepted_not_merged_yet += u64::from(is_unmerged);
            }
            Answer::Rejected(rejection) => return Ok(Err(rejection.to_string())),
            Answer::Refused(reason) => return Ok(Err(reason.to_string())),
        }
        Ok(Ok(()))
    }

    fn accept(&mut self, name: EventName) {
        self.lines.accepted += 1;
        if self.event_names.len() < EVENT_NAMES_MAX || self.event_names.contains_key(&name) {
            *self.event_names.entry(name).or_default() += 1;
        }
    }
}
