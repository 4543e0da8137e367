//! Diagrams and tables of sample journeys.

use super::{Diagram, EdgeMark, Layouts, Mark, Marks, Subjects, Trouble, draw, draw_all};
use crate::shell::limits::STEPS_DRAWN_MAX;

/// Sends a question, waits, and repeats it until the customer answers.
const SURVEY: &str = r#"
journey: survey
entry: [ { event: delivered } ]
exit: [ { event: moved_house } ]
goals: [ { id: answered, event: survey_answered, within: 2w, exit: true } ]
steps:
  ask: { message: { content: how_was_it, channels: [email, sms] }, on_error: call, next: wait }
  wait: { wait_until: [ { event: survey_answered, next: choose }, { after: 2d, next: ask } ] }
  choose: { split: [ { when: vars.wait.properties.stars < 3, next: call }, { else: end } ] }
  call: { task: { queue: care, sla: 4h } }
---
content: how_was_it
variants:
  - { channel: email, locale: de, subject: Wie war es?, body: x }
  - { channel: email, subject: "How was it, {{ customer.traits.first_name | default('you') }}?", body: x }
"#;

fn diagram(text: &str) -> Diagram {
    let documents = journey_edit::documents(text).unwrap();
    Diagram::of(&documents[0].value, &Subjects::of(&documents))
}

fn marks() -> Marks {
    let mark = |(id, now, entered): (&str, u64, u64)| {
        let mark = Mark {
            url: Some(format!("/console/journeys/survey/steps/{id}")),
            now: Some(now),
            entered: Some(entered),
            trouble: (id == "call").then(|| Trouble {
                text: "Customers parked".to_owned(),
                is_error: true,
            }),
            ..Mark::default()
        };
        (id.to_owned(), mark)
    };
    let steps = [
        ("ask", 0, 1500),
        ("wait", 380, 1490),
        ("choose", 0, 720),
        ("call", 14, 90),
    ];
    let flows = [
        Some(1110),
        Some(1490),
        None,
        Some(720),
        Some(390),
        None,
        None,
        Some(0),
    ];
    let edge = |flow| EdgeMark {
        flow,
        ..EdgeMark::default()
    };
    Marks {
        steps: steps.map(mark).into(),
        edges: flows.map(edge).into(),
        ..Marks::default()
    }
}

/// The lines and the frames of a diagram, one element per line.
fn geometry(drawn: &str) -> String {
    let starts = [
        "svg width",
        "g class",
        "path class=\"head",
        "foreignObject x",
    ];
    let is_geometry =
        |tag: &&str| starts.iter().any(|it| tag.starts_with(it)) || tag.contains("stroke-width");
    let tags = drawn.split('<').filter(is_geometry);
    tags.map(|tag| format!("<{tag}\n")).collect()
}

#[test]
fn a_loop_and_a_split_are_drawn_the_same_way_each_time() {
    let drawn = geometry(&draw(&diagram(SURVEY), &marks()).into_string());
    let golden = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/src/widgets/graph/tests/survey.golden"
    );
    assert_eq!(drawn, std::fs::read_to_string(golden).unwrap(), "\n{drawn}");
}

#[test]
fn steps_and_rules_are_described_in_plain_words() {
    let survey = diagram(SURVEY);
    let steps = survey.steps.iter();
    let steps: Vec<_> = steps
        .map(|it| [&*it.kind_label, &it.title, &it.detail])
        .collect();
    let expected = [
        ["Email", "How was it, [first name]?", "Fallback: SMS"],
        ["Wait for event", "Wait for survey_answered", ""],
        ["Branch", "Choose a path", ""],
        ["Task", "Create a task for care", "Due in 4 hours"],
    ];
    assert_eq!(steps, expected);
    let edges = survey.edges_from(Some("wait"));
    let labels: Vec<&str> = edges.map(|(_, edge)| &*edge.label).collect();
    assert_eq!(labels, ["On survey_answered", "After 2 days"]);
    assert_eq!(survey.triggers, ["Event delivered"]);
    assert_eq!(survey.exits, ["Event moved_house"]);
    let goal = "Event survey_answered within 14 days (ends the journey)";
    assert_eq!(survey.goals, [goal]);
    let sync = diagram("journey: sync\nsteps: { a: { call: { http: crm } } }");
    assert_eq!(sync.steps[0].kind_label, "HTTP request");
}

#[test]
fn waits_and_schedules_are_described_in_plain_words() {
    let text = r#"
journey: j
entry: [ { schedule: "0 9 * * mon" }, { schedule: "2037-05-01 09:00" }, { anniversary: birthday, days_before: 7 } ]
steps:
  a: { delay: 1.5h }
  b: { delay: { for: 90m } }
  c: { delay: { until: timestamp(entry.properties.departs_at), offset: -1d } }
  d: { delay: { until_local: "09:00" } }
  e: { delay: 5 parsecs }
  f: { title: Cool down, delay: 1d }
  g: nonsense
"#;
    let diagram = diagram(text);
    let names: Vec<&str> = diagram.steps.iter().map(|it| &*it.name).collect();
    let expected = [
        "Wait 90 minutes",
        "Wait 90 minutes (2)",
        "Wait until 1 day before departs_at",
        "Wait until 09:00",
        "Wait 5 parsecs",
        "Cool down",
        "Step without an action",
    ];
    assert_eq!(names, expected);
    assert_eq!(diagram.steps[5].detail, "Wait 1 day");
    let triggers = [
        "Every mon at 09:00",
        "Once, at 2037-05-01 09:00",
        "Every year, 7 days before birthday",
    ];
    assert_eq!(diagram.triggers, triggers);
}

#[test]
fn labels_name_documents_by_their_titles() {
    let text = "journey: j
entry: [ { journey: k } ]
steps:
  a: { split: [ { when: \"'vip' in customer.segments\", next: b } ] }
  b: { experiment: { arms: { free_gift: { weight: 1, next: c } } } }
  c: { start_journey: { journey: k } }
---
journey: k
title: Привет
---
segment: vip
title: Best customers
";
    let documents = journey_edit::documents(text).unwrap();
    let diagram = Diagram::of(&documents[0].value, &Subjects::of(&documents));
    assert_eq!(diagram.triggers, ["After the journey “Привет”"]);
    assert_eq!(diagram.steps[2].title, "Start the journey “Привет”");
    let labels = Vec::from_iter(diagram.edges.iter().map(|it| it.label.as_str()));
    for label in ["If in segment “Best customers”", "free gift 100%"] {
        assert!(labels.contains(&label), "{labels:?}");
    }
}

#[test]
fn a_repeated_step_and_a_missing_step_are_named() {
    let text = SURVEY.replace("2d, next: ask", "2d, next: wait");
    let drawn = draw_all(&text.replace("on_error: call", "on_error: cal"))
        .unwrap()
        .into_string();
    let (picture, _) = drawn.split_once("<details").unwrap();
    assert!(picture.contains("Repeat this step"), "{picture}");
    assert!(picture.contains("Missing step “cal”"), "{picture}");
}

#[test]
fn a_diagram_without_marks_has_no_counts_and_no_links() {
    let drawn = draw_all(SURVEY).unwrap().into_string();
    assert!(drawn.contains("Wait for survey_answered"));
    assert!(
        !drawn.contains("entered") && !drawn.contains("href"),
        "{drawn}"
    );
}

#[test]
fn titles_and_conditions_are_escaped() {
    let evil = "<script>alert(1)</script>\"><img src=x>";
    let mut survey = diagram(SURVEY);
    evil.clone_into(&mut survey.triggers[0]);
    for step in &mut survey.steps {
        for text in [
            &mut step.title,
            &mut step.name,
            &mut step.detail,
            &mut step.kind_label,
        ] {
            evil.clone_into(text);
        }
    }
    for edge in &mut survey.edges {
        evil.clone_into(&mut edge.label);
    }
    let drawn = draw(&survey, &marks()).into_string();
    assert!(drawn.contains("&lt;script&gt;"));
    assert!(
        !drawn.contains("<script") && !drawn.contains("<img"),
        "{drawn}"
    );
}

#[test]
fn too_many_steps_are_listed_and_not_drawn() {
    let steps = (0..=STEPS_DRAWN_MAX).map(|i| format!("  s{i}: {{ delay: 1d }}\n"));
    let text = format!("journey: j\nsteps:\n{}", steps.collect::<String>());
    let drawn = draw_all(&text).unwrap().into_string();
    assert!(!drawn.contains("<svg") && drawn.contains("too many steps"));
    assert!(drawn.contains(&format!("s{STEPS_DRAWN_MAX}")));
}

#[test]
fn a_journey_without_steps_leads_from_its_trigger_to_its_end() {
    let drawn = draw_all("journey: j\n").unwrap().into_string();
    assert!(
        drawn.contains("No trigger yet") && drawn.contains(">End<"),
        "{drawn}"
    );
    assert!(draw_all("content: c\n").is_none() && draw_all("journey: [").is_none());
}

#[tokio::test]
async fn a_cached_layout_draws_the_same() {
    let (layouts, survey) = (Layouts::default(), diagram(SURVEY));
    let marks = Marks {
        is_canvas: true,
        ..marks()
    };
    let first = layouts.draw(&survey, &marks).await.into_string();
    assert_eq!(first, layouts.draw(&survey, &marks).await.into_string());
    assert_eq!(first, draw(&survey, &marks).into_string());
}
