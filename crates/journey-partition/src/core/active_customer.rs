//! One active customer: a virtual actor with an address, a bounded mailbox, a lifecycle and
//! supervision of its own.

use std::collections::VecDeque;
use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState};
use journey_types::limits::CUSTOMER_MAILBOX_MAX;
use journey_types::{BatchNumber, CustomerKey, EffectKey, Timestamp};

use crate::body::Body;
use crate::core::api::{TicketId, WorkerId};
use crate::core::customers::Links;
use crate::core::limits::{STRIKES_MAX, STRIKES_WINDOW};
use crate::core::mailbox::Mailbox;
use crate::core::ready::WorkspaceIdx;

/// The lifecycle state of a customer actor.
///
/// ```text
///   Passive ──activate──► Idle ──mail──► Ready ──last turn──► AwaitingCommit ──applied──► Idle
///      ▲                   │               ▲                        │
///      │                   │               └──────────mail──────────┘
///      └─────passivate─────┘
///   three panics in a minute ──► Quarantined ──released──► one of the above
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lifecycle {
    /// In memory, with nothing to do.
    Idle,
    /// Waiting for a turn, which can run even while earlier turns are in flight.
    Ready,
    /// Turns are in flight, and no other work is pending.
    AwaitingCommit,
    /// Parked after panics. Commands are rejected until the customer is released.
    Quarantined,
    /// Not active. The state is stored in the replica.
    Passive,
}

/// The source of a command, which determines who receives the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A caller.
    Caller { ticket: TicketId, position: usize },
    /// A worker waits for the effect.
    Worker { worker: WorkerId, effect: EffectKey },
    /// A timer, or the continuation of a paused turn. There is no recipient.
    Core,
    /// The return of an effect that was claimed but not sent. There is no recipient.
    Unsent,
    /// A sweep over all customers. There is no recipient.
    Sweep,
}

/// A command in a mailbox.
#[derive(Debug)]
pub(crate) struct Mail {
    pub(crate) command: Command,
    pub(crate) origin: Origin,
}

impl Mail {
    pub(crate) const fn is_claim(&self) -> bool {
        matches!(self.origin, Origin::Worker { .. })
    }
}

/// A customer in memory.
#[derive(Debug)]
pub(crate) struct ActiveCustomer {
    pub(crate) key: CustomerKey,
    /// The index of the customer's workspace.
    pub(crate) workspace: WorkspaceIdx,
    /// The state for the next turn: the committed state plus the turns in flight. `None` until
    /// loaded. It is packed for a transient activation.
    pub(crate) head: Option<Body>,
    /// Turns in `head` that are not known to be applied.
    pub(crate) n_in_flight: usize,
    /// The batch of the latest turn in flight. Every decision on `head` depends on it.
    pub(crate) head_batch: Option<BatchNumber>,
    /// When the earliest timer in `head` is due.
    pub(crate) next_due_at: Option<Timestamp>,
    pub(crate) mailbox: Mailbox,
    pub(crate) lifecycle: Lifecycle,
    /// Effects whose claims are queued in the mailbox.
    pub(crate) claims: Vec<EffectKey>,
    /// Whether the customer is in a scheduling queue.
    pub(crate) is_queued: bool,
    /// Whether the customer was idle before its current run of commands.
    pub(crate) is_transient: bool,
    /// LRU and hash chain links, maintained by the customer table.
    pub(crate) links: Links,
    /// The last measured memory size, maintained by the customer table.
    pub(crate) size_bytes: usize,
    /// Commits until the next measurement. `measured_every` is the current interval.
    pub(crate) commits_until_measured: u8,
    pub(crate) measured_every: u8,
    strikes: VecDeque<Timestamp>,
}

impl ActiveCustomer {
    pub(crate) fn new(key: CustomerKey, workspace: WorkspaceIdx) -> Self {
        Self {
            key,
            workspace,
            head: None,
            n_in_flight: 0,
            head_batch: None,
            next_due_at: None,
            mailbox: Mailbox::default(),
            lifecycle: Lifecycle::Idle,
            claims: Vec::new(),
            is_queued: false,
            is_transient: false,
            links: Links::default(),
            size_bytes: 0,
            commits_until_measured: 0,
            measured_every: 0,
            strikes: VecDeque::new(),
        }
    }

    /// Whether the mailbox has room for a caller's command. Claims do not count, because they have
    /// their own limit.
    pub(crate) fn has_room(&self) -> bool {
        self.mailbox.len() - self.n_claims_mailed() < CUSTOMER_MAILBOX_MAX
    }

    /// Queues a claim on behalf of a worker.
    pub(crate) fn mail_claim(&mut self, mail: Mail, effect: EffectKey) {
        self.claims.push(effect);
        self.mailbox.push_back(mail);
    }

    /// Replaces the head and returns the previous one. If the new head is parked, the customer
    /// accepts only a release.
    pub(crate) fn set_head(&mut self, head: Body) -> Option<Body> {
        self.next_due_at = head.outline().wake_at;
        if head.live().is_some_and(|it| it.incidents.parked.is_some()) {
            self.lifecycle = Lifecycle::Quarantined;
        } else if self.lifecycle == Lifecycle::Quarantined {
            // A release resets the panic count.
            self.strikes.clear();
            self.lifecycle = self.at_rest();
        }
        self.head.replace(head)
    }

    /// The head, if it is loaded and not packed. A packed head has no effects to offer and no
    /// paused turn, and is not parked.
    pub(crate) fn live_head(&self) -> Option<&Arc<CustomerState>> {
        self.head.as_ref()?.live()
    }

    /// Records that a turn was added to `batch`.
    pub(crate) fn sent(&mut self, batch: BatchNumber) {
        self.n_in_flight += 1;
        self.head_batch = Some(batch);
    }

    /// Records that the oldest turn in flight was applied.
    pub(crate) fn arrived(&mut self) {
        assert!(
            self.n_in_flight > 0,
            "only a customer with turns on their way can have one applied"
        );
        self.n_in_flight -= 1;
        if self.n_in_flight == 0 {
            self.head_batch = None;
        }
    }

    /// Drops the speculative state and the copy of the committed state, which is reloaded on
    /// demand.
    pub(crate) fn forget_state(&mut self) {
        self.head = None;
        self.n_in_flight = 0;
        self.head_batch = None;
        self.next_due_at = None;
        self.commits_until_measured = 0;
        match self.lifecycle {
            // The reloaded state determines whether the customer is parked.
            Lifecycle::AwaitingCommit | Lifecycle::Quarantined => self.lifecycle = Lifecycle::Idle,
            Lifecycle::Idle | Lifecycle::Ready | Lifecycle::Passive => {}
        }
    }

    /// Whether a turn exhausted its budget and must continue before any other command.
    pub(crate) fn is_paused(&self) -> bool {
        let head = self.live_head();
        head.is_some_and(|head| head.paused_turn.is_some())
    }

    /// Records a panic. Returns whether the customer must now be parked.
    pub(crate) fn strike(&mut self, at: Timestamp) -> bool {
        self.strikes.push_back(at);
        let window_start = at.minus(STRIKES_WINDOW);
        self.strikes.retain(|strike| *strike >= window_start);
        self.strikes.len() >= STRIKES_MAX
    }

    /// The message of the panic that parked the customer.
    pub(crate) fn parked_for(&self) -> String {
        let head = self.live_head();
        let parking = head.and_then(|head| head.incidents.parked.as_ref());
        parking.map_or(String::new(), |parking| parking.reason.clone())
    }

    /// The lifecycle state when no work is queued.
    pub(crate) const fn at_rest(&self) -> Lifecycle {
        if self.n_in_flight > 0 {
            Lifecycle::AwaitingCommit
        } else {
            Lifecycle::Idle
        }
    }

    /// Whether the customer can be passivated without losing pending work or a recent panic count.
    pub(crate) fn may_passivate(&self, stamp: Timestamp) -> bool {
        let is_at_rest = match self.lifecycle {
            Lifecycle::Idle => !self.has_fresh_strikes(stamp),
            Lifecycle::Quarantined => self.n_in_flight == 0,
            Lifecycle::Ready | Lifecycle::AwaitingCommit | Lifecycle::Passive => false,
        };
        is_at_rest && self.mailbox.is_empty()
    }

    /// Whether a turn panicked in the last minute. Only active customers keep this history.
    pub(crate) fn has_fresh_strikes(&self, stamp: Timestamp) -> bool {
        let last = self.strikes.back();
        last.is_some_and(|strike| stamp.since(*strike) <= STRIKES_WINDOW)
    }

    fn n_claims_mailed(&self) -> usize {
        if self.claims.is_empty() {
            return 0;
        }
        self.mailbox.iter().filter(|mail| mail.is_claim()).count()
    }
}
