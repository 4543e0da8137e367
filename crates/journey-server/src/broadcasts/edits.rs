//! Rejects the edits of a broadcast that would rewrite a sent message, or lose a recipient.
//!
//! | Progress | Content | Journey |
//! |---|---|---|
//! | Not started | Can change | Can change, if its time is still ahead |
//! | Started | Can change | Fixed: a scan does not return to the customers that it has passed |
//! | Sent | Fixed | Fixed |

use journey_model::{
    Again, Catalog, CheckReport, CheckedDocument, Diagnostic, DocumentKind, EntryTrigger, IfPassed,
    Plan, Severity, Source, TOMBSTONE_HASH,
};
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_types::{JourneyId, TimeSpan, Timestamp, Verb};

use crate::journeys::published::counts_of;
use crate::operations::list::progress;

/// A run counts as started this long before its time, so that every partition adopts an accepted
/// edit first.
const START_MARGIN: TimeSpan = TimeSpan::from_secs(5);
/// How long after its time a run that has enrolled nobody can still be scanning.
const SCAN_TIME: TimeSpan = TimeSpan::from_secs(60);
/// The longest time until a clock shows the same time of day again.
const LONGEST_DAY: TimeSpan = TimeSpan::from_secs(25 * 3_600);
/// The zones in which a local time comes first and last.
const FIRST_ZONE: &str = "+14:00";
const LAST_ZONE: &str = "-12:00";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Progress {
    NotStarted,
    Started,
    Sent,
}

/// The first and the last instant at which a schedule enrolls customers.
#[derive(Debug, Clone, Copy)]
struct Run {
    first: Timestamp,
    last: Timestamp,
}

/// The facts that determine the progress.
#[derive(Debug, Clone, Copy)]
struct Observed {
    /// `None` without a schedule.
    run: Option<Run>,
    paused_at: Option<Timestamp>,
    has_entries: bool,
    /// Customers are entering or waiting, or may be in an unavailable partition.
    is_busy: bool,
}

impl Observed {
    fn progress(self, now: Timestamp) -> Progress {
        let soon = now.plus(START_MARGIN);
        let is_running = self.run.is_some_and(|run| match self.paused_at {
            // The entries of a run wait for the resume.
            Some(paused_at) if paused_at <= run.last.plus(SCAN_TIME) => {
                self.has_entries || run.first <= soon
            }
            _ if self.has_entries => now <= run.last,
            // A run in the customer's time zone starts with its first entry.
            _ => run.first == run.last && run.first <= soon && now <= run.last.plus(SCAN_TIME),
        });
        if is_running || self.is_busy {
            Progress::Started
        } else if self.has_entries {
            Progress::Sent
        } else {
            Progress::NotStarted
        }
    }
}

/// Rejects a publish with such an edit.
pub(crate) async fn refuse(node: &Node, report: &CheckReport) -> Result<(), ServerError> {
    for document in &report.documents {
        if let Some(reason) = Box::pin(rejection(node, report, document)).await {
            return Err(ServerError::Precondition { reason });
        }
    }
    Ok(())
}

/// Adds an error to a check for the first such edit.
pub(crate) async fn add_error(node: &Node, sources: &[Source], report: &mut CheckReport) {
    for document in &report.documents {
        if let Some(message) = Box::pin(rejection(node, report, document)).await
            && let Some(source) = sources.iter().find(|one| one.name == document.source_name)
        {
            let mut error = Diagnostic::of_document(source, &document.id, message, "");
            (error.severity, error.suggestion) = (Severity::Error, None);
            return report.diagnostics.push(error);
        }
    }
}

/// The cause and the fix, if the document is an edit that the broadcast does not allow.
async fn rejection(
    node: &Node,
    report: &CheckReport,
    document: &CheckedDocument,
) -> Option<String> {
    let name = document.id.strip_prefix(JourneyId::BROADCAST_PREFIX)?;
    let (catalog, now) = (node.catalog(), node.now());
    let plan = catalog.newest_plan(&JourneyId::new(&document.id).ok()?)?;
    if !is_sent_once(plan) || !is_edit(node, document) {
        return None;
    }
    let is_journey = document.kind == DocumentKind::Journey;
    match observe(node, &catalog, plan).await.progress(now) {
        Progress::Sent => Some(format!(
            "broadcast `{name}` already exists and has been sent, so it cannot be changed; \
             send a copy under another name"
        )),
        Progress::Started if is_journey => Some(format!(
            "broadcast `{name}` already exists and has started, so only the text of its message \
             can be changed; for another time, audience or setting, stop it and send a copy"
        )),
        Progress::NotStarted if is_journey => {
            let schedules = report.schedules.iter();
            let mut own = schedules.filter(|checked| checked.journey == plan.journey);
            let late = own.find(|checked| checked.is_over(now.plus(START_MARGIN)))?;
            Some(format!(
                "broadcast `{name}` cannot be changed, because {} has passed or is only seconds \
                 away; choose a later time",
                late.schedule.text
            ))
        }
        Progress::NotStarted | Progress::Started => None,
    }
}

/// A recurring or triggered journey can also have the prefix of a broadcast.
fn is_sent_once(plan: &Plan) -> bool {
    let is_once = plan.entry.iter().all(|rule| match rule.schedule() {
        Some(schedule) => schedule.is_single_run(),
        None => matches!(rule.trigger, EntryTrigger::Api),
    });
    is_once && plan.reentry.again == Again::Never
}

/// Whether the document replaces the text of a journey or a content. Archiving, restoring and
/// deleting do not.
fn is_edit(node: &Node, document: &CheckedDocument) -> bool {
    let metadata = node.metadata().current();
    let stored = metadata.versions(document.kind.word(), &document.id).last();
    let hashes = [
        document.hash.clone(),
        Catalog::archived_hash(&document.hash),
    ];
    matches!(document.kind, DocumentKind::Journey | DocumentKind::Content)
        && !Catalog::is_archived_hash(&document.hash)
        && document.hash != TOMBSTONE_HASH
        && stored.is_some_and(|stored| !hashes.contains(&stored.hash))
}

async fn observe(node: &Node, catalog: &Catalog, plan: &Plan) -> Observed {
    let id = &plan.journey;
    let control = catalog.controls.get(id);
    let launch = catalog.operations.values().rev().find(|operation| {
        let mut verbs = operation.verbs_of(id);
        verbs.any(|verb| matches!(verb, Verb::Launch { .. }))
    });
    // Before the counts, which are complete only after the launch has finished.
    let is_launching = match launch {
        Some(launch) => Box::pin(progress(node, launch.number))
            .await
            .is_none_or(|operation| operation.partitions_behind > 0),
        None => false,
    };
    let scope = RequestScope::default();
    let read = |scope| async move { counts_of(node, &scope, id, 0).await };
    let read = node.read_partial(&scope, true, read).await.ok();
    let counts = read.and_then(|(counts, missing)| missing.is_empty().then_some(counts));
    let published = control.and_then(|control| control.customer_schedule);
    Observed {
        run: run_of(plan, published.map(|published| published.at)),
        paused_at: control.and_then(|control| Some(control.paused.as_ref()?.at)),
        has_entries: counts.as_ref().is_some_and(|counts| counts.entered > 0),
        is_busy: is_launching || counts.is_none_or(|counts| counts.active + counts.parked > 0),
    }
}

fn run_of(plan: &Plan, published_at: Option<Timestamp>) -> Option<Run> {
    let Some(schedule) = plan.customer_schedule() else {
        let at = plan.next_run(Timestamp::EPOCH)?;
        return Some(Run {
            first: at,
            last: at,
        });
    };
    let in_zone = |zone| schedule.next_after(Timestamp::EPOCH, Some(zone));
    let first = in_zone(FIRST_ZONE)?;
    let passed_at =
        published_at.filter(|at| schedule.if_passed == IfPassed::NextDay && first <= *at);
    let next_day = passed_at.map(|at| at.plus(LONGEST_DAY));
    let last = in_zone(LAST_ZONE)?.max(next_day.unwrap_or(first));
    Some(Run { first, last })
}

#[cfg(test)]
mod tests {
    use super::Progress::{NotStarted, Sent, Started};
    use super::{Observed, Run, Timestamp};

    #[test]
    fn a_run_is_fixed_from_just_before_its_time_and_sent_after_its_last_message() {
        let at = |seconds: i64| Timestamp::from_unix_ms(seconds * 1_000);
        let (shared, local) = ([1_000, 1_000], [1_000, 9_000]);
        for ([first, last], paused_at, has_entries, is_busy, now, expected) in [
            (shared, None, false, false, 990, NotStarted),
            (shared, None, false, false, 996, Started),
            (shared, None, false, false, 1_030, Started),
            (shared, None, false, false, 2_000, NotStarted),
            (shared, None, true, true, 2_000, Started),
            (shared, None, true, false, 1_002, Sent),
            (shared, Some(900), false, false, 950, NotStarted),
            (shared, Some(900), false, false, 2_000, Started),
            (shared, Some(1_500), true, false, 2_000, Sent),
            (local, None, false, false, 2_000, NotStarted),
            (local, None, true, false, 2_000, Started),
            (local, None, true, false, 9_001, Sent),
        ] {
            let (first, last) = (at(first), at(last));
            let observed = Observed {
                run: Some(Run { first, last }),
                paused_at: paused_at.map(at),
                has_entries,
                is_busy,
            };
            assert_eq!(observed.progress(at(now)), expected, "{observed:?} {now}");
        }
    }
}
