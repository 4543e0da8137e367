//! The list of operations, and the state of one operation.

use journey_client::{UNKNOWN_DIRECTIVE, directives_of, wire, wire_to_timestamp};
use journey_types::{DirectiveText, Timestamp, Verb};
use maud::{Html, ToHtml as _, html};

use super::count::n_customers;
use super::{Names, descriptions, url_of};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::format::instant;
use crate::widgets::table::Table;
use crate::widgets::ui;

/// Directives of a change set that a row shows. The operation's page shows all of them.
const DIRECTIVES_PER_ROW_MAX: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    /// The scan has not reached every customer. Holds the percentage, if it is known.
    Applying(Option<u64>),
    /// A spread launch is starting its customers. Holds the percentage of its duration.
    Spreading(u64),
    Done,
    Cancelled,
    RevertedBy(u32),
}

impl State {
    /// `n_total` is the number of all customers.
    pub(super) fn of(operation: &wire::Operation, n_total: Option<u64>, now: Timestamp) -> Self {
        let over_ms = operation.directives.iter().map(|it| match &it.verb {
            Some(wire::directive::Verb::Launch(launch)) => launch.over_ms,
            Some(_) | None => 0,
        });
        let over_ms = over_ms.max().unwrap_or(0);
        let at = operation.at.as_ref().map_or(now, wire_to_timestamp);
        let elapsed_ms = now.since(at).ms().max(0).unsigned_abs();
        if operation.reverted_by != 0 {
            Self::RevertedBy(operation.reverted_by)
        } else if operation.cancelled_at.is_some() {
            Self::Cancelled
        } else if operation.partitions_behind > 0 {
            let n_left = operation.customers_left;
            let n_total = n_total.filter(|total| n_left > 0 && *total >= n_left);
            Self::Applying(n_total.map(|total| (total - n_left) * 100 / total))
        } else if elapsed_ms < over_ms {
            Self::Spreading(elapsed_ms * 100 / over_ms)
        } else {
            Self::Done
        }
    }

    pub(super) fn render(self, number: u32) -> Html {
        let bar = |text: &str, percent: Option<u64>| {
            html! {
                span.tag.warn { (text) @if let Some(percent) = percent { " " (percent) " %" } }
                progress.wide aria-label={ "Progress of operation " (number) } value=[percent] max="100" {}
            }
        };
        match self {
            Self::Applying(percent) => bar("Applying", percent),
            Self::Spreading(percent) => bar("Spreading", Some(percent)),
            Self::Done => html! { span.tag.good { "Done" } },
            Self::Cancelled => html! { span.tag { "Cancelled" } },
            Self::RevertedBy(by) => html! {
                span.tag { "Reverted" } " " a href=(url_of(by)) { "by operation " (by) }
            },
        }
    }
}

pub(super) async fn states(app: &App, operations: &[wire::Operation]) -> Vec<State> {
    let n_total = if operations.iter().any(|it| it.customers_left > 0) {
        n_customers(&app.client).await
    } else {
        None
    };
    let now = super::now();
    let states = operations.iter().map(|it| State::of(it, n_total, now));
    states.collect()
}

/// One directive of an operation, with its journey.
pub(super) fn directive(directive: Option<&DirectiveText>, names: &Names) -> Html {
    let Some(directive) = directive else {
        return html! { div.sentence { (UNKNOWN_DIRECTIVE) } };
    };
    html! { div {
        (names.journey_link(&directive.journey)) ": "
        @if let Verb::Revert(number) = directive.verb {
            a href=(url_of(number)) { (directive.verb) }
        } @else {
            (descriptions::directive(directive, names))
        }
    } }
}

/// `Accelerate`, or `Change set` for several kinds of directive.
pub(super) fn kind(directives: &[Option<DirectiveText>]) -> &'static str {
    let mut verbs = directives.iter().flatten().map(|it| &it.verb);
    let Some(first) = verbs.next() else {
        return "Operation";
    };
    // A publish can come with a migration.
    let is_uniform = matches!(first, Verb::Publish { .. })
        || verbs.all(|verb| descriptions::label(verb) == descriptions::label(first));
    if is_uniform {
        descriptions::label(first)
    } else {
        "Change set"
    }
}

pub(super) async fn page(app: App, _: Visit) -> Result<Page, Fault> {
    let listed = app.client.list_operations(Default::default());
    let (listed, names) = futures::join!(listed, Names::load(&app));
    let operations = listed?.operations;
    let states = states(&app, &operations).await;
    let recommendations = html! { a.button href=(routes::RECOMMENDATIONS) { "Recommendations" } };
    let main = html! {
        (ui::heading("Operations", "Changes to many customers at once, newest first.", &recommendations))
        @if operations.is_empty() {
            (ui::empty(
                "No operations yet",
                "Open a journey to pause, accelerate, reschedule or launch it. Each operation starts \
                 with a dry run, and can be reverted here.",
                &html! { a.button.first href=(routes::JOURNEYS) { "Choose a journey" } },
            ))
        } @else {
            (table(&operations, &states, &names))
        }
    };
    Ok(Page::new(Section::Operations, "Operations", main).live())
}

pub(super) fn table(operations: &[wire::Operation], states: &[State], names: &Names) -> Html {
    Table::of(operations.iter().zip(states))
        .class("operations")
        .key("Operation", |(it, _)| html! { a href=(url_of(it.number)) { "#" (it.number) " " (kind(&directives_of(it))) } })
        .plain("Change", |(it, _)| changes(it, names))
        .plain("Requested", |(it, _)| html! { (instant(it.at.as_ref())) @if !it.by.is_empty() { div.quiet { "by " (it.by) } } })
        .plain("State", |(it, state)| state.render(it.number))
        .to_html()
}

fn changes(operation: &wire::Operation, names: &Names) -> Html {
    let directives = directives_of(operation);
    let n_more = directives.len().saturating_sub(DIRECTIVES_PER_ROW_MAX);
    html! {
        @for one in directives.iter().take(DIRECTIVES_PER_ROW_MAX) { (directive(one.as_ref(), names)) }
        @if n_more > 0 { div.quiet { "and " (n_more) " more" } }
        @if !operation.reason.is_empty() { div.quiet { "“" (operation.reason) "”" } }
    }
}
