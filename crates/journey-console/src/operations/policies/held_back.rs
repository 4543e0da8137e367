//! What policies held back: which messages, at which step, why, and for how many customers.

use journey_client::wire::{JourneyObstacle, ListObstaclesRequest, ObstacleCount};
use journey_client::{Client, ClientError, wire_to_timestamp};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;
use crate::widgets::download::{self, Cell, Download, Row};
use crate::widgets::format::{count, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;

/// The message goes out later, or is decided afresh then.
const DEFERRED: &str = "message_deferred";
/// It does not go out.
const REFUSED: &str = "message_refused";

/// The most frequent of today first.
pub(super) async fn today(client: &Client) -> Result<Vec<JourneyObstacle>, ClientError> {
    let request = ListObstaclesRequest {
        codes: vec![DEFERRED.to_owned(), REFUSED.to_owned()],
        ..Default::default()
    };
    Ok(client.list_obstacles(request).await?.obstacles)
}

pub(super) fn section(skip_reasons: &[JourneyObstacle]) -> Html {
    let is_of_today = |it: &&JourneyObstacle| of(it).today > 0;
    let (today, earlier): (Vec<_>, Vec<_>) = skip_reasons.iter().partition(is_of_today);
    let sum = |code: &str| {
        let such = today.iter().map(|it| of(it)).filter(|it| it.code == code);
        count(such.map(|it| it.today).sum())
    };
    html! {
        div.cards {
            div.card { b { (sum(DEFERRED)) } "deferred today" }
            div.card { b { (sum(REFUSED)) } "skipped today" }
        }
        @if today.is_empty() {
            p { "No messages were deferred or skipped today (UTC)." }
        } @else {
            (table(&today))
            p.quiet {
                "Select a step to list its customers, and a customer to see until when a message "
                "waits. Days are counted in UTC."
            }
        }
        @if !earlier.is_empty() {
            details { summary { "Before today" } (table(&earlier)) }
        }
        @if !skip_reasons.is_empty() { (download::links(routes::SKIPPED_DOWNLOAD)) }
    }
}

fn of(skip_reason: &JourneyObstacle) -> ObstacleCount {
    skip_reason.obstacle.clone().unwrap_or_default()
}

fn table(skip_reasons: &[&JourneyObstacle]) -> Html {
    html! {
        div.scroll tabindex="0" { table.stacked {
            thead { tr {
                th { "Journey" } th { "Step" } th { "Reason" } th.n { "Today" } th.n { "Total" }
                th { "Latest" }
            } }
            tbody { @for skip_reason in skip_reasons { (row(&skip_reason.journey, &of(skip_reason))) } }
        } }
    }
}

fn row(journey: &str, skip_reason: &ObstacleCount) -> Html {
    html! { tr {
        th scope="row" { (links::journey(journey)) }
        td data-label="Step" { (links::step(journey, &skip_reason.name)) }
        td { (prose(&skip_reason.text)) }
        td.n data-label="Today" { (count(skip_reason.today)) }
        td.n data-label="Total" { (count(skip_reason.count)) }
        td data-label="Latest" {
            @if !skip_reason.customer_id.is_empty() {
                (links::customer(&skip_reason.workspace, &skip_reason.customer_id)) br;
            }
            span.quiet { (instant(skip_reason.last_at.as_ref())) }
        }
    } }
}

/// All of it as a file.
pub(super) async fn download(
    app: App,
    _: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    let skip_reasons = today(&app.client).await?;
    skip_reasons
        .iter()
        .all(|skip_reason| download.push(skip_reason));
    Ok(download.named("held back by policies"))
}

impl Row for JourneyObstacle {
    fn cells(&self) -> Vec<(String, Cell)> {
        let skip_reason = of(self);
        let last_at = skip_reason.last_at.as_ref().map(wire_to_timestamp);
        let cells = [
            ("journey", (&*self.journey).into()),
            ("step", skip_reason.name.into()),
            ("code", skip_reason.code.into()),
            ("why", skip_reason.text.into()),
            ("today", Cell::Count(skip_reason.today)),
            ("in all", Cell::Count(skip_reason.count)),
            ("last customer", skip_reason.customer_id.into()),
            ("workspace", skip_reason.workspace.into()),
            (
                "last",
                last_at.map_or_else(String::new, |at| at.to_string()).into(),
            ),
        ];
        cells.map(|(head, cell)| (head.to_owned(), cell)).into()
    }
}
