//! Hooks for tests and the demo. `journeyd start` sets none of them.

use std::ffi::OsString;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use journey_partition::{Clock, Decide};
use journey_storage::Engine;
use journey_transport::Dialer;
use journey_types::StoredFormat;

/// Wraps a storage engine.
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

/// Overrides and faults to inject into a node.
#[derive(Clone, Default)]
pub struct TestHooks {
    /// Wraps the log's storage engine, to make a flush hang or fail.
    pub log_engine: Option<WrapEngine>,
    /// An offset that is added to the machine's clock, in milliseconds.
    pub clock_ahead_ms: i64,
    /// Replaces the clock for timestamps and timers. The demo generates its history with it.
    pub clock: Option<Arc<dyn Clock>>,
    /// Makes the console show that the data is generated.
    pub is_demo: bool,
    /// Overrides the newest stored format that the node reports as supported.
    pub newest_format: Option<StoredFormat>,
    /// Replaces `journey_customer::kernel::decide`, to inject faults.
    pub decide: Option<Decide>,
    /// The jobs that panic once, when they start.
    pub panicking_jobs: Vec<&'static str>,
    /// Arguments to prepend when spawning a node, if the executable contains several programs.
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
