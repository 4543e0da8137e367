//! Random gestures on all samples change exactly the intended meaning, keep every
//! comment and leave the other lines unchanged.

use std::cell::Cell;

use journey_model::{Catalog, JourneyGraph, Source, check};
use proptest::prelude::*;
use proptest::sample::Index;
use serde_json::Value as Json;

use super::random::on_all_samples;
use super::{oracle, samples};
use crate::journey::{Edge, Gesture, STEP_KINDS, apply, edges, kind_of};
use crate::{Document, EditError, Value, documents};

#[test]
fn a_gesture_changes_only_its_edges() {
    let n_compiled = Cell::new(0);
    let strategy = || (0..4_u8, any::<[Index; 3]>());
    on_all_samples(strategy, |text, (action, [journey, edge, other])| {
        let mut all = documents(text).unwrap();
        all.retain(|it| it.kind == "journey");
        let Document { id, value, .. } = journey.get(&all);
        let old_edges = edges(value);
        let Edge { from, port, .. } = edge.get(&old_edges).clone();
        let gesture = match (action, other.get(&old_edges).from.clone()) {
            (0, Some(step)) => Gesture::DeleteStep { step },
            (1, to) => Gesture::Reconnect { from, port, to },
            _ => Gesture::AddStep {
                from,
                port,
                kind: other.get(STEP_KINDS).0.to_owned(),
            },
        };
        let applied = match apply(text, id, &gesture) {
            Err(EditError::Shared { .. }) if text.contains(": &") => return None,
            Err(EditError::Invalid(_)) if !matches!(gesture, Gesture::AddStep { .. }) => {
                return None;
            }
            result => result.unwrap_or_else(|error| panic!("{error}\n{gesture:?}\n{text}")),
        };
        let new = crate::document(&applied.text, "journey", id).unwrap().value;
        assert_edges(value, &new, &gesture, applied.step.as_deref());
        assert_rest_kept(text, &applied.text, id, &gesture);
        if let Some(graph) = compiled(&applied.text, id) {
            assert_same_graph(&graph, &new);
            n_compiled.set(n_compiled.get() + 1);
        }
        Some(applied.text)
    });
    assert!(n_compiled.get() > 0);
}

/// Compares the new edges with the old ones, changed as the gesture's documentation says.
fn assert_edges(old: &Value, new: &Value, gesture: &Gesture, added: Option<&str>) {
    let (mut expected, mut found) = (edges(old), edges(new));
    match gesture {
        Gesture::Reconnect { from, port, .. } | Gesture::AddStep { from, port, .. } => {
            let edge = expected
                .iter_mut()
                .find(|it| it.from == *from && it.port == *port);
            let to = match gesture {
                Gesture::Reconnect { to, .. } => to.clone(),
                _ => added.map(str::to_owned),
            };
            let continuation = std::mem::replace(&mut edge.unwrap().to, to);
            let is_new = |id: &Option<String>| {
                id.as_ref()
                    .is_some_and(|id| old.get("steps").unwrap().get(id).is_none())
            };
            let leaving: Vec<_> = found.extract_if(.., |it| is_new(&it.from)).collect();
            assert_eq!(
                leaving.iter().any(|it| it.to == continuation),
                added.is_some()
            );
            let own = leaving.iter().filter(|it| it.from.as_deref() == added);
            assert!(
                own.into_iter()
                    .all(|it| it.to == continuation || is_new(&it.to))
            );
        }
        Gesture::DeleteStep { step } => {
            let deleted = Some(step.clone());
            let leaving: Vec<_> = expected.extract_if(.., |it| it.from == deleted).collect();
            let is_onward = |it: &&Edge| {
                !it.is_fallback && it.to != deleted && !it.port.starts_with("parallel.")
            };
            let continuation = leaving
                .iter()
                .filter(is_onward)
                .find_map(|it| it.to.clone());
            for edge in expected.iter_mut().filter(|it| it.to == deleted) {
                edge.to.clone_from(&continuation);
            }
            if expected[0].to.is_none() {
                expected[0].to = expected.get(1).and_then(|it| it.from.clone());
            }
            // Parallel branches and options are sets, from which a target can drop out.
            let as_set = |edges: &mut Vec<Edge>| {
                let is_listed = |it: &mut Edge| {
                    it.port.starts_with("parallel.") || it.label.starts_with("Option")
                };
                let listed = edges.extract_if(.., is_listed).filter(|it| it.to.is_some());
                listed
                    .map(|it| (it.from, it.to))
                    .collect::<std::collections::BTreeSet<_>>()
            };
            assert_eq!(as_set(&mut found), as_set(&mut expected));
        }
    }
    assert_eq!(found, expected, "{gesture:?}");
}

/// Asserts that everything but targets, the added or deleted steps and their contents is unchanged.
fn assert_rest_kept(old_text: &str, new_text: &str, id: &str, gesture: &Gesture) {
    let (old, new) = (oracle::read(old_text), oracle::read(new_text));
    let is_other =
        |it: &&Json| it["journey"] != id && it["variants"][0]["subject"] != "New message";
    assert!(old.iter().filter(is_other).eq(new.iter().filter(is_other)));
    let journey = |all: &[Json]| all.iter().find(|it| it["journey"] == id).unwrap().clone();
    let (mut before, mut after) = (journey(&old), journey(&new));
    let n_removed = old
        .iter()
        .filter(|it| it["journey"] != id && !new.contains(it))
        .count();
    let n_allowed = oracle::n_lines_differing(&before, &after) + 10 * n_removed;
    assert!(
        oracle::n_lines_lost(old_text, new_text) <= n_allowed,
        "{old_text}\n{new_text}"
    );
    match gesture {
        Gesture::DeleteStep { step } => drop(before["steps"].as_object_mut().unwrap().remove(step)),
        Gesture::AddStep { .. } => {
            let steps = after["steps"].as_object_mut().unwrap();
            steps.retain(|id, _| before["steps"].get(id).is_some());
        }
        Gesture::Reconnect { .. } => {}
    }
    assert_eq!(
        without_targets(after),
        without_targets(before),
        "{gesture:?}"
    );
}

fn without_targets(mut value: Json) -> Json {
    const TARGETS: [&str; 7] = [
        "start", "next", "else", "refused", "on_error", "branches", "map",
    ];
    let is_decision = value.get("placement").is_some() && value.get("arms").is_some();
    match &mut value {
        Json::Object(entries) => entries.retain(|key, child| {
            *child = without_targets(child.take());
            let is_by_arm = is_decision && ["arms", "score", "when"].contains(&key.as_str());
            !is_by_arm && !TARGETS.contains(&key.as_str())
        }),
        Json::Array(items) => items
            .iter_mut()
            .for_each(|it| *it = without_targets(it.take())),
        _ => {}
    }
    value
}

/// The engine's graph of a journey, if the journey is valid.
pub(super) fn compiled(text: &str, id: &str) -> Option<JourneyGraph> {
    let report = check(&[Source::new("draft", text)], &Catalog::default());
    report
        .documents
        .into_iter()
        .filter(|it| it.id == id)
        .find_map(|it| it.graph)
}

pub(super) fn assert_same_graph(graph: &JourneyGraph, journey: &Value) {
    let edges = edges(journey);
    assert_eq!(edges[0].to.as_deref(), Some(graph.steps[0].id.as_str()));
    for step in &graph.steps {
        let own = edges
            .iter()
            .filter(|it| it.from.as_deref() == Some(step.id.as_str()));
        let own: Vec<_> = own.map(|it| (it.to.clone(), it.is_fallback)).collect();
        let compiled = step.transitions.iter();
        let mut compiled: Vec<_> = compiled
            .map(|it| (it.to.as_ref().map(ToString::to_string), it.is_fallback))
            .collect();
        // The engine has a second transition to `next` for a skipped `await_journey`.
        let written = journey.get("steps").unwrap().get(step.id.as_str()).unwrap();
        if kind_of(written) == Some("await_journey") {
            compiled.dedup();
        }
        assert_eq!(own, compiled, "{}", step.id);
    }
}

#[test]
fn the_edges_of_the_samples_are_those_of_the_engine() {
    let mut n_compared = 0;
    for (_, text) in samples::files() {
        let report = check(&[Source::new("draft", &*text)], &Catalog::default());
        for checked in report.documents {
            if let Some(graph) = checked.graph {
                assert_same_graph(
                    &graph,
                    &crate::document(&text, "journey", &checked.id)
                        .unwrap()
                        .value,
                );
                n_compared += 1;
            }
        }
    }
    assert!(n_compared >= 15, "{n_compared}");
}
