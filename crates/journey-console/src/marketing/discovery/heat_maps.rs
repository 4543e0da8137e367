//! Heat maps: the zones of each page, by device.

use std::sync::Arc;

use journey_discovery::{HeatMap, ZoneStudy};
use maud::{Html, html};

use super::analysis::Cache;
use super::query::Query;
use super::{error_page, heading};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::DISCOVERED_ROWS_MAX;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::{count, share};

pub(super) async fn show(
    cache: Arc<Cache<Vec<HeatMap>>>,
    app: App,
    visit: Visit,
) -> Result<Page, Fault> {
    let query = Query::of(&visit, &[]);
    let outcome = match cache.get_or_run(&app, &query, ZoneStudy::default()).await {
        Ok(outcome) => outcome,
        Err(fault) => return Ok(error_page(routes::HEAT_MAP, &query, &fault)),
    };
    let pages = &outcome.report;
    let main = html! {
        (heading(routes::HEAT_MAP, query.workspace()))
        (query.form())
        (outcome.sample_warning())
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
