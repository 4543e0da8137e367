//! Message rates as cards and tables. Each number links to its customers.

use journey_client::overview::Totals;
use journey_types::report::{Dimension, Metric, OTHER_LINKS};
use maud::{Html, html};

use super::customer_links::{conversion_rates, customers_url, linked_total};
use super::rates::{RATES, Rate, Rates};
use super::tables::{title, total};
use crate::widgets::format::{channel_label, count, counted};
use crate::widgets::table::Table;
use crate::widgets::ui::stat;

impl Rates {
    /// The sent messages and the six rates. `unsent` is the note on the first card.
    pub(crate) fn cards(&self, unsent: &Html) -> Html {
        html! {
            div.cards.rates #results {
                div.card {
                    span.label { "Sent" }
                    b { (self.sent_link()) }
                    div.note { (unsent) }
                }
                @for metric in RATES { (self.card(metric)) }
            }
            p.hint {
                "Rates are shares of the sent messages. Select a number to see its customers. "
                "Deliveries, bounces and complaints need receipts from your provider. "
                "Opens and clicks need tracking and the customer's consent to it."
            }
        }
    }

    fn card(&self, metric: Metric) -> Html {
        let (label, rate) = (title(metric.as_str()), self.rate(metric));
        match rate {
            Rate::Unknown(reason) => stat(&label, "–", &html! { (reason) }),
            Rate::Measured { n, n_sent } => html! { div.card {
                span.label { (label) }
                strong { (rate.text()) }
                div.note { (self.link(metric, n, &html! { b { (count(n)) } " of " (count(n_sent)) " sent" }))
                    @let n_machine = self.total(Metric::MachineOpened);
                    @if metric == Metric::Opened && n_machine > 0 {
                        br; (self.link(Metric::MachineOpened, n_machine, &html! { (counted(n_machine, "machine open")) }))
                    }
                }
            } },
        }
    }

    fn link(&self, metric: Metric, n: u64, text: &Html) -> Html {
        html! { @if n == 0 { (text) } @else { a href=(self.url(metric, "")) { (text) } } }
    }

    /// The URL of the list of customers.
    fn url(&self, metric: Metric, link: &str) -> String {
        let labels = self
            .filter
            .iter()
            .map(|(dimension, label)| (*dimension, label.as_str()));
        let filter = Vec::from_iter([(Dimension::Link, link)].into_iter().chain(labels));
        customers_url(&self.journey, metric.as_str(), &filter)
    }

    /// One row for each label of a dimension and channel. Empty without messages.
    pub(crate) fn table(
        &self,
        dimension: Dimension,
        heading: &str,
        name_of: &dyn Fn(&str) -> Html,
    ) -> Html {
        let has_channels = self.labels(Dimension::Channel).len() > 1;
        let rows = self.labels(dimension).into_iter();
        let mut rows = Vec::from_iter(rows.map(|it| (it, self.select(dimension, it))));
        if dimension == Dimension::Step {
            // Earlier steps send more messages.
            rows.sort_by_key(|(_, it)| std::cmp::Reverse(it.total(Metric::Sent)));
        }
        let rows = Vec::from_iter(rows.iter().flat_map(|(label, rates)| {
            let channels = rates.labels(Dimension::Channel).into_iter();
            channels.map(move |channel| (label, channel, rates.select(Dimension::Channel, channel)))
        }));
        let mut table = Table::of(&rows)
            .class("rates")
            .key(heading, |(label, channel, _)| html! {
                (name_of(label)) @if has_channels { " " span.quiet { (channel_label(channel)) } }
            })
            .number("Sent", |(.., rates)| rates.sent_link());
        for metric in RATES {
            table = table.number(&title(metric.as_str()), |(.., rates)| rates.cell(metric));
        }
        html! { @if !self.is_empty() { (table) } }
    }

    fn sent_link(&self) -> Html {
        let n_sent = self.total(Metric::Sent);
        self.link(Metric::Sent, n_sent, &html! { (count(n_sent)) })
    }

    fn cell(&self, metric: Metric) -> Html {
        html! { @match self.rate(metric) {
            Rate::Unknown(reason) => { span.quiet { (reason) } }
            rate @ Rate::Measured { n, .. } => {
                (rate.text()) " " small { (self.link(metric, n, &html! { "(" (count(n)) ")" })) }
            }
        } }
    }

    /// The clicks per link. Empty if no link was clicked.
    pub(crate) fn links_panel(&self) -> Html {
        let (links, clicked) = (self.links(), self.rate(Metric::Clicked));
        let (Rate::Measured { n_sent, .. }, [_, ..]) = (clicked, links.as_slice()) else {
            return html! {};
        };
        html! { section.panel #links aria-label="Clicks per link" {
            h2 { "Clicks per link" }
            (Table::of(links)
                .key("Link", |(link, _)| if link == OTHER_LINKS { "Other links" } else { link })
                .number("Unique clicks", |(link, n)| html! { a href=(self.url(Metric::LinkClicked, link)) { (count(n)) } })
                .number("Of sent", |(_, n)| Rate::Measured { n, n_sent }.text()))
        } }
    }

    /// The main rates of a step for its box in a diagram. Empty if the step has sent nothing.
    pub(crate) fn of_box(&self, step: &str) -> Vec<(&'static str, String)> {
        let rates = self.select(Dimension::Step, step);
        let metrics = RATES[..3].iter().filter(|_| !rates.is_empty());
        (metrics.map(|it| (it.as_str(), rates.rate(*it).text()))).collect()
    }
}

/// Cards with the conversions and the revenue of a journey. A card without a result is omitted,
/// unless `has_goal` asks for the conversions.
pub(crate) fn outcome_cards(journey: &str, totals: &Totals, has_goal: bool) -> Html {
    let amount = |metric| total(metric, totals.get(metric));
    let link = |metric: Metric, text: &str| {
        html! { a href=(customers_url(journey, metric.as_str(), &[])) { (text) } }
    };
    let [n_conversions, n_before, n_orders] = [
        Metric::Goals,
        Metric::GoalsBeforeMessage,
        Metric::AttributedOrders,
    ]
    .map(|metric| totals.count(metric));
    html! {
        @if has_goal || n_conversions > 0 { (stat("Conversions", &linked_total(journey, Metric::Goals, totals), &html! {
            (conversion_rates(journey, totals))
            @if n_before > 0 { br; (count(n_before)) " before the first message" }
        })) }
        @if !totals.get(Metric::AttributedRevenue).is_empty() {
            (stat("Attributed revenue", &amount(Metric::AttributedRevenue), &link(Metric::AttributedOrders, &counted(n_orders, "order"))))
        }
        @if !totals.get(Metric::Revenue).is_empty() { (stat("Goal value", &amount(Metric::Revenue), &html! {
            @if !totals.get(Metric::RevenueBeforeMessage).is_empty() {
                (amount(Metric::RevenueBeforeMessage)) " before the first message"
            }
        })) }
    }
}
