//! Tests that the built-in scenarios parse, and that all problems of an invalid one are reported.

use super::{PhaseKind, load, names, parse};

#[test]
fn every_embedded_scenario_can_be_read() {
    for name in names() {
        let scenario = load(name).unwrap_or_else(|error| panic!("{error}"));
        assert!(!scenario.about.is_empty(), "{name}");
    }
}

#[test]
fn everything_wrong_is_reported_at_once() {
    let text = r#"
        sums = ["a b = c"]
        [customers]
        cuont = 3
        [traffic]
        form = "pigeon"
        batch = 5000
        events = [{ name = "x", weight = 0, properties = { p = "{nobody}" } }]
        [[phases]]
        name = "one"
        kind = "open"
        [[phases]]
        kind = "start"
    "#;
    let error = parse("wrong", text).unwrap_err().to_string();
    let expected = "\
scenario wrong has 10 problem(s):
  about: is missing
  sums: `a b = c`: `+` or `-` is missing before `b`
  customers.cuont: is not a known key; did you mean `count`?
  traffic.form: `pigeon` is not one of `stream`, `calls`, `http`
  traffic.events[0].weight: must be a whole number from 1 to 1000000, not 0
  traffic.events[0].properties: `p` must be text, a number, true or false, `{sent}`, `{number}` or `{due}`
  traffic.batch: must be a whole number from 1 to 1000, not 5000
  phases[0]: an open phase needs exactly one of `rate` and `of-maximum`
  phases[1].name: is missing
  phases[1]: a start phase needs [customers.start], the event sent";
    assert_eq!(error, expected);
}

#[test]
fn a_share_of_the_maximum_needs_a_maximum() {
    let text = r#"
        about = "x"
        traffic.events = [{ name = "x" }]
        [[phases]]
        name = "one"
        kind = "open"
        of-maximum = 0.5
    "#;
    let error = parse("wrong", text).unwrap_err().to_string();
    assert!(
        error.contains("needs a measured closed phase before it"),
        "{error}"
    );
}

#[test]
fn flags_change_what_they_name() {
    let mut scenario = load("advance").unwrap();
    let changes = crate::arguments::Changes {
        seconds: Some(3),
        customers: Some(50),
        ..Default::default()
    };
    changes.apply(&mut scenario).unwrap();
    assert_eq!(
        (scenario.customers.count, scenario.customers.sample),
        (50, 50)
    );
    let seconds: Vec<u64> = scenario
        .phases
        .iter()
        .map(|phase| {
            if let PhaseKind::Open { seconds, .. } = &phase.kind {
                u64::from(*seconds)
            } else if phase.is_measured {
                crate::progress::planned_seconds(&scenario)
            } else {
                0
            }
        })
        .collect();
    assert_eq!(seconds, [8, 0, 8, 3]);
}

#[test]
fn the_http_scenario_differs_from_advance_only_in_its_transport() {
    let [advance, http] = ["advance", "http"].map(|name| load(name).unwrap());
    let mut expected = super::Scenario {
        name: http.name.clone(),
        about: http.about.clone(),
        peer_work: None,
        ..advance
    };
    expected.traffic.form = super::Transport::Http;
    assert_eq!(format!("{http:#?}"), format!("{expected:#?}"));
}

#[test]
fn http_traffic_cannot_have_duplicates() {
    let text = super::text_of("http").unwrap();
    let error = parse("wrong", &text.replace("batch = 256", "duplicates = 0.1")).unwrap_err();
    assert!(
        error.to_string().contains("has no result for each event"),
        "{error}"
    );
}
