//! A customer's timeline across all journeys: the latest entries, or all stored entries with filters.

use futures::join;
use journey_client::wire::{
    Customer, GetTimelineRequest, GetTimelineResponse, ListDocumentsRequest, TimelineEntry,
};
use journey_client::{Client, ClientError, Pages};
use maud::{Html, html};

use super::timeline_table::table;
use crate::operations::bulk::Names;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{LISTED_AT_ONCE, TIMELINE_ENTRIES_PER_PAGE};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::download::{self, Download};
use crate::widgets::format::{identifier, instant};

/// The options of the type filter: the name, the label and the kinds of entries.
const KINDS: [(&str, &str, &[&str]); 5] = [
    (
        "messages",
        "Messages",
        &[
            "sent",
            "public_reason",
            "refused",
            "deferred",
            "withdrawn",
            "delivery",
            "contact",
            "contact_denied",
        ],
    ),
    (
        "journeys",
        "Entries and exits",
        &[
            "entered",
            "not_entered",
            "refused",
            "queued",
            "experiment",
            "goal",
            "ended",
            "pause",
        ],
    ),
    (
        "customer",
        "Customer activity",
        &["event", "trait", "consent"],
    ),
    (
        "steps",
        "Steps and timers",
        &["step", "timer", "condition", "work", "delivery"],
    ),
    ("trouble", "Failures", &["parked", "incident", "refused"]),
];

struct TimelineFilter<'v> {
    customer: (&'v str, &'v str),
    journey: &'v str,
    /// The name of one of [`KINDS`]. Empty means all kinds.
    kinds: &'v str,
    /// Only entries with a lower sequence number.
    before: Option<u64>,
    /// Whether entries have the node's own text.
    is_raw: bool,
}

impl<'v> TimelineFilter<'v> {
    fn from_query(visit: &'v Visit) -> Self {
        Self {
            customer: (visit.param("workspace"), visit.param("id")),
            journey: visit.query("journey"),
            kinds: visit.query("kinds"),
            before: visit.query("before").parse().ok(),
            is_raw: !visit.query("raw").is_empty(),
        }
    }

    fn request(&self) -> GetTimelineRequest {
        let chosen = KINDS.iter().find(|(name, ..)| *name == self.kinds);
        let kinds = chosen.map_or(&[][..], |(_, _, kinds)| kinds);
        GetTimelineRequest {
            workspace: self.customer.0.to_owned(),
            customer_id: self.customer.1.to_owned(),
            journey: self.journey.to_owned(),
            kinds: kinds.iter().map(|kind| (*kind).to_owned()).collect(),
            page_size: LISTED_AT_ONCE,
            ..Default::default()
        }
    }

    fn url(&self, route: fn(&str, &str) -> String) -> String {
        let raw = if self.is_raw { "on" } else { "" };
        let chosen = [
            ("journey", self.journey),
            ("kinds", self.kinds),
            ("raw", raw),
        ];
        with_query(route(self.customer.0, self.customer.1), &chosen)
    }
}

/// All matching entries, oldest first. The node stores a few thousand entries per customer at most,
/// and returns them only in that order.
async fn read_all(
    client: &Client,
    filter: &TimelineFilter<'_>,
) -> Result<GetTimelineResponse, ClientError> {
    let pages = Pages::new(filter.request(), |it| client.get_timeline(it));
    let mut all = pages.all().await?;
    let is_included = |entry: &TimelineEntry| filter.before.is_none_or(|it| entry.sequence < it);
    all.entries.retain(is_included);
    Ok(all)
}

/// The ids of all journeys.
pub(super) async fn journeys(client: &Client) -> Result<Vec<String>, ClientError> {
    let request = ListDocumentsRequest {
        kind: "journey".to_owned(),
        page_size: LISTED_AT_ONCE,
        page_token: String::new(),
    };
    let response = client.list_documents(request).await?;
    Ok(response.documents.into_iter().map(|it| it.id).collect())
}

/// A select for a journey, or a text field if the journeys are unknown. `none` labels the empty value.
pub(super) fn journey_choice(
    name: &str,
    chosen: &str,
    none: &str,
    journeys: Option<&[String]>,
    names: &Names,
) -> Html {
    html! {
        @if let Some(journeys) = journeys {
            select name=(name) {
                option value="" { (none) }
                @for journey in journeys {
                    option value=(journey) selected[journey == chosen] { (names.journey(journey)) }
                }
            }
        } @else {
            input name=(name) value=(chosen) placeholder=(none);
        }
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = TimelineFilter::from_query(&visit);
    let (stored, journeys, names) = join!(
        read_all(&app.client, &filter),
        journeys(&app.client),
        Names::load(&app)
    );
    let (stored, journeys) = (stored?, journeys.ok());
    let page = page_of(&stored.entries);
    let earlier = page.first().filter(|_| page.len() < stored.entries.len());
    let customer = identifier(filter.customer.1);
    let main = html! {
        p { a href=(routes::customer(filter.customer.0, filter.customer.1)) { (customer) } }
        h1 { "Timeline" }
        (filter_form(&filter, journeys.as_deref(), &names))
        @if page.is_empty() { p { "No matching timeline entries are stored." } }
        @else { (table(page, &names, filter.is_raw)) }
        @if let Some(earlier) = earlier {
            @let before = earlier.sequence.to_string();
            p { a href=(with_query(filter.url(routes::timeline), &[("before", &before)])) { "Older" } }
        }
        (coverage(&stored))
        (download::links(&filter.url(routes::timeline_download)))
    };
    let page = Page::new(Section::Customers, format!("Timeline of {customer}"), main);
    Ok(if filter.before.is_none() {
        page.live()
    } else {
        page
    })
}

/// The latest entries that fit on a page. Entries with the same sequence number stay together.
fn page_of(entries: &[TimelineEntry]) -> &[TimelineEntry] {
    let start = entries.len().saturating_sub(TIMELINE_ENTRIES_PER_PAGE);
    let Some(first) = entries.get(start) else {
        return entries;
    };
    &entries[entries.partition_point(|entry| entry.sequence < first.sequence)..]
}

fn filter_form(filter: &TimelineFilter<'_>, journeys: Option<&[String]>, names: &Names) -> Html {
    html! {
        form.inline action=(routes::timeline(filter.customer.0, filter.customer.1)) data-keep {
            label { "Journey " (journey_choice("journey", filter.journey, "all journeys", journeys, names)) }
            label { "Type "
                select name="kinds" {
                    option value="" { "All types" }
                    @for (name, label, _) in KINDS {
                        option value=(name) selected[name == filter.kinds] { (label) }
                    }
                }
            }
            label { input type="checkbox" name="raw" checked[filter.is_raw]; "Technical details" }
            button { "Filter" }
        }
    }
}

/// The latest entries, for the customer's page.
pub(super) fn latest(
    customer: &Customer,
    latest: &GetTimelineResponse,
    journeys: Option<&[String]>,
    names: &Names,
) -> Html {
    let filter = TimelineFilter {
        customer: (&customer.workspace, &customer.customer_id),
        journey: "",
        kinds: "",
        before: None,
        is_raw: false,
    };
    html! {
        h2 { "Recent activity" }
        (filter_form(&filter, journeys, names))
        (table(&latest.entries, names, false))
        p { a href=(filter.url(routes::timeline)) { "Full timeline" } }
        (coverage(latest))
    }
}

fn coverage(timeline: &GetTimelineResponse) -> Html {
    html! { p.quiet {
        "Includes every decision since " (instant(timeline.complete_since.as_ref()))
        ". Only recent customer events and journey steps are kept."
    } }
}

/// Exports all matching entries.
pub(super) async fn download(
    app: App,
    visit: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    let filter = TimelineFilter::from_query(&visit);
    let stored = read_all(&app.client, &filter).await?;
    stored.entries.iter().all(|entry| download.push(entry));
    Ok(download.named(format!("timeline of {}", filter.customer.1)))
}
