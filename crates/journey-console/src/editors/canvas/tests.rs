//! The problems of a draft are assigned to the parts of the canvas.

use journey_client::wire;
use journey_edit::journey::{Gesture, apply, edges};
use journey_model::{Catalog, Severity, Source, check};

use super::gestures::{as_variant, without_test};
use super::problems::Problems;
use super::selection::{Canvas, Selection};
use crate::widgets::graph::{Diagram, Subjects};

const CANVAS: Canvas<'static> = Canvas {
    draft: "d1",
    journey: "j",
};

fn problems(text: &str) -> Problems {
    let source = Source {
        name: "draft".to_owned(),
        text: text.to_owned(),
    };
    let report = check(&[source], &Catalog::default());
    let diagnostics = report.diagnostics.into_iter().map(|it| wire::Diagnostic {
        severity: match it.severity {
            Severity::Error => wire::diagnostic::Severity::Error.into(),
            Severity::Warning => wire::diagnostic::Severity::Warning.into(),
        },
        line: it.line,
        column: it.column,
        message: it.message,
        ..Default::default()
    });
    let documents = journey_edit::documents(text).unwrap();
    let diagram = Diagram::of(&documents[0].value, &Subjects::of(&documents));
    Problems::of(CANVAS, &diagram, text, Ok(diagnostics.collect()))
}

#[test]
fn the_empty_journey_asks_for_a_trigger_and_a_step() {
    let empty = include_str!("../gallery/templates/empty.yaml").replace("new_journey", "j");
    let problems = problems(&empty);
    let list = problems.list(&Selection::None).into_string();
    assert!(
        problems.summary().into_string().contains("2 errors"),
        "{list}"
    );
    assert!(
        list.contains("no trigger") && list.contains("port=start"),
        "{list}"
    );
}

#[test]
fn a_blank_field_gets_plain_advice() {
    let text = "journey: j\nentry: [ { event: e } ]\nsteps: { a: { split: [ { when: '' } ] } }\n";
    let list = problems(text)
        .list(&Selection::Step("a".to_owned()))
        .into_string();
    assert!(list.contains("Add a condition."), "{list}");
}

#[test]
fn a_test_that_names_a_deleted_step_can_be_removed() {
    let sample = include_str!("../../../../../cluster/journeys/dunning.yaml");
    let documents = sample
        .split("---\n")
        .filter(|it| !it.contains("journey: settled"));
    let sample = documents.collect::<Vec<_>>().join("---\n");
    let sample = sample.replace("journey: dunning", "journey: j");
    let step = "call".to_owned();
    let text = apply(&sample, "j", &Gesture::DeleteStep { step })
        .unwrap()
        .text;
    assert_eq!(problems(&text).invalid_tests(), [1].into());

    let text = without_test(&text, "j", 1).unwrap();
    assert!(
        problems(&text)
            .summary()
            .into_string()
            .contains("No errors"),
        "{text}"
    );
    assert!(
        text.contains("who pays") && !text.contains("who never pays"),
        "{text}"
    );
    assert!(without_test(&text, "j", 1).is_err());

    let text = without_test(&text, "j", 0).unwrap();
    assert!(
        problems(&text)
            .summary()
            .into_string()
            .contains("No errors"),
        "{text}"
    );
    assert!(!text.contains("tests:"), "{text}");
}

#[test]
fn an_undeclared_purpose_is_an_error_except_for_marketing() {
    let list = |purpose: &str| {
        let text = format!(
            "journey: j\nentry: [ {{ event: e }} ]\npolicy: {{ purpose: {purpose} }}\nsteps: {{ a: {{ delay: 1d }} }}\n\
             ---\npolicy: house\npurposes: {{ news: {{ default: denied }} }}\n"
        );
        problems(&text).list(&Selection::Settings).into_string()
    };
    let (marketing, typo) = (list("marketing"), list("nwes"));
    assert_eq!(marketing, "");
    assert!(typo.contains("no policy declares"), "{typo}");
}

#[test]
fn each_problem_marks_its_step() {
    let problems = problems(
        "\
journey: j
entry: [ { event: e } ]
policy: { purpose: service }
steps:
  fine: { delay: 1d, next: typo }
  typo: { delay: 5 parsecs, next: mail }
  mail: { message: { content: c, channels: [email] }, next: dangling }
  dangling: { delay: 1d, next: nowhere }
  orphan: { delay: 1d }
---
content: c
variants: [ { channel: email, subject: '{{ oops', body: x } ]
",
    );
    let of_step = |id: &str| problems.list(&Selection::Step(id.to_owned())).into_string();
    let all = problems.list(&Selection::None).into_string();
    assert_eq!(of_step("fine"), "", "{all}");
    assert!(of_step("typo").contains("parsecs"), "{all}");
    assert!(of_step("mail").contains("callout bad"), "{all}");
    assert!(all.contains("/message?id=c"), "{all}");
    assert_eq!(of_step("dangling").matches("<li").count(), 1, "{all}");
    assert!(of_step("orphan").contains("No customer can reach"), "{all}");
    assert_eq!(problems.trouble_of(&Selection::Trigger), None, "{all}");
}

#[test]
fn a_message_in_one_arm_replaces_the_message_of_the_other_arm() {
    let text = "\
journey: j
steps:
  test: { experiment: { arms: { a: { weight: 50 }, b: { weight: 50 } } }, next: offer }
  offer: { message: { content: offer }, next: rest }
  rest: { delay: 1d }
";
    for (kind, expected) in [("message", "rest"), ("delay", "offer")] {
        let gesture = Gesture::AddStep {
            from: Some("test".to_owned()),
            port: "experiment.b".to_owned(),
            kind: kind.to_owned(),
        };
        let applied = apply(text, "j", &gesture).unwrap();
        let changed = as_variant(applied.text, "j", applied.step.as_ref().unwrap()).unwrap();
        let journey = journey_edit::document(&changed, "journey", "j").unwrap();
        let mut edges = edges(&journey.value).into_iter();
        let next = edges.find(|it| it.from == applied.step).unwrap().to;
        assert_eq!(next.as_deref(), Some(expected), "{changed}");
    }
}
