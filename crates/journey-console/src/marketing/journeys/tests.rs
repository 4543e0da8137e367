//! Parts of the journeys' pages, from sample API responses.

use std::collections::BTreeMap;

use journey_client::wire;
use maud::ToHtml as _;

use super::health::{Condition, Health};
use super::step::{StepPath, listed, retried, retry_form};
use super::{comparison, control, counts, experiments, journey, list, marks};
use crate::widgets::graph::{Diagram, Subjects};

const EVIL: &str = "<script>alert(1)</script>";

fn journey_of(id: &str, entered: u64) -> wire::Journey {
    wire::Journey {
        id: id.to_owned(),
        title: format!("Title of {id}"),
        owner: "care".to_owned(),
        entered,
        ..Default::default()
    }
}

fn skip_reason(place: &str, name: &str, code: &str, today: u64) -> wire::ObstacleCount {
    wire::ObstacleCount {
        place: place.to_owned(),
        name: name.to_owned(),
        code: code.to_owned(),
        text: format!("it was {code}"),
        count: 7,
        today,
        ..Default::default()
    }
}

#[test]
fn journeys_are_ordered_by_health_and_then_by_entries() {
    let ids = [
        ("large", 900),
        ("small", 5),
        ("stuck", 3),
        ("unused", 0),
        ("shut", 0),
        ("failing", 40),
    ];
    let journeys = ids.map(|(id, entered)| journey_of(id, entered));
    let skip_reasons = BTreeMap::from([
        (
            "stuck".to_owned(),
            vec![skip_reason("step", "call", "parked", 0)],
        ),
        (
            "failing".to_owned(),
            vec![skip_reason("step", "tell", "message_lost", 2)],
        ),
        (
            "small".to_owned(),
            vec![skip_reason("step", "tell", "step_failed", 0)],
        ),
        (
            "shut".to_owned(),
            vec![skip_reason("event", "bought", "condition_false", 7)],
        ),
    ]);
    let rows = list::in_order(journeys.to_vec(), "", &skip_reasons);
    let order: Vec<&str> = rows.iter().map(|row| &*row.journey.id).collect();
    assert_eq!(
        order,
        ["stuck", "failing", "shut", "large", "small", "unused"]
    );
}

#[test]
fn a_filter_finds_titles_ids_and_owners_in_any_case() {
    let journeys = vec![journey_of("a", 1), journey_of("b", 1)];
    let found = |find: &str| list::in_order(journeys.clone(), find, &BTreeMap::new()).len();
    assert_eq!(
        [found("OF A"), found("b"), found("Care"), found("zz")],
        [1, 1, 2, 0]
    );
}

#[test]
fn health_has_a_reason() {
    let skips = [skip_reason("step", "tell", "message_lost", 2)];
    let health = Health::of(10, 0, &skips, |_| 10);
    assert_eq!(health.condition, Condition::Failing);
    assert_eq!(health.reason, "2 today at tell: it was message_lost");
    assert_eq!(Health::of(10, 0, &[], |_| 10).condition, Condition::Healthy);
}

#[test]
fn titles_stay_text() {
    let mut journey = journey_of("a", 1);
    journey.title = EVIL.to_owned();
    journey.owner = EVIL.to_owned();
    let rows = list::in_order(vec![journey], "", &BTreeMap::new());
    let table = list::table(&rows).to_html().into_string();
    assert!(
        table.contains("&lt;script&gt;") && !table.contains("<script"),
        "{table}"
    );
}

/// `a` leads to `b` or `c`, and `b` to `c` as well.
fn graph() -> Diagram {
    let text = "journey: j\nsteps:\n  a: { split: [ { when: x, next: b }, { else: c } ] }\n  \
                b: { delay: 1d, next: c }\n  c: { delay: 1d }\n";
    let journey = journey_edit::document(text, "journey", "j").unwrap();
    Diagram::of(&journey.value, &Subjects::default())
}

#[test]
fn branches_have_shares_only_for_the_counts_of_one_version() {
    let step = |(id, entered, left): (&str, u64, u64)| {
        let now = entered - left;
        (id.to_owned(), wire::StepCounts { entered, left, now })
    };
    let counts = wire::JourneyCounts {
        entered: 10,
        active: 10,
        steps: [("a", 10, 10), ("b", 4, 0), ("c", 6, 0)].map(step).into(),
        ..Default::default()
    };
    let edges = marks::marks("j", &graph(), &counts, true).edges;
    let shares: Vec<&str> = edges.iter().map(|edge| &*edge.share).collect();
    assert_eq!(shares, ["", "40 %", "60 %", "", ""]);
    assert_eq!(marks::marks("j", &graph(), &counts, false).edges, []);
}

#[test]
fn a_step_is_marked_while_customers_are_parked_there() {
    let mut counts = wire::JourneyCounts {
        parked: 1,
        obstacles: vec![skip_reason("step", "b", "parked", 0)],
        ..Default::default()
    };
    let trouble = |counts: &wire::JourneyCounts| {
        marks::marks("j", &graph(), counts, true).steps["b"]
            .trouble
            .clone()
            .map(|trouble| trouble.text)
    };
    assert_eq!(trouble(&counts), None, "nobody is there");
    let here = wire::StepCounts {
        now: 1,
        ..Default::default()
    };
    counts.steps.insert("b".to_owned(), here);
    assert_eq!(trouble(&counts).as_deref(), Some("Customers parked"));
}

#[test]
fn customers_at_removed_steps_are_listed() {
    let here = wire::StepCounts {
        now: 2,
        ..Default::default()
    };
    let steps = [("b".to_owned(), here), ("gone".to_owned(), here)];
    let counts = wire::JourneyCounts {
        steps: BTreeMap::from(steps),
        ..Default::default()
    };
    let html = journey::at_other_steps("j", &graph(), &counts).into_string();
    assert!(
        html.contains("2 instances at <a href=\"/console/journeys/j/steps/gone\""),
        "{html}"
    );
    assert!(!html.contains("steps/b"), "{html}");
}

#[test]
fn a_comparison_is_offered_only_with_several_versions() {
    let mut welcome = journey_of("welcome", 1);
    (welcome.version, welcome.versions) = (2, vec![2]);
    let alone = journey::versions(&welcome, 0).into_string();
    assert!(!alone.contains("beside"), "{alone}");
    welcome.versions = vec![1, 2];
    let links = journey::versions(&welcome, 0).into_string();
    assert!(links.contains("?version=2&amp;beside=1"), "{links}");
    let head = journey::head(&welcome, &maud::html! {}).into_string();
    assert!(head.contains("Archive · Delete"), "{head}");
}

#[test]
fn a_skip_reason_links_to_its_latest_customer() {
    let skips = wire::ObstacleCount {
        workspace: "default".to_owned(),
        customer_id: "ann/1".to_owned(),
        ..skip_reason("event", "bought", "condition_false", 3)
    };
    let counts = wire::JourneyCounts {
        obstacles: vec![skips],
        ..Default::default()
    };
    let html = counts::details(&counts).into_string();
    assert!(
        html.contains("/console/customers/default/ann%2F1"),
        "{html}"
    );
    assert!(
        html.contains("it was condition_false") && html.contains("3 today"),
        "{html}"
    );
}

#[test]
fn a_comparison_is_drawn_around_zero_and_described() {
    let comparison = wire::ArmComparison {
        arm: "b".to_owned(),
        goal: "bought".to_owned(),
        difference: 2.0,
        low: -1.0,
        high: 4.0,
        text: "b may be as good as a".to_owned(),
        ..Default::default()
    };
    let experiment = wire::ExperimentResults {
        comparisons: vec![comparison],
        ..Default::default()
    };
    let drawn = experiments::section(&[experiment], &super::report::Rates::default()).into_string();
    // Zero is at 120, and 4 at 234.
    assert!(
        drawn.contains(r#"x="91.5" y="10" width="142.5""#),
        "{drawn}"
    );
    assert!(drawn.contains("b may be as good as a"), "{drawn}");
}

#[test]
fn a_difference_shows_changed_lines_with_their_neighbours() {
    let lines: Vec<String> = (0..20).map(|i| format!("line {i}\n")).collect();
    let old = lines.concat();
    let new = old.replace("line 10\n", &format!("{EVIL}\n"));
    let shown = comparison::difference(&old, &new).into_string();
    assert!(
        shown.contains("<del>- line 10\n</del><ins>+ &lt;script&gt;"),
        "{shown}"
    );
    assert!(
        shown.contains("line 7\n") && !shown.contains("line 6\n"),
        "{shown}"
    );
    assert!(
        comparison::difference(&old, &old)
            .into_string()
            .contains("are identical")
    );
}

#[test]
fn only_operations_that_apply_are_offered() {
    let tiles = control::tiles(&wire::Journey::default(), true).into_string();
    assert!(
        tiles.contains("Pause<") && tiles.contains("Launch<"),
        "{tiles}"
    );
    assert!(
        !tiles.contains("Resume") && !tiles.contains("Promote"),
        "{tiles}"
    );
    let of_author = control::tiles(&wire::Journey::default(), false).into_string();
    assert!(of_author.contains("Pause<") && !of_author.contains("Launch"));
}

#[test]
fn the_customers_at_a_step_are_listed_with_their_waits() {
    let at = |step: &str, waits_for: &str| wire::Instance {
        journey: "j".to_owned(),
        step: step.to_owned(),
        waits_for: waits_for.to_owned(),
        ..Default::default()
    };
    let found = wire::ListCustomersResponse {
        customers: vec![wire::Customer {
            workspace: "default".to_owned(),
            customer_id: EVIL.to_owned(),
            inside: vec![at("wait", "event bought"), at("other", "something else")],
            ..Default::default()
        }],
        next_page_token: "1/x".to_owned(),
    };
    let path = StepPath {
        journey: "j".to_owned(),
        step: "wait".to_owned(),
    };
    let shown = listed(&found, &path, "default").into_string();
    assert!(
        shown.contains("event bought") && !shown.contains("something else"),
        "{shown}"
    );
    assert!(
        shown.contains("from=1%2Fx") && !shown.contains("<script"),
        "{shown}"
    );
}

#[test]
fn an_unfinished_scan_for_parked_customers_can_be_continued() {
    let path = StepPath {
        journey: "j".to_owned(),
        step: "wait".to_owned(),
    };
    let mut scan = wire::RetryJourneyResponse {
        next_page_token: "7:".to_owned(),
        ..Default::default()
    };
    let shown = retry_form(&path, "Retry", &scan).into_string();
    assert!(!shown.contains("No customers are parked"), "{shown}");
    assert!(shown.contains("<form"), "{shown}");
    assert_eq!(
        retried(&path, &scan).next,
        "/console/journeys/j/steps/wait/retry?from=7%3A"
    );

    scan.next_page_token.clear();
    assert!(
        !retry_form(&path, "Retry", &scan)
            .into_string()
            .contains("<form")
    );
    assert_eq!(retried(&path, &scan).next, "/console/journeys/j/steps/wait");
}
