//! The problems that the home page lists, each with a link to the page that resolves it.
//!
//! A call that fails adds no entry: the user's role may not allow it, and an outage appears in the
//! cluster's status.

use futures::join;
use journey_client::{ClientError, FindingSubject, wire};
use maud::{Html, html};

use crate::marketing::journeys::list::Row;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::widgets::format::counted;
use crate::widgets::prose::prose;
use crate::widgets::ui::{Icon, icon};

/// A longer list would hide the severe problems, which come first.
const PROBLEMS_SHOWN: usize = 10;

/// One entry of the list.
#[derive(Debug)]
pub(super) struct Problem {
    title: String,
    text: String,
    url: String,
    is_severe: bool,
}

fn warning(title: impl Into<String>, text: &str, url: impl Into<String>) -> Problem {
    Problem {
        title: title.into(),
        text: text.to_owned(),
        url: url.into(),
        is_severe: false,
    }
}

/// The problem of a journey, or its pause.
pub(super) fn of_journey(row: &Row) -> Option<Problem> {
    let journey = &row.journey;
    let name = Some(&journey.title).filter(|title| !title.is_empty());
    let name = name.unwrap_or(&journey.id);
    let paused = journey
        .paused
        .as_ref()
        .map(|it| ("Paused", it.reason.as_str()));
    let (state, cause) = row.problem().or(paused)?;
    let url = routes::journey(&journey.id);
    Some(warning(format!("{state}: {name}"), cause, url))
}

/// The problems that belong to no single journey.
pub(super) async fn of_cluster(app: &App) -> Vec<Problem> {
    let client = &app.client;
    let one_event = wire::ListRejectedEventsRequest {
        page_size: 1,
        ..Default::default()
    };
    let (status, delivery, rejected) = join!(
        client.get_status(wire::GetStatusRequest {}),
        crate::operations::delivery::warnings(app),
        client.list_rejected_events(one_event),
    );
    let has_outage = status.as_ref().is_ok_and(has_outage);
    let mut problems = findings(status);
    for text in &delivery {
        problems.push(warning("Delivery problem", text, routes::DELIVERY));
    }
    // During an outage, these calls would delay the page until they time out.
    if !has_outage {
        problems.extend(of_partitions(app).await);
    }
    problems.extend(rejected.iter().filter_map(of_rejected_events));
    problems
}

/// Each node stores its own rejected events, so the total is partial if a node does not report.
fn of_rejected_events(page: &wire::ListRejectedEventsResponse) -> Option<Problem> {
    let mut title = counted(page.total, "rejected event");
    let mut text = "Fix the sender, or replay the events.".to_owned();
    if !page.notes.is_empty() {
        title.insert_str(0, "At least ");
        text.push_str(" The count does not include all nodes.");
    }
    (page.total > 0).then(|| warning(title, &text, routes::REJECTED_EVENTS))
}

/// Whether a partition with customers has no leader. The totals alone cannot show this, because
/// they include the empty partitions that a resize is setting up.
fn has_outage(status: &wire::GetStatusResponse) -> bool {
    status.partitions.is_some_and(|it| it.led < it.total)
        && status.findings.iter().any(|finding| {
            matches!(FindingSubject::of(finding), FindingSubject::Partitions)
                && finding.severity() == wire::ClusterHealth::Unhealthy
        })
}

/// The problems whose calls need every partition.
async fn of_partitions(app: &App) -> Vec<Problem> {
    let client = &app.client;
    let one = wire::ListSetAsideRequest {
        page_size: 1,
        ..Default::default()
    };
    let (changes, queues, letters) = join!(
        client.list_changes(wire::ListChangesRequest::default()),
        client.list_queues(wire::ListQueuesRequest::default()),
        client.list_dead_letters(one),
    );
    let mut problems = Vec::new();
    let changes = changes.iter().flat_map(|it| &it.changes);
    for change in changes.filter(|it| !it.is_over) {
        problems.push(warning("Anomaly", &change.text, routes::ANOMALIES));
    }
    let queues = queues.iter().flat_map(|it| &it.queues);
    for (name, queue) in queues.filter(|(_, queue)| queue.overdue > 0) {
        let url = with_query(routes::QUEUES, &[("queue", name)]);
        let text = format!("In the queue {name}");
        problems.push(warning(counted(queue.overdue, "overdue task"), &text, url));
    }
    let n_letters = letters.map_or(0, |it| it.held.unwrap_or_default().count);
    if n_letters > 0 {
        let text = "Messages or calls have used up their retries.";
        problems.push(warning(
            counted(n_letters, "dead letter"),
            text,
            routes::DEAD_LETTERS,
        ));
    }
    problems
}

fn findings(status: Result<wire::GetStatusResponse, ClientError>) -> Vec<Problem> {
    let findings = status.into_iter().flat_map(|it| it.findings);
    // The delivery warnings include these, and link to the page that explains them.
    let findings = findings.filter(|it| FindingSubject::of(it) != FindingSubject::Delivery);
    let problem = |finding: wire::Finding| Problem {
        is_severe: finding.severity() == wire::ClusterHealth::Unhealthy,
        ..warning(
            format!("Cluster: {}", finding.subject),
            &finding.text,
            routes::CLUSTER,
        )
    };
    findings.map(problem).collect()
}

pub(super) fn panel(mut problems: Vec<Problem>) -> Html {
    problems.sort_by_key(|problem| !problem.is_severe);
    let n_more = problems.len().saturating_sub(PROBLEMS_SHOWN);
    html! { section.panel {
        h2 { "Needs attention" }
        ul.attention {
            @for problem in problems.iter().take(PROBLEMS_SHOWN) { li {
                span.bad[problem.is_severe].warn[!problem.is_severe] { (icon(Icon::Warning)) }
                div {
                    a href=(problem.url) { (problem.title) }
                    span.quiet { (prose(&problem.text)) }
                }
            } }
            @if problems.is_empty() { li { span.good { (icon(Icon::Check)) } "No problems found." } }
            @if n_more > 0 { li.quiet { (counted(n_more as u64, "more problem")) } }
        }
    } }
}

#[cfg(test)]
mod tests;
