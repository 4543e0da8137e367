//! The exact text after a gesture, and the defaults of new steps.

use std::collections::BTreeSet;

use journey_model::{Catalog, Source, check};

use super::properties::{assert_same_graph, compiled};
use crate::journey::{Gesture, STEP_KINDS, apply, apply_avoiding, delete_step, locked_reason};
use crate::{EditError, document};

const HEAD: &str = "journey: j\nentry: [{ event: e }]\n";

fn add(from: Option<&str>, port: &str, kind: &str) -> Gesture {
    Gesture::AddStep {
        from: from.map(str::to_owned),
        port: port.to_owned(),
        kind: kind.to_owned(),
    }
}

fn delete(step: &str) -> Gesture {
    Gesture::DeleteStep {
        step: step.to_owned(),
    }
}

fn reconnect(from: Option<&str>, port: &str, to: Option<&str>) -> Gesture {
    Gesture::Reconnect {
        from: from.map(str::to_owned),
        port: port.to_owned(),
        to: to.map(str::to_owned),
    }
}

fn after(body: &str, gesture: &Gesture) -> Result<String, EditError> {
    Ok(apply(&format!("{HEAD}{body}"), "j", gesture)?.text[HEAD.len()..].to_owned())
}

#[test]
fn each_kind_can_be_the_first_step_of_an_empty_journey() {
    for (kind, ..) in STEP_KINDS {
        for body in ["", "steps: {}\n", "key: event.properties.id\nsteps:\n"] {
            let other =
                "---\njourney: other\nentry: [{ api: enroll }]\nsteps: { a: { delay: 1d } }\n";
            let text = after(&format!("{body}{other}"), &add(None, "start", kind)).unwrap();
            let text = HEAD.to_owned() + &text.replace("journey: \"\"", "journey: other");
            let report = check(&[Source::new("draft", &*text)], &Catalog::default());
            assert!(report.is_publishable(), "{}\n{text}", report.render());
            let journey = document(&text, "journey", "j").unwrap().value;
            assert_same_graph(&compiled(&text, "j").unwrap(), &journey);
        }
    }
}

#[test]
fn a_step_is_added_below_its_predecessor_in_the_same_style() {
    let body = "steps:\n  a: { delay: 2h, next: b } # why\n  b: { delay: 3h }\n";
    assert_eq!(
        after(body, &add(Some("a"), "next", "delay")).unwrap(),
        "steps:\n  a: { delay: 2h, next: wait } # why\n  wait: { delay: 1d, next: b }\n  b: { delay: 3h }\n"
    );
    assert_eq!(
        after(
            "steps:\n  wait:\n    delay: 2h\n",
            &add(None, "start", "delay")
        )
        .unwrap(),
        "steps:\n  wait_2:\n    delay: 1d\n    next: wait\n  wait:\n    delay: 2h\n"
    );
}

#[test]
fn branches_that_default_to_next_stay_when_next_moves() {
    let body = "steps:\n  a: { split: [{ when: x }], next: b }\n  b: { delay: 1d }\n";
    assert_eq!(
        after(body, &reconnect(Some("a"), "next", None)).unwrap(),
        "steps:\n  a: { split: [{ when: x, next: b }], next: end }\n  b: { delay: 1d }\n"
    );
}

#[test]
fn deleting_a_step_repoints_every_reference() {
    let old = "migrate: { map: { x: a } }\nsteps:\n  a: { delay: 1d, next: c } # why\n  \
               b: { ask: {}, refused: a, on_error: a, timeout: { next: a } }\n  \
               c: { decide: { arms: [a, b], score: { a: 1, b: 2 }, else: a } }\n";
    let new = "migrate: { map: { x: c } }\nstart: c\nsteps:\n  # why\n  \
               b: { ask: {}, refused: c, on_error: c, timeout: { next: c } }\n  \
               c: { decide: { arms: [c, b], score: { c: 1, b: 2 }, else: c } }\n";
    assert_eq!(after(old, &delete("a")).unwrap(), new);
    assert_eq!(
        after("steps:\n  a: { delay: 1d, next: a }\n", &delete("a")).unwrap(),
        "steps: {}\n"
    );
}

#[test]
fn a_parallel_step_keeps_valid_branches() {
    let body = "steps:\n  p: { parallel: { branches: [a, b] } }\n  \
                a: { delay: 1d, next: join }\n  b: { delay: 1d, next: join }\n";
    let one = after(body, &delete("a")).unwrap();
    assert!(one.contains("branches: [b]"), "{one}");
    for gesture in [
        delete("b"),
        reconnect(Some("p"), "parallel.0", None),
        reconnect(None, "start", None),
    ] {
        assert!(matches!(after(&one, &gesture), Err(EditError::Invalid(_))));
    }
    assert_eq!(
        after(&one, &delete("p")).unwrap(),
        "steps:\n  b: { delay: 1d, next: end }\n"
    );
}

#[test]
fn a_new_content_takes_a_free_id_and_goes_with_its_step_unless_edited() {
    let empty = format!("{HEAD}workspace: shop\nsteps: {{}}\n");
    let taken = BTreeSet::from(["j_message".to_owned()]);
    let text = apply_avoiding(&empty, "j", &add(None, "start", "message"), &taken)
        .unwrap()
        .text;
    let content = document(&text, "content", "j_message_2").unwrap().value;
    assert_eq!(content.get("workspace"), Some(&"shop".into()));
    assert_eq!(apply(&text, "j", &delete("message")).unwrap().text, empty);
    let edited = text.replace("New message", "Welcome");
    assert!(
        apply(&edited, "j", &delete("message"))
            .unwrap()
            .text
            .contains("Welcome")
    );
}

#[test]
fn a_deleted_step_takes_its_content_along_unless_it_is_published_or_in_use() {
    let send = "{ message: { content: j, channels: [email] } }";
    let text =
        format!("{HEAD}steps:\n  a: {send}\n  b: {{ delay: 1d }}\n---\ncontent: j\nvariants: []\n");
    let is_kept = |text: &str, is_published: bool| {
        let text = delete_step(text, "j", "a", |_| is_published).unwrap();
        document(&text, "content", "j").is_ok()
    };
    assert!(!is_kept(&text, false));
    assert!(is_kept(&text, true));
    assert!(is_kept(&text.replace("{ delay: 1d }", send), false));
    for other in [
        format!("journey: k\nsteps: {{ a: {send} }}"),
        "form: f\nconfirmation: j".to_owned(),
        "policy: p\ncaps: { c: { max: 1, per: 1d, content: j } }".to_owned(),
    ] {
        assert!(is_kept(&format!("{text}---\n{other}\n"), false), "{other}");
    }
}

#[test]
fn a_step_with_an_alias_is_locked_but_can_be_reconnected() {
    let body =
        "steps:\n  a: { delay: &d 1d, next: b }\n  b: { delay: *d, next: c }\n  c: { delay: 1d }\n";
    let is_locked = |step| locked_reason(&format!("{HEAD}{body}"), "j", step).is_some();
    assert_eq!(["a", "b", "c"].map(is_locked), [true, true, false]);
    assert_eq!(
        after(body, &delete("a")),
        Err(EditError::Shared { line: 4 })
    );
    assert!(
        after(body, &delete("c"))
            .unwrap()
            .ends_with("b: { delay: *d, next: end }\n")
    );
}
