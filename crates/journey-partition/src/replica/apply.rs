//! Applying journal entries: the chain rule, then fact by fact.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use bytes::Bytes;
use journey_codec::{BackupMarked, Batch, JournalEntry, Record, Turn};
use journey_customer::{
    CustomerState, Fact, FactBody, IdentityFact, IncidentFact, SetAside, StandingFact,
};
use journey_types::{
    BatchNumber, CustomerKey, Lsn, Sequence, SessionId, customer_hash, panic_words,
};

use super::Replica;
use super::cache::CacheIdx;
use super::graves::catch_up_with_exhumed;
use super::place::Place;
use crate::decided::DecidedEntry;
use crate::error::PartitionError;
use crate::limits::ADOPTIONS_PER_CHECK;
use crate::prefetch::{CUSTOMERS_FETCHED_AT_ONCE, fetch, fetch_states};

/// An entry, with the states behind its turns where this process decided it.
type WithStates<'a> = (&'a JournalEntry, &'a [Arc<CustomerState>]);

/// What became of an entry, the same on every replica.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApplyVerdict {
    /// It took effect.
    Applied,
    /// It is void as a whole: only the index moved.
    Superseded,
}

impl Replica {
    /// Applies the entry behind the last one. `entry` is `None` where only the index moves. The
    /// entry must be durable in this replica's own log.
    ///
    /// `consensus` is kept with the floor and must be as of this entry, or as of a later one that
    /// is applied before the replica is unlocked: a checkpoint in between would pair the floor with
    /// a blob that is ahead of it, and entries would be lost. Whoever cannot go on to that entry
    /// calls [`Self::halt`].
    ///
    /// # Errors
    /// When the replica is stopped, the entry is not the next one, rows cannot be read, a valid
    /// batch holds a fact out of order, or applying panics. Any of these stops the replica.
    pub fn apply(
        &mut self,
        lsn: Lsn,
        entry: Option<&JournalEntry>,
        consensus: &Bytes,
    ) -> Result<ApplyVerdict, PartitionError> {
        self.apply_any(lsn, entry.map(|entry| (entry, &[][..])), consensus)
    }

    /// As [`Self::apply`], for an entry that this process decided: where the replica's customer
    /// stands where the leader's stood, it takes over the state that the leader made of the same
    /// facts.
    ///
    /// # Errors
    /// As [`Self::apply`], and when a state that is held against the facts is not what they make.
    pub fn apply_decided(
        &mut self,
        lsn: Lsn,
        decided: &DecidedEntry,
        consensus: &Bytes,
    ) -> Result<ApplyVerdict, PartitionError> {
        self.apply_any(lsn, Some((decided.entry(), decided.after())), consensus)
    }

    fn apply_any(
        &mut self,
        lsn: Lsn,
        entry: Option<WithStates<'_>>,
        consensus: &Bytes,
    ) -> Result<ApplyVerdict, PartitionError> {
        self.check_running()?;
        let is_next = lsn == self.applied.next() || lsn.get() == 0 && self.applied == lsn;
        let verdict = if is_next {
            // A panic half way would leave half a batch in memory: it must not be read, nor
            // written.
            catch_unwind(AssertUnwindSafe(|| self.apply_entry(lsn, entry))).unwrap_or_else(
                |panic| {
                    Err(PartitionError::ApplyPanicked {
                        partition: self.partition,
                        lsn,
                        reason: panic_words(panic.as_ref()).to_owned(),
                    })
                },
            )
        } else {
            Err(PartitionError::EntryOutOfOrder {
                partition: self.partition,
                lsn,
                applied: self.applied,
            })
        };
        let verdict = verdict.map_err(|error| self.halt(error))?;
        self.applied = lsn;
        self.consensus = Some(consensus.clone());
        let valid = entry.filter(|_| verdict == ApplyVerdict::Applied);
        let archived = self.archive_applied(valid.map(|(entry, _)| entry));
        archived.map_err(|error| self.halt(error))?;
        self.open_marked();
        self.n_superseded += u64::from(verdict == ApplyVerdict::Superseded);
        Ok(verdict)
    }

    fn apply_entry(
        &mut self,
        lsn: Lsn,
        entry: Option<WithStates<'_>>,
    ) -> Result<ApplyVerdict, PartitionError> {
        match entry {
            None => {}
            Some((JournalEntry::SessionOpened(_), _)) => {
                self.control.session = SessionId::new(lsn.get());
                self.control.next_batch = BatchNumber::new(1);
            }
            Some((JournalEntry::Batch(batch), after)) => {
                let is_valid = batch.session == self.control.session
                    && batch.number == self.control.next_batch;
                if !is_valid {
                    return Ok(ApplyVerdict::Superseded);
                }
                self.control.next_batch = batch.number.next();
                self.apply_batch(lsn, batch, after)?;
            }
        }
        Ok(ApplyVerdict::Applied)
    }

    fn apply_batch(
        &mut self,
        lsn: Lsn,
        batch: &Batch,
        after: &[Arc<CustomerState>],
    ) -> Result<(), PartitionError> {
        let mut after = after.iter();
        for (position, record) in batch.records.iter().enumerate() {
            if position % CUSTOMERS_FETCHED_AT_ONCE == 0 {
                self.prefetch(&batch.records[position..], after.as_slice());
            }
            match record {
                Record::CatalogAdopted(adopted) => {
                    self.control.stamp = self.control.stamp.max(adopted.stamp);
                    self.control.catalog_revision = adopted.revision;
                    self.control.catalog_digest = adopted.digest;
                    self.control.n_sweeps = self.control.n_sweeps.max(adopted.n_sweeps);
                    self.control.stored_format = adopted.stored_format;
                    self.control.note_waves(&adopted.waves);
                    self.counts.retire(lsn, &adopted.retired);
                }
                Record::BackupMarked(BackupMarked { mark }) => {
                    self.control.backup_mark = self.control.backup_mark.max(*mark);
                    self.streams.reach(*mark);
                }
                Record::Advanced(advance) => self.control.producers.advance(advance),
                Record::Taken(taken) => self.control.producers.take(taken),
                Record::Turn(turn) => {
                    self.apply_turn(lsn, turn, after.next())?;
                    for event in &turn.events {
                        self.note(lsn, &turn.customer, event);
                        if let FactBody::Identity(fact) = &event.body {
                            self.note_erasure(lsn, (&turn.customer, event), fact)?;
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// Fetches the customers of the first of these records: the states that were decided here, else
    /// those that the facts are applied to.
    fn prefetch(&self, records: &[Record], after: &[Arc<CustomerState>]) {
        let mut hashes = [None; CUSTOMERS_FETCHED_AT_ONCE];
        for (hash, record) in hashes.iter_mut().zip(records) {
            if let Record::Turn(turn) = record {
                *hash = Some(customer_hash(&self.cluster_key, &turn.customer));
            }
        }
        let before = self.cache.prefetch(hashes);
        let before = before.iter().flatten().copied();
        if after.is_empty() {
            fetch_states(&before);
        } else {
            before.for_each(|state| fetch(state.last_sequence));
            fetch_states(
                &after
                    .iter()
                    .take(CUSTOMERS_FETCHED_AT_ONCE)
                    .map(Arc::as_ref),
            );
        }
    }

    fn apply_turn(
        &mut self,
        lsn: Lsn,
        turn: &Turn,
        after: Option<&Arc<CustomerState>>,
    ) -> Result<(), PartitionError> {
        let place = Place::of(&self.cluster_key, &turn.customer);
        self.usage.note_turn();
        if self.passed.is_some_and(|it| it.covers(lsn, place.slot)) {
            return Ok(());
        }
        // Whom this process has just decided to be born it has just looked for in the rows.
        let is_new = after.is_some() && begins_life(turn) && self.cache.find(&place).is_none();
        let idx = if is_new {
            debug_assert!(!matches!(self.rows.head_index(&place), Ok(Some(_))));
            self.keep_unborn(&place)
        } else {
            self.at_hand(&place)?
        };
        // Also where the rows have the entry already: then they may be torn around the head, and
        // are written again.
        let cached = self.cache.change(idx, lsn);
        let is_behind_rows = lsn > cached.mark();
        if let Some(state) = cached.state_mut().filter(|_| is_behind_rows) {
            self.streams.before_change(&place, state);
            catch_up_with_exhumed(state, turn);
            check_order(turn, state).map_err(|found| PartitionError::FactOutOfOrder {
                partition: self.partition,
                lsn,
                customer: turn.customer.clone(),
                found,
                last: state.last_sequence,
            })?;
            match after.filter(|after| is_behind(after, turn)) {
                None => apply_facts(state, turn),
                Some(after) => {
                    let decided = Arc::clone(after);
                    let before = std::mem::replace(state, decided);
                    self.n_adopted += 1;
                    let is_checked = cfg!(debug_assertions)
                        || self.n_adopted.is_multiple_of(ADOPTIONS_PER_CHECK);
                    if is_checked && !is_made_of(after, before, turn) {
                        return Err(PartitionError::DecidedOtherwise {
                            partition: self.partition,
                            lsn,
                            customer: turn.customer.clone(),
                        });
                    }
                }
            }
        }
        self.cache.index(idx, self.timers_far_from());
        self.cache.shrink();
        Ok(())
    }

    /// The customer in memory, with its state, to be changed.
    pub(super) fn at_hand(&mut self, place: &Place) -> Result<CacheIdx, PartitionError> {
        if let Some(idx) = self.cache.find(place) {
            self.unpacked(idx, place)?;
            return Ok(idx);
        }
        Ok(match self.rows.read_customer(place)? {
            Some(read) => (self.cache).keep(place.clone(), read.state, Some(read.written)),
            None => self.keep_unborn(place),
        })
    }

    fn keep_unborn(&mut self, place: &Place) -> CacheIdx {
        let unborn = Arc::new(CustomerState::new(place.customer.clone()));
        self.cache.keep(place.clone(), unborn, None)
    }

    /// What the partition itself learns from a fact. It has no part in the customer's row mark:
    /// control is as of the floor, and counts have marks of their own.
    fn note(&mut self, lsn: Lsn, customer: &CustomerKey, event: &Fact) {
        self.control.stamp = self.control.stamp.max(event.stamp);
        if matches!(event.body, FactBody::Born { .. }) {
            self.control.n_customers += 1;
            self.note_birth(customer);
        }
        if let FactBody::Standing(StandingFact::Reviewed { begun, ended, .. }) = &event.body {
            self.control.count_met(begun, ended);
        }
        if let FactBody::Identity(IdentityFact::HoldingsSet { holdings, .. }) = &event.body {
            self.unused_versions.look_anew_for(holdings.versions());
        }
        self.note_set_aside(&event.body);
        let format = self.control.stored_format;
        self.counts.count(lsn, (customer, event), format);
    }

    /// What lies set aside, from the facts alone.
    fn note_set_aside(&mut self, fact: &FactBody) {
        let control = &mut self.control;
        if let FactBody::Incident(IncidentFact::DeadLettered { size_bytes, .. }) = fact {
            control.dead_letters.add(*size_bytes);
        } else if let FactBody::Incident(IncidentFact::CommandQuarantined(command)) = fact {
            control.quarantined.add(command.size_bytes);
        } else if matches!(
            fact,
            FactBody::Incident(IncidentFact::CustomerParked { .. })
        ) {
            control.n_parked += 1;
        } else if matches!(fact, FactBody::Incident(IncidentFact::CustomerReleased)) {
            control.n_parked = control.n_parked.saturating_sub(1);
        } else if let FactBody::Incident(IncidentFact::Closed {
            what, size_bytes, ..
        }) = fact
        {
            match what {
                SetAside::DeadLetter(_) => control.dead_letters.remove(*size_bytes),
                SetAside::Command(_) => control.quarantined.remove(*size_bytes),
            }
        }
    }
}

/// Whether the facts follow the state and one another; otherwise the one that does not.
fn check_order(turn: &Turn, state: &CustomerState) -> Result<(), Sequence> {
    let mut last = state.last_sequence;
    for event in &turn.events {
        if event.sequence != last.next() {
            return Err(event.sequence);
        }
        last = event.sequence;
    }
    Ok(())
}

fn begins_life(turn: &Turn) -> bool {
    let first = turn.events.first();
    first.is_some_and(|first| first.sequence == Sequence::default().next())
}

fn apply_facts(state: &mut Arc<CustomerState>, turn: &Turn) {
    let state = Arc::make_mut(state);
    for event in &turn.events {
        journey_customer::apply(state, event);
    }
}

/// Whether the state stands right behind the turn.
fn is_behind(after: &CustomerState, turn: &Turn) -> bool {
    let last = turn.events.last().map(|event| event.sequence);
    last == Some(after.last_sequence) && after.key == turn.customer
}

fn is_made_of(after: &CustomerState, before: Arc<CustomerState>, turn: &Turn) -> bool {
    let mut applied = before;
    apply_facts(&mut applied, turn);
    *applied == *after
}
