//! `journeyctl discover zones`, `attribution` and `topics`.

use journey_discovery::words::share;
use journey_discovery::{
    AttributionRule, AttributionStudy, Grouping, HeatMap, TopicStudy, ZoneStudy,
};
use serde_json::json;

use super::{Reader, part, section};
use crate::arguments::{AttributionArguments, EventArguments, Rule};
use crate::output::Output;

const SHADES: [&str; 5] = ["··", "░░", "▒▒", "▓▓", "██"];

pub(super) async fn zones(
    events: EventArguments,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let pages = reader.study(&events, ZoneStudy::default()).await?;
    let json = json!({ "pages": pages });
    if pages.is_empty() {
        return output.print(&json, "no exposure and no click has the property `zone`");
    }
    let legend = "share of a page's visitors who saw each zone, and share of those who clicked it (darker \
         is higher)";
    let pages: String = pages.iter().map(heat_map).collect();
    output.print(&json, format!("{legend}{pages}"))
}

fn heat_map(map: &HeatMap) -> String {
    let devices = map.devices.iter().zip(&map.visitors);
    let devices: Vec<String> = devices.map(|(name, n)| format!("{name} ({n})")).collect();
    let headings = std::iter::once("zone").chain(devices.iter().map(String::as_str));
    let rows = map.zones.iter().map(|zone| {
        let cells = zone.cells.iter().zip(&map.visitors);
        let cells = cells.map(|(cell, n_visitors)| match cell.saw {
            0 => String::new(),
            n_saw => format!(
                "{} {} saw, {} clicked",
                SHADES[map.heat(cell)],
                share(n_saw, *n_visitors),
                share(cell.clicked, n_saw)
            ),
        });
        std::iter::once(zone.name.clone()).chain(cells).collect()
    });
    let title = if map.page.is_empty() {
        "(no page)"
    } else {
        &map.page
    };
    section(title, &headings.collect::<Vec<_>>(), rows.collect())
}

pub(super) async fn attribution(
    arguments: AttributionArguments,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let rule = match arguments.rule {
        Rule::Last => AttributionRule::Last,
        Rule::First => AttributionRule::First,
        Rule::Even => AttributionRule::Even,
    };
    let has_values = arguments.value.is_some();
    let (goal, value) = (arguments.goal, arguments.value);
    let study = AttributionStudy::new(goal, value, arguments.of, rule, arguments.within);
    let attribution = reader.study(&arguments.events, study).await?;
    let mut text = format!("goals: {}; {}", attribution.goals, attribution.rule);
    for rows in attribution
        .rows
        .chunk_by(|one, next| one.field == next.field)
    {
        let cells = rows.iter().map(|it| {
            let touched = |n: u64| it.name.as_ref().map(|_| n.to_string()).unwrap_or_default();
            vec![
                it.name.clone().unwrap_or_else(|| "(none)".to_owned()),
                format!("{:.1}", it.goals),
                if has_values {
                    format!("{:.2}", it.value)
                } else {
                    String::new()
                },
                touched(it.people),
                touched(it.touches),
            ]
        });
        let headings = [&rows[0].field, "goals", "value", "people", "touches"];
        text += &section(&format!("By {}", rows[0].field), &headings, cells.collect());
    }
    output.print(&attribution, text)
}

pub(super) async fn topics(
    events: EventArguments,
    by: Option<Grouping>,
    reader: &mut Reader<'_>,
    output: Output,
) -> anyhow::Result<()> {
    let topics = reader.study(&events, TopicStudy::new(by)).await?;
    let json = json!({ "topics": topics });
    if topics.is_empty() {
        let text = "no event is a mention, or has a `topic` beside a text or a `sentiment`";
        return output.print(&json, text);
    }
    let rows = topics.into_iter().map(|it| {
        vec![
            it.group.unwrap_or_default(),
            it.topic.unwrap_or_else(|| "(none)".to_owned()),
            it.mentions.to_string(),
            it.people.to_string(),
            part(it.negative, it.mentions),
            it.sentiment
                .map(|it| format!("{it:+.2}"))
                .unwrap_or_default(),
        ]
    });
    let headings = [
        "group",
        "topic",
        "mentions",
        "people",
        "negative",
        "sentiment",
    ];
    output.print(&json, section("", &headings, rows.collect()).trim_start())
}
