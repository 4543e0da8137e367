//! Heat maps: the zones of each page, by device.

use std::sync::Arc;

use journey_discovery::{HeatMap, ZoneStudy};
use maud::{Html, html};

use super::question::Question;
use super::reading::Kept;
use super::{heading, refused};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::DISCOVERED_ROWS_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, share};

pub(super) type State = Kept<Vec<HeatMap>>;

pub(super) async fn show(kept: Arc<State>, app: App, visit: Visit) -> Result<Page, Fault> {
    let question = Question::of(&visit, &[]);
    let answer = match kept.answer(&app, &question, ZoneStudy::default()).await {
        Ok(answer) => answer,
        Err(fault) => return Ok(refused(routes::HEAT_MAP, &question, &fault)),
    };
    let pages = &answer.report;
    let main = html! {
        (heading(routes::HEAT_MAP, question.workspace()))
        (question.form())
        (answer.caveat())
        @if pages.is_empty() {
            p { "No exposure or click events have the property " code { "zone" } "." }
        } @else {
            p.quiet { "Click-through rate per zone, among the customers who saw it. A stronger color means a higher rate." }
        }
        @for page in pages.iter().take(DISCOVERED_ROWS_MAX) { (heat_map(page)) }
        @if pages.len() > DISCOVERED_ROWS_MAX || pages.iter().any(|it| it.zones.len() > DISCOVERED_ROWS_MAX) {
            p.quiet { code { "journeyctl discover zones" } " also lists the less frequent pages and zones." }
        }
    };
    Ok(Page::new(Section::Discovery, "Heat maps", main))
}

fn heat_map(map: &HeatMap) -> Html {
    html! {
        h2 { @if map.page.is_empty() { "No page" } @else { (map.page) } }
        div.scroll tabindex="0" { table.heat {
            thead { tr {
                th { "Zone" }
                @for (device, n) in map.devices.iter().zip(&map.visitors) {
                    th.n { (device) " (" (count(*n)) ")" }
                }
            } }
            tbody { @for zone in map.zones.iter().take(DISCOVERED_ROWS_MAX) { tr {
                th scope="row" { (zone.name) }
                @for (cell, n_visitors) in zone.cells.iter().zip(&map.visitors) {
                    td class={ "n heat" (map.heat(cell)) } { @if cell.saw > 0 {
                        b { (share(cell.clicked, cell.saw)) " clicked" }
                        small { (share(cell.saw, *n_visitors)) " viewed" }
                    } }
                }
            } } }
        } }
    }
}
