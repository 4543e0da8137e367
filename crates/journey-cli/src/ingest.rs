//! `journeyctl ingest`: events from files to a node, with what became of each.

mod batches;
mod grouping;
mod old_events;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use indicatif::{ProgressBar, ProgressStyle};
use journey_client::limits::RETRIES_SPAN_MAX;
use journey_client::wire::event_result::Status;
use journey_client::{ClusterClient, EventSender, should_retry_now, wire};
use journey_event_files::{BadLine, ensure_readable, size_bytes};
use serde_json::json;
use tokio::sync::mpsc;

use crate::arguments::IngestArguments;
use crate::event_files::{bad_line_text, files_at, line_format};
use crate::nodes::Nodes;
use crate::output::{Output, remark};

pub(crate) use batches::Batcher;
use batches::{Read, ReadEvent, SentEvent, read_batches};
use old_events::OldEvents;

/// Batches read ahead of the connection.
const READ_AHEAD_MAX: usize = 16;
/// Faults printed; the rest is counted.
const FAULTS_PRINTED_MAX: u64 = 20;
/// Warnings that are printed. One wrong spelling can repeat on every line of a file.
const WARNINGS_PRINTED_MAX: u64 = 20;

#[derive(Debug, Default)]
pub(crate) struct Totals {
    pub(crate) n_accepted: u64,
    pub(crate) n_duplicate: u64,
    pub(crate) n_rejected: u64,
    /// Of the accepted: they say that two ids are one customer.
    n_not_merged: u64,
    n_warnings: u64,
    pub(crate) reasons: BTreeMap<String, u64>,
}

impl Totals {
    const fn n_read(&self) -> u64 {
        self.n_accepted + self.n_duplicate + self.n_rejected
    }

    pub(crate) const fn exit_code(&self) -> ExitCode {
        if self.n_rejected == 0 {
            ExitCode::SUCCESS
        } else {
            ExitCode::FAILURE
        }
    }

    pub(crate) fn reject_line(&mut self, bad: &BadLine) {
        self.reject(bad.problem.reason, &bad_line_text(bad));
    }

    fn warn(&mut self, event: &SentEvent, warning: &wire::EventWarning) {
        self.n_warnings += 1;
        if self.n_warnings <= WARNINGS_PRINTED_MAX {
            let SentEvent { file, line, id } = event;
            let wire::EventWarning { code, message } = warning;
            remark(format_args!(
                "warning: {file}:{line}: {code}: {message} (event {id})"
            ));
        }
    }

    fn reject(&mut self, reason: &str, what: &str) {
        self.n_rejected += 1;
        if self.n_rejected <= FAULTS_PRINTED_MAX {
            remark(format_args!("journeyctl: {what}"));
        } else if self.n_rejected == FAULTS_PRINTED_MAX + 1 {
            remark(format_args!(
                "journeyctl: further errors are counted, not printed"
            ));
        }
        *self.reasons.entry(reason.to_owned()).or_insert(0) += 1;
    }
}

pub(crate) async fn run(
    arguments: IngestArguments,
    nodes: &Nodes,
    workspace: &str,
    output: &Output,
) -> anyhow::Result<ExitCode> {
    let format = line_format(arguments.map.as_deref(), workspace)?;
    let files = files_at(&arguments.files);
    ensure_readable(&files)?;
    let options = Options {
        mode: if arguments.history {
            wire::IngestMode::History
        } else {
            wire::IngestMode::Live
        },
        n_events_max: arguments.batch as usize,
        shows_progress: !output.is_json() && size_bytes(&files) > 0,
    };
    let started = started_now();
    // A pipe may never end, so its events are not held back.
    let is_grouped = arguments.history && files.chunks(1).all(|file| size_bytes(file) > 0);
    let read = move |batcher: Batcher| {
        let batcher = if is_grouped {
            batcher.grouped()
        } else {
            batcher
        };
        read_batches(&files, &format, batcher)
    };
    let totals = send(nodes, options, read).await?;
    report(&totals, started.elapsed(), *output)?;
    Ok(totals.exit_code())
}

/// How events are sent.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Options {
    pub(crate) mode: wire::IngestMode,
    /// The maximum number of events in one request.
    pub(crate) n_events_max: usize,
    pub(crate) shows_progress: bool,
}

/// Sends the events that `read` produces on a blocking thread, and prints the rejections.
pub(crate) async fn send(
    nodes: &Nodes,
    options: Options,
    read: impl FnOnce(Batcher) -> anyhow::Result<()> + Send + 'static,
) -> anyhow::Result<Totals> {
    let Options {
        mode,
        n_events_max,
        shows_progress,
    } = options;
    // Fails at once if no node is reachable.
    let client = nodes.connect().await?;
    let old_events = if mode == wire::IngestMode::History {
        OldEvents::default()
    } else {
        OldEvents::new(&client)
    };
    let addresses = nodes
        .addresses
        .split(',')
        .map(|address| address.trim().to_owned());
    let cluster =
        ClusterClient::new_by(&nodes.dialer, addresses)?.with_events_per_request(n_events_max);
    let bar = progress_bar(shows_progress);
    let (queue, batches) = mpsc::channel(READ_AHEAD_MAX);
    let reader = tokio::task::spawn_blocking(move || read(Batcher::new(queue, n_events_max)));
    let (sender, mut answers) = cluster.events(mode);
    let sent = Arc::new(Mutex::new(BTreeMap::new()));
    let (bad, mut bad_lines) = mpsc::channel(READ_AHEAD_MAX);
    let sending = Sending {
        sender,
        sent: Arc::clone(&sent),
        old_events,
    };
    let sending = tokio::spawn(sending.send_all(batches, bad));
    let mut totals = Totals::default();
    let mut is_sending = true;
    loop {
        tokio::select! {
            bad = bad_lines.recv(), if is_sending => match bad {
                Some(bad) => totals.reject_line(&bad),
                None => is_sending = false,
            },
            answer = answers.next() => {
                let Some(answer) = answer? else { break };
                let event = take(&sent, answer.number);
                settle(&event, &answer.result, &mut totals)?;
                bar.inc(1);
            }
        }
    }
    while let Some(bad) = bad_lines.recv().await {
        totals.reject_line(&bad);
    }
    sending.await.context("the sender of the events failed")?;
    reader.await.context("the reader of the files failed")??;
    bar.finish_and_clear();
    if let n_more @ 1.. = totals.n_warnings.saturating_sub(WARNINGS_PRINTED_MAX) {
        remark(format_args!("warning: {n_more} more not shown"));
    }
    Ok(totals)
}

/// Where each event without an answer was read.
type SentEvents = Arc<Mutex<BTreeMap<u64, SentEvent>>>;

/// What sends the events.
struct Sending {
    sender: EventSender,
    sent: SentEvents,
    old_events: OldEvents,
}

impl Sending {
    /// Sends what is read until its end, or until nobody takes it any more: then the answers say
    /// why.
    async fn send_all(
        mut self,
        mut batches: mpsc::Receiver<Read>,
        bad_lines: mpsc::Sender<BadLine>,
    ) {
        let mut number = 0;
        while let Some(read) = batches.recv().await {
            let events = match read {
                Read::Bad(bad) => {
                    if bad_lines.send(bad).await.is_err() {
                        return;
                    }
                    continue;
                }
                Read::Batch(events) => events,
            };
            for read in events {
                number += 1;
                self.old_events.check(&read).await;
                let ReadEvent { file, line, event } = read;
                let id = event.id.clone();
                // Before it is sent: its answer may be quick.
                lock(&self.sent).insert(number, SentEvent { file, line, id });
                if self.sender.send(event).await.is_err() {
                    return;
                }
            }
        }
    }
}

fn lock(sent: &SentEvents) -> MutexGuard<'_, BTreeMap<u64, SentEvent>> {
    sent.lock()
        .expect("nothing panics while it holds this lock")
}

fn take(sent: &SentEvents, number: u64) -> SentEvent {
    let event = lock(sent).remove(&number);
    event.expect("each event is answered once, after it was sent")
}

#[expect(clippy::disallowed_methods, reason = "a rate for people")]
fn started_now() -> Instant {
    Instant::now()
}

/// Counts the answer to an event.
fn settle(
    event: &SentEvent,
    result: &wire::EventResult,
    totals: &mut Totals,
) -> anyhow::Result<()> {
    match result.status() {
        Status::Accepted => {
            totals.n_accepted += 1;
            totals.n_not_merged += u64::from(result.reason == "not_merged_yet");
            for warning in &result.warnings {
                totals.warn(event, warning);
            }
        }
        Status::Duplicate => totals.n_duplicate += 1,
        Status::Rejected | Status::Unspecified if should_retry_now(result) => anyhow::bail!(
            "{}; it was retried for {} s and blocks the events after it; nothing is lost, run \
             the command again",
            event.refused(result),
            RETRIES_SPAN_MAX.as_secs()
        ),
        Status::Rejected | Status::Unspecified => {
            totals.reject(&result.reason, &event.refused(result));
        }
    }
    Ok(())
}

fn progress_bar(is_shown: bool) -> ProgressBar {
    if !is_shown {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{spinner} {pos} events  {per_sec}  {elapsed}")
        .unwrap_or_else(|_| ProgressStyle::default_spinner());
    ProgressBar::new_spinner().with_style(style)
}

fn report(totals: &Totals, elapsed: Duration, output: Output) -> anyhow::Result<()> {
    let n_answered = totals.n_accepted + totals.n_duplicate;
    #[expect(clippy::cast_precision_loss, reason = "a rate for people")]
    let events_per_second = n_answered as f64 / elapsed.as_secs_f64().max(0.001);
    let json = json!({
        "read": totals.n_read(),
        "accepted": totals.n_accepted,
        "duplicate": totals.n_duplicate,
        "rejected": totals.n_rejected,
        "rejected_by_reason": totals.reasons,
        "accepted_not_merged_yet": totals.n_not_merged,
        "seconds": elapsed.as_secs_f64(),
        "events_per_second": events_per_second,
    });
    let mut lines = vec![format!(
        "{} lines read: {} accepted, {} duplicate, {} rejected; {events_per_second:.0} events/s",
        totals.n_read(),
        totals.n_accepted,
        totals.n_duplicate,
        totals.n_rejected
    )];
    if totals.n_not_merged > 0 {
        let n = totals.n_not_merged;
        lines.push(format!(
            "  {n} accepted, not merged yet (they name two ids of one customer)"
        ));
    }
    for (reason, count) in &totals.reasons {
        lines.push(format!("  {count} {reason}"));
    }
    output.print_lines(&json, lines)
}
