//! The stored form of the layout: a setting with a JSON value.

use journey_consensus::{MetadataState, Setting, SettingKind};
use journey_types::{PartitionId, SlotMap, SlotMove, SlotRange, Timestamp};
use serde::{Deserialize, Serialize};

use super::state::{Layout, MovePhase, Resize, ResizeWait};
use crate::error::ServerError;

/// The name of the setting.
const SETTING: &str = "slots";

#[derive(Serialize, Deserialize)]
struct LayoutRecord {
    slots: String,
    moves: u64,
    resize: Option<ResizeRecord>,
}

#[derive(Serialize, Deserialize)]
struct ResizeRecord {
    partitions: u32,
    started_at_ms: i64,
    slots: u32,
    customers_moved: u64,
    current: Option<MoveRecord>,
    waits_for: Option<WaitRecord>,
    held_until_ms: Option<i64>,
}

#[derive(Serialize, Deserialize)]
struct MoveRecord {
    first: u16,
    end: u16,
    from: u32,
    to: u32,
    phase: MovePhase,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum WaitRecord {
    Replicas(u32),
    Sweep(u32),
    Backup,
    WorkspaceDeletion,
    Backfill,
    Canary,
    RestoreHold,
    DiskSpace,
}

/// Encodes a slot map as the length and the owner of each range, such as `1366:0,682:2,2048:1`.
#[must_use]
pub fn encode_slots(slots: &SlotMap) -> String {
    let runs = slots.runs();
    let runs = runs.map(|(range, owner)| format!("{}:{owner}", range.n_slots()));
    runs.collect::<Vec<_>>().join(",")
}

/// The inverse of [`encode_slots`]. Returns `None` unless the text is a valid slot map.
#[must_use]
pub fn decode_slots(text: &str) -> Option<SlotMap> {
    let (mut runs, mut first) = (Vec::new(), 0_u16);
    for run in text.split(',') {
        let (n_slots, owner) = run.split_once(':')?;
        let range = SlotRange::new(first, first.checked_add(n_slots.parse().ok()?)?)?;
        runs.push((range, PartitionId::new(owner.parse().ok()?)));
        first = range.end();
    }
    SlotMap::from_runs(runs)
}

pub(super) fn setting_of(metadata: &MetadataState) -> Option<&Setting> {
    metadata.setting(SettingKind::Layout, SETTING)
}

impl Layout {
    /// Decodes the layout of this metadata. [`crate::node::Node::layout`] is faster.
    ///
    /// # Errors
    /// [`ServerError::Internal`] if the cluster does not exist yet, or the setting is invalid.
    pub fn of(metadata: &MetadataState) -> Result<Self, ServerError> {
        let layout = match setting_of(metadata) {
            Some(setting) => Self::decode(&setting.value),
            None => metadata.identity().map(|it| Self::founded(it.n_partitions)),
        };
        layout.ok_or_else(|| ServerError::Internal {
            reason: "the metadata contains no valid slot map".to_owned(),
        })
    }

    /// Parses the value of the setting. Returns `None` if it is invalid.
    #[must_use]
    pub fn decode(value: &str) -> Option<Self> {
        let record: LayoutRecord = serde_json::from_str(value).ok()?;
        Some(Self {
            slots: decode_slots(&record.slots)?,
            n_moves: record.moves,
            resize: match &record.resize {
                Some(resize) => Some(resize_of(resize)?),
                None => None,
            },
        })
    }

    /// Returns the kind, the name and the value of the setting that stores the layout.
    #[must_use]
    pub fn to_setting(&self) -> (SettingKind, String, String) {
        let record = LayoutRecord {
            slots: encode_slots(&self.slots),
            moves: self.n_moves,
            resize: self.resize.as_ref().map(resize_record),
        };
        let value = serde_json::json!(record).to_string();
        (SettingKind::Layout, SETTING.to_owned(), value)
    }
}

fn resize_record(resize: &Resize) -> ResizeRecord {
    ResizeRecord {
        partitions: resize.n_partitions,
        started_at_ms: resize.started_at.unix_ms(),
        slots: resize.n_slots,
        customers_moved: resize.n_customers_moved,
        current: resize.current.map(|(moved, phase)| MoveRecord {
            first: moved.slots.first(),
            end: moved.slots.end(),
            from: moved.from.get(),
            to: moved.to.get(),
            phase,
        }),
        waits_for: resize.waits_for.map(|wait| match wait {
            ResizeWait::Replicas(partition) => WaitRecord::Replicas(partition.get()),
            ResizeWait::Sweep(partition) => WaitRecord::Sweep(partition.get()),
            ResizeWait::Backup => WaitRecord::Backup,
            ResizeWait::WorkspaceDeletion => WaitRecord::WorkspaceDeletion,
            ResizeWait::Backfill => WaitRecord::Backfill,
            ResizeWait::Canary => WaitRecord::Canary,
            ResizeWait::RestoreHold => WaitRecord::RestoreHold,
            ResizeWait::DiskSpace => WaitRecord::DiskSpace,
        }),
        held_until_ms: resize.held_until.map(Timestamp::unix_ms),
    }
}

fn resize_of(record: &ResizeRecord) -> Option<Resize> {
    let current = match &record.current {
        Some(current) => {
            let slots = SlotRange::new(current.first, current.end)?;
            let (from, to) = (PartitionId::new(current.from), PartitionId::new(current.to));
            Some((SlotMove { slots, from, to }, current.phase))
        }
        None => None,
    };
    Some(Resize {
        n_partitions: record.partitions,
        started_at: Timestamp::from_unix_ms(record.started_at_ms),
        n_slots: record.slots,
        n_customers_moved: record.customers_moved,
        current,
        waits_for: record.waits_for.as_ref().map(|wait| match *wait {
            WaitRecord::Replicas(partition) => ResizeWait::Replicas(PartitionId::new(partition)),
            WaitRecord::Sweep(partition) => ResizeWait::Sweep(PartitionId::new(partition)),
            WaitRecord::Backup => ResizeWait::Backup,
            WaitRecord::WorkspaceDeletion => ResizeWait::WorkspaceDeletion,
            WaitRecord::Backfill => ResizeWait::Backfill,
            WaitRecord::Canary => ResizeWait::Canary,
            WaitRecord::RestoreHold => ResizeWait::RestoreHold,
            WaitRecord::DiskSpace => ResizeWait::DiskSpace,
        }),
        held_until: record.held_until_ms.map(Timestamp::from_unix_ms),
    })
}
