//! Runs a node as a child process.

use std::ffi::OsString;
use std::fs::OpenOptions;
use std::path::PathBuf;
use std::process::Stdio;

use anyhow::Context as _;
use tokio::process::{Child, ChildStdin, Command};
use tokio::sync::{mpsc, oneshot};

use crate::dev::plan::NodePlan;

/// The executable and leading arguments that start a node.
#[derive(Debug)]
pub(super) struct Launch {
    program: PathBuf,
    leading: Vec<OsString>,
}

#[derive(Debug)]
pub(super) struct ProcessExit {
    /// The node's index in the cluster's list of nodes.
    pub(super) at: usize,
    /// `signal: 9 (SIGKILL)`, `exit status: 1` …
    pub(super) how: String,
}

/// A running node. Dropping this handle kills the process.
#[derive(Debug)]
pub(super) struct Process {
    id: u32,
    /// Closing this pipe shuts the node down gracefully.
    input: Option<ChildStdin>,
    kill: Option<oneshot::Sender<()>>,
}

impl Launch {
    pub(super) fn of_this_program(leading: &[OsString]) -> anyhow::Result<Self> {
        let program =
            std::env::current_exe().context("locating this executable to start the nodes")?;
        Ok(Self {
            program,
            leading: leading.to_vec(),
        })
    }

    /// Starts a node. Its exit is reported once on `ended`.
    pub(super) fn start(
        &self,
        plan: &NodePlan,
        at: usize,
        ended: &mpsc::Sender<ProcessExit>,
    ) -> anyhow::Result<Process> {
        let log = OpenOptions::new().create(true).append(true).open(&plan.log);
        let log = log.with_context(|| format!("opening the log {}", plan.log.display()))?;
        let mut child = Command::new(&self.program)
            .args(&self.leading)
            .args(&plan.arguments)
            .arg("--stop-with-stdin")
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::from(log))
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("starting {}", plan.name))?;
        let input = child.stdin.take();
        let (kill, killed) = oneshot::channel();
        let process = Process {
            id: child.id().unwrap_or(0),
            input,
            kill: Some(kill),
        };
        tokio::spawn(watch(child, killed, at, ended.clone()));
        Ok(process)
    }
}

impl Process {
    pub(super) const fn id(&self) -> u32 {
        self.id
    }

    /// Requests a graceful shutdown.
    pub(super) fn stop(&mut self) {
        self.input = None;
    }

    /// `kill -9`.
    pub(super) fn kill(&mut self) {
        if let Some(kill) = self.kill.take()
            && kill.send(()).is_err()
        {
            tracing::debug!(process_id = self.id, "the node has ended already");
        }
    }
}

/// Waits for the child to exit and reports it. Kills the child if `killed` fires or its sender is
/// dropped.
async fn watch(
    mut child: Child,
    killed: oneshot::Receiver<()>,
    at: usize,
    ended: mpsc::Sender<ProcessExit>,
) {
    let how = tokio::select! {
        biased;
        status = child.wait() => status,
        _ = killed => match child.start_kill() {
            Ok(()) => child.wait().await,
            Err(error) => Err(error),
        },
    };
    let how = how.map_or_else(|error| error.to_string(), |status| status.to_string());
    if ended.send(ProcessExit { at, how }).await.is_err() {
        tracing::debug!(at, "the node's exit is no longer awaited");
    }
}
