//! Golden tests of `check`: invalid files with their diagnostics, and valid files with their
//! hashes.

use super::{CheckReport, CheckedDocument, Surroundings, check, check_within};
use crate::catalog::{Catalog, PublishedDocument};
use crate::diagnostic::Source;
use crate::document::kind::DocumentKind;

mod budget;
mod defaults;
mod good;

fn check_text(text: &str) -> CheckReport {
    check(&[Source::new("a.yaml", text)], &Catalog::default())
}

/// One case of a golden table: a name, YAML, and the expected output of `check`.
struct Case<'t> {
    name: &'t str,
    yaml: &'t str,
    expected: &'t str,
}

const CASE: &str = "######## ";
const SAYS: &str = "######## says\n";

fn cases(table: &str) -> Vec<Case<'_>> {
    let (_, mut rest) = table.split_once(CASE).unwrap();
    let mut found = Vec::new();
    loop {
        let (name, after) = rest.split_once('\n').unwrap();
        let (yaml, after) = after.split_once(SAYS).unwrap();
        let (expected, next) = match after.split_once(CASE) {
            Some((expected, next)) => (expected, Some(next)),
            None => (after, None),
        };
        found.push(Case {
            name,
            yaml,
            expected: expected.trim(),
        });
        match next {
            Some(next) => rest = next,
            None => return found,
        }
    }
}

/// Compares every case of a table; where one differs, prints the whole table as it should be.
fn compare(table: &str) {
    let (head, _) = table.split_once(CASE).unwrap();
    let mut actual = head.to_owned();
    let mut wrong = Vec::new();
    for case in cases(table) {
        let report = check_text(case.yaml);
        let says = report.render();
        if says.trim() != case.expected {
            wrong.push(case.name);
        }
        actual.push_str(&format!(
            "{CASE}{}\n{}{SAYS}{}\n\n",
            case.name,
            case.yaml,
            says.trim()
        ));
    }
    assert!(
        wrong.is_empty(),
        "these differ: {wrong:?}; the table would be:\n<<<<<<<<\n{actual}>>>>>>>>"
    );
}

#[test]
fn bad_yaml_is_reported_with_its_place_and_a_way_out() {
    compare(include_str!("tests/bad_yaml.golden"));
}

#[test]
fn bad_journeys_are_reported_with_every_problem() {
    compare(include_str!("tests/bad_journeys.golden"));
}

#[test]
fn probable_mistakes_are_reported_with_a_fix() {
    compare(include_str!("tests/doubts.golden"));
}

#[test]
fn every_bad_file_has_an_error_and_publishes_nothing_of_it() {
    for table in [
        include_str!("tests/bad_yaml.golden"),
        include_str!("tests/bad_journeys.golden"),
    ] {
        for case in cases(table) {
            let report = check_text(case.yaml);
            assert!(
                !case.expected.contains("error:") || !report.is_publishable(),
                "{}",
                case.name
            );
        }
    }
}

#[test]
fn two_files_are_checked_together() {
    let journey = "journey: a\npolicy: { purpose: service }\nentry: [{ event: e }]\nsteps: { s: { message: { content: c, channels: [email] } } }\n";
    let content = "content: c\nvariants: [{ channel: email, body: hello }]\n";
    let alone = check(&[Source::new("j.yaml", journey)], &Catalog::default());
    assert!(!alone.is_publishable());
    let sources = [
        Source::new("j.yaml", journey),
        Source::new("c.yaml", content),
    ];
    let together = check(&sources, &Catalog::default());
    assert_eq!(together.render(), "");
    assert_eq!(together.documents.len(), 2);
    // References to published documents are valid too.
    let catalog = publish(&together, |kind| kind == DocumentKind::Content);
    let later = check(&[Source::new("j.yaml", journey)], &catalog);
    assert_eq!(later.render(), "");
}

/// Builds a catalog from the report's documents of the selected kinds, each as version 1.
fn publish(report: &CheckReport, fits: impl Fn(DocumentKind) -> bool) -> Catalog {
    let documents = report
        .documents
        .iter()
        .filter(|document| fits(document.kind));
    let published: Vec<PublishedDocument> = documents.map(as_version_1).collect();
    Catalog::build(journey_types::CatalogRevision::new(1), &published).unwrap()
}

fn as_version_1(document: &CheckedDocument) -> PublishedDocument {
    PublishedDocument {
        kind: document.kind,
        id: document.id.clone(),
        version: 1,
        hash: document.hash.clone(),
        source_name: document.source_name.clone(),
        source: document.source.clone(),
    }
}

#[test]
fn a_content_cannot_lose_a_channel_that_a_published_journey_sends_on() {
    let catalog = publish(&check_text(good::METER), |_| true);
    let content = "content: meter_video\nvariants: [{ channel: email, body: hello }]\n";
    let sources = [Source::new("c.yaml", content)];
    let report = check(&sources, &catalog);
    insta::assert_snapshot!(report.render(), @r"
    error: `meter_reading_help` version 1 sends this content on `push`, `sms`, for which it no longer has a variant
     --> c.yaml:1:10
      |
    1 | content: meter_video
      |          ^^^^^^^^^^^
      = keep the variant, or also publish a version of the journey without the channel
    ");
    // With a journey version that no longer uses the channels, this is only a warning.
    let journey = good::METER.replace("[push, sms, email]", "[email]");
    let (journey, _) = journey.split_once("---").unwrap();
    let sources = [
        Source::new("c.yaml", content),
        Source::new("j.yaml", journey),
    ];
    let report = check(&sources, &catalog);
    assert!(report.is_publishable(), "{}", report.render());
    assert_eq!(report.diagnostics.len(), 1);
}

#[test]
fn a_content_cannot_require_data_that_a_published_journey_lacks() {
    let catalog = publish(
        &check_text(
            "journey: by_call\nentry: [ { api: enroll } ]\nsteps: { s: { message: { content: c, channels: [sms] } } }\n---\n\
             journey: by_both\nentry: [ { api: enroll }, { event: e } ]\nsteps: { s: { message: { content: c, channels: [sms] } } }\n---\n\
             content: c\nvariants: [ { channel: sms, body: hello } ]\n",
        ),
        |_| true,
    );
    let content = "content: c\nvariants: [ { channel: sms, body: '{{ entry.id }}' } ]\n";
    let report = check(&[Source::new("c.yaml", content)], &catalog);
    insta::assert_snapshot!(report.render(), @r"
    error: `by_call` version 1 sends this content, and it reads `entry` on `sms`, but this journey is only entered by enroll calls, which provide `input`
     --> c.yaml:1:10
      |
    1 | content: c
      |          ^
      = wrap that part in `{% if entry is defined %}…{% endif %}`

    warning: `by_both` version 1 sends this content, and it reads `entry` on `sms`, which is missing in instances started by an enroll call: their message would fail
     --> c.yaml:1:10
      |
    1 | content: c
      |          ^
      = wrap that part in `{% if entry is defined %}…{% endif %}`
    ");
    assert!(!report.is_publishable());
    let guarded = content.replace(
        "{{ entry.id }}",
        "{% if entry is defined %}{{ entry.id }}{% endif %}",
    );
    let report = check(&[Source::new("c.yaml", &guarded)], &catalog);
    assert_eq!(report.render(), "");
}

#[test]
fn only_new_aggregates_are_reported() {
    let report = check_text(good::METER);
    assert_eq!(report.new_aggregates, ["count(reading_failed)"]);
    let catalog = publish(&report, |_| true);
    let again = check(&[Source::new("a.yaml", good::METER)], &catalog);
    assert_eq!(again.new_aggregates, [""; 0]);
}

#[test]
fn a_loop_that_only_answers_of_workers_slow_down_is_named() {
    let content = "content: hi\nvariants: [ { channel: email, body: hello } ]\n";
    let message = "message: { content: hi, channels: [email], await: sent }";
    for asks in ["call: { worker: w }", message] {
        let report = check_text(&format!(
            "journey: a\nentry: [ {{ event: e }} ]\nsteps:\n  ask: {{ {asks}, next: on }}\n  \
             on: {{ update: {{ vars.n: 1 }}, next: ask }}\n---\n{content}"
        ));
        assert!(report.is_publishable(), "{}", report.render());
        let expected = "steps `ask`, `on` run in a loop as fast as workers respond";
        assert!(report.render().contains(expected), "{}", report.render());
    }
}

#[test]
fn catalog_names_the_connectors_that_any_version_calls() {
    let calls = |connector: &str, version| {
        let journey = format!(
            "journey: scored\nentry: [ {{ event: e }} ]\nsteps: {{ s: {{ call: {{ webhook: {connector} }} }} }}\n"
        );
        let report = check_text(&journey);
        assert!(report.is_publishable(), "{}", report.render());
        report.documents[0].clone().published(version)
    };
    let silent =
        check_text("journey: quiet\nentry: [ { event: e } ]\nsteps: { s: { delay: 1d } }\n");
    let documents = [
        calls("old", 1),
        calls("new", 2),
        as_version_1(&silent.documents[0]),
    ];
    let catalog = Catalog::build(journey_types::CatalogRevision::new(1), &documents).unwrap();
    let called: Vec<String> = catalog
        .called_connectors()
        .into_iter()
        .map(|(journey, connector)| format!("{journey} calls {connector}"))
        .collect();
    // Instances stay on their versions, so the connectors of older versions count too.
    assert_eq!(called, ["scored calls new", "scored calls old"]);
}

#[test]
fn connectors_are_held_against_the_node_where_it_is_known() {
    let journey = "journey: a\nentry: [{ event: e }]\nsteps: { s: { call: { webhook: crn } } }\n";
    let says = |connectors: Option<&[&str]>| {
        let connectors = connectors.map(|ids| ids.iter().map(|id| id.parse().unwrap()).collect());
        let surroundings = Surroundings {
            connectors,
            ..Surroundings::default()
        };
        let sources = [Source::new("j.yaml", journey)];
        check_within(&sources, &Catalog::default(), &surroundings).render()
    };
    assert_eq!(says(None), "", "an author's machine knows of no node");
    assert_eq!(says(Some(&["crn"])), "");
    let meant = says(Some(&["crm", "erp"]));
    assert!(
        meant.contains("there is no connector `crn`") && meant.contains("did you mean `crm`?"),
        "{meant}"
    );
    let none = says(Some(&[]));
    assert!(none.contains("[connectors]"), "{none}");
}

#[test]
fn impossible_care_conditions_are_reported() {
    let sound = "policy: p
signals: [ { event: rated, value: event.properties.stars / 5.0, weights: { valence: 1 } } ]
detectors: { long_dwell: false }
contagion: [ { struggle_in: reset, slow: [offer], suspend: ['promo/*'] } ]
intents: { leave: { events: { e: 1 } } }
---
journey: offer
entry: [ { event: e } ]
steps: { s: { delay: 1d } }
---
journey: reset
entry: [ { qualify: \"intent.leave > 0.7 && 'rage_clicks' in struggle.reasons && 'offer' in struggle.journeys\" } ]
steps: { s: { delay: 1d } }
";
    assert_eq!(check_text(sound).render(), "");
    for (right, wrong, told) in [
        (
            "intent.leave",
            "intent.leav",
            "error: no policy has `leav` among its `intents`",
        ),
        (
            "'rage_clicks'",
            "'rage_click'",
            "error: there is no detector `rage_click`",
        ),
        ("'offer'", "'ofer'", "error: there is no journey `ofer`"),
        ("0.7", "70", "warning: `intent.leave` is never above 1"),
        (
            "5.0",
            "5",
            "warning: integer division discards the remainder",
        ),
        (
            "[offer]",
            "[ofer]",
            "warning: `slow` refers to `ofer`, which matches no journey other than `reset`",
        ),
        (
            "event: rated",
            "event: '*_rated'",
            "warning: a signal applies to one event",
        ),
        (
            "false",
            "off",
            "error: `true`, `false` or a map of settings is expected",
        ),
    ] {
        let says = check_text(&sound.replace(right, wrong)).render();
        assert!(says.starts_with(told), "{says}");
    }
}

#[test]
fn a_placement_may_reference_its_own_publish_and_gets_aggregates() {
    let report = check_text(
        r#"
policy: pages
placements:
  home:
    arms: [a, b]
    guard: "'vip' in customer.segments && context.wait == 'short' && journeys.active('j') == 0"
    when: { b: "history.count('seen') > 0" }
---
segment: vip
when: has(customer.traits.vip)
---
context: { wait: { type: text, default: short } }
---
journey: j
entry: [ { event: e } ]
steps: { s: { delay: 1h } }
"#,
    );
    assert_eq!(report.render(), "");
    assert_eq!(report.new_aggregates, ["count(seen)"]);
}

#[test]
fn a_quotient_of_integers_is_reported_where_it_meets_a_fraction() {
    for (quotient, is_reported) in [
        ("customer.traits.used / customer.traits.seats", true),
        (
            "history.count('opened') / (history.count('sent') + 1)",
            true,
        ),
        ("event.properties.items / 2", true),
        ("event.properties.total / 2", false),
        ("customer.traits.used / customer.traits.quota", false),
        (
            "double(customer.traits.used) / customer.traits.seats",
            false,
        ),
    ] {
        let report = check_text(&format!(
            "schema: usage\ntraits: {{ used: int, seats: int, quota: double }}\n\
             events: {{ paid: {{ items: int, total: double }} }}\n---\n\
             journey: a\nentry: [ {{ event: paid, where: \"{quotient} >= 0.8\" }} ]\n\
             steps: {{ s: {{ delay: 1d }} }}\n"
        ));
        let text = report.render();
        assert!(report.is_publishable(), "{text}");
        assert_eq!(text.contains("has no fraction"), is_reported, "{quotient}");
    }
}
