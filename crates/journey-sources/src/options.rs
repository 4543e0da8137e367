//! What a source is made of.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use data_encoding::HEXLOWER;
use journey_event_files::LineFormat;
use journey_types::{ProducerId, WorkspaceId};
use sha2::{Digest as _, Sha256};
use tokio_rustls::rustls::ClientConfig;

/// One source.
#[derive(Debug, Clone)]
pub struct SourceOptions {
    /// Its name, under which its watermarks lie.
    pub name: ProducerId,
    /// What it reads.
    pub kind: SourceKind,
    /// How records become events, and of which workspace.
    pub format: LineFormat,
    /// Whether its events enter and send nothing.
    pub is_history: bool,
    /// Where it begins at its very first start: not [`Start::Same`].
    pub start: Start,
}

/// What a source reads.
#[derive(Debug, Clone)]
pub enum SourceKind {
    /// Every partition of a topic.
    Kafka {
        /// The brokers.
        connection: Connection,
        /// Its name.
        topic: String,
        /// How the password is shown.
        sasl: Sasl,
    },
    /// A stream of JetStream.
    Nats {
        /// The servers; a password without a user is a token.
        connection: Connection,
        /// Its name.
        stream: String,
        /// Only messages of these subjects, with `*` and `>`; empty: all.
        subjects: Vec<String>,
    },
    /// An outbox table with the columns `id`, `tx` and `body`.
    Postgres {
        /// The servers.
        connection: Connection,
        /// The database.
        database: String,
        /// `table` or `schema.table`, taken letter by letter.
        table: String,
    },
    /// Files that are dropped into a directory.
    Folder {
        /// Where.
        path: PathBuf,
        /// How long a file must not change before it is read.
        rest: Duration,
    },
}

/// The way to the servers of a source.
#[derive(Debug, Clone)]
pub struct Connection {
    /// Host and port of each, tried in this order.
    pub servers: Vec<(String, u16)>,
    /// `None`: in the clear.
    pub tls: Option<Arc<ClientConfig>>,
    /// The name to log in with.
    pub user: Option<String>,
    /// Its password.
    pub password: Option<Password>,
}

/// A text that is never shown.
#[derive(Clone)]
pub struct Password(pub String);

/// How a Kafka broker is shown a password.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sasl {
    /// As it is.
    Plain,
    /// SCRAM-SHA-256.
    ScramSha256,
    /// SCRAM-SHA-512.
    ScramSha512,
}

/// Where reading begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// With the oldest record that is there.
    Earliest,
    /// With what comes from now on.
    Latest,
    /// Where it stood.
    Same,
}

impl fmt::Debug for Password {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Password(…)")
    }
}

impl SourceOptions {
    /// The one workspace that its events are of.
    #[must_use]
    pub const fn workspace(&self) -> &WorkspaceId {
        &self.format.defaults().workspace
    }

    /// Equal on nodes that make the same events of the same records, by whatever way they get
    /// there.
    #[must_use]
    pub fn digest(&self) -> String {
        let which = match &self.kind {
            SourceKind::Nats { subjects, .. } => format!("{} {subjects:?}", self.kind),
            SourceKind::Kafka { .. } | SourceKind::Postgres { .. } => self.kind.to_string(),
            SourceKind::Folder { .. } => String::new(),
        };
        let described = format!("{which} {} {:?}", self.is_history, self.format);
        HEXLOWER.encode(&Sha256::digest(described)[..8])
    }
}

impl SourceKind {
    /// As the configuration names it.
    #[must_use]
    pub const fn word(&self) -> &'static str {
        match self {
            Self::Kafka { .. } => "kafka",
            Self::Nats { .. } => "nats",
            Self::Postgres { .. } => "postgres",
            Self::Folder { .. } => "folder",
        }
    }

    /// Whether it lies with the node: the same path may be another directory on each.
    #[must_use]
    pub const fn is_local(&self) -> bool {
        matches!(self, Self::Folder { .. })
    }
}

impl fmt::Display for SourceKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kafka { topic, .. } => write!(formatter, "topic {topic}"),
            Self::Nats { stream, .. } => write!(formatter, "stream {stream}"),
            Self::Postgres {
                database, table, ..
            } => write!(formatter, "table {table} of {database}"),
            Self::Folder { path, .. } => write!(formatter, "folder {}", path.display()),
        }
    }
}

/// `host:port`, also of an address of IPv6.
pub(crate) fn address_of((host, port): &(String, u16)) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}
