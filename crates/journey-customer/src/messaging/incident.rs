//! Incidents: failures that are isolated so that the customer can continue. Effects that exhaust
//! their retry budget are dead-lettered, and commands that panic are quarantined. Both are kept
//! until they are replayed, are discarded or expire.

pub(crate) mod dead_letters;
pub(crate) mod discard;
pub(crate) mod fact;

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_types::{CustomerEvent, EffectKey, Sequence, Timestamp};

use super::effect::OutboxRow;
use crate::journeys::Enrollment;
use crate::kernel::limits::{
    DEAD_LETTERS_MAX, INCIDENT_RETENTION, QUARANTINE_SIZE_BYTES, QUARANTINED_COMMANDS_MAX,
};
use crate::kernel::{EVENT_MEMORY_SIZE_BYTES, Empty, Measure, MeasureInMemory, RECORD_SIZE_BYTES};
use crate::profile::IngestMode;

/// A customer's dead letters, quarantined commands and parked status.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Incidents {
    /// Effects whose retry budget is used up, by the fact that emitted them.
    pub dead_letters: BTreeMap<EffectKey, Arc<DeadLetter>>,
    /// Commands that panicked in `decide`, by the fact that quarantined them.
    pub quarantined: BTreeMap<Sequence, Arc<QuarantinedCommand>>,
    /// Set while the customer is parked after too many panics.
    pub parked: Option<Arc<Parking>>,
}

/// An effect whose retry budget is used up.
#[derive(Debug, Clone, PartialEq)]
pub struct DeadLetter {
    /// The effect, with its attempts. A replay is a new dispatch of this same effect.
    pub row: OutboxRow,
    /// When the effect was dead-lettered.
    pub since: Timestamp,
    /// Why the last attempt failed.
    pub reason: String,
    /// The size charged to the partition's budget.
    pub size_bytes: u32,
}

/// A command that panicked in `decide`.
#[derive(Debug, Clone, PartialEq)]
pub struct QuarantinedCommand {
    /// Which kind of command, such as `ingest`.
    pub kind: String,
    /// The event of an `ingest`, kept for replay. Commands with no stored input recur on their own.
    pub event: Option<Arc<CustomerEvent>>,
    /// The request of an `enroll`, kept for replay.
    pub enrollment: Option<Arc<Enrollment>>,
    /// The event's ingest mode.
    pub mode: IngestMode,
    /// The text of the panic.
    pub reason: String,
    /// When the command was quarantined.
    pub since: Timestamp,
    /// The size charged to the partition's budget.
    pub size_bytes: u32,
}

/// When and why a customer was parked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Parking {
    /// The stamp of the panic that parked the customer.
    pub since: Timestamp,
    /// The panic message.
    pub reason: String,
}

/// Identifies a dead letter or a quarantined command.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum IncidentRef {
    /// A dead letter, by the fact that emitted the effect.
    DeadLetter(EffectKey),
    /// A quarantined command, by the fact that quarantined it.
    Command(Sequence),
}

/// How an incident was closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Closing {
    /// Tried again.
    Replayed,
    /// Discarded by an operator.
    Discarded,
    /// The retention period ended.
    Expired,
    /// A worker reported a late success.
    Settled,
}

impl Closing {
    /// The display name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Replayed => "replayed",
            Self::Discarded => "discarded",
            Self::Expired => "expired",
            Self::Settled => "settled",
        }
    }
}

impl Incidents {
    /// The time of the oldest incident, including parking. Listings find customers by this time.
    #[must_use]
    pub fn oldest_since(&self) -> Option<Timestamp> {
        let parked = self.parked.as_ref().map(|parking| parking.since);
        [parked, self.oldest_replayable()]
            .into_iter()
            .flatten()
            .min()
    }

    fn oldest_replayable(&self) -> Option<Timestamp> {
        let letters = self.dead_letters.values().map(|letter| letter.since);
        let commands = self.quarantined.values().map(|command| command.since);
        letters.chain(commands).min()
    }

    /// The time after which the oldest incident expires.
    #[must_use]
    pub(crate) fn next_expiry_at(&self) -> Option<Timestamp> {
        self.oldest_replayable()
            .map(|since| since.plus(INCIDENT_RETENTION))
    }

    /// The incidents that expired before the stamp, with their sizes.
    pub(crate) fn expired(&self, stamp: Timestamp) -> Vec<(IncidentRef, u32)> {
        let is_over = |since: Timestamp| since.plus(INCIDENT_RETENTION) < stamp;
        let letters = self.dead_letters.iter();
        let letters = letters.filter(|(_, letter)| is_over(letter.since));
        let letters =
            letters.map(|(effect, letter)| (IncidentRef::DeadLetter(*effect), letter.size_bytes));
        let commands = self.quarantined.iter();
        let commands = commands.filter(|(_, command)| is_over(command.since));
        let commands =
            commands.map(|(entry, command)| (IncidentRef::Command(*entry), command.size_bytes));
        letters.chain(commands).collect()
    }

    /// Whether the customer can store another dead letter.
    #[must_use]
    pub fn has_room_for_dead_letter(&self) -> bool {
        self.dead_letters.len() < DEAD_LETTERS_MAX
    }

    /// Whether the customer can store another quarantined command.
    pub(crate) fn has_room_in_quarantine(&self) -> bool {
        let sizes = self.quarantined.values().map(Measure::size_bytes);
        self.quarantined.len() < QUARANTINED_COMMANDS_MAX
            && sizes.sum::<usize>() < QUARANTINE_SIZE_BYTES
    }
}

impl Empty for Incidents {
    const EMPTY: &'static Self = &Self {
        dead_letters: BTreeMap::new(),
        quarantined: BTreeMap::new(),
        parked: None,
    };
}

impl Measure for Incidents {
    fn size_bytes(&self) -> usize {
        let letters = self.dead_letters.values().map(Measure::size_bytes);
        let commands = self.quarantined.values().map(Measure::size_bytes);
        letters.sum::<usize>() + commands.sum::<usize>() + self.parked.size_bytes()
    }
}

impl MeasureInMemory for Incidents {
    fn memory_size_bytes(&self) -> usize {
        // The nodes of an ordered map are about two thirds full.
        self.size_bytes()
            + self.dead_letters.len() * 2 * size_of::<DeadLetter>()
            + self.quarantined.len()
                * (2 * size_of::<QuarantinedCommand>() + EVENT_MEMORY_SIZE_BYTES)
    }
}

impl Measure for DeadLetter {
    fn size_bytes(&self) -> usize {
        self.row.size_bytes() + self.reason.len()
    }
}

impl Measure for QuarantinedCommand {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES
            + self.reason.len()
            + self.event.size_bytes()
            + self.enrollment.size_bytes()
    }
}

impl Measure for Parking {
    fn size_bytes(&self) -> usize {
        RECORD_SIZE_BYTES + self.reason.len()
    }
}
