//! One partition: the leader's core, which decides commands, and the replica, which applies the
//! resulting facts.
//!
//! This crate never depends on Raft, releases a response or an effect before its facts are applied,
//! or holds a list of all customers in memory.
//!
//! ```text
//!   commands ──► PartitionCore ──► JournalEntry ──► Journal ──► Replica ──► Checkpointer ──► rows
//!                      ▲                                           │ state, timers, outboxes
//!                      └───────────── CommittedReader ◄────────────┘
//! ```
//!
//! Entry points: [`PartitionCore`] for the leader and [`Replica`] for the replica. The caller
//! provides the [`Journal`]. [`SoloPartition`] runs the core and the replica together in virtual
//! time.

mod body;
mod clock;
mod decided;
mod error;
pub mod limits;
mod own_hash;

mod journal;
mod prefetch;
mod reader;

pub mod core;

pub mod actor;

mod applier;
mod archive_sink;
mod replica;
mod report;

mod solo;

pub use crate::actor::{
    AdmissionStatus, AwaitedMark, Closed, InstanceMetrics, Intake, LookupRecovery, MemberCount,
    PartitionHandle, PartitionOptions, RelaySender, SubmitError, SweepProgress,
};
pub use crate::applier::{Applier, Committed, EntryForm};
pub use crate::archive_sink::{ArchiveSink, JournalPosition};
pub use crate::clock::Clock;
pub use crate::core::{
    Allowance, Allowances, Answer, ClockHeld, ConfirmationId, CoreOptions, Decide, Destinations,
    Dispatch, FactMetrics, FullWorkspaces, Input, LATENESS_BOUNDS_MS, Lifecycle,
    MAILBOX_DEPTH_BOUNDS, MemoryBounds, NodeTraffic, OperationPreview, Output, PartitionCore,
    PartitionCounters, PartitionStatus, ProposalId, QuarantineEntry, QuarantinedCommand, Refusal,
    Role, StoppedQueue, SubmissionOrder, Subscription, TicketId, WorkerCredit, WorkerId,
};
pub use decided::DecidedEntry;
pub use error::PartitionError;
pub use journal::{ConfirmationDone, Journal, ProposalDone, ProposeResult};
pub use reader::{CommittedControl, CommittedReader, CustomerPages, Loaded};
pub use replica::{
    ApplyVerdict, CheckpointProgress, Checkpointer, ConsentChanges, CustomerScan, Damage,
    ErasableEvent, ErasedCustomer, ErasedEvents, ErasedFacts, Erasures, MemoryPressure, Remembered,
    Repair, Replica, ReplicaOptions, ReplicaStats, ScannedCustomer, Scrub, SharedReplica,
    Shredding, SlotExport, SnapshotAssembler, SnapshotCheck, SnapshotChunk, SnapshotEnd,
    SnapshotPlace, SnapshotReceiver, SnapshotRecord, SnapshotRecords, SnapshotSender,
    SnapshotStart, StoredMessages, TimerPage, Usage, Usages, index_approaching_timers,
    partition_tree, remove_partition, salvage,
};
pub use report::ReportError;
pub use solo::{
    AnsweredEffects, FactObserver, ForkedCustomers, PartitionFork, SoloOptions, SoloPartition,
};
