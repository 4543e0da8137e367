//! Two versions of a journey side by side: goals, what is written otherwise, pictures with counts.

use std::collections::BTreeSet;

use futures::try_join;
use journey_client::{Client, ClientError, wire};
use maud::{Html, html};
use similar::{ChangeTag, TextDiff};

use super::{address_of, counts, marks};
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::DIFF_TIME_MAX;
use crate::shell::page::{Page, Section};
use crate::widgets::format::{count, instant, share};

/// A version with what was counted of it.
#[derive(Debug, Clone, Default)]
pub(super) struct Version {
    pub(super) journey: wire::Journey,
    pub(super) source: String,
    pub(super) counts: wire::JourneyCounts,
}

pub(super) async fn versions(app: App, id: String, numbers: [u32; 2]) -> Result<Page, Fault> {
    let [one, other] = numbers.map(|number| read(&app.client, &id, number));
    let (one, other) = try_join!(one, other)?;
    let title = format!(
        "{id}: versions {} and {}",
        one.journey.version, other.journey.version
    );
    let (older, newer) = if one.journey.version < other.journey.version {
        (&one, &other)
    } else {
        (&other, &one)
    };
    let main = html! {
        p { a href=(address_of(&id)) { "Back to journey" } }
        h1 { (title) }
        h2 { "Goals" }
        (goals([&one, &other]))
        h2 {
            "Changes in version " (newer.journey.version)
            " since version " (older.journey.version)
        }
        (difference(&older.source, &newer.source))
        div.columns {
            (side(&app, &one).await)
            (side(&app, &other).await)
        }
    };
    Ok(Page::new(Section::Journeys, title, main)
        .help("docs/journeys/live-journeys.md#edit-a-live-journey"))
}

async fn read(client: &Client, id: &str, version: u32) -> Result<Version, ClientError> {
    let id = id.to_owned();
    let read = client.get_journey(wire::GetJourneyRequest {
        id: id.clone(),
        version,
        ..Default::default()
    });
    let counts = client.get_journey_counts(wire::GetJourneyCountsRequest {
        id,
        version,
        ..Default::default()
    });
    let (read, counts) = try_join!(read, counts)?;
    Ok(Version {
        journey: read.journey.unwrap_or_default(),
        source: read.source,
        counts: counts.counts.unwrap_or_default(),
    })
}

async fn side(app: &App, version: &Version) -> Html {
    let Version {
        journey,
        source,
        counts,
        ..
    } = version;
    let diagram = marks::diagram(&app.client, &journey.id, source).await;
    let marks = marks::marks(&journey.id, &diagram, counts, true);
    let number = journey.version.to_string();
    html! {
        section {
            h2 {
                a href=(with_query(address_of(&journey.id), &[("version", &number)])) {
                    "Version " (number)
                }
            }
            p.quiet { "published " (instant(journey.published_at.as_ref())) }
            (counts::cards(counts))
            (app.layouts.draw(&diagram, &marks).await)
        }
    }
}

/// How many of those who entered reached each goal.
pub(super) fn goals(versions: [&Version; 2]) -> Html {
    let goals = versions
        .iter()
        .flat_map(|version| version.counts.goals.keys());
    let goals: BTreeSet<&String> = goals.collect();
    html! {
        @if goals.is_empty() {
            p.quiet { "No conversions in either version yet." }
        } @else {
            div.scroll tabindex="0" { table {
                thead { tr {
                    th scope="col" { "Goal" }
                    @for version in versions {
                        th.n scope="col" { "Version " (version.journey.version) }
                    }
                } }
                tbody { @for goal in goals { tr {
                    th scope="row" { (goal) }
                    @for counts in versions.map(|version| &version.counts) {
                        @let reached = counts.goals.get(goal).copied().unwrap_or(0);
                        td.n {
                            (share(reached, counts.entered)) " "
                            span.quiet { "(" (count(reached)) " of " (count(counts.entered)) ")" }
                        }
                    }
                } } }
            } }
        }
    }
}

/// Lines around a change that are shown with it.
const CONTEXT: usize = 3;

/// Changed lines with what stands around them; a reader of screens tells what was deleted and
/// inserted.
pub(crate) fn difference(old: &str, new: &str) -> Html {
    let mut config = TextDiff::configure();
    // Beyond it the difference is right still, but longer than it could be.
    let diff = config.timeout(DIFF_TIME_MAX).diff_lines(old, new);
    let groups = diff.grouped_ops(CONTEXT);
    let groups = groups
        .iter()
        .map(|group| group.iter().flat_map(|it| diff.iter_changes(it)));
    let line =
        |sign: &str, text: &str| html! { (sign) " " (text.trim_end_matches(['\r', '\n'])) "\n" };
    html! {
        @if groups.len() == 0 { p { "The two versions are identical." } }
        @for changes in groups {
            pre.diff { @for change in changes {
                @match change.tag() {
                    ChangeTag::Equal => (line(" ", change.value())),
                    ChangeTag::Delete => del { (line("-", change.value())) },
                    ChangeTag::Insert => ins { (line("+", change.value())) },
                }
            } }
        }
    }
}
