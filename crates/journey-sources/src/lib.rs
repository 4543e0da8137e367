//! Reads events out of Kafka, NATS JetStream, a Postgres outbox table and a folder, and numbers them
//! by their position there.
//!
//! Never keeps a position itself, and never writes to a broker or a database: how far it has come
//! lies with the partitions that took the events. So two that read the same at once do no harm.
//!
//! ```text
//!   Reader ─ records ─► decode ─ numbered events ─► Pump ─► Sink: produce, advance
//!      ▲                                                      │
//!      └──────────────────── watermarks ──────────────────────┘
//! ```
//!
//! Start at [`run`] and [`Sink`]; [`resume`] and [`inspect`] are what operators ask for.

mod options;
mod sink;

mod bookmark;
mod reader;

mod decode;
mod progress;
mod pump;

mod inspect;
mod resume;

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
