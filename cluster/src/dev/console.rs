//! Interactive commands for the running cluster.

use std::io::BufRead as _;

use anyhow::Context as _;
use tokio::sync::mpsc;

/// Capacity of the input queue. Reading pauses while it is full.
const LINES_QUEUED_MAX: usize = 8;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NodeAction {
    /// Restarts a stopped node.
    Start,
    /// Shuts the node down gracefully.
    Stop,
    /// `kill -9`.
    Kill,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ConsoleCommand {
    pub(super) action: NodeAction,
    /// The node, such as `n2`.
    pub(super) name: String,
}

/// Parses a command. Returns `None` for an empty line.
pub(super) fn parse(line: &str) -> Result<Option<ConsoleCommand>, String> {
    let usage = "type `start n2`, `stop n2` (graceful) or `kill n2` (kill -9); Ctrl-C stops all";
    let words: Vec<&str> = line.split_whitespace().collect();
    let (action, name) = match words.as_slice() {
        [] => return Ok(None),
        ["start", name] => (NodeAction::Start, *name),
        ["stop", name] => (NodeAction::Stop, *name),
        ["kill", name] => (NodeAction::Kill, *name),
        _ => return Err(usage.to_owned()),
    };
    let name = name.to_owned();
    Ok(Some(ConsoleCommand { action, name }))
}

/// Reads lines from standard input on a detached thread, because a terminal read cannot be
/// cancelled.
pub(super) fn read_from_stdin() -> anyhow::Result<mpsc::Receiver<String>> {
    let (sender, lines) = mpsc::channel(LINES_QUEUED_MAX);
    std::thread::Builder::new()
        .name("console".to_owned())
        .spawn(move || {
            for line in std::io::stdin().lock().lines().map_while(Result::ok) {
                if sender.blocking_send(line).is_err() {
                    return;
                }
            }
        })
        .context("starting the thread that reads standard input")?;
    Ok(lines)
}

#[cfg(test)]
mod tests;
