//! The Reports page: what all journeys and broadcasts sent and earned in a period, where customers
//! drop off, how the list grows, and how mailbox providers treat the emails.

use journey_client::overview::{COLUMNS, CausedRevenue, HEADLINES, JourneyRow, Overview, Totals};
use journey_client::report_table::bucket_name;
use journey_types::report::{DROPPED, Dimension, Interval, Metric, Term};
use maud::{Html, html};

use super::chart;
use super::choice::Choice;
use super::customer_links::{ALL, conversion_rates, customers_address, linked_total};
use super::rates::Rate;
use super::tables::{definitions, metric_title, number, percent, title, total};
use crate::operations::bulk::Names;
use crate::operations::recommendations::touchpoint_map;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::count;
use crate::widgets::prose::prose;
use crate::widgets::ui::{empty, heading};

pub(crate) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let choice = Choice::of(&visit, ALL);
    let sort = COLUMNS
        .into_iter()
        .find(|metric| metric.as_str() == choice.get("sort"));
    let sort = sort.unwrap_or(Metric::AttributedRevenue);
    let range = choice.funnel_request().range.unwrap_or_default();
    let (overview, names, maps) = futures::join!(
        Box::pin(Overview::read(&app.client, range, sort)),
        Names::load(&app),
        touchpoint_map::links(&app),
    );
    // The form stays on the page, so that the reader can correct an invalid range.
    let results = overview.map_err(Fault::from).and_then(|overview| {
        let view = View {
            overview: &overview,
            choice: &choice,
            names: &names,
            sort,
        };
        view.results()
    });
    let main = html! {
        (heading("Reports", "All journeys and broadcasts, against the period before.", &html! {}))
        @match results {
            Ok(results) => (results),
            Err(fault) => { (choice.form(None)) p.trouble role="alert" { (fault.text()) } },
        }
        (maps)
    };
    Ok(Page::new(Section::Reports, "Reports", main).wide())
}

struct View<'v> {
    overview: &'v Overview,
    choice: &'v Choice,
    names: &'v Names,
    sort: Metric,
}

impl View<'_> {
    fn results(&self) -> Result<Html, Fault> {
        let (overview, zone) = (self.overview, self.choice.over_time()?.zone);
        let daily = &overview.daily;
        let day = |at| bucket_name(at, Interval::Day, &zone);
        let starts = daily.buckets.starts();
        let list = [Metric::SubscribersGained, Metric::SubscribersLost];
        let shown = Vec::from_iter(
            HEADLINES
                .into_iter()
                .chain(COLUMNS.into_iter().filter(|it| !HEADLINES.contains(it))),
        );
        Ok(html! {
            (self.choice.form(Some([starts[0], starts[starts.len() - 1]].map(day))))
            @if overview.previous_start < daily.retained_from {
                p.warn { "Results before " (day(daily.retained_from)) " are outside the retention period and appear as 0." }
            }
            div.cards.headlines { @for metric in HEADLINES { (self.card(metric)) } }
            @if overview.current.get(Metric::TotalRevenue).is_empty() {
                p.hint { "No orders in this range. To track revenue, give a goal a revenue value, or name your order event in a policy." }
            }
            @for (text, label) in overview.order_warnings() { p.callout.warn {
                (prose(&text)) " " a href=(customers_address(ALL, Metric::Orders.as_str(), &[label])) { "Show customers" }
            } }
            (self.journeys())
            div.columns {
                (chart("Total revenue", &[Metric::TotalRevenue], daily, Interval::Day, &zone))
                (chart("List growth", &list, daily, Interval::Day, &zone))
            }
            div.halves { (self.drop_offs()) (self.list()) }
            (self.providers())
            (definitions(&shown, Term::ALL))
        })
    }

    fn card(&self, metric: Metric) -> Html {
        let Overview {
            current, previous, ..
        } = self.overview;
        html! { div.card {
            span.label { (metric_title(metric)) }
            b { (linked_total(ALL, metric, current)) }
            div.note { (change(current, previous, metric)) " " (total(metric, previous.get(metric))) " before" }
        } }
    }

    fn journeys(&self) -> Html {
        let rows = &self.overview.journeys;
        if rows.is_empty() {
            let create = html! { a.button.first href=(routes::GALLERY) { "Create a journey" } };
            return empty(
                "No results in this range",
                "Journeys and broadcasts appear here once customers have entered them.",
                &create,
            );
        }
        let has_holdouts = rows.iter().any(|row| row.caused.is_some());
        let csv = with_query(
            self.choice.csv_address(false),
            &[("by", Dimension::Journey.as_str())],
        );
        html! {
            h2 #journeys { "Journeys and broadcasts" }
            div.scroll tabindex="0" { table.stacked.overview {
                thead { tr {
                    th scope="col" { "Name" }
                    @for metric in COLUMNS {
                        th.n scope="col" aria-sort=[(metric == self.sort).then_some("descending")] {
                            a href={ (self.choice.address(&[("sort", metric.as_str())])) "#journeys" } { (metric_title(metric)) }
                        }
                    }
                    @if has_holdouts { th.n scope="col" { "Caused revenue, all time" } }
                } }
                tbody { @for row in rows { (self.journey(row, has_holdouts)) } }
            } }
            p { a href=(csv) download { "Download CSV" } }
        }
    }

    fn journey(&self, row: &JourneyRow, has_holdouts: bool) -> Html {
        let report = routes::journey_report(&row.journey);
        let range = ["from", "to", "time_zone"].map(|name| (name, self.choice.get(name)));
        html! { tr {
            th scope="row" { a href=(with_query(report, &range)) { (self.names.journey(&row.journey)) } }
            @for metric in COLUMNS { td.n data-label=(metric_title(metric)) {
                (linked_total(&row.journey, metric, &row.current))
                @if metric == Metric::Goals {
                    small.quiet { (conversion_rates(&row.journey, &row.current)) }
                } @else if matches!(metric, Metric::Sent | Metric::AttributedRevenue) {
                    small { (change(&row.current, &row.previous, metric)) }
                }
            } }
            @if has_holdouts { td.n data-label=[row.caused.map(|_| "Caused revenue, all time")] {
                @if let Some(revenue) = row.caused { (caused(&row.journey, revenue)) }
            } }
        } }
    }

    fn drop_offs(&self) -> Html {
        let drop_offs = &self.overview.drop_offs;
        html! { section.panel #drop-offs {
            h2 { "Drop-off" }
            @if drop_offs.is_empty() { p.quiet { "No instance dropped off in this range." } } @else { table.stacked {
                thead { tr { th scope="col" { "Step" } th.n scope="col" { "Dropped" } th.n scope="col" { "Drop-off" } } }
                tbody { @for drop_off in drop_offs { tr {
                    @let (journey, step) = (&drop_off.journey, &drop_off.step);
                    th scope="row" { (self.names.journey(journey)) br; span.quiet { (self.names.step(journey, &step.step)) } }
                    td.n data-label="Dropped" {
                        a href=(customers_address(journey, DROPPED, &[(Dimension::Step, &step.step)])) {
                            (number(Metric::Exited, step.dropped.into()))
                        }
                    }
                    td.n data-label="Drop-off" { (percent(step.drop_off())) }
                } } }
            } }
        } }
    }

    fn list(&self) -> Html {
        let (daily, lost) = (&self.overview.daily, Metric::SubscribersLost);
        let net = daily.total(Metric::SubscribersGained) - daily.total(lost);
        let mut reasons = Vec::from_iter(daily.totals_by(lost, Dimension::Reason));
        reasons.sort_by_key(|(_, n)| -n);
        html! { section.panel #list {
            h2 { "Email list" }
            p { "Net change: " b { @if net > 0 { "+" } (number(lost, net)) } " subscribers" }
            @if !reasons.is_empty() { table {
                thead { tr { th scope="col" { "Reason for leaving" } th.n scope="col" { "Subscribers" } } }
                tbody { @for (reason, n) in reasons { tr {
                    th scope="row" { @if reason.is_empty() { "Other" } @else { (title(reason)) } }
                    // An erased or merged identifier is no customer any more.
                    td.n { @if matches!(reason, "erased" | "merged") { (number(lost, n)) } @else {
                        a href=(customers_address(ALL, lost.as_str(), &[(Dimension::Reason, reason)])) { (number(lost, n)) }
                    } }
                } } }
            } }
        } }
    }

    fn providers(&self) -> Html {
        let providers = &self.overview.providers;
        html! { @if !providers.is_empty() { section.panel #providers {
            h2 { "Mailbox providers" }
            table.stacked {
                thead { tr {
                    th scope="col" { "Provider" }
                    @for metric in Metric::OF_PROVIDERS { th.n scope="col" { (metric_title(metric)) } }
                } }
                tbody { @for (provider, totals) in providers { tr {
                    th scope="row" { (provider) }
                    @for metric in Metric::OF_PROVIDERS { td.n data-label=(metric_title(metric)) {
                        @let (n, n_sent) = (totals.count(metric), totals.count(Metric::Sent));
                        @if n == 0 { "0" } @else {
                            a href=(customers_address(ALL, metric.as_str(), &[(Dimension::Provider, provider)])) { (count(n)) }
                            @if matches!(metric, Metric::Bounced | Metric::Complained) {
                                " " small.quiet { (Rate::Measured { n, n_sent }.text()) }
                            }
                        }
                    } }
                } } }
            }
        } } }
    }
}

/// The change since the period before, colored by whether it is welcome.
fn change(current: &Totals, previous: &Totals, metric: Metric) -> Html {
    html! { @if let Some(percent) = current.change_since(previous, metric).map(f64::round) {
        @let is_judged = percent != 0.0 && metric != Metric::Sent;
        @let is_good = (percent > 0.0) != (metric == Metric::SubscribersLost);
        span.good[is_judged && is_good].bad[is_judged && !is_good] { (format!("{:+}\u{a0}%", percent + 0.0)) }
    } }
}

fn caused(journey: &str, revenue: CausedRevenue) -> Html {
    #[expect(
        clippy::cast_possible_truncation,
        reason = "a person's revenue is limited"
    )]
    let amount = |value: f64| number(Metric::Revenue, (value * 1e6) as i128);
    html! { @match revenue.interval {
        Some((low, high)) => {
            a href=(routes::journey(journey)) { (amount(revenue.value)) }
            small.quiet { (amount(low)) " to " (amount(high)) }
        }
        None => { span.quiet { "Too few customers" } }
    } }
}
