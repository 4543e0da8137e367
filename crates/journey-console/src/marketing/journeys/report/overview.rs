//! The Reports page: what all journeys and broadcasts sent and earned in a period, where customers
//! drop off, how the list grows, and how mailbox providers treat the emails.

use journey_client::overview::{COLUMNS, HEADLINES, JourneyRow, Overview, Totals};
use journey_client::report_table::bucket_name;
use journey_types::report::{DROPPED, Dimension, Interval, Metric, Term};
use maud::{Html, html};

use super::chart;
use super::choice::Choice;
use super::customer_links::{ALL, conversion_rates, customers_url, linked_total};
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
use crate::widgets::table::Table;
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
                (prose(&text)) " " a href=(customers_url(ALL, Metric::Orders.as_str(), &[label])) { "Show customers" }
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
            self.choice.csv_url(false),
            &[("by", Dimension::Journey.as_str())],
        );
        let range = ["from", "to", "time_zone"].map(|name| (name, self.choice.get(name)));
        let mut table = Table::of(rows).class("overview").key("Name", |row| html! {
            a href=(with_query(routes::journey_report(&row.journey), &range)) { (self.names.journey(&row.journey)) }
        });
        for metric in COLUMNS {
            let sorted = self.choice.url(&[("sort", metric.as_str())]) + "#journeys";
            table = table
                .number(&metric_title(metric), |row| result(row, metric))
                .sorted_by(sorted, metric == self.sort);
        }
        let table = table.when(has_holdouts, |table| {
            table.number("Caused revenue, all time", caused)
        });
        html! {
            h2 #journeys { "Journeys and broadcasts" }
            (table)
            p { a href=(csv) download { "Download CSV" } }
        }
    }

    fn drop_offs(&self) -> Html {
        let drop_offs = &self.overview.drop_offs;
        let table = Table::of(drop_offs)
            .key("Step", |it| html! {
                (self.names.journey(&it.journey)) br; span.quiet { (self.names.step(&it.journey, &it.step.step)) }
            })
            .number("Dropped", |it| html! {
                a href=(customers_url(&it.journey, DROPPED, &[(Dimension::Step, &it.step.step)])) {
                    (number(Metric::Exited, it.step.dropped.into()))
                }
            })
            .number("Drop-off", |it| percent(it.step.drop_off()));
        html! { section.panel #drop-offs {
            h2 { "Drop-off" }
            @if drop_offs.is_empty() { p.quiet { "No instance dropped off in this range." } } @else { (table) }
        } }
    }

    fn list(&self) -> Html {
        let (daily, lost) = (&self.overview.daily, Metric::SubscribersLost);
        let net = daily.total(Metric::SubscribersGained) - daily.total(lost);
        let mut reasons = Vec::from_iter(daily.totals_by(lost, Dimension::Reason));
        reasons.sort_by_key(|(_, n)| -n);
        let table = Table::of(reasons.iter().copied())
            .key("Reason for leaving", |(reason, _)| title(if reason.is_empty() { "other" } else { reason }))
            .number("Subscribers", |(reason, n)| html! {
                // An erased or merged identifier is no longer a customer.
                @if matches!(reason, "erased" | "merged") { (number(lost, n)) } @else {
                    a href=(customers_url(ALL, lost.as_str(), &[(Dimension::Reason, reason)])) { (number(lost, n)) }
                }
            });
        html! { section.panel #list {
            h2 { "Email list" }
            p { "Net change: " b { @if net > 0 { "+" } (number(lost, net)) } " subscribers" }
            @if !reasons.is_empty() { (table) }
        } }
    }

    fn providers(&self) -> Html {
        let providers = &self.overview.providers;
        let mut table = Table::of(providers).key("Provider", |(provider, _)| provider);
        for metric in Metric::OF_PROVIDERS {
            table = table.number(&metric_title(metric), |(provider, totals)| html! {
                @let (n, n_sent) = (totals.count(metric), totals.count(Metric::Sent));
                @if n == 0 { "0" } @else {
                    a href=(customers_url(ALL, metric.as_str(), &[(Dimension::Provider, provider)])) { (count(n)) }
                    @if matches!(metric, Metric::Bounced | Metric::Complained) {
                        " " small.quiet { (Rate::Measured { n, n_sent }.text()) }
                    }
                }
            });
        }
        html! { @if !providers.is_empty() { section.panel #providers { h2 { "Mailbox providers" } (table) } } }
    }
}

fn result(row: &JourneyRow, metric: Metric) -> Html {
    html! {
        (linked_total(&row.journey, metric, &row.current))
        @if metric == Metric::Goals {
            small.quiet { (conversion_rates(&row.journey, &row.current)) }
        } @else if matches!(metric, Metric::Sent | Metric::AttributedRevenue) {
            small { (change(&row.current, &row.previous, metric)) }
        }
    }
}

/// The change since the period before, colored by whether it is an improvement.
fn change(current: &Totals, previous: &Totals, metric: Metric) -> Html {
    html! { @if let Some(percent) = current.change_since(previous, metric).map(f64::round) {
        @let is_judged = percent != 0.0 && metric != Metric::Sent;
        @let is_good = (percent > 0.0) != (metric == Metric::SubscribersLost);
        span.good[is_judged && is_good].bad[is_judged && !is_good] { (format!("{:+}\u{a0}%", percent + 0.0)) }
    } }
}

fn caused(row: &JourneyRow) -> Html {
    let Some(revenue) = row.caused else {
        return html! {};
    };
    #[expect(
        clippy::cast_possible_truncation,
        reason = "a person's revenue is limited"
    )]
    let amount = |value: f64| number(Metric::Revenue, (value * 1e6) as i128);
    html! { @match revenue.interval {
        Some((low, high)) => {
            a href=(routes::journey(&row.journey)) { (amount(revenue.value)) }
            small.quiet { (amount(low)) " to " (amount(high)) }
        }
        None => { span.quiet { "Too few customers" } }
    } }
}
