//! The diagnostics, hashes and locales of public reasons and milestones.

use super::PUBLIC_REASON_SIZE_BYTES_MAX;
use crate::{Catalog, CheckReport, Source, check};

const MILESTONE: &str = "{ id: shipped, public_title: Shipped, event: shipped }";

fn report(fields: &str) -> CheckReport {
    let yaml = format!(
        "journey: order\nentry: [ {{ event: placed }} ]\n{fields}\nsteps: {{ rest: {{ delay: 1d }} }}"
    );
    check(&[Source::new("a.yaml", &yaml)], &Catalog::default())
}

#[test]
fn mistakes_are_rejected_with_their_cause() {
    let long = "x".repeat(PUBLIC_REASON_SIZE_BYTES_MAX + 1);
    let with_eta = MILESTONE.replace(" }", ", eta: 2 days or so }");
    for (fields, expected) in [
        ("public_reason: '{{ emotion }}'", "not a template"),
        ("public_reason: \"a\\uFDD0\"", "not a template"),
        ("public_reason: ' '", "this one has 0"),
        (&format!("public_reason: {long}"), "this one has 221"),
        ("public_reason: {}", "at least one text"),
        ("public_reason: { english: Hi }", "is not a locale"),
        ("show_key: true", "requires the journey to have a `key`"),
        ("milestones: [ { id: a, event: b } ]", "public_title"),
        (&format!("milestones: [ {with_eta} ]"), "duration"),
        (
            &format!("milestones: [ {MILESTONE}, {MILESTONE} ]"),
            "duplicate milestone",
        ),
    ] {
        let report = report(fields);
        let text = report.render();
        assert!(!report.is_publishable(), "{fields}: {text}");
        assert!(text.contains(expected), "{fields}: {text}");
    }
}

#[test]
fn a_milestone_that_ignores_the_key_gets_a_warning() {
    let fields = format!("key: event.properties.order\nmilestones: [ {MILESTONE} ]");
    let text = report(&fields).render();
    assert!(text.contains("matches regardless of its key"), "{text}");
}

#[test]
fn each_change_is_a_new_version() {
    let with_eta = MILESTONE.replace(" }", ", eta: 2d }");
    let mut hashes = vec![report("").documents[0].hash.clone()];
    for fields in [
        "public_reason: A",
        "public_reason: { en: A, de: B }",
        "public_reason: { de: B, en: A }",
        "key: event.id\nshow_key: true",
        &format!("milestones: [ {MILESTONE} ]"),
        &format!("milestones: [ {with_eta} ]"),
    ] {
        let report = report(fields);
        assert!(report.is_publishable(), "{}", report.render());
        let document = &report.documents[0];
        assert!(!hashes.contains(&document.hash), "{fields}");
        hashes.push(document.hash.clone());
    }
}
