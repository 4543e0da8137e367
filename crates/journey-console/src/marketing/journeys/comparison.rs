//! Two versions of a journey side by side: their goals, their differences and their diagrams.

use std::collections::BTreeSet;

use futures::try_join;
use journey_client::{Client, ClientError, wire};
use maud::{Html, html};
use similar::{ChangeTag, TextDiff};

use super::{counts, marks, title_of};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::DIFF_TIME_MAX;
use crate::shell::page::{Page, Section};
use crate::widgets::format::{count, instant, share};
use crate::widgets::table::Table;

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
        "{}: versions {} and {}",
        title_of(&one.journey),
        one.journey.version,
        other.journey.version
    );
    let (older, newer) = if one.journey.version < other.journey.version {
        (&one, &other)
    } else {
        (&other, &one)
    };
    let main = html! {
        p { a href=(routes::journey(&id)) { "Back to journey" } }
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
                a href=(with_query(routes::journey(&journey.id), &[("version", &number)])) {
                    "Version " (number)
                }
            }
            p.quiet { "published " (instant(journey.published_at.as_ref())) }
            (counts::cards(counts))
            (app.layouts.draw(&diagram, &marks).await)
        }
    }
}

/// The conversion rate of each goal.
pub(super) fn goals(versions: [&Version; 2]) -> Html {
    let goals = versions
        .iter()
        .flat_map(|version| version.counts.goals.keys());
    let goals: BTreeSet<&String> = goals.collect();
    if goals.is_empty() {
        return html! { p.quiet { "No conversions in either version yet." } };
    }
    let mut table = Table::of(goals).key("Goal", |goal| goal);
    for Version {
        journey, counts, ..
    } in versions
    {
        table = table.number(&format!("Version {}", journey.version), |goal| {
            let reached = counts.goals.get(goal).copied().unwrap_or(0);
            html! {
                (share(reached, counts.entered)) " "
                span.quiet { "(" (count(reached)) " of " (count(counts.entered)) ")" }
            }
        });
    }
    html! { (table) }
}

/// The number of unchanged lines that are shown around a change.
const CONTEXT: usize = 3;

/// The changed lines with their context. Screen readers announce deletions and insertions.
pub(crate) fn difference(old: &str, new: &str) -> Html {
    let mut config = TextDiff::configure();
    // After the timeout, the diff is still correct, but not minimal.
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
