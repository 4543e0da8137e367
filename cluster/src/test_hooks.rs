//! Where tests and the demo reach into a node. `journeyd start` sets none of these hooks.

use std::ffi::OsString;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use journey_partition::{Clock, Decide};
use journey_storage::Engine;
use journey_transport::Dialer;
use journey_types::StoredFormat;

/// Puts an engine in front of another one.
pub type WrapEngine = Arc<dyn Fn(Arc<dyn Engine>) -> Arc<dyn Engine> + Send + Sync>;

/// The environment of a simulated node.
pub trait Simulation: Send + Sync {
    /// Opens the connections to other nodes.
    fn dialer(&self) -> Dialer;
    /// Receives the addresses that the node has bound, before the node joins its cluster.
    fn bound(&self, api: SocketAddr, peers: Option<SocketAddr>);
    /// Replaces the machine's clock.
    fn clock(&self) -> Arc<dyn Clock>;
    /// Returns the duration of the log's next flush.
    fn flush_latency(&self) -> Duration;
}

/// What a test puts between the parts of a node.
#[derive(Clone, Default)]
pub struct TestHooks {
    /// In front of the log's database, to let a flush hang or fail.
    pub log_engine: Option<WrapEngine>,
    /// How far the machine's clock is ahead of what it says, in milliseconds.
    pub clock_ahead_ms: i64,
    /// Replaces the clock for timestamps and timers. The demo generates its history with it.
    pub clock: Option<Arc<dyn Clock>>,
    /// Makes the console say that the data is generated.
    pub is_demo: bool,
    /// The newest stored format that it says it reads, in the place of this release's own.
    pub newest_format: Option<StoredFormat>,
    /// In the place of `journey_customer::decide`, to put a fault around it.
    pub decide: Option<Decide>,
    /// The jobs that panic once, when they start.
    pub panicking_jobs: Vec<&'static str>,
    /// Before the arguments of a node that this one starts, where the executable is several
    /// programs.
    pub leading: Vec<OsString>,
    /// Runs consensus, the API and the health checks on the caller's runtime, so that they follow
    /// its virtual time.
    pub simulation: Option<Arc<dyn Simulation>>,
}

impl fmt::Debug for TestHooks {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("TestHooks")
    }
}
