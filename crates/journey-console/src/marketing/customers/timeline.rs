//! What happened to a customer over all journeys, with reasons: the latest, or everything that is
//! kept, chosen by journey and kind, back in time.

use futures::join;
use journey_client::wire::{
    Customer, GetTimelineRequest, GetTimelineResponse, ListDocumentsRequest, TimelineEntry,
};
use journey_client::{Client, ClientError, Pages};
use maud::{Html, html};

use super::timeline_table::table;
use crate::operations::bulk::Names;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::{LISTED_AT_ONCE, TIMELINE_ENTRIES_PER_PAGE};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::download::{self, Download};
use crate::widgets::format::{identifier, instant};
use crate::widgets::links;

/// What people look for, with the kinds that tell it.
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

/// What of it is asked for.
struct Choice<'v> {
    customer: (&'v str, &'v str),
    journey: &'v str,
    /// The name of one of [`KINDS`]; empty: all.
    kinds: &'v str,
    /// Only what is older than this fact.
    before: Option<u64>,
    /// Whether entries have the node's own text.
    is_raw: bool,
}

impl<'v> Choice<'v> {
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

    fn address(&self, more: &str) -> String {
        let address = links::customer_address(self.customer.0, self.customer.1);
        let raw = if self.is_raw { "on" } else { "" };
        let chosen = [
            ("journey", self.journey),
            ("kinds", self.kinds),
            ("raw", raw),
        ];
        with_query(format!("{address}/timeline{more}"), &chosen)
    }
}

/// Everything that is kept and asked for, oldest first. The node keeps some thousand entries of a
/// customer at most, and gives them in that order alone.
async fn kept(client: &Client, choice: &Choice<'_>) -> Result<GetTimelineResponse, ClientError> {
    let pages = Pages::new(choice.request(), |it| client.get_timeline(it));
    let mut all = pages.all().await?;
    let is_meant = |entry: &TimelineEntry| choice.before.is_none_or(|it| entry.sequence < it);
    all.entries.retain(is_meant);
    Ok(all)
}

/// The ids of all journeys, to choose from.
pub(super) async fn journeys(client: &Client) -> Result<Vec<String>, ClientError> {
    let request = ListDocumentsRequest {
        kind: "journey".to_owned(),
        page_size: LISTED_AT_ONCE,
        page_token: String::new(),
    };
    let answer = client.list_documents(request).await?;
    Ok(answer.documents.into_iter().map(|it| it.id).collect())
}

/// A field for a journey, with what it holds and what it says without: to choose where all are
/// known, else to write.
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

/// The page of everything that is kept.
pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let choice = Choice::from_query(&visit);
    let (kept, journeys, names) = join!(
        kept(&app.client, &choice),
        journeys(&app.client),
        Names::load(&app)
    );
    let (kept, journeys) = (kept?, journeys.ok());
    let page = page_of(&kept.entries);
    let earlier = page.first().filter(|_| page.len() < kept.entries.len());
    let customer = identifier(choice.customer.1);
    let main = html! {
        p { a href=(links::customer_address(choice.customer.0, choice.customer.1)) { (customer) } }
        h1 { "Timeline" }
        (filter(&choice, journeys.as_deref(), &names))
        @if page.is_empty() { p { "No matching timeline entries are stored." } }
        @else { (table(page, &names, choice.is_raw)) }
        @if let Some(earlier) = earlier {
            @let before = earlier.sequence.to_string();
            p { a href=(with_query(choice.address(""), &[("before", &before)])) { "Older" } }
        }
        (complete(&kept))
        (download::links(&choice.address("/download")))
    };
    let page = Page::new(Section::Customers, format!("Timeline of {customer}"), main);
    Ok(if choice.before.is_none() {
        page.live()
    } else {
        page
    })
}

/// The latest entries that fit on a page. What one fact tells stays together.
fn page_of(entries: &[TimelineEntry]) -> &[TimelineEntry] {
    let start = entries.len().saturating_sub(TIMELINE_ENTRIES_PER_PAGE);
    let Some(first) = entries.get(start) else {
        return entries;
    };
    &entries[entries.partition_point(|entry| entry.sequence < first.sequence)..]
}

fn filter(choice: &Choice<'_>, journeys: Option<&[String]>, names: &Names) -> Html {
    let address = links::customer_address(choice.customer.0, choice.customer.1);
    html! {
        form.inline action={ (address) "/timeline" } data-keep {
            label { "Journey " (journey_choice("journey", choice.journey, "all journeys", journeys, names)) }
            label { "Type "
                select name="kinds" {
                    option value="" { "All types" }
                    @for (name, label, _) in KINDS {
                        option value=(name) selected[name == choice.kinds] { (label) }
                    }
                }
            }
            label { input type="checkbox" name="raw" checked[choice.is_raw]; "Technical details" }
            button { "Filter" }
        }
    }
}

/// The latest, as a part of the customer's page.
pub(super) fn latest(
    customer: &Customer,
    latest: &GetTimelineResponse,
    journeys: Option<&[String]>,
    names: &Names,
) -> Html {
    let choice = Choice {
        customer: (&customer.workspace, &customer.customer_id),
        journey: "",
        kinds: "",
        before: None,
        is_raw: false,
    };
    html! {
        h2 { "Recent activity" }
        (filter(&choice, journeys, names))
        (table(&latest.entries, names, false))
        p { a href=(choice.address("")) { "Full timeline" } }
        (complete(latest))
    }
}

fn complete(timeline: &GetTimelineResponse) -> Html {
    html! { p.quiet {
        "Includes every decision since " (instant(timeline.complete_since.as_ref()))
        ". Only recent customer events and journey steps are kept."
    } }
}

/// All of it as a file.
pub(super) async fn download(
    app: App,
    visit: Visit,
    mut download: Download,
) -> Result<Download, Fault> {
    let choice = Choice::from_query(&visit);
    let kept = kept(&app.client, &choice).await?;
    kept.entries.iter().all(|entry| download.push(entry));
    Ok(download.named(format!("timeline of {}", choice.customer.1)))
}
