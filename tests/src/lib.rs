//! The harness of the end-to-end tests: real processes on free ports, killed and started again.
//!
//! Never sleeps for a fixed time: it waits for conditions, and fails with what it saw.
//!
//! ```text
//!   NodeProcess ── start / kill -9 / freeze / restart on the same folder and port
//!   ClusterProcess ── several of them that found and join one cluster
//!   ClusterStop ── all of them end at once, and come back, also elsewhere
//!   FaultNetwork ── what lies between them: cut, reset, delayed, each direction for itself
//!   History ── what clients and workers saw of a cluster, and whether that may be
//!   ReceiverProcess ── an HTTP server that keeps what it got and answers as told
//!   MailServer ── the same for mail, in the test itself
//!   Browser ── a page as people use it: by keyboard, with a picture of it where something fails
//!   Refusals ── bad inputs and faults with the answer to each, as files in `tests/refusals`
//!   ReleaseFolder ── what an earlier release stored, and what its binary said of it
//!   journeyctl(…) ── exit code, standard output, standard error
//! ```
//!
//! Start at [`NodeProcess`] and [`Ctl`].

mod browser;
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
mod node_process;
mod node_report;
mod receiver;
mod refusals;
mod release;
mod wait;

pub use browser::{Browser, Tab};
pub use cluster_process::{ClusterPlan, ClusterProcess, metric};
pub use cluster_stop::{ClusterStop, End};
pub use command::{Ctl, CtlOutput};
pub use data::{bpic2012, cdnow, real_data, slow_tests_wanted, test_seed};
pub use fault_network::{Cut, FaultNetwork, LinkFigures};
pub use faults::{Fault, FaultPair, OpenFault, Way};
pub use free_address::free_address;
pub use hanging_engine::{HangingEngine, hang_file, held_file};
pub use history::{History, JOURNEYS, LoadPlan, Nth, Trial, state_hashes};
pub use http::{HttpAnswer, http_get, http_post};
pub use mail_server::{MailServer, ReceivedMail};
pub use node_process::{NodeProcess, Programs};
pub use node_report::{GroupNodes, groups_at_rest, node_report};
pub use receiver::{ReceivedRequest, ReceiverProcess, run_receiver};
pub use refusals::Refusals;
pub use release::{
    BUSY, IDS_REMEMBERED, LAPS, LAPS_AT_ONCE, ReleaseFolder, WAITING, differences, record_release,
    replay, report,
};
pub use wait::{wait_until, wait_while_it_moves};
