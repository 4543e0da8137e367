//! The end-to-end test harness: starts real processes on free ports, kills them and restarts them.
//!
//! The harness never sleeps for a fixed time. It waits for a condition, and on failure it reports
//! what it observed.
//!
//! ```text
//!   test ──► harness ──► real processes ──► observations to assert on
//!
//!   NodeProcess      one node: start, kill -9, freeze, restart with the same directory and port
//!   ClusterProcess   several nodes that bootstrap and join one cluster
//!   ClusterStop      stops all nodes at once and restarts them, optionally elsewhere
//!   FaultNetwork     cuts, resets or delays the links between nodes, per direction
//!   History          records what clients and workers observed, and checks that it is valid
//!   ReceiverProcess  an HTTP server that records requests and returns configured responses
//!   MailServer       the same for SMTP, inside the test process
//!   ClosedPort       a port that the test owns and that rejects connections
//!   Browser          operates a page by keyboard, and takes a screenshot on failure
//!   Refusals         invalid inputs and faults with their expected errors, in `tests/refusals`
//!   ReleaseDirectory    data stored by an earlier release, and that release's output for it
//!   Ctl              runs journeyctl and captures the exit code, stdout and stderr
//!   Shell            runs the commands of a transcript or of a page of the manual
//! ```
//!
//! Entry points: [`NodeProcess`] and [`Ctl`].

mod browser;
mod closed_port;
mod cluster_process;
mod cluster_stop;
mod command;
mod data;
mod fault_network;
mod faults;
mod free_address;
mod hanging_engine;
mod history;
mod http;
mod mail_server;
mod markdown;
mod node_process;
mod node_report;
mod receiver;
mod refusals;
mod release;
mod resize;
mod tools;
mod transcript;
mod wait;

pub use browser::{Browser, Tab};
pub use closed_port::ClosedPort;
pub use cluster_process::{ClusterPlan, ClusterProcess, metric};
pub use cluster_stop::{ClusterStop, End};
pub use command::{Ctl, CtlOutput};
pub use data::{bpic2012, cdnow, online_retail};
pub use fault_network::{Cut, FaultNetwork, LinkMetrics};
pub use faults::{Fault, FaultPair, OpenFault, Way};
pub use free_address::free_address;
pub use hanging_engine::{HangingEngine, hang_file, held_file};
pub use history::{History, JOURNEYS, LoadPlan, Nth, Trial, state_hashes};
pub use http::{HttpAnswer, http_get, http_post, http_request};
pub use journey_test_env::{
    long_tests_wanted, missing_tool, real_data, skip, slow_tests_wanted, test_seed,
};
pub use mail_server::{MailServer, ReceivedMail};
pub use markdown::{Block, blocks, fence};
pub use node_process::{NodeProcess, Programs};
pub use node_report::{GroupNodes, groups_at_rest, node_report};
pub use receiver::{ReceivedRequest, ReceiverProcess, run_receiver};
pub use refusals::Refusals;
pub use release::{
    BUSY, IDS_REMEMBERED, LAPS, LAPS_AT_ONCE, ReleaseDirectory, WAITING, differences,
    record_release, replay, report,
};
pub use resize::{resize, start_resize, wait_for_slots_left, wait_resized};
pub use tools::{has_gnu_shell, has_tool, tool};
pub use transcript::{Comparison, HTTP_ADDRESS, Shell, print_json_fields, run_transcript};
pub use wait::{wait_until, wait_while_it_moves};
