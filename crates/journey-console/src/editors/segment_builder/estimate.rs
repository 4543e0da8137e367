//! The size of an unpublished segment, with some of its members.

use std::time::Duration;

use journey_client::ClientError;
use journey_client::wire::{CountAudienceRequest, CountAudienceResponse};
use journey_edit::condition::{Condition, Subject};
use journey_expression::{Expression, Position, Site};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::widgets::format::{count, counted, share};
use crate::widgets::prose::prose;

/// Time after which a count stops and is extrapolated. The user waits for it after each change. It
/// is enough for an exact count of several million customers in the query index.
const COUNT_MAX: Duration = Duration::from_secs(5);
/// Number of sample members: enough to see whether the condition selects the right customers.
const SAMPLE_SIZE: u32 = 8;

/// The content of the estimate's panel.
pub(super) async fn panel(app: &App, workspace: &str, when: &str) -> Html {
    let compile = || Expression::compile(when, &Site::at(Position::Segment));
    let content = match (!when.is_empty()).then(compile).transpose() {
        Err(problems) => html! { @for problem in problems {
            p.callout.bad { "The condition is invalid: " (prose(&problem.message)) "." }
        } },
        Ok(condition) => match estimate(app, workspace, when).await {
            Ok(counts) => html! {
                (size(&counts, ""))
                @if condition.is_some_and(|it| it.history_calls().iter().any(|it| !it.is_summarized)) { p.quiet {
                    "A new sum, filter or count in a period includes the archived events: by default, all that were sent or imported in the last 30 days."
                } }
                (members(&counts, workspace))
            },
            Err(error) => uncounted(app, workspace, when, error).await,
        },
    };
    html! { h2 { "Size" } (content) }
}

async fn estimate(
    app: &App,
    workspace: &str,
    when: &str,
) -> Result<CountAudienceResponse, ClientError> {
    let request = CountAudienceRequest {
        workspace: workspace.to_owned(),
        condition: when.to_owned(),
        sample_size: SAMPLE_SIZE,
        ..Default::default()
    };
    Box::pin(app.client.estimate_audience(request, COUNT_MAX)).await
}

/// Explains why there is no count. If all rows must match, those without past events give an upper
/// bound.
async fn uncounted(app: &App, workspace: &str, when: &str, error: ClientError) -> Html {
    let mut rest = Condition::parse(when);
    let n_rows = rest.rows.len();
    rest.rows.retain(|it| {
        !matches!(
            it.subject,
            Subject::Event | Subject::Total | Subject::Message
        )
    });
    let has_bound = !rest.is_any && (1..n_rows).contains(&rest.rows.len());
    let bound = match rest.write(when) {
        Ok(rest) if has_bound => estimate(app, workspace, &rest).await.ok(),
        Ok(_) | Err(_) => None,
    };
    html! {
        @if let Some(bound) = &bound { (size(bound, "At most ")) }
        p.callout.warn { "The size is not known. " (prose(Fault::from(error).text())) }
    }
}

fn size(counts: &CountAudienceResponse, prefix: &str) -> Html {
    let is_exact = counts.progress >= 1.0;
    let round = |n: u64| if is_exact { n } else { rounded(n) };
    let (matching, scanned) = (counts.matching, counts.scanned);
    html! {
        @if scanned == 0 && is_exact {
            p.quiet { "There are no customers yet. " a href=(routes::IMPORT) { "Import a list" } }
        } @else {
            p.size {
                @if is_exact { (prefix) (counted(matching, "customer")) }
                @else if matching == 0 { "Few or none" }
                @else { (prefix) @if prefix.is_empty() { "About " } @else { "about " } (count(round(matching))) }
            }
            p.quiet { (share(matching, scanned)) " of " @if !is_exact { "about " } (counted(round(scanned), "customer")) }
            progress max=(scanned.max(1)) value=(matching) aria-label="Share of all customers" {}
            @if !is_exact {
                p.quiet {
                    span.tag { "Estimate" } " Based on a random sample of "
                    (format!("{:.2}", 100.0 * counts.progress)) " % of the customers. "
                    "The exact size appears after you publish."
                }
            }
            @if counts.failed > 0 {
                p.callout.warn {
                    "Customers for whom an expression fails are not members: " (count(round(counts.failed))) ". "
                    (counts.condition_error)
                }
            }
        }
    }
}

/// Two significant digits, because a sample supports no more.
fn rounded(n: u64) -> u64 {
    let unit = 10_u64.pow(n.checked_ilog10().unwrap_or(0).saturating_sub(1));
    n.saturating_add(unit / 2) / unit * unit
}

fn members(counts: &CountAudienceResponse, workspace: &str) -> Html {
    let workspace = if workspace.is_empty() {
        "default"
    } else {
        workspace
    };
    html! {
        @if counts.matching > 0 { h3 { "Sample members" } }
        @if !counts.sample.is_empty() {
            ul.members { @for member in &counts.sample { li {
                @let name = if member.name.is_empty() { &member.customer_id } else { &member.name };
                a href=(routes::customer(workspace, &member.customer_id)) { (name) }
                span.quiet { (member.email) }
            } } }
        } @else if counts.matching > 0 {
            p.quiet { "Only users with the care role can see customers." }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_extrapolated_size_is_rounded_and_marked() {
        let shown = |matching, progress| {
            let counts = CountAudienceResponse {
                scanned: 10_004_321,
                matching,
                progress,
                ..Default::default()
            };
            size(&counts, "").into_string()
        };
        let estimate = shown(1_264_567, 0.004);
        assert!(
            estimate.contains("About 1,300,000") && estimate.contains("Estimate"),
            "{estimate}"
        );
        assert!(shown(0, 0.004).contains("Few or none"));
        let exact = shown(1_264_567, 1.0);
        assert!(
            exact.contains("1,264,567 customers") && !exact.contains("Estimate"),
            "{exact}"
        );
    }
}
