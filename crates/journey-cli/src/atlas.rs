//! `journeyctl atlas`: all journeys, what they have to do with one another, and what to do.

use std::process::ExitCode;

use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney, GetAtlasRequest};

use crate::nodes::Nodes;
use crate::output::{Output, share, table_text};
use crate::partial;

pub(crate) async fn run(nodes: &Nodes, output: Output) -> anyhow::Result<ExitCode> {
    let client = nodes.connect().await?.with_partial_results();
    let mut atlas = client.get_atlas(GetAtlasRequest::default()).await?;
    while !atlas.next_page_token.is_empty() {
        let request = GetAtlasRequest {
            page_token: atlas.next_page_token,
            ..Default::default()
        };
        let page = client.get_atlas(request).await?;
        atlas.journeys.extend(page.journeys);
        atlas.next_page_token = page.next_page_token;
    }
    match output.is_json() {
        true => output.json(&partial::json(&atlas, &client.partitions_missing())?)?,
        false => output.text(&text(&atlas))?,
    }
    Ok(partial::warn(&client.partitions_missing()))
}

/// The rankings come last: they are on the screen however many journeys there are.
fn text(atlas: &Atlas) -> String {
    let headings = [
        "journey",
        "owner",
        "state",
        "entered",
        "inside",
        "parked",
        "goal",
        "busiest step",
    ];
    let mut text = match atlas.journeys.is_empty() {
        true => "no journeys are published".to_owned(),
        false => table_text(&headings, atlas.journeys.iter().map(row).collect()),
    };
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

fn row(journey: &AtlasJourney) -> Vec<String> {
    let reached = share(journey.goal_reached, journey.entered);
    let with = |name: &str, number: String| match name.is_empty() || number.is_empty() {
        true => name.to_owned(),
        false => format!("{name} ({number})"),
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
