//! Reads events from Kafka, NATS JetStream, a Postgres outbox table or a directory, and numbers
//! each event by its position in the source.
//!
//! This crate never stores a position and never writes to a broker or database. The partitions that
//! accepted the events store the progress, so two concurrent readers of one source are harmless.
//!
//! ```text
//!   Reader ─ records ─► decode ─ numbered events ─► Pump ─► Sink: produce, advance
//!      ▲                                                      │
//!      └──────────────────── watermarks ──────────────────────┘
//! ```
//!
//! Entry points: [`run`] and [`Sink`]. [`resume`] and [`inspect`] implement operator commands.

mod options;
mod sink;

mod bookmark;
mod reader;

mod decode;
mod envelope;
mod progress;
mod pump;

mod inspect;
mod resume;

mod connect;
mod folder;
mod kafka;
mod nats;
mod postgres;

mod error;
mod limits;

pub use error::SourceError;
pub use inspect::{Inspected, inspect};
pub use options::{Connection, Password, Sasl, SourceKind, SourceOptions, Start};
pub use progress::{Progress, SharedProgress, State};
pub use pump::run;
pub use resume::resume;
pub use sink::{NumberedEvent, Sink, Verdict};
