//! Sweeps visit every customer to apply a change that would otherwise not reach them in time.
//!
//! Examples are resuming a paused journey, ending its instances, and publishing a new standing
//! condition. Journey schedules also use sweeps.
//!
//! ```text
//!   the catalog counts more sweeps than the journal ──┐
//!   a schedule is due ────────────────────────────────┴► paged scan ──► turn per affected customer
//!   all turns decided ──► `CatalogAdopted` records it, so a later leader does not repeat the sweep
//! ```
//!
//! A sweep for new segments or launches visits only a [selection](super::selection). After a
//! failover, an unfinished sweep restarts with all customers, and skips those that are up to date.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use journey_customer::kernel::{
    Command, SweepBaseline, SweepFilter, Wave, is_behind, needs_backfill,
};
use journey_model::{Catalog, DocumentKind};
use journey_types::{CustomerKey, JourneyId, StoredFormat, TimeSpan, Timestamp};

use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Mail, Origin};
use crate::core::limits::{CUSTOMERS_SWEPT_AT_ONCE, PAUSE_AFTER_COUNT};
use crate::core::selection::{InterimCounts, Selection, SweepPage};
use crate::core::sweep_pace::{NodeTraffic, SweepPace};
use crate::error::PartitionError;
use crate::reader::{CommittedReader, CustomerPages};

/// The progress of sweeps.
#[derive(Debug, Default)]
pub(crate) struct Sweep {
    /// Number of the catalog's sweeps that the journal records as complete.
    done: u64,
    /// Number of sweeps that the adopted catalog requires.
    wanted: u64,
    /// Whether the journal asks for the backfill of stored format 4.
    needs_backfill: bool,
    /// The time of each schedule's next wave.
    next_waves: BTreeMap<JourneyId, Timestamp>,
    /// Known once this leader has seen all sweeps complete.
    baseline: Option<SweepBaseline>,
    pass: Option<Pass>,
}

/// One pass over all customers.
#[derive(Debug, Default)]
struct Pass {
    /// Number of the catalog's sweeps that are complete after this pass.
    to: u64,
    /// Whether this pass performs the backfill.
    backfills: bool,
    /// The start time.
    began_at: Timestamp,
    /// The waves that this pass runs.
    waves: Vec<Wave>,
    /// Set if only the customers who match a filter need a turn.
    selection: Option<Selection>,
    /// The scan of a pass without a selection. Opened when the first page is read.
    scan: Option<Box<dyn CustomerPages>>,
    /// Whether the scan has reached the end.
    is_through: bool,
    /// Turns that wait in mailboxes.
    n_waiting: usize,
    /// Customers scanned so far.
    n_visited: u64,
    /// Customers loaded only for this pass, oldest first.
    transients: VecDeque<CustomerKey>,
    pace: SweepPace,
}

/// The progress to journal when a pass is complete.
#[derive(Debug, Default)]
pub(crate) struct Reached {
    /// Number of the catalog's sweeps that are complete.
    pub(crate) n_sweeps: u64,
    /// Whether the pass completed the backfill.
    pub(crate) has_backfilled: bool,
    /// The time up to which each journey's schedule has run.
    pub(crate) waves: BTreeMap<JourneyId, Timestamp>,
}

impl Sweep {
    /// Updates the state from the journaled progress (`done`, `waves`), at the start of a session
    /// and after each catalog adoption.
    pub(crate) fn look(
        &mut self,
        done: u64,
        waves: &BTreeMap<JourneyId, Timestamp>,
        catalog: &Catalog,
    ) {
        (self.done, self.wanted) = (done, catalog.n_sweeps());
        if !self.is_wanted() {
            self.baseline = Some(SweepBaseline::of(catalog));
        } else if let Some(baseline) = &mut self.baseline {
            baseline.adopt(catalog);
        }
        let next = waves.iter().filter_map(|(journey, cursor)| {
            let next = Self::next_run(catalog, journey, *cursor)?;
            Some((journey.clone(), next))
        });
        self.next_waves = next.collect();
    }

    /// The first run of a journey's schedule after `cursor`.
    fn next_run(catalog: &Catalog, journey: &JourneyId, cursor: Timestamp) -> Option<Timestamp> {
        if let Some(run) = catalog.missed_run(journey, cursor) {
            return Some(run);
        }
        // An activation can bring a cursor from before an edit.
        let cursor = catalog.cursor_after_edits(journey, cursor);
        catalog.newest_plan(journey)?.next_run(cursor)
    }

    /// The latest run from `first` to `now`. A binary search keeps this fast after a long outage.
    fn last_run(
        catalog: &Catalog,
        journey: &JourneyId,
        first: Timestamp,
        now: Timestamp,
    ) -> Timestamp {
        let (mut last, mut end) = (first, now);
        while last < end {
            let middle = last.plus(TimeSpan::from_ms(end.since(last).ms() / 2));
            match Self::next_run(catalog, journey, middle) {
                Some(run) if middle < run && run <= end => last = run,
                Some(_) | None => end = middle,
            }
        }
        last
    }

    /// Whether the running pass is journaled as complete, or must restart with other work.
    fn is_pass_obsolete(&self) -> bool {
        let Some(pass) = &self.pass else {
            return false;
        };
        if pass.to > self.done || (pass.backfills && self.needs_backfill) {
            return false;
        }
        // A pass with only waves restarts for a new sweep, so that operations do not wait for it.
        // It survives other publishes, which could otherwise keep it from ever finishing.
        let is_stale = |wave: &Wave| self.next_waves.get(&wave.journey) != Some(&wave.due_at);
        self.is_wanted()
            || self.needs_backfill
            || pass.waves.is_empty()
            || pass.waves.iter().any(is_stale)
    }

    /// Abandons the running pass, as at the end of a session.
    pub(crate) fn drop_pass(&mut self) {
        self.pass = None;
    }

    /// Forgets which changes have reached every customer, because other leaders or other partitions
    /// may have adopted other catalogs.
    pub(crate) fn forget_baseline(&mut self) {
        self.baseline = None;
    }

    /// Withdraws the sizes of new segments, after a backfill or a slot move has outdated them.
    pub(crate) fn invalidate_counts(&mut self) {
        if let Some(selection) = self.pass.as_mut().and_then(|it| it.selection.as_mut()) {
            selection.invalidate_counts();
        }
    }

    fn selection(&self, catalog: &Catalog, reader: &dyn CommittedReader) -> Option<Selection> {
        let baseline = self.baseline.as_ref()?;
        let filter = SweepFilter::new(baseline, catalog, self.done)?;
        Selection::new(filter, baseline, self.wanted, reader)
    }

    /// Starts a pass if none is running and a sweep, a backfill or a wave is due.
    fn begin(&mut self, catalog: &Catalog, reader: &dyn CommittedReader, now: Timestamp) {
        if self.pass.is_some() {
            return;
        }
        let due = self.next_waves.iter().filter(|(_, at)| **at <= now);
        let waves: Vec<Wave> = due
            .map(|(journey, due_at)| Wave {
                journey: journey.clone(),
                due_at: *due_at,
                last_due_at: Self::last_run(catalog, journey, *due_at, now),
            })
            .collect();
        if self.is_wanted() || self.needs_backfill || !waves.is_empty() {
            let may_select = waves.is_empty() && !self.needs_backfill;
            self.pass = Some(Pass {
                selection: self.selection(catalog, reader).filter(|_| may_select),
                to: self.wanted,
                backfills: self.needs_backfill,
                began_at: now,
                waves,
                ..Pass::default()
            });
        }
    }

    /// Whether the catalog requires a sweep that is not complete.
    pub(crate) const fn is_wanted(&self) -> bool {
        self.wanted > self.done
    }

    /// Number of the catalog's sweeps that are complete.
    pub(crate) const fn done(&self) -> u64 {
        self.done
    }

    /// The waves of the running pass.
    pub(crate) fn waves(&self) -> &[Wave] {
        self.pass.as_ref().map_or(&[], |pass| &pass.waves)
    }

    /// Records that a sweep command was dequeued from its mailbox.
    pub(crate) const fn visited(&mut self) {
        if let Some(pass) = &mut self.pass {
            pass.n_waiting = pass.n_waiting.saturating_sub(1);
        }
    }

    /// Whether the pass is complete but not yet journaled.
    pub(crate) fn is_through(&self) -> bool {
        let pass = self.pass.as_ref();
        pass.is_some_and(|pass| pass.is_through && pass.n_waiting == 0)
    }

    /// The progress that can be journaled now. A schedule that became due during this pass runs
    /// once in the next pass.
    pub(crate) fn reached(&self) -> Reached {
        let pass = self.pass.as_ref().filter(|_| self.is_through());
        pass.map_or_else(Reached::default, |pass| {
            let waves = pass.waves.iter();
            let waves = waves.map(|wave| (wave.journey.clone(), pass.began_at));
            Reached {
                n_sweeps: pass.to,
                has_backfilled: pass.backfills,
                waves: waves.collect(),
            }
        })
    }
}

impl PartitionCore {
    /// Customers that the running pass has visited; 0 while none runs.
    #[must_use]
    pub fn n_swept(&self) -> u64 {
        self.sweep.pass.as_ref().map_or(0, |pass| pass.n_visited)
    }

    /// The sizes of segments, while a sweep with a selection runs.
    pub(crate) fn interim_counts(&self) -> Option<Arc<InterimCounts>> {
        let selection = self.sweep.pass.as_ref()?.selection.as_ref()?;
        Some(Arc::clone(selection.interim_counts()))
    }

    /// Whether a pass is running or due.
    #[must_use]
    pub const fn is_sweeping(&self) -> bool {
        self.sweep.pass.is_some() || self.sweep.is_wanted() || self.sweep.needs_backfill
    }

    /// Makes this core's sweeps yield to the traffic of the node's other partitions too.
    #[must_use]
    pub fn sharing_traffic(self, traffic: NodeTraffic) -> Self {
        Self { traffic, ..self }
    }

    /// Throttles the node's sweeps, except in virtual time, where that could change the results.
    pub(crate) fn record_traffic(&self) {
        if self.options.memory.cold_loads_per_second_max.is_some() {
            self.traffic.record(self.monotonic);
        }
    }

    /// When a throttled pass resumes, or when the next wave is due.
    pub(crate) fn sweeps_at(&self, now: Timestamp) -> Option<Timestamp> {
        let Some(pass) = &self.sweep.pass else {
            return self.sweep.next_waves.values().min().copied();
        };
        let left = pass.pace.rest_left(self.monotonic);
        let left = left.or_else(|| pass.pace.wait_left(self.monotonic))?;
        let left_ms = i64::try_from(left.as_millis()).ok()?;
        Some(now.plus(TimeSpan::from_ms(left_ms.max(1))))
    }

    /// Determines the pending sweeps from the journal and the adopted catalog.
    pub(crate) fn look_for_sweeps(&mut self) {
        let control = self.reader.control();
        let waves = self.reader.waves();
        self.sweep.needs_backfill = control.needs_backfill;
        self.sweep.look(control.n_sweeps, &waves, &self.catalog);
        if self.sweep.is_pass_obsolete() {
            self.end_pass();
        }
    }

    /// Drops the running pass and its queued commands, which the next pass would count as its own.
    pub(super) fn end_pass(&mut self) {
        self.sweep.drop_pass();
        for idx in self.customers.indices() {
            let mailbox = &mut self.customers.get_mut(idx).mailbox;
            for mail in std::mem::take(mailbox) {
                if mail.origin != Origin::Sweep {
                    mailbox.push_back(mail);
                }
            }
        }
    }

    /// The schedule cursors to journal with the adoption of `catalog`.
    pub(crate) fn waves_adopted(
        &self,
        catalog: &Catalog,
        reached: BTreeMap<JourneyId, Timestamp>,
        now: Timestamp,
    ) -> BTreeMap<JourneyId, Timestamp> {
        let known = self.reader.waves();
        let is_new = |journey: &&JourneyId| !known.contains_key(*journey);
        let new = catalog.scheduled.iter().filter(is_new);
        let gone = known.keys();
        let gone = gone.filter(|journey| !catalog.scheduled.contains(*journey));
        let mut waves = reached;
        for (journey, journaled) in &known {
            let mut cursor = *waves.get(journey).unwrap_or(journaled);
            for catalog in [&*self.catalog, catalog] {
                cursor = catalog.cursor_after_edits(journey, cursor);
            }
            if cursor != *journaled {
                waves.insert(journey.clone(), cursor);
            }
        }
        let stamp = self.reader.control().stamp;
        if self.inputs.stored_format < StoredFormat::CORRECTED_SCHEDULES {
            for (journey, cursor) in &known {
                if let Some(plan) = catalog.newest_plan(journey) {
                    let cursor = waves.entry(journey.clone()).or_insert(*cursor);
                    *cursor = plan.corrected_cursor(*cursor, stamp, now);
                }
            }
        }
        // A schedule starts at its publish, so a partition that had no leader since then catches
        // up. A partition that journals for the first time has missed nothing.
        let has_history = stamp > Timestamp::EPOCH;
        waves.extend(new.map(|journey| {
            let since = catalog
                .journeys
                .get(journey)
                .and_then(|it| it.scheduled_since);
            let missed = catalog.missed_run(journey, stamp);
            let since = missed.map(|_| stamp).or(since);
            let start = since.filter(|at| has_history && *at < now);
            (journey.clone(), start.unwrap_or(now))
        }));
        waves.extend(gone.map(|journey| (journey.clone(), Timestamp::EPOCH)));
        waves
    }

    /// Scans the next page of customers, unless turns of the previous page are still queued.
    pub(crate) fn sweep_on(&mut self, now: Timestamp) -> Result<(), PartitionError> {
        // An unaccepted clock jump must not start a wave early.
        if self.clock.held().is_none() {
            let stamp = self.clock.peek(now);
            self.sweep.begin(&self.catalog, &*self.reader, stamp);
        }
        if self
            .sweep
            .pass
            .as_ref()
            .is_none_or(|pass| pass.n_waiting > 0)
        {
            return Ok(());
        }
        let in_flight = self.in_flight.iter().flat_map(|batch| &batch.turns);
        let n_in_flight = in_flight
            .filter(|turn| turn.mail.origin == Origin::Sweep)
            .count();
        if self.sweep_waits_for_workers(now) {
            return Ok(());
        }
        // The newest customers may have a message that a worker is about to claim.
        let n_offering = self.offers.n_customers().min(CUSTOMERS_SWEPT_AT_ONCE);
        self.evict_transients(n_in_flight + 2 * n_offering, now);
        let Some(pass) = self.sweep.pass.as_mut().filter(|pass| !pass.is_through) else {
            return Ok(());
        };
        let may_begin = self.activations.takes_more()
            && pass.pace.begins_page(
                self.monotonic,
                &self.traffic,
                n_in_flight == 0,
                self.options.n_partitions,
            );
        if !may_begin {
            return Ok(());
        }
        pass.pace.count_page();
        let page = self.next_sweep_page(now)?;
        let mut n_waiting = 0;
        for customer in &page.customers {
            n_waiting += usize::from(self.visit(customer)?);
        }
        if let Some(pass) = &mut self.sweep.pass {
            pass.n_visited += page.n_visited;
            pass.is_through = page.is_last;
            // In virtual time, a pause could change the results.
            if page.completes_count && self.options.memory.cold_loads_per_second_max.is_some() {
                pass.pace.pause_until(self.monotonic + PAUSE_AFTER_COUNT);
            }
            pass.n_waiting = n_waiting;
        }
        // Also after the last page, because the completion must be journaled.
        self.has_more = true;
        Ok(())
    }

    fn next_sweep_page(&mut self, now: Timestamp) -> Result<SweepPage, PartitionError> {
        let Some(pass) = &mut self.sweep.pass else {
            return Ok(SweepPage::default());
        };
        if let Some(selection) = &mut pass.selection {
            let (inputs, options, catalog) = (&self.inputs, &self.options, &*self.catalog);
            let stamp = self.clock.peek(now);
            return selection.next_page(|state| {
                inputs.context(options, catalog, state, stamp.max(state.stamp))
            });
        }
        let scan = pass.scan.get_or_insert_with(|| self.reader.scan());
        let customers = scan.next_page(CUSTOMERS_SWEPT_AT_ONCE)?;
        let people = customers.iter().filter(|key| !key.is_address_record());
        Ok(SweepPage {
            n_visited: people.count() as u64,
            is_last: customers.len() < CUSTOMERS_SWEPT_AT_ONCE,
            customers,
            completes_count: false,
        })
    }

    /// Whether the pass follows the speed of the workers, which must not delay the next pass. In
    /// virtual time, waiting could change the results.
    fn sweep_waits_for_workers(&mut self, now: Timestamp) -> bool {
        let Sweep {
            pass: Some(pass),
            wanted,
            next_waves,
            ..
        } = &mut self.sweep
        else {
            return false;
        };
        let is_next_due = *wanted > pass.to
            || next_waves
                .values()
                .any(|at| pass.began_at < *at && *at <= now);
        self.options.memory.cold_loads_per_second_max.is_some()
            && !pass.is_through
            && !is_next_due
            && (pass.pace).waits_for_workers(self.monotonic, self.offers.n_customers())
    }

    /// Evicts all but the newest `n_staying` transient activations. In the LRU list, they would
    /// displace customers that are in use.
    fn evict_transients(&mut self, n_staying: usize, now: Timestamp) {
        let Some(pass) = &mut self.sweep.pass else {
            return;
        };
        let (stamp, mut gone) = (self.clock.peek(now), Vec::new());
        let n_going = pass.transients.len().saturating_sub(n_staying);
        for transient in pass.transients.drain(..n_going) {
            if let Some(idx) = self.customers.find(&transient) {
                if !self.customers.get(idx).may_passivate(stamp) {
                    continue;
                }
                self.customers.drop_hosted(idx);
            }
            gone.push(transient);
        }
        if !gone.is_empty() {
            pass.pace.is_ahead_of_disk = self.reader.put_away(&gone);
        }
    }

    /// Queues a turn if a sweep, a wave or the backfill affects the customer. Returns whether it
    /// did.
    fn visit(&mut self, customer: &CustomerKey) -> Result<bool, PartitionError> {
        let catalog = self.catalog.within(&customer.workspace);
        let mut waves = self.sweep.waves().iter();
        let is_scheduled = waves.any(|wave| {
            let id = wave.journey.as_str();
            let workspace = Some(&customer.workspace);
            catalog.owners.serves(DocumentKind::Journey, id, workspace)
        });
        let backfills = self.sweep.needs_backfill;
        if customer.is_address_record() || !(is_scheduled || backfills || self.sweep.is_wanted()) {
            return Ok(false);
        }
        let active = self.customers.find(customer);
        let active = active.map(|idx| self.customers.get(idx));
        // A parked customer catches up on release.
        if active.is_some_and(|active| active.lifecycle == Lifecycle::Quarantined) {
            return Ok(false);
        }
        let state = match active.and_then(|active| active.head.as_ref()) {
            Some(head) => Some(head.state(customer)?),
            None => {
                let loaded = self.reader.load(customer)?;
                if loaded.was_read {
                    self.activations.loaded();
                }
                if let Some(pass) = &mut self.sweep.pass {
                    pass.transients.push_back(customer.clone());
                }
                loaded.state
            }
        };
        let is_meant = |state: &Arc<_>| {
            is_scheduled
                || (self.sweep.is_wanted() && is_behind(state, catalog, self.sweep.done))
                || (backfills && needs_backfill(state))
        };
        if !state.as_ref().is_some_and(is_meant) {
            return Ok(false);
        }
        let idx = self.customers.host(customer);
        let (command, origin) = (Command::ApplyControls, Origin::Sweep);
        let mailbox = &mut self.customers.get_mut(idx).mailbox;
        mailbox.push_back(Mail { command, origin });
        self.customers.queue(idx);
        Ok(true)
    }
}
