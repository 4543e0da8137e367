//! `journeyd`: puts a node together, runs it, shows it in a demo, and runs several of them for
//! development.
//!
//! Never decides anything: it wires storage, consensus, partitions and server, and owns clock and
//! configuration.
//!
//! ```text
//!   flags, env, file ──► Config ──► RunningNode { storage ─ consensus ─ partitions ─ gRPC }
//! ```
//!
//! Start at [`run`]; [`RunningNode::start`] is the composition.

mod arguments;
mod background_writer;
mod certs;
mod clock;
mod config;
mod cores;
mod demo;
mod dev;
mod files;
mod log_level;
mod logging;
mod mail_catcher;
mod metric_names;
mod node;
mod recent_lines;
mod recover;
mod restore;
mod run;
mod signals;
mod start;
mod test_hooks;

pub use clock::{SystemClock, monotonic_now};
pub use config::{Config, ConfigError};
pub use node::{ConnectorStatus, NodeError, NodeStats, RunningNode};
pub use run::{run, run_with};
pub use test_hooks::{TestHooks, WrapEngine};
