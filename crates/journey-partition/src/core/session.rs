//! Sessions: a leader decides only inside one, and one failure ends it.
//!
//! ```text
//!   Follower ──gained──► Waiting ──catalog is ready──► Opening ──applied locally──► Leading
//!      ▲                    ▲                             │                            │
//!      └──lost──            └────────────── rejected, superseded, lost ────────────────┘
//! ```

use std::sync::Arc;

use journey_codec::{Batch, CatalogAdopted, JournalEntry, Record, SessionOpened, encode_entry};
use journey_model::Catalog;
use journey_types::{
    Backoff, BatchNumber, CatalogRevision, Lsn, SessionId, StoredFormat, TimeSpan, Timestamp,
};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::core::PartitionCore;
use crate::core::active_customer::{Lifecycle, Origin};
use crate::core::api::{Output, ProposalId, Refusal};
use crate::core::batch::InFlight;
use crate::core::counters::{FactMetrics, Role};
use crate::core::limits::{CATALOG_WAIT_MAX, SESSION_PAUSE_FIRST, SESSION_PAUSE_MAX};
use crate::decided::DecidedEntry;
use crate::journal::ProposeResult;

/// The leadership state of this core.
#[derive(Debug)]
pub(crate) enum Leadership {
    Follower,
    /// The leader has no session. It retries at `retry_at` or, if that is `None`, when a newer
    /// catalog is offered.
    Waiting {
        reason: String,
        retry_at: Option<Timestamp>,
        backoff: Backoff,
    },
    /// `SessionOpened` is proposed.
    Opening {
        proposal: ProposalId,
        backoff: Backoff,
    },
    Leading(Session),
    Stopped {
        reason: String,
    },
}

/// An open session.
#[derive(Debug)]
pub(crate) struct Session {
    pub(crate) id: SessionId,
    /// The number the next batch gets.
    pub(crate) next: BatchNumber,
    /// A batch that adopts a catalog, or that changes which slots are served, is in flight: nothing
    /// is decided until it is applied.
    pub(crate) is_adopting: bool,
    /// If set, the session is draining, and ends for this reason once no batch is in flight.
    pub(crate) ends_for: Option<String>,
}

impl Leadership {
    pub(crate) fn role(&self) -> Role {
        match self {
            Self::Follower => Role::Follower,
            Self::Waiting { reason, .. } => Role::Waiting {
                reason: reason.clone(),
            },
            Self::Opening { .. } => Role::Opening,
            Self::Leading(session) => Role::Leading {
                session: session.id,
            },
            Self::Stopped { reason } => Role::Stopped {
                reason: reason.clone(),
            },
        }
    }
}

impl PartitionCore {
    pub(crate) fn gain_leadership(&mut self, now: Timestamp) {
        if matches!(self.leadership, Leadership::Follower) {
            self.await_session("its session is not open yet".to_owned(), now);
        }
    }

    pub(crate) fn lose_leadership(&mut self) {
        if matches!(self.leadership, Leadership::Stopped { .. }) {
            return;
        }
        self.drop_speculation();
        self.is_stepping_down = false;
        self.catalog_deadline = None;
        self.leadership = Leadership::Follower;
        self.refuse_mail(&Refusal::NotLeader);
    }

    /// Stops permanently after a failure that further processing could only make worse.
    pub(crate) fn stop(&mut self, reason: &str, is_damage: bool) {
        self.drop_speculation();
        self.leadership = Leadership::Stopped {
            reason: reason.to_owned(),
        };
        self.refuse_mail(&Refusal::Stopped {
            reason: reason.to_owned(),
        });
        let reason = reason.to_owned();
        self.outputs.push(Output::Stopped { reason, is_damage });
    }

    pub(crate) fn offer_catalog(&mut self, catalog: Arc<Catalog>) {
        let is_newer = self
            .offered
            .as_ref()
            .is_none_or(|offered| offered.age() < catalog.age());
        if !is_newer {
            return;
        }
        self.offered = Some(catalog);
        self.retry_session_now();
    }

    /// Skips the retry delay, because a newer catalog arrived or the clock went backward.
    pub(crate) const fn retry_session_now(&mut self) {
        if let Leadership::Waiting { retry_at, .. } = &mut self.leadership {
            *retry_at = Some(Timestamp::EPOCH);
        }
    }

    /// The time of the next attempt to open a session, if one is scheduled.
    pub(crate) const fn session_retry_at(&self) -> Option<Timestamp> {
        match &self.leadership {
            Leadership::Waiting { retry_at, .. } => *retry_at,
            Leadership::Follower
            | Leadership::Opening { .. }
            | Leadership::Leading(_)
            | Leadership::Stopped { .. } => None,
        }
    }

    /// Opens a session, adopts a newer catalog, or journals a completed sweep or a stamp, as
    /// needed.
    pub(crate) fn advance_session(&mut self, now: Timestamp) {
        match &self.leadership {
            Leadership::Waiting {
                retry_at, backoff, ..
            } => {
                let backoff = *backoff;
                if retry_at.is_some_and(|at| at <= now) {
                    self.open_session(backoff, now);
                }
            }
            Leadership::Leading(session) => {
                let adopted = (self.catalog.revision, self.inputs.stored_format);
                let is_newer = |offered: &&Arc<Catalog>| offered.age() > adopted;
                let newer = self.offered.as_ref().filter(is_newer).cloned();
                if session.is_adopting || session.ends_for.is_some() {
                    return;
                }
                if let Some(newer) = newer {
                    self.propose_catalog(newer, now);
                } else if self.inputs.stored_format < StoredFormat::BASE {
                    // No turn may be decided in an older format, even if no catalog was offered.
                    self.propose_catalog(Arc::clone(&self.catalog), now);
                } else if self.sweep.is_through() {
                    self.propose_catalog(Arc::clone(&self.catalog), now);
                } else if self.in_flight.is_empty() && self.clock.lags(now) {
                    // Adopting the same catalog again only advances the journal's last stamp.
                    self.propose_catalog(Arc::clone(&self.catalog), now);
                }
            }
            Leadership::Follower | Leadership::Opening { .. } | Leadership::Stopped { .. } => {}
        }
    }

    fn open_session(&mut self, backoff: Backoff, now: Timestamp) {
        match self.usable_catalog() {
            Ok(catalog) => self.catalog = catalog,
            Err(reason) => {
                // The documents usually arrive within milliseconds, so commands wait for them.
                let latest = now.plus(CATALOG_WAIT_MAX);
                let deadline = self.catalog_deadline.map_or(latest, |it| it.min(latest));
                self.catalog_deadline = Some(deadline);
                let retry_at = Some(deadline).filter(|deadline| now < *deadline);
                if retry_at.is_none() {
                    self.refuse_mail(&Refusal::NoSession {
                        reason: reason.clone(),
                    });
                }
                self.leadership = Leadership::Waiting {
                    reason,
                    retry_at,
                    backoff,
                };
                return;
            }
        }
        self.catalog_deadline = None;
        self.n_openings += 1;
        let opener = xxh3_64_with_seed(&self.n_openings.to_be_bytes(), self.options.opener_seed);
        let entry = JournalEntry::SessionOpened(SessionOpened { opener });
        let encoded = encode_entry(&entry);
        let proposal = self.next_proposal(encoded.len());
        self.leadership = Leadership::Opening { proposal, backoff };
        let entry = Arc::new(DecidedEntry::new(entry, Vec::new()));
        self.outputs.push(Output::Propose {
            proposal,
            entry,
            encoded,
        });
    }

    /// The catalog for a new session: the adopted one, or a placeholder if a newer one will be
    /// adopted first.
    fn usable_catalog(&self) -> Result<Arc<Catalog>, String> {
        let control = self.reader.control();
        let (revision, digest) = (control.catalog_revision, control.catalog_digest);
        if revision == CatalogRevision::default() {
            return Ok(Arc::new(Catalog::default()));
        }
        let at_hand = [self.offered.as_ref(), Some(&self.catalog)];
        for catalog in at_hand.into_iter().flatten() {
            if catalog.revision == revision && catalog.digest != digest {
                return Err(format!(
                    "the documents of catalog revision {revision} on this node are not those that the partition adopted; rebuild the node's metadata"
                ));
            }
            if catalog.revision == revision {
                return Ok(Arc::clone(catalog));
            }
        }
        match &self.offered {
            // No turn runs before the newer catalog is adopted, so a placeholder is enough.
            Some(offered) if offered.revision > revision => Ok(Arc::new(Catalog {
                revision,
                digest,
                ..Catalog::default()
            })),
            Some(_) | None => Err(format!(
                "this node's copy of the published documents is behind catalog revision {revision}"
            )),
        }
    }

    /// Starts the session once this replica has applied `SessionOpened`, and thus all earlier
    /// entries.
    fn begin_session(&mut self, lsn: Lsn, now: Timestamp) {
        let control = self.reader.control();
        let id = SessionId::new(lsn.get());
        if control.session != id {
            self.end_session("another session was opened", now);
            return;
        }
        // Check again: entries of the previous session may have been applied since this session was
        // proposed.
        match self.usable_catalog() {
            Ok(catalog) => self.catalog = catalog,
            Err(_) => {
                self.end_session("the adopted catalog changed", now);
                return;
            }
        }
        self.counters.n_sessions += 1;
        self.applied = self.applied.max(lsn);
        self.inputs.stored_format = control.stored_format;
        self.producers = self.reader.producers();
        self.begin_moves();
        self.clock.begin(control.stamp, now);
        self.sweep.forget_baseline();
        self.look_for_sweeps();
        self.count_canary_places();
        let (next, is_adopting) = (BatchNumber::new(1), false);
        self.leadership = Leadership::Leading(Session {
            id,
            next,
            is_adopting,
            ends_for: None,
        });
        self.timers.clear();
        self.offers.restart(self.workers.wanted());
        self.offers.delivery.clone_from(&self.options.delivery);
        self.offers.session_began_at = self.clock.peek(now);
        self.workers.update_skipped(&self.catalog);
        self.offers.pause(self.catalog.paused());
        self.offers
            .keep_to(&self.catalog.policies, self.options.n_partitions);
        for idx in self.customers.indices() {
            if !self.customers.get(idx).mailbox.is_empty() {
                self.customers.queue(idx);
            }
        }
    }

    fn propose_catalog(&mut self, catalog: Arc<Catalog>, now: Timestamp) {
        let Leadership::Leading(session) = &mut self.leadership else {
            return;
        };
        session.is_adopting = true;
        let (id, number) = (session.id, session.next);
        let (revision, digest) = (catalog.revision, catalog.digest);
        session.next = number.next();
        let stamp = self.clock.stamp(now);
        let reached = self.sweep.reached();
        let active_format = catalog.stored_format.max(StoredFormat::BASE);
        let adopted = CatalogAdopted {
            stamp,
            revision,
            digest,
            n_sweeps: reached.n_sweeps,
            has_backfilled: reached.has_backfilled,
            report_retention: catalog.policies.report_retention,
            stored_format: self.inputs.stored_format.max(active_format),
            retired: self.reader.retired_versions(&catalog),
            waves: self.waves_adopted(&catalog, reached.waves, stamp),
        };
        let entry = JournalEntry::Batch(Batch {
            session: id,
            number,
            records: vec![Record::CatalogAdopted(adopted)],
        });
        let encoded = encode_entry(&entry);
        let proposal = self.next_proposal(encoded.len());
        self.in_flight.push(InFlight {
            proposal,
            number,
            turns: Vec::new(),
            metrics: FactMetrics::default(),
            proven: self.replies.take_unproven(),
            adopts: Some(catalog),
        });
        let entry = Arc::new(DecidedEntry::new(entry, Vec::new()));
        self.outputs.push(Output::Propose {
            proposal,
            entry,
            encoded,
        });
    }

    pub(crate) fn next_proposal(&mut self, size_bytes: usize) -> ProposalId {
        self.n_proposals += 1;
        self.counters.n_proposals += 1;
        self.counters.n_proposed_bytes += size_bytes as u64;
        ProposalId(self.n_proposals)
    }

    pub(crate) fn settle_proposal(
        &mut self,
        proposal: ProposalId,
        result: ProposeResult,
        now: Timestamp,
    ) {
        let is_opening = matches!(
            self.leadership,
            Leadership::Opening { proposal: opening, .. } if opening == proposal
        );
        let batch = self
            .in_flight
            .iter()
            .position(|batch| batch.proposal == proposal);
        if !is_opening && batch.is_none() {
            // The proposal's session has ended, and its callers have already been answered.
            return;
        }
        let reason = match result {
            ProposeResult::Applied { lsn } => {
                match batch {
                    Some(position) => self.batches_applied(position, lsn, now),
                    None => self.begin_session(lsn, now),
                }
                self.end_session_if_due(now);
                return;
            }
            ProposeResult::Superseded => {
                self.counters.n_superseded += 1;
                "another session was opened".to_owned()
            }
            ProposeResult::Refused(reason) => {
                self.counters.n_lost += 1;
                let reason = format!("the journal rejected an entry: {reason}");
                if let (Some(position), Leadership::Leading(_)) = (batch, &self.leadership) {
                    self.take_back(position);
                    self.drain_session(&reason, now);
                    return;
                }
                reason
            }
            ProposeResult::DiskLow => {
                self.counters.n_lost += 1;
                "the journal rejected an entry: DISK_LOW: the node's disk is nearly full".to_owned()
            }
            ProposeResult::Lost => {
                self.counters.n_lost += 1;
                "the journal lost an entry".to_owned()
            }
        };
        self.end_session(&reason, now);
    }

    /// Requeues the callers' commands from a rejected batch and from all later batches, which the
    /// batch chain voids. The next session decides them again.
    fn take_back(&mut self, first: usize) {
        for batch in self.in_flight.split_off(first).into_iter().rev() {
            for held in batch.proven {
                self.replies
                    .refuse(held, Refusal::OutcomeUnknown, &mut self.outputs);
            }
            for turn in batch.turns.into_iter().rev() {
                if matches!(turn.mail.origin, Origin::Caller { .. }) {
                    let active = self.customers.get_mut(turn.customer);
                    active.mailbox.push_front(turn.mail);
                    self.customers.queue(turn.customer);
                } else {
                    self.answer_now(turn.mail.origin, Refusal::OutcomeUnknown);
                }
            }
        }
    }

    /// Stops deciding, and ends the session after the batches in flight have their outcomes.
    pub(crate) fn drain_session(&mut self, reason: &str, now: Timestamp) {
        if let Leadership::Leading(session) = &mut self.leadership {
            session.ends_for.get_or_insert_with(|| reason.to_owned());
        }
        self.end_session_if_due(now);
    }

    fn end_session_if_due(&mut self, now: Timestamp) {
        if self.in_flight.is_empty()
            && let Leadership::Leading(session) = &mut self.leadership
            && let Some(reason) = session.ends_for.take()
        {
            self.end_session(&reason, now);
        }
    }

    /// Drops all speculative state after a failure, and schedules a new session.
    fn end_session(&mut self, reason: &str, now: Timestamp) {
        self.drop_speculation();
        self.await_session(reason.to_owned(), now);
    }

    fn await_session(&mut self, reason: String, now: Timestamp) {
        let (backoff, retry_at) = match self.leadership {
            // No backoff for the first attempt after an election or after a working session.
            Leadership::Follower | Leadership::Leading(_) => {
                let backoff = Backoff::new(SESSION_PAUSE_FIRST, SESSION_PAUSE_MAX);
                (backoff, Timestamp::EPOCH)
            }
            Leadership::Waiting { mut backoff, .. } | Leadership::Opening { mut backoff, .. } => {
                let delay = TimeSpan::from_duration(backoff.next_delay());
                (backoff, now.plus(delay))
            }
            Leadership::Stopped { .. } => return,
        };
        let retry_at = Some(retry_at);
        self.leadership = Leadership::Waiting {
            reason,
            retry_at,
            backoff,
        };
    }

    /// Drops the uncommitted state and returns `OUTCOME_UNKNOWN` to the callers that wait for it.
    /// Undecided commands stay in their mailboxes, except claims and sweep visits.
    pub(crate) fn drop_speculation(&mut self) {
        let mut held = self.replies.take_all();
        for batch in std::mem::take(&mut self.in_flight) {
            held.extend(batch.proven);
            for turn in batch.turns {
                self.answer_now(turn.mail.origin, Refusal::OutcomeUnknown);
            }
        }
        for held in held {
            self.replies
                .refuse(held, Refusal::OutcomeUnknown, &mut self.outputs);
        }
        self.timers.clear();
        self.offers.restart(self.workers.wanted());
        self.n_claims_waiting = 0;
        self.sweep.drop_pass();
        for idx in self.customers.indices() {
            let mailbox = std::mem::take(&mut self.customers.get_mut(idx).mailbox);
            for mail in mailbox {
                match mail.origin {
                    Origin::Worker { worker, .. } => self.give_credit_back(worker),
                    Origin::Sweep => {}
                    Origin::Caller { .. } | Origin::Core | Origin::Unsent => {
                        self.customers.get_mut(idx).mailbox.push_back(mail);
                    }
                }
            }
            let active = self.customers.get_mut(idx);
            active.claims.clear();
            active.forget_state();
        }
    }

    /// Rejects all queued commands. None of them was decided.
    fn refuse_mail(&mut self, refusal: &Refusal) {
        for idx in self.customers.indices() {
            let mailbox = std::mem::take(&mut self.customers.get_mut(idx).mailbox);
            for mail in mailbox {
                self.answer_now(mail.origin, refusal.clone());
            }
            let active = self.customers.get_mut(idx);
            if active.lifecycle == Lifecycle::Ready {
                active.lifecycle = Lifecycle::Idle;
            }
        }
    }
}
