//! The messages that policies deferred or skipped, by step and reason.

use journey_client::wire::{JourneyObstacle, ListObstaclesRequest, ObstacleCount};
use journey_client::{Client, ClientError, wire_to_timestamp};
use maud::{Html, ToHtml as _, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;
use crate::widgets::download::{self, Cell, Download, Row};
use crate::widgets::format::{count, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

/// The message is sent later, or is evaluated again then.
const DEFERRED: &str = "message_deferred";
const SKIPPED: &str = "message_refused";

/// Sorted by the count of today, in descending order.
pub(super) async fn load(client: &Client) -> Result<Vec<JourneyObstacle>, ClientError> {
    let request = ListObstaclesRequest {
        codes: vec![DEFERRED.to_owned(), SKIPPED.to_owned()],
        ..Default::default()
    };
    Ok(client.list_obstacles(request).await?.obstacles)
}

pub(super) fn section(skip_reasons: &[JourneyObstacle]) -> Html {
    let rows = skip_reasons
        .iter()
        .filter_map(|it| Some((it.journey.as_str(), it.obstacle.as_ref()?)));
    let (today, earlier): (Vec<_>, Vec<_>) = rows.partition(|(_, it)| it.today > 0);
    let sum = |code: &str| {
        let matching = today.iter().filter(|(_, it)| it.code == code);
        count(matching.map(|(_, it)| it.today).sum())
    };
    html! {
        div.cards {
            div.card { b { (sum(DEFERRED)) } "deferred today" }
            div.card { b { (sum(SKIPPED)) } "skipped today" }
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

fn table(rows: &[(&str, &ObstacleCount)]) -> Html {
    Table::of(rows)
        .key("Journey", |(journey, _)| links::journey(journey))
        .text("Step", |(journey, it)| links::step(journey, &it.name))
        .plain("Reason", |(_, it)| prose(&it.text))
        .number("Today", |(_, it)| count(it.today))
        .number("Total", |(_, it)| count(it.count))
        .text("Latest", |(_, it)| html! {
            @if !it.customer_id.is_empty() { (links::customer(&it.workspace, &it.customer_id)) br; }
            span.quiet { (instant(it.last_at.as_ref())) }
        })
        .to_html()
}

pub(super) async fn download(
    app: App,
    _: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    load(&app.client).await?.iter().all(|it| download.push(it));
    Ok(download.named("skip reasons"))
}

impl Row for JourneyObstacle {
    fn cells(&self) -> Vec<(String, Cell)> {
        let skip_reason = self.obstacle.clone().unwrap_or_default();
        let last_at = skip_reason.last_at.as_ref().map(wire_to_timestamp);
        let last_at = last_at.map_or_else(String::new, |at| at.to_string());
        let cells = [
            ("journey", (&*self.journey).into()),
            ("step", skip_reason.name.into()),
            ("code", skip_reason.code.into()),
            ("reason", skip_reason.text.into()),
            ("today", Cell::Count(skip_reason.today)),
            ("total", Cell::Count(skip_reason.count)),
            ("last customer", skip_reason.customer_id.into()),
            ("workspace", skip_reason.workspace.into()),
            ("last at", last_at.into()),
        ];
        cells.map(|(head, cell)| (head.to_owned(), cell)).into()
    }
}
