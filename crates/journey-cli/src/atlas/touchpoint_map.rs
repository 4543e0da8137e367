//! `journeyctl atlas --map`: a touchpoint map beside what its journeys measure.

use journey_client::Client;
use journey_client::wire::touchpoint::Verdict;
use journey_client::wire::{
    GetTouchpointMapRequest, ReportRange, Touchpoint, TouchpointMap, TouchpointMapSummary,
};

use crate::output::{Output, counted, instant, share, table_text};

const HEADINGS: [&str; 8] = [
    "stage",
    "touchpoint",
    "journey",
    "reach",
    "drop-off",
    "expected",
    "measured",
    "verdict",
];

pub(super) async fn show(
    client: &Client,
    id: String,
    from: String,
    output: Output,
) -> anyhow::Result<()> {
    let range = ReportRange {
        from,
        ..Default::default()
    };
    let request = GetTouchpointMapRequest {
        id,
        range: Some(range),
        allow_partial: false,
    };
    let map = client.get_touchpoint_map(request).await?;
    output.print(&map, text(&map))
}

/// The section of the atlas that lists the maps.
pub(super) fn list(maps: &[TouchpointMapSummary]) -> String {
    let mut text = String::new();
    if !maps.is_empty() {
        text += "\n\nTouchpoint maps (show one with `--map ID`)";
    }
    for map in maps {
        let touchpoints = counted(map.touchpoints, "touchpoint");
        text += &format!("\n  {}: {}, {touchpoints}", map.id, map.persona);
        if map.broken_links > 0 {
            text += &format!(", {}", counted(map.broken_links, "broken link"));
        }
    }
    text
}

fn text(map: &TouchpointMap) -> String {
    let persona = map.persona.clone().unwrap_or_default();
    let members = persona.members.map(|n| counted(n, "member"));
    let members = members.unwrap_or_else(|| "size unknown".to_owned());
    let (mut rows, mut notes) = (Vec::new(), map.notes.clone());
    for stage in &map.stages {
        for touchpoint in &stage.touchpoints {
            rows.push(row(&stage.title, touchpoint));
            if !touchpoint.problem.is_empty() {
                let Touchpoint { title, problem, .. } = touchpoint;
                notes.push(format!("Broken link of \"{title}\": {problem}."));
            }
        }
    }
    format!(
        "Persona: {} (segment {}, {members})\n\n{}\n\nReach and drop-off are from {} to {}. \
         Emotion is the mean of all signals so far.\n{}",
        persona.name,
        persona.segment,
        table_text(&HEADINGS, rows),
        instant(map.start.as_ref()),
        instant(map.end.as_ref()),
        notes.join("\n")
    )
}

fn row(stage: &str, touchpoint: &Touchpoint) -> Vec<String> {
    let results = touchpoint.results.as_ref();
    let part = |n: u64, whole: u64| match whole {
        0 => n.to_string(),
        _ => format!("{n} ({})", share(n, whole)),
    };
    let reach = results.map(|it| part(it.reached, it.journey_entries));
    let drop_off = results.map(|it| part(it.dropped, it.departed));
    let measured = results.and_then(|it| {
        let signals = counted(it.signals, "signal");
        Some(format!("{} ({:+.2}, {signals})", it.emotion, it.valence?))
    });
    let verdict = match touchpoint.verdict() {
        Verdict::AsExpected => "as expected",
        Verdict::Better => "better",
        Verdict::Worse => "worse",
        Verdict::Unspecified if !touchpoint.problem.is_empty() => "broken link",
        Verdict::Unspecified if measured.is_some() => "too few signals",
        Verdict::Unspecified => "",
    };
    vec![
        stage.to_owned(),
        touchpoint.title.clone(),
        touchpoint.journey.clone(),
        reach.unwrap_or_default(),
        drop_off.unwrap_or_default(),
        touchpoint.expected.clone(),
        measured.unwrap_or_else(|| "unknown".to_owned()),
        verdict.to_owned(),
    ]
}
