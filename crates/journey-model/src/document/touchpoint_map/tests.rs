//! Checks of touchpoint maps and of `participants`, and the steps that measure a touchpoint.

use journey_types::CatalogRevision;

use super::Mood;
use crate::{Catalog, CheckReport, DocumentKind, Source, check};

const JOURNEY: &str = "
journey: signup
entry: [ { event: started } ]
steps:
  pick: { split: [ { when: 'has(customer.traits.vip)', next: long }, { else: short } ] }
  long: { delay: 2h, next: wait }
  short: { delay: 1h, next: wait }
  wait: { wait_until: [ { event: done, next: both }, { event: stuck, next: help }, { after: 1d } ] }
  help: { task: { queue: care }, next: wait }
  both: { parallel: { branches: [sign, pack] } }
  sign: { wait_until: [ { event: signed, next: join }, { after: 1d, next: join } ] }
  pack: { task: { queue: store }, next: join }
---
segment: newcomers
when: has(customer.traits.plan)
";

fn map(steps: &str) -> String {
    format!(
        "touchpoint_map: first_week
persona: {{ name: Nora, segment: newcomers }}
stages:
  - title: Start
    touchpoints: [ {{ title: Form, expect: neutral, link: {{ journey: signup, steps: [{steps}] }} }} ]
"
    )
}

fn checked(texts: &[&str], published: &Catalog) -> CheckReport {
    check(&[Source::new("test", texts.join("---\n"))], published)
}

fn catalog(texts: &[&str]) -> Catalog {
    let report = checked(texts, &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter().map(|it| it.published(1));
    Catalog::build(CatalogRevision::default(), &Vec::from_iter(documents)).unwrap()
}

fn messages(report: &CheckReport) -> Vec<&str> {
    let diagnostics = report.diagnostics.iter();
    diagnostics.map(|it| it.message.as_str()).collect()
}

#[test]
fn a_broken_link_is_an_error() {
    let published = catalog(&[JOURNEY]);
    let good = checked(&[&map("wait")], &published);
    assert_eq!(messages(&good), [""; 0]);
    for (from, to, message) in [
        ("wait", "waitt", "journey `signup` has no step `waitt`"),
        ("signup", "signupp", "there is no journey `signupp`"),
        ("newcomers", "newcomer", "there is no segment `newcomer`"),
    ] {
        let report = checked(&[&map("wait").replace(from, to)], &published);
        assert_eq!(messages(&report), [message]);
        assert!(!report.is_publishable());
        assert!(report.render().contains(&format!("did you mean `{from}`?")));
    }
}

#[test]
fn an_edit_that_removes_a_linked_step_gets_a_warning_unless_the_map_changes_too() {
    let published = catalog(&[JOURNEY, &map("help")]);
    let edited = JOURNEY.replace("help", "assist");
    let alone = checked(&[&edited], &published);
    let warning =
        "touchpoint map `first_week` links to the step `help`, which this version does not have";
    assert!(messages(&alone).contains(&warning), "{}", alone.render());
    assert!(alone.is_publishable());
    let together = checked(&[&edited, &map("assist")], &published);
    assert!(together.is_publishable() && !messages(&together).contains(&warning));
    assert!(!checked(&[&edited, &map("help")], &published).is_publishable());
    for (kind, id) in [
        (DocumentKind::Journey, "signup"),
        (DocumentKind::Segment, "newcomers"),
    ] {
        let referrer = published.referrers(kind, id)[0].to_string();
        assert_eq!(referrer, "touchpoint_map `first_week`");
    }
}

#[test]
fn reach_counts_no_customer_twice_and_only_a_timer_is_a_drop_off() {
    let measured = |steps: &str| {
        let catalog = catalog(&[JOURNEY, &map(steps)]);
        let link = catalog.touchpoint_maps["first_week"].links().next();
        let link = link.unwrap();
        let plan = catalog.newest_plan(&link.journey).unwrap();
        let linked = link.resolve(plan).unwrap();
        let first = linked.first_steps().into_iter().map(ToString::to_string);
        let steps = link.steps.iter();
        let reasons = ["", "timeout", "branch_1", "branch_2", "branch_3"];
        let moves = steps.flat_map(|step| reasons.map(|reason| (step, reason)));
        let timeouts = moves.filter(|(step, reason)| plan.is_drop_off_move(step.as_str(), reason));
        let timeouts = timeouts.map(|(step, reason)| format!("{step}:{reason}"));
        [Vec::from_iter(first), Vec::from_iter(timeouts)].map(|it| it.join(" "))
    };
    assert_eq!(measured("wait, long, short, long")[0], "long short");
    assert_eq!(measured("help, wait")[0], "help");
    assert_eq!(measured("wait"), ["wait", "wait:timeout wait:branch_3"]);
    assert_eq!(measured("sign"), ["sign", ""]);
}

#[test]
fn a_valence_has_the_nearest_word() {
    let words = [-1.0, -0.2, 0.14, 0.16, 0.9].map(|it| Mood::of_valence(it).word());
    let expected = "very_negative negative neutral positive very_positive";
    assert_eq!(words.join(" "), expected);
}

#[test]
fn customer_and_employee_journeys_for_the_same_people_get_a_warning() {
    let journey = |id: &str, keys: &str| {
        format!("journey: {id}\n{keys}\nentry: [{{ event: e }}]\nsteps: {{ a: {{ delay: 1d }} }}\n")
    };
    let hire = journey("hire", "workspace: staff\nparticipants: employees");
    let published = catalog(&[&hire]);
    let everybody = checked(&[&journey("offer", "")], &published);
    let warning = "this journey applies to the same people as the employee journey `hire`";
    assert_eq!(messages(&everybody), [warning]);
    let apart = checked(&[&journey("offer", "workspace: shop"), &hire], &published);
    assert_eq!(messages(&apart), [""; 0]);
    let for_customers = checked(&[&journey("hire", "workspace: staff")], &published);
    assert_ne!(for_customers.documents[0].hash, apart.documents[1].hash);
}
