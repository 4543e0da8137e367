//! A partition's state other than its customers, stored with and as of the checkpoint index.

use std::collections::BTreeMap;

use bytes::Bytes;
use journey_types::{
    BackupMark, BatchNumber, CatalogRevision, ConditionId, JourneyId, Producers, SessionId,
    StoredFormat, TimeSpan, Timestamp,
};

use crate::error::CodecError;
use crate::journal::CatalogAdopted;
use crate::moves::Moves;
use crate::stored;
use crate::wire::message::{Message, message};

/// Control state of a partition. The default is that of a partition without entries.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Control {
    /// The session whose batches are valid.
    pub session: SessionId,
    /// The number that its next batch must have.
    pub next_batch: BatchNumber,
    /// The latest applied timestamp.
    pub stamp: Timestamp,
    /// The adopted catalog; 0 where none was adopted.
    pub catalog_revision: CatalogRevision,
    /// The digest of its documents; zeros where none was adopted.
    pub catalog_digest: [u8; 32],
    /// How many customers were created.
    pub n_customers: u64,
    /// Totals of all customers' dead letters.
    pub dead_letters: Held,
    /// Totals of all customers' quarantined commands.
    pub quarantined: Held,
    /// How many customers are parked.
    pub n_parked: u64,
    /// The last of the catalog's sweeps that has visited all customers.
    pub n_sweeps: u64,
    /// The stored format that its facts may use.
    pub stored_format: StoredFormat,
    /// How many customers meet each standing condition; one that nobody meets is left out.
    pub met: BTreeMap<ConditionId, u64>,
    /// For each scheduled journey, the time through which its schedule has evaluated all customers.
    pub waves: BTreeMap<JourneyId, Timestamp>,
    /// The last backup marked in its journal.
    pub backup_mark: BackupMark,
    /// The number of erasure steps in the journal, which must also be applied to the files.
    pub n_erasures: u64,
    /// The number of identifiers that are erased and not readmitted.
    pub n_erased: u64,
    /// The watermarks of producers that number their events.
    pub producers: Producers,
    /// Whether customers from before stored format 4 have yet to register their addresses.
    pub needs_backfill: bool,
    /// How long the counters of reports are kept; `None` for the default.
    pub report_retention: Option<TimeSpan>,
    /// The slots that have left, and the move in progress.
    pub moves: Moves,
}

impl Control {
    /// Takes over the stored format of an adoption. The step to format 4 starts the backfill.
    pub fn adopt_format(&mut self, adopted: &CatalogAdopted) {
        let adds_address_records = self.stored_format < StoredFormat::ADDRESS_RECORDS
            && adopted.stored_format >= StoredFormat::ADDRESS_RECORDS;
        self.needs_backfill |= adds_address_records && self.n_customers > 0;
        self.needs_backfill &= !adopted.has_backfilled;
        self.stored_format = adopted.stored_format;
    }

    /// Records the progress of journey schedules.
    pub fn note_waves(&mut self, waves: &BTreeMap<JourneyId, Timestamp>) {
        for (journey, at) in waves {
            if *at == Timestamp::EPOCH {
                self.waves.remove(journey);
            } else {
                self.waves.insert(journey.clone(), *at);
            }
        }
        if let Some(departure) = &mut self.moves.leaving {
            departure.swept.follow_schedules(&self.waves);
        }
    }

    /// Updates the counts of the conditions that one customer started or stopped meeting.
    pub fn count_met(&mut self, begun: &[ConditionId], ended: &[ConditionId]) {
        for condition in begun {
            *self.met.entry(*condition).or_default() += 1;
        }
        for condition in ended {
            let n = self.met.get(condition).copied().unwrap_or(0);
            if n > 1 {
                self.met.insert(*condition, n - 1);
            } else {
                self.met.remove(condition);
            }
        }
    }
}

message! {
    Control as "Control" {
        1 => session,
        2 => next_batch,
        3 => stamp,
        4 => catalog_revision,
        5 => catalog_digest,
        6 => n_customers,
        9 => backup_mark,
        10 => dead_letters,
        11 => quarantined,
        12 => n_parked,
        13 => n_sweeps,
        14 => stored_format,
        15 => met,
        16 => waves,
        17 => n_erasures,
        18 => producers,
        19 => n_erased,
        20 => needs_backfill,
        30 => report_retention,
        31 => moves,
    }
}

/// The number of held items, and their size against the budget.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Held {
    /// The number of items.
    pub n: u64,
    /// Their total size, as recorded in the facts that added them.
    pub size_bytes: u64,
}

impl Held {
    /// Counts an added item.
    pub fn add(&mut self, size_bytes: u32) {
        self.n += 1;
        self.size_bytes += u64::from(size_bytes);
    }

    /// Subtracts a removed item.
    pub fn remove(&mut self, size_bytes: u32) {
        self.n = self.n.saturating_sub(1);
        self.size_bytes = self.size_bytes.saturating_sub(u64::from(size_bytes));
    }
}

message! {
    Held as "Held" {
        1 => n,
        2 => size_bytes,
    }
}

/// The checkpoint row's value, whose mark is the checkpoint index.
#[derive(Debug, Clone, PartialEq, Eq)]
struct CheckpointRow {
    control: Control,
    consensus: Option<Bytes>,
}

message! {
    CheckpointRow as "Checkpoint" {
        1 => control,
        2 => consensus,
    }
}

/// Encodes the control state together with the opaque Raft position.
#[must_use]
pub fn encode_checkpoint(control: &Control, consensus: Option<&Bytes>) -> Bytes {
    let checkpoint = CheckpointRow {
        control: control.clone(),
        consensus: consensus.cloned(),
    };
    stored::encode(None, |out| checkpoint.write_fields(out))
}

/// Reads what [`encode_checkpoint`] wrote.
///
/// # Errors
/// [`CodecError`] when the bytes are damaged or of a newer release.
pub fn decode_checkpoint(bytes: &[u8]) -> Result<(Control, Option<Bytes>), CodecError> {
    let CheckpointRow { control, consensus } =
        CheckpointRow::read_fields(stored::fields(bytes, CheckpointRow::NAME, None)?)?;
    Ok((control, consensus))
}

#[cfg(test)]
mod tests;
