//! `journeyctl atlas`: all journeys with their relations, emotional curves and recommendations.

mod touchpoint_map;

use std::process::ExitCode;

use journey_client::Pages;
use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney, GetAtlasRequest, StepEmotion};

use crate::nodes::Nodes;
use crate::output::{Output, counted, share, table_text};
use crate::partial;

pub(crate) async fn run(
    map: Option<String>,
    from: Option<String>,
    nodes: &Nodes,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?.with_partial_results();
    if let Some(id) = map {
        touchpoint_map::show(&client, id, from.unwrap_or_default(), output).await?;
        return Ok(partial::warn(&client.partitions_missing()));
    }
    let pages = Pages::new(GetAtlasRequest::default(), |it| client.get_atlas(it));
    let atlas = pages.all().await?;
    let json = partial::json(&atlas, &client.partitions_missing())?;
    output.print(&json, text(&atlas))?;
    Ok(partial::warn(&client.partitions_missing()))
}

/// The rankings come last: they are on the screen however many journeys there are.
fn text(atlas: &Atlas) -> String {
    let mut text = tables(&atlas.journeys) + &curves(&atlas.journeys);
    text += &touchpoint_map::list(&atlas.touchpoint_maps);
    let mut relations = String::new();
    for journey in &atlas.journeys {
        for relation in journey.overlaps.iter().chain(&journey.dependencies) {
            relations += &format!("\n  `{}` {}", journey.id, relation.text);
        }
    }
    if !relations.is_empty() {
        text += &format!("\n\nOverlaps and dependencies{relations}");
    }
    for (question, lines) in [
        ("pause or restart", &atlas.pause_or_restart),
        ("accelerate", &atlas.accelerate),
        ("launch", &atlas.launch),
    ] {
        text += &format!("\n\nWhat to {question}");
        text.extend((1..).zip(lines).map(|(rank, line)| ranked(rank, line)));
        if lines.is_empty() {
            text += "\n  nothing";
        }
    }
    text
}

/// The customer journeys, and below them the employee journeys.
fn tables(journeys: &[AtlasJourney]) -> String {
    let tables = [("journey", false), ("employee journey", true)].map(|(name, of_employees)| {
        let headings = [
            name,
            "owner",
            "state",
            "entered",
            "inside",
            "parked",
            "goal",
            "busiest step",
        ];
        let is_listed = |it: &&AtlasJourney| (it.participants == "employees") == of_employees;
        let rows: Vec<_> = journeys.iter().filter(is_listed).map(row).collect();
        (!rows.is_empty()).then(|| table_text(&headings, rows))
    });
    if journeys.is_empty() {
        "no journeys are published".to_owned()
    } else {
        Vec::from_iter(tables.into_iter().flatten()).join("\n\n")
    }
}

/// The emotional curve of each journey that has a signal.
fn curves(journeys: &[AtlasJourney]) -> String {
    let point = |it: &StepEmotion| match it.valence {
        Some(mean) => format!("{} {mean:+.2} ({})", it.step, counted(it.signals, "signal")),
        None => format!("{} unknown", it.step),
    };
    let (mut lines, mut n_unknown) = (String::new(), 0_u64);
    for journey in journeys {
        let curve = &journey.emotional_curve;
        if curve.iter().all(|it| it.valence.is_none()) {
            n_unknown += 1;
            continue;
        }
        let points: Vec<_> = curve.iter().map(point).collect();
        lines += &format!("\n  {}: {}", journey.id, points.join(", "));
    }
    if n_unknown > 0 {
        lines += &format!(
            "\n  unknown for {} without signals",
            counted(n_unknown, "journey")
        );
    }
    if lines.is_empty() {
        lines
    } else {
        format!("\n\nEmotional curves (mean valence, -1 to 1){lines}")
    }
}

fn row(journey: &AtlasJourney) -> Vec<String> {
    let reached = share(journey.goal_reached, journey.entered);
    let with = |name: &str, number: String| {
        if name.is_empty() || number.is_empty() {
            name.to_owned()
        } else {
            format!("{name} ({number})")
        }
    };
    vec![
        journey.id.clone(),
        journey.owner.clone(),
        journey.state.clone(),
        journey.entered.to_string(),
        journey.people.to_string(),
        journey.parked.to_string(),
        with(&journey.goal, reached),
        with(&journey.fullest_step, journey.at_fullest_step.to_string()),
    ]
}

fn ranked(rank: u32, line: &AtlasAdvice) -> String {
    let subject = match line.journey.as_str() {
        "" => format!("a journey for segment {}", line.segment),
        journey => journey.to_owned(),
    };
    format!(
        "\n{rank:>3}. {} {subject}: {}\n       {}",
        line.action, line.reason, line.command
    )
}
