//! Renders panels, submits them as a browser would, and compares the YAML.

use std::path::Path;

use super::*;

const HEAD: &str = "journey: j\n";

fn html(text: &str, journey: &str, subject: &Subject) -> String {
    let suggestions = Suggestions::default();
    let surroundings = Surroundings::of(text, "journey", journey, &suggestions).unwrap();
    render(text, &surroundings, subject).unwrap().into_string()
}

/// The fields that a browser submits for untouched controls.
pub(super) fn submitted(html: &str) -> Vec<(String, String)> {
    let unescaped = |text: &str| {
        let text = text.replace("&quot;", "\"").replace("&lt;", "<");
        text.replace("&gt;", ">").replace("&amp;", "&")
    };
    let mut fields: Vec<(String, String)> = Vec::new();
    let mut is_first_option = false;
    for part in html.split('<').skip(1) {
        let (tag, text) = part.split_once('>').unwrap();
        let attribute = |name: &str| {
            let rest = tag.split_once(&format!(" {name}=\""))?.1;
            Some(unescaped(rest.split_once('"')?.0))
        };
        let words = tag.split('"').step_by(2).flat_map(str::split_whitespace);
        let is_on = words
            .into_iter()
            .any(|it| it == "checked" || it == "selected");
        let (name, value) = (attribute("name").unwrap_or_default(), attribute("value"));
        let is_box = matches!(attribute("type").as_deref(), Some("checkbox" | "radio"));
        match tag.split(' ').next().unwrap() {
            "input" if is_on || !is_box => {
                let value = value.unwrap_or_else(|| if is_box { "on" } else { "" }.to_owned());
                let is_hidden = attribute("type").as_deref() == Some("hidden");
                let line_break = if is_hidden { "\r\n" } else { "" };
                fields.push((name, value.replace('\n', line_break)));
            }
            "textarea" => fields.push((name, unescaped(text).replace('\n', "\r\n"))),
            "select" => {
                fields.push((name, String::new()));
                is_first_option = true;
            }
            "option" if std::mem::take(&mut is_first_option) || (is_on && value.is_some()) => {
                fields.last_mut().unwrap().1 = value.unwrap_or_else(|| unescaped(text));
            }
            _ => {}
        }
    }
    fields
}

/// The YAML after the user changes some controls. Names are without the common prefix.
fn edit(body: &str, subject: &Subject, changes: &[(&str, &str)]) -> Result<String, String> {
    let text = format!("{HEAD}{body}\n");
    let html = html(&text, "j", subject);
    let mut fields = submitted(&html);
    for (name, value) in changes {
        let name = format!("f.{name}");
        let is_button = html.contains(&format!("name=\"{name}\" value=\"{value}\""));
        assert!(
            is_button || fields.iter().any(|it| it.0 == name),
            "{name}={value}: {fields:?}"
        );
        fields.retain(|it| it.0 != name);
        fields.push((name, (*value).to_owned()));
    }
    let new = apply(&text, "j", subject, &Sent::of(fields));
    Ok(new.map_err(|it| it.text().to_owned())?[HEAD.len()..]
        .trim_end()
        .to_owned())
}

fn edit_step(step: &str, changes: &[(&str, &str)]) -> Result<String, String> {
    const BEFORE: &str = "steps:\n  s: ";
    let new = edit(
        &format!("{BEFORE}{step}"),
        &Subject::Step("s".to_owned()),
        changes,
    )?;
    Ok(new[BEFORE.len()..].to_owned())
}

#[track_caller]
fn assert_step(old: &str, changes: &[(&str, &str)], new: &str) {
    assert_eq!(edit_step(old, changes).as_deref(), Ok(new));
}

#[track_caller]
fn assert_trigger(old: &str, changes: &[(&str, &str)], new: &str) {
    let edited = edit(&format!("entry: [{old}]"), &Subject::Trigger, changes);
    assert_eq!(edited, Ok(format!("entry: [{new}]")));
}

fn assert_all_panels_unchanged(text: &str) -> usize {
    let mut n_panels = 0;
    for Document { kind, id, value } in journey_edit::documents(text).unwrap() {
        let steps = value.get("steps").map_or(&[][..], Value::entries).iter();
        let steps = steps.map(|(id, _)| Subject::Step(id.clone()));
        let subjects = steps.chain([Subject::Trigger, Subject::Settings]);
        for subject in subjects.filter(|_| kind == "journey") {
            for fields in [submitted(&html(text, &id, &subject)), Vec::new()] {
                let new = apply(text, &id, &subject, &Sent::of(fields));
                let new = new.unwrap_or_else(|fault| panic!("{id} {subject:?}: {fault:?}"));
                assert_eq!(new, text, "{id} {subject:?}");
            }
            n_panels += 1;
        }
    }
    n_panels
}

#[test]
fn an_unchanged_panel_changes_no_byte() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let directories = [
        "cluster/journeys",
        "cluster/stories/bank_customer",
        "cluster/stories/energy_supplier",
        "crates/journey-model/src/document/json_schema",
    ];
    let files = directories
        .iter()
        .flat_map(|it| root.join(it).read_dir().unwrap());
    let files = files.map(|it| it.unwrap().path());
    let files = files.filter(|it| it.extension().is_some_and(|it| it == "yaml"));
    let texts = files.map(|it| std::fs::read_to_string(it).unwrap());
    let n_panels: usize = texts.map(|it| assert_all_panels_unchanged(&it)).sum();
    assert!(n_panels > 100, "{n_panels}");
}

#[test]
fn unusual_and_invalid_values_are_left_as_they_are() {
    let text = r#"
journey: j
title: "two\nlines"
zone: Etc/GMT+3
entry: [{ schedule: "2037-05-01T09:00" }, { schedule: "05 9 * * mon-fri" }, { schedule: "@daily" }, 7]
policy: { holdout: 0.05, priority: [1] }
steps:
  a: { delay: { for: 1500ms, window: { hours: "9:00-24:00", days: [someday] } }, timeout: 3 }
  b: { delay: 5 parsecs, only_if: "a ==\n  b\n" }
  c: { update: { traits.a: [1], b: "'x' + 'y'", vars.c: 1e3 } }
  d: { split: [{ else: end }], wait: 1 }
  e:
  f: { message: { channels: email, await: granted, keep: false } }
"#;
    assert_eq!(assert_all_panels_unchanged(text), 8);
    let settings = html(text, "j", &Subject::Settings);
    assert!(
        settings.contains("<dt>policy.holdout</dt><dd><code>0.05</code>"),
        "{settings}"
    );
}

#[test]
fn a_wait_changes_its_form_only_when_needed() {
    let two_hours = [("delay.for", "2"), ("delay.for.unit", "h")];
    assert_step("{ delay: 1d } # why", &two_hours, "{ delay: 2h } # why");
    let window = r#"{ delay: { for: 1d, window: { days: [mon-fri], hours: "09:00-18:00" } } }"#;
    assert_step("{ delay: 1d }", &[("delay.has_window", "on")], window);
    assert_step(
        window,
        &[("delay.window.to", "17:30")],
        &window.replace("18:00", "17:30"),
    );
    assert_step(
        window,
        &[("delay.window.tue", "")],
        &window.replace("mon-fri", "mon, wed, thu, fri"),
    );
    assert_step(
        window,
        &[("delay.type", "until_local")],
        r#"{ delay: { until_local: "09:00" } }"#,
    );
    assert!(
        edit_step(window, &[("delay.for", "")])
            .unwrap_err()
            .starts_with("Wait for:")
    );
}

#[test]
fn fallbacks_start_at_the_next_step() {
    let old = "{ message: { content: c, channels: [email] }, next: n }";
    let changes = [
        ("message.channels.1", "sms"),
        ("timeout.after", "2"),
        ("refused", "on"),
        ("title", "no"),
    ];
    let new = "{ message: { content: c, channels: [email, sms] }, title: \"no\", \
               timeout: { after: 2d, next: \"n\" }, refused: \"n\", next: n }";
    assert_step(old, &changes, new);
    assert_step(new, &changes.map(|(name, _)| (name, "")), old);
}

#[test]
fn rows_are_added_moved_and_removed() {
    let split = "{ split: [{ when: a, next: x }, { when: b }, { else: z }] }";
    assert_step(
        split,
        &[("action", "up f.split.1")],
        "{ split: [{ when: b }, { when: a, next: x }, { else: z }] }",
    );
    assert_step(
        split,
        &[("action", "remove f.split.0")],
        "{ split: [{ when: b }, { else: z }] }",
    );
    assert_step(
        split,
        &[("action", "add f.split")],
        &split.replace("{ else", "{ when: \"\" }, { else"),
    );
    let wait = "{ wait_until: [{ event: e, since: entry, next: x }] }";
    assert_step(
        wait,
        &[("wait_until.0.type", "after")],
        "{ wait_until: [{ after: 3d, next: x }] }",
    );
    let arms = "{ experiment: { arms: { a: { weight: 1 }, variant: { weight: 2 } } } }";
    let changes = [
        ("experiment.arms.0.name", "Short"),
        ("action", "add f.experiment.arms"),
    ];
    let new = "{ experiment: { arms: { short: { weight: 1 }, variant: { weight: 2 }, variant_2: { weight: 50 } } } }";
    assert_step(arms, &changes, new);
    assert!(
        edit_step(arms, &[("experiment.arms.0.name", "variant")])
            .unwrap_err()
            .contains("twice")
    );
    let new = "{ parallel: { branches: [a, wait] } }\n  wait: { delay: 1d, next: join }";
    assert_step(
        "{ parallel: { branches: [a] } }",
        &[("action", "branch")],
        new,
    );
    let new = "{ decide: { arms: [a, wait] }, next: b }\n  wait: { delay: 1d, next: b }";
    assert_step(
        "{ decide: { arms: [a] }, next: b }",
        &[("action", "branch")],
        new,
    );
}

#[test]
fn a_typed_value_keeps_its_type() {
    let old = "{ update: { traits.a: \"'x'\" } }";
    for (kind, typed, written) in [
        ("text", "007", "\"'007'\""),
        ("text", "it's", r#""\"it's\"""#),
        ("number", "2.5", "2.5"),
        ("expression", "a + 1", "\"a + 1\""),
        ("null", "x", "null"),
    ] {
        let changes = [("update.0.type", kind), ("update.0.value", typed)];
        assert_step(
            old,
            &changes,
            &format!("{{ update: {{ traits.a: {written} }} }}"),
        );
    }
    assert_step(
        old,
        &[("update.0.place", "lifecycle")],
        "{ update: { lifecycle: \"'x'\" } }",
    );
    assert!(
        edit_step(
            old,
            &[("update.0.type", "number"), ("update.0.value", "NaN")]
        )
        .is_err()
    );
}

#[test]
fn triggers_need_no_expression() {
    let first = edit(
        "entry: []",
        &Subject::Trigger,
        &[("entry.0.event", " Signed Up ")],
    );
    assert_eq!(
        first.as_deref(),
        Ok("entry:
  - event: Signed Up")
    );
    assert_trigger(
        "{ event: e }",
        &[("entry.0.type", "schedule")],
        r#"{ schedule: "0 9 * * mon" }"#,
    );
    let changes = [
        ("entry.0.fri", "on"),
        ("entry.0.time", "18:05"),
        ("entry.0.zone", "customer"),
    ];
    let new = r#"{ schedule: "5 18 * * mon,fri", zone: customer }"#;
    assert_trigger(r#"{ schedule: "0 9 * * mon" }"#, &changes, new);
    let once = [("entry.0.schedule", "2037-05-01T09:00")];
    assert_trigger(
        r#"{ schedule: "" }"#,
        &once,
        r#"{ schedule: "2037-05-01 09:00" }"#,
    );
    let segment =
        r#"{ event: segment_entered, where: 'event.properties.?segment.orValue("") == "a"' }"#;
    assert_trigger(
        segment,
        &[("entry.0.segment", "vip")],
        &segment.replace("\"a\"", "\"vip\""),
    );
}

#[test]
fn new_settings_go_above_the_steps() {
    let changes = [
        ("title", "Hi: you"),
        ("policy.priority", "70"),
        ("action", "add f.goals"),
    ];
    let new = "title: \"Hi: you\"\npolicy: { priority: 70 }\ngoals:\n  - id: converted\n    event: \"\"\n\
               steps: { s: { delay: 1d } }";
    assert_eq!(
        edit("steps: { s: { delay: 1d } }", &Subject::Settings, &changes).as_deref(),
        Ok(new)
    );
}

#[test]
fn a_call_becomes_an_http_request_with_a_json_body() {
    let parsed = |step: &str| {
        let text = format!("{HEAD}steps:\n  s: {step}\n");
        journey_edit::document(&text, "journey", "j").unwrap().value
    };
    let old = "{ call: { webhook: crm, input: { a: 1 } } }";
    let new = edit_step(old, &[("call.type", "http")]).unwrap();
    let expected = "{ call: { http: crm, request: { path: / } } }";
    assert_eq!(parsed(&new), parsed(expected));
    let changes = [
        ("call.request.method", "PUT"),
        ("call.request.json.0.value", "6"),
        ("call.request.json.1.value", "{{ customer.id }}"),
    ];
    let old = "{ call: { http: crm, request: { json: { n: 5, id: x, deep: [a] } } } }";
    let new = edit_step(old, &changes).unwrap();
    let json = "{ n: 6, id: '{{ customer.id }}', deep: [a] }";
    let expected = format!("{{ call: {{ http: crm, request: {{ json: {json}, method: PUT }} }} }}");
    assert_eq!(parsed(&new), parsed(&expected));
}
