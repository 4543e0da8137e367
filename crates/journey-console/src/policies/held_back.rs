//! What policies held back: which messages, at which step, why, and for how many customers.

use journey_client::wire::{JourneyObstacle, ListObstaclesRequest, ObstacleCount};
use journey_client::{Client, ClientError, wire_to_timestamp};
use maud::{Markup, html};

use super::HELD_BACK;
use crate::app::App;
use crate::download::{self, Cell, Download, Row};
use crate::fault::Fault;
use crate::format::{count, instant};
use crate::links;
use crate::prose::prose;
use crate::visit::Visit;

/// The message goes out later, or is decided afresh then.
const DEFERRED: &str = "message_deferred";
/// It does not go out.
const REFUSED: &str = "message_refused";

/// The most frequent of today first.
pub(super) async fn today(client: &Client) -> Result<Vec<JourneyObstacle>, ClientError> {
    let request = ListObstaclesRequest {
        codes: vec![DEFERRED.to_owned(), REFUSED.to_owned()],
    };
    Ok(client.list_obstacles(request).await?.obstacles)
}

pub(super) fn section(obstacles: &[JourneyObstacle]) -> Markup {
    let is_of_today = |it: &&JourneyObstacle| of(it).today > 0;
    let (today, earlier): (Vec<_>, Vec<_>) = obstacles.iter().partition(is_of_today);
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
        @if !obstacles.is_empty() { (download::links(HELD_BACK)) }
    }
}

fn of(obstacle: &JourneyObstacle) -> ObstacleCount {
    obstacle.obstacle.clone().unwrap_or_default()
}

fn table(obstacles: &[&JourneyObstacle]) -> Markup {
    html! {
        div.scroll { table.stacked {
            thead { tr {
                th { "Journey" } th { "Step" } th { "Reason" } th.n { "Today" } th.n { "Total" }
                th { "Latest" }
            } }
            tbody { @for obstacle in obstacles { (row(&obstacle.journey, &of(obstacle))) } }
        } }
    }
}

fn row(journey: &str, obstacle: &ObstacleCount) -> Markup {
    html! { tr {
        th scope="row" { (links::journey(journey)) }
        td data-label="Step" { (links::step(journey, &obstacle.name)) }
        td { (prose(&obstacle.text)) }
        td.n data-label="Today" { (count(obstacle.today)) }
        td.n data-label="Total" { (count(obstacle.count)) }
        td data-label="Latest" {
            @if !obstacle.customer_id.is_empty() {
                (links::customer(&obstacle.workspace, &obstacle.customer_id)) br;
            }
            span.quiet { (instant(obstacle.last_at.as_ref())) }
        }
    } }
}

/// All of it as a file.
pub(super) async fn download(
    app: App,
    _: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    let obstacles = today(&app.client).await?;
    obstacles.iter().all(|obstacle| download.push(obstacle));
    Ok(download.named("held back by policies"))
}

impl Row for JourneyObstacle {
    fn cells(&self) -> Vec<(String, Cell)> {
        let obstacle = of(self);
        let last_at = obstacle.last_at.as_ref().map(wire_to_timestamp);
        let cells = [
            ("journey", (&*self.journey).into()),
            ("step", obstacle.name.into()),
            ("code", obstacle.code.into()),
            ("why", obstacle.text.into()),
            ("today", Cell::Count(obstacle.today)),
            ("in all", Cell::Count(obstacle.count)),
            ("last customer", obstacle.customer_id.into()),
            ("workspace", obstacle.workspace.into()),
            (
                "last",
                last_at.map_or_else(String::new, |at| at.to_string()).into(),
            ),
        ];
        cells.map(|(head, cell)| (head.to_owned(), cell)).into()
    }
}
