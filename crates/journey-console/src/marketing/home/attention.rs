//! The problems that the home page lists, each with a link to the page that resolves it.
//!
//! An area whose call fails, for example because of the user's role, is listed as not checked.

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

/// The results of the checks.
#[derive(Debug, Default)]
pub(super) struct Attention {
    problems: Vec<Problem>,
    unchecked: Vec<&'static str>,
}

/// One entry of the list.
#[derive(Debug)]
struct Problem {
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
fn of_journey(row: &Row) -> Option<Problem> {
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

impl Attention {
    /// Checks everything that belongs to no single journey.
    pub(super) async fn of_cluster(app: &App) -> Self {
        let (client, mut all) = (&app.client, Self::default());
        let one_event = wire::ListRejectedEventsRequest {
            page_size: 1,
            ..Default::default()
        };
        let (status, delivery, rejected) = join!(
            client.get_status(wire::GetStatusRequest {}),
            crate::operations::delivery::warnings(app),
            client.list_rejected_events(one_event),
        );
        // Both calls need the same role.
        let status = all.checked("cluster health, providers and workers", status);
        let has_outage = has_outage(&status);
        all.problems = findings(status);
        let delivery = delivery
            .iter()
            .map(|text| warning("Delivery problem", text, routes::DELIVERY));
        all.problems.extend(delivery);
        // During an outage, these calls would delay the page until they time out.
        if has_outage {
            all.unchecked.push("anomalies, support tasks, dead letters");
        } else {
            all.check_partitions(app).await;
        }
        let rejected = all.checked("rejected events", rejected);
        all.problems.extend(of_rejected_events(&rejected));
        all
    }

    /// Adds the problems of the journeys, or `None` if they could not be read.
    pub(super) fn add_journeys(&mut self, rows: Option<&[Row]>) {
        self.unchecked.extend(rows.is_none().then_some("journeys"));
        self.problems
            .extend(rows.into_iter().flatten().filter_map(of_journey));
    }

    /// The response of a call, or an empty one if the area could not be checked.
    fn checked<T: Default>(&mut self, area: &'static str, response: Result<T, ClientError>) -> T {
        self.unchecked.extend(response.is_err().then_some(area));
        response.unwrap_or_default()
    }

    /// Runs the checks whose calls need every partition.
    async fn check_partitions(&mut self, app: &App) {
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
        let changes = self.checked("anomalies", changes).changes;
        for change in changes.iter().filter(|it| !it.is_over) {
            self.problems
                .push(warning("Anomaly", &change.text, routes::ANOMALIES));
        }
        let queues = self.checked("support tasks", queues).queues;
        for (name, queue) in queues.iter().filter(|(_, queue)| queue.overdue > 0) {
            let url = with_query(routes::QUEUES, &[("queue", name)]);
            let title = counted(queue.overdue, "overdue task");
            self.problems
                .push(warning(title, &format!("In the queue {name}"), url));
        }
        let letters = self
            .checked("dead letters", letters)
            .held
            .unwrap_or_default();
        if letters.count > 0 {
            let title = counted(letters.count, "dead letter");
            let text = "Messages or calls have used up their retries.";
            self.problems
                .push(warning(title, text, routes::DEAD_LETTERS));
        }
    }

    pub(super) fn panel(mut self) -> Html {
        self.problems.sort_by_key(|problem| !problem.is_severe);
        let n_more = self.problems.len().saturating_sub(PROBLEMS_SHOWN);
        html! { section.panel {
            h2 { "Needs attention" }
            ul.attention {
                @for problem in self.problems.iter().take(PROBLEMS_SHOWN) { li {
                    span.bad[problem.is_severe].warn[!problem.is_severe] { (icon(Icon::Warning)) }
                    div {
                        a href=(problem.url) { (problem.title) }
                        span.quiet { (prose(&problem.text)) }
                    }
                } }
                @if n_more > 0 { li.quiet { (counted(n_more as u64, "more problem")) } }
                @if !self.unchecked.is_empty() {
                    li { span.quiet { (icon(Icon::Question)) } div {
                        div { "Not checked: " (self.unchecked.join(", ")) }
                        span.quiet { "Your role cannot read these, or they are unavailable. An admin can check them." }
                    } }
                } @else if self.problems.is_empty() {
                    li { span.good { (icon(Icon::Check)) } "No problems found." }
                }
            }
        } }
    }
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

fn findings(status: wire::GetStatusResponse) -> Vec<Problem> {
    let findings = status.findings.into_iter();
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

#[cfg(test)]
mod tests;
