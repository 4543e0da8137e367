//! Tests rankings and relations with fixed documents and counts.

use std::sync::Arc;

use journey_model::{Catalog, Directive, Instruction, JourneyControl, SafetyBrake, Source, check};
use journey_proto::v1::{AtlasAdvice, JourneyCounts, ObstacleCount, Segment, StepCounts};
use journey_types::{CatalogRevision, JourneyId, Verb};

use super::estate::Portfolio;
use super::overview::line;
use super::rankings;
use super::relations::Relations;

const DOCUMENTS: &str = r#"
journey: reading
entry: [ { event: due } ]
steps:
  wait: { delay: 3d, next: remind }
  remind: { message: { content: note, channels: [email] }, next: tell }
  tell: { emit: { event: overdue } }
---
journey: visit
entry: [ { event: due }, { event: overdue } ]
steps: { wait: { delay: { until: timestamp(entry.properties.at) } } }
---
journey: help
entry: [ { api: enroll, where: '"poor" in customer.segments && !("rich" in customer.segments)' } ]
steps:
  wait: { wait_until: [{ event: asked, next: offer }, { after: 90d, next: end }] }
  offer: { message: { content: note, channels: [email] } }
---
content: note
variants: [{ channel: email, subject: Hello, body: Hello }]
---
segment: poor
when: has(customer.traits.debt)
---
segment: rich
when: has(customer.traits.wealth)
"#;

/// `waiting` is the number of customers at `reading`, `visit` and `help`.
fn estate(waiting: [u64; 3]) -> Portfolio {
    let report = check(&[Source::new("test", DOCUMENTS)], &Catalog::default());
    assert_eq!(report.documents.len(), 6, "{:?}", report.diagnostics);
    let documents = report.documents.into_iter().map(|it| it.published(1));
    let catalog = Catalog::build(CatalogRevision::default(), &documents.collect::<Vec<_>>());
    let counts = waiting.map(|now| {
        let (entered, left) = (now, 0);
        JourneyCounts {
            entered,
            people: now,
            steps: [("wait".to_owned(), StepCounts { entered, left, now })].into(),
            ..Default::default()
        }
    });
    let ids = ["reading", "visit", "help"].map(str::to_owned);
    Portfolio {
        catalog: Arc::new(catalog.unwrap()),
        counts: ids.into_iter().zip(counts).collect(),
        ..Portfolio::default()
    }
}

fn journeys(lines: Vec<AtlasAdvice>) -> Vec<String> {
    lines.into_iter().map(|line| line.journey).collect()
}

#[test]
fn only_a_wait_for_a_message_of_a_proven_journey_is_accelerated() {
    let mut estate = estate([20, 90, 30]);
    assert_eq!(rankings::accelerate(&estate), []);
    let all = estate.catalog.journeys.keys();
    estate.helpful = all.map(|id| (id.clone(), "more read".to_owned())).collect();
    // `visit` waits for a date, and the timer of `help` only ends the journey.
    assert_eq!(journeys(rankings::accelerate(&estate)), ["reading"]);
}

#[test]
fn harmful_journey_is_paused_not_accelerated() {
    let mut estate = estate([20, 0, 10]);
    let reading = JourneyId::new("reading").unwrap();
    estate.harmful.insert(reading, "fewer read".to_owned());
    assert_eq!(journeys(rankings::pause_or_restart(&estate)), ["reading"]);
    assert_eq!(rankings::accelerate(&estate), []);
}

#[test]
fn a_pause_by_the_safety_brake_is_not_lifted() {
    for (by, n_lines) in [("ann", 1), (SafetyBrake::CALLER, 0)] {
        let mut estate = estate([20, 0, 0]);
        let control = JourneyControl {
            paused: Some(Instruction::new(Default::default(), by)),
            ..Default::default()
        };
        let controls = Arc::make_mut(&mut Arc::make_mut(&mut estate.catalog).controls);
        controls.insert(JourneyId::new("reading").unwrap(), control);
        assert_eq!(rankings::pause_or_restart(&estate).len(), n_lines, "{by}");
    }
}

#[test]
fn a_pause_of_some_is_not_overlooked() {
    let mut estate = estate([20, 0, 0]);
    let reading = JourneyId::new("reading").unwrap();
    let pause = Directive {
        step: "wait".parse().ok(),
        ..Directive::of_all(reading.clone(), Verb::PAUSE)
    };
    let control = JourneyControl {
        filters: vec![(4, pause)],
        ..Default::default()
    };
    Arc::make_mut(&mut Arc::make_mut(&mut estate.catalog).controls).insert(reading, control);
    let reason = "paused or stopped for some customers, by operation 4; 0 entries rejected";
    assert_eq!(rankings::pause_or_restart(&estate)[0].reason, reason);
    let relations = Relations::of(&estate);
    let states = estate
        .journeys()
        .map(|(plan, counts)| line(&estate, &relations, plan, counts).state);
    assert_eq!(
        Vec::from_iter(states),
        ["running", "running in part", "running"]
    );
}

#[test]
fn rare_failures_and_those_of_other_days_ask_for_no_pause() {
    for (count, today, n_lines) in [(499, 99, 0), (9_000, 0, 0), (500, 1, 1), (100, 100, 1)] {
        let mut estate = estate([10_000, 0, 0]);
        estate.counts.get_mut("reading").unwrap().obstacles = vec![ObstacleCount {
            name: "wait".to_owned(),
            code: "step_failed".to_owned(),
            count,
            today,
            ..Default::default()
        }];
        let lines = rankings::pause_or_restart(&estate);
        assert_eq!(lines.len(), n_lines, "{today} of {count}");
    }
}

#[test]
fn a_launch_is_not_for_a_segment_that_the_entry_keeps_out() {
    let mut estate = estate([0; 3]);
    assert_eq!(rankings::launch(&estate), [], "the audience is unknown");
    let segments = [("poor", 7), ("rich", 70)].map(|(id, members)| Segment {
        id: id.to_owned(),
        members,
        ..Default::default()
    });
    estate.segments = segments.into();
    let line = &rankings::launch(&estate)[0];
    let command = "journeyctl journey launch help --segment poor --dry-run";
    assert_eq!((line.concerns, line.command.as_str()), (7, command));
}

#[test]
fn documents_reveal_shared_entries_and_raised_events() {
    let estate = estate([0; 3]);
    let relations = Relations::of(&estate);
    let (visit, _) = estate.journeys().last().unwrap();
    let all = [relations.overlaps(visit), relations.dependencies(visit)].concat();
    let told = [
        "begins with `due`, as `reading` does",
        "listens for `overdue`, which `reading` raises",
    ];
    assert_eq!(all.iter().map(|it| &it.text).collect::<Vec<_>>(), told);
}
