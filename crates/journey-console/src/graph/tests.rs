//! Pictures and tables of made-up journeys.

use journey_client::wire::{JourneyGraph, JourneyStep, JourneyTransition};

use super::{Layouts, Mark, Marks, draw};
use crate::limits::STEPS_DRAWN_MAX;

/// Asks, waits, and asks again while nobody answers.
fn survey() -> JourneyGraph {
    JourneyGraph {
        entries: vec!["event delivered where event.properties.value > 20".to_owned()],
        steps: vec![
            step(
                "ask",
                "message",
                "survey by email or push",
                &[("", "wait"), ("failed", "call")],
            ),
            step(
                "wait",
                "wait_until",
                "wait for the first match",
                &[("event survey_answered", "choose"), ("after 2d", "ask")],
            ),
            step(
                "choose",
                "split",
                "take the first true branch",
                &[("vars.wait.properties.stars < 3", "call"), ("else", "")],
            ),
            step("call", "task", "queue care within 4h", &[("", "")]),
        ],
        exits: vec!["moved: event moved_house".to_owned()],
        goals: vec!["answered: event survey_answered within 14d".to_owned()],
    }
}

fn step(id: &str, kind: &str, text: &str, ways: &[(&str, &str)]) -> JourneyStep {
    let way = |(when, to): &(&str, &str)| JourneyTransition {
        to: (*to).to_owned(),
        when: (*when).to_owned(),
        is_fallback: *when == "failed",
        outcome: String::new(),
    };
    JourneyStep {
        id: id.to_owned(),
        kind: kind.to_owned(),
        title: String::new(),
        text: text.to_owned(),
        transitions: ways.iter().map(way).collect(),
    }
}

fn marks() -> Marks {
    let mark = |(id, now, entered, left, has_one_way_in): (&str, u64, u64, u64, bool)| {
        let mark = Mark {
            address: format!("/console/journeys/survey/steps/{id}"),
            now,
            entered,
            left,
            has_one_way_in,
            trouble: (id == "call").then(|| "3 people are stuck".to_owned()),
        };
        (id.to_owned(), mark)
    };
    let steps = [
        ("ask", 0, 1500, 1500, false),
        ("wait", 380, 1490, 1110, true),
        ("choose", 0, 720, 720, true),
        ("call", 14, 90, 76, false),
    ];
    Marks {
        steps: steps.into_iter().map(mark).collect(),
    }
}

/// The picture alone, one element a line: to read it, and to see what has changed.
fn picture(drawn: &str) -> String {
    let (picture, _) = drawn.split_once("</svg>").expect("there is a picture");
    picture.replace("><", ">\n<")
}

#[test]
fn a_loop_and_a_split_are_drawn_the_same_way_each_time() {
    let drawn = picture(&draw(&survey(), &marks()).into_string());
    let golden = include_str!("tests/survey.golden");
    assert_eq!(drawn, golden.trim_end(), "\n{drawn}");
}

#[test]
fn a_step_that_repeats_itself_says_so() {
    let mut graph = survey();
    graph.steps[1].transitions[1].to = "wait".to_owned();
    let drawn = draw(&graph, &marks()).into_string();
    assert!(drawn.contains("after 2d → <b>wait again</b>"), "{drawn}");
}

#[test]
fn a_draft_has_no_counts_and_links_nowhere() {
    let drawn = draw(&survey(), &Marks::default()).into_string();
    assert!(drawn.contains("wait for the first match"));
    assert!(
        !drawn.contains("entered") && !drawn.contains("href"),
        "{drawn}"
    );
}

#[test]
fn what_authors_typed_stays_text() {
    let evil = "<script>alert(1)</script>\"><img src=x>";
    let mut graph = survey();
    graph.entries[0] = evil.to_owned();
    graph.goals[0] = evil.to_owned();
    for step in &mut graph.steps {
        step.title = evil.to_owned();
        step.text = evil.to_owned();
        step.transitions[0].when = evil.to_owned();
    }
    let drawn = draw(&graph, &marks()).into_string();
    assert!(drawn.contains("&lt;script&gt;"));
    assert!(
        !drawn.contains("<script") && !drawn.contains("<img"),
        "{drawn}"
    );
}

#[test]
fn too_many_steps_are_listed_and_not_drawn() {
    let ids: Vec<String> = (0..=STEPS_DRAWN_MAX).map(|i| format!("s{i}")).collect();
    let next = ids.iter().skip(1).map(String::as_str).chain([""]);
    let steps = ids.iter().zip(next);
    let graph = JourneyGraph {
        steps: steps
            .map(|(id, next)| step(id, "delay", "wait 1d", &[("", next)]))
            .collect(),
        ..JourneyGraph::default()
    };
    let drawn = draw(&graph, &Marks::default()).into_string();
    assert!(!drawn.contains("<svg") && drawn.contains("too many steps"));
    assert!(drawn.contains(ids.last().unwrap()));
}

#[test]
fn a_graph_without_steps_is_no_trouble() {
    let drawn = draw(&JourneyGraph::default(), &Marks::default()).into_string();
    assert!(!drawn.contains("<svg"), "{drawn}");
}

#[tokio::test]
async fn a_layout_that_is_kept_draws_the_same() {
    let layouts = Layouts::default();
    let first = layouts.draw(&survey(), &marks()).await.into_string();
    assert_eq!(first, layouts.draw(&survey(), &marks()).await.into_string());
    assert_eq!(first, draw(&survey(), &marks()).into_string());
}
