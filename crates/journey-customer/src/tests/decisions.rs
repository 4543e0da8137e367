//! Decisions and predictions: what is chosen, what is learned, and what is unlearned.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_model::shape_of;
use journey_types::{JourneyId, Timestamp, draw};

use super::care::times;
use super::script::{World, run};
use crate::insight::{Choice, Learned, Question, Trial, rank};
use crate::kernel::stored_constants::{CLOSED_CASES_MAX, CLOSED_TRIALS_MAX};
use crate::kernel::{Command, RelayBody, RelayMessage, Reply};
use crate::reporting::JourneyCounts;

const HELP: &str = "
journey: help
entry: [ { event: stuck } ]
goals: [ { id: done, event: done, value: 3 } ]
steps:
  choose: { decide: { placement: offer, arms: [video, chat], score: { video: 2, chat: entry.properties.n }, guard: emotion.valence > -0.5, else: call } }
  video: { delay: 9d }
  chat: { delay: 9d }
  call: { delay: 9d }
";

/// From 0 to 1.
fn chance(seed: u64, n: u64) -> f64 {
    (draw([format!("{seed} {n}").as_str()]) % 100_000) as f64 / 1e5
}

fn learned(subject: &JourneyId, counts: &JourneyCounts) -> Learned {
    Learned::of(
        counts
            .learned
            .iter()
            .map(|(key, sums)| (subject.clone(), key.clone(), sums.clone())),
    )
}

/// Customers live one after the other, each with what those before have taught.
fn crowd(yaml: &str, subject: &str, n: u64, mut live: impl FnMut(u64, &mut World)) -> World {
    let (mut last, mut counts, subject) = (
        World::new(yaml),
        JourneyCounts::default(),
        subject.parse().unwrap(),
    );
    for number in 0..n {
        let mut world = last.beside(&format!("c{number}"));
        world.learned = Arc::clone(&last.learned);
        live(number, &mut world);
        world.script("advance 8d");
        world.counts().values().for_each(|it| counts.add(it));
        last.learned = Arc::new(learned(&subject, &counts));
    }
    last
}

fn ask(world: &mut World) -> Choice {
    let question = Question {
        placement: "home".parse().unwrap(),
        context: BTreeMap::new(),
    };
    let Ok(Reply::Decided(choice)) = world.decide(&Command::Decide(question.into())) else {
        panic!("no answer")
    };
    *choice
}

#[test]
fn a_step_goes_by_score_within_its_guard_and_learns_from_the_goal() {
    for (script, way) in [
        ("event stuck n=1", "video"),
        ("event stuck n=5", "chat"),
        ("event stuck", "video"),
        ("event csat score=1\nevent stuck n=5", "call"),
    ] {
        let journal = run(HELP, &format!("{script}\n10:00 event done\nadvance 2d"));
        assert_eq!(
            times(&journal, &format!("choose -> {way}")),
            "01-05 09:00",
            "{journal}"
        );
        assert_eq!(
            times(&journal, &format!("offer learned: {way} had the reward 3")),
            if way == "call" { "" } else { "01-06 09:00" }
        );
    }
}

#[test]
fn a_page_shares_consent_and_caps_with_messages_and_a_plain_question_leaves_no_trace() {
    let mut plain =
        World::new("policy: p\nplacements: { home: { arms: [a, b], score: { b: 1 } } }");
    assert_eq!(
        (ask(&mut plain).arms[0].arm.as_str(), plain.facts.len()),
        ("b", 0)
    );

    let yaml = "policy: p\npurposes: { ads: { default: denied } }\ncaps: { few: { max: 1, per: 1d, then: skip } }\nplacements: { home: { arms: [a], purpose: ads } }\n---\njourney: j\nentry: [ { event: go } ]\nsteps: { s: { message: { content: hi, channels: [push] } } }\n";
    let mut world = World::new(&format!("{yaml}{}", super::together::HI));
    assert!(ask(&mut world).remarks[0].contains("has no consent"));
    world.script("event consent purpose=ads granted=true");
    let (id, n_facts) = (ask(&mut world).id, world.facts.len());
    assert_eq!(
        (&ask(&mut world).id, world.facts.len()),
        (&id, n_facts),
        "a reload is no decision"
    );
    world.script(&format!(
        "event decision_outcome decision_id={id}\nevent go"
    ));
    assert!(
        ask(&mut world).arms.is_empty() && world.journal().contains("cap_reached"),
        "{}",
        world.journal()
    );
}

#[test]
fn an_outcome_accepts_form_values_or_is_reported_as_ignored() {
    let yaml = "policy: p\nplacements: { home: { arms: [a], reward: bought, window: 1h } }";
    for (script, reward, is_harmed, why) in [
        ("event decision_outcome ID", Some(1.0), false, ""),
        ("event decision_outcome ID value=null", Some(1.0), false, ""),
        (
            "event decision_outcome ID value='2.5'",
            Some(2.5),
            false,
            "",
        ),
        ("event decision_outcome ID failed='true'", None, true, ""),
        (
            "event decision_outcome ID failed=yes",
            None,
            false,
            "neither true nor false",
        ),
        (
            "event decision_outcome ID value=lots",
            None,
            false,
            "text is not a number",
        ),
        (
            "event decision_outcome",
            None,
            false,
            "it has no `decision_id`",
        ),
        (
            "event decision_outcome decision_id=x",
            None,
            false,
            "no such decision",
        ),
        (
            "11:00 event decision_outcome ID",
            None,
            false,
            "its window has closed",
        ),
        ("event bought", Some(1.0), false, ""),
        ("history bought", None, false, ""),
    ] {
        let mut world = World::new(yaml);
        let id = format!("decision_id={}", ask(&mut world).id);
        world.script(&format!("{}\nadvance 2h", script.replace("ID", &id)));
        let (trial, journal) = (&world.state.learning.taught[0], world.journal());
        assert_eq!(
            (trial.reward, trial.is_harmed),
            (reward, is_harmed),
            "{journal}"
        );
        let told = journal
            .lines()
            .find(|it| it.contains("decision_outcome_ignored"));
        assert!(
            told.map_or(why.is_empty(), |it| !why.is_empty() && it.contains(why)),
            "{journal}"
        );
    }
}

#[test]
fn who_has_reached_the_goal_before_a_step_is_no_case_of_giving_up_there() {
    let yaml = "
journey: trial
entry: [ { event: began } ]
goals: [ { id: paid, event: paid } ]
steps:
  rest: { delay: 1h, next: look }
  look: { only_if: prediction.goal < 0.1, delay: 1h }
";
    for (script, forecasts) in [
        ("event paid", &["rest"][..]),
        ("event seen", &["rest", "look"]),
    ] {
        let mut world = World::new(yaml);
        world.script(&format!("event began\n{script}\nadvance 9d"));
        let taught = world.state.learning.taught.iter();
        assert_eq!(
            taught.map(|it| it.arm.as_str()).collect::<Vec<_>>(),
            forecasts
        );
    }
}

#[test]
fn an_erasure_unlearns_to_the_last_bit() {
    let mut world = World::new(&HELP.replace(
        "guard:",
        "explore: 7%, features: { n: entry.properties.n / 7.0 }, guard:",
    ));
    world.script("event stuck n=0.1\nevent done\nadvance 10d\nevent stuck n=1.3\nadvance 2d");
    let is_blank = |world: &World| {
        world
            .counts()
            .values()
            .flat_map(|it| it.learned.values())
            .flat_map(|it| &it.terms)
            .all(|it| *it == 0)
    };
    assert!(!is_blank(&world));
    world.command(&RelayMessage::request(&world.state.key.customer, RelayBody::Erase).into());
    assert!(is_blank(&world));
}

#[test]
fn decisions_and_cases_of_bad_outcomes_do_not_evict_each_other_before_an_erasure() {
    let yaml = "
policy: p
placements: { home: { arms: [a], reward: bought, window: 1h } }
bad_outcomes: { lost: { event: end, within: 1h } }
";
    let close_decision: fn(&mut World) = |world| {
        ask(world);
        world.script("advance 2h");
    };
    let close_case: fn(&mut World) = |world| world.script("event seen\nadvance 2h");
    let is_in_model = |world: &World, subject: &JourneyId| {
        let counts = world.counts();
        let of_subject = counts.iter().filter(|(key, _)| key.0 == *subject);
        let sums = of_subject.flat_map(|(_, it)| it.learned.values());
        sums.flat_map(|it| &it.terms).any(|it| *it != 0)
    };
    for (close_rare, close_frequent, n_max) in [
        (close_decision, close_case, CLOSED_CASES_MAX),
        (close_case, close_decision, CLOSED_TRIALS_MAX),
    ] {
        let mut world = World::new(yaml);
        close_rare(&mut world);
        let rare = world.state.learning.taught[0].subject.clone();
        for _ in 0..=n_max {
            close_frequent(&mut world);
        }
        assert_eq!(world.state.learning.taught.len(), 1 + n_max, "{rare}");
        assert!(is_in_model(&world, &rare), "{rare}");
        world.command(&RelayMessage::request(&world.state.key.customer, RelayBody::Erase).into());
        assert!(!is_in_model(&world, &rare), "{rare}");
    }
}

#[test]
fn an_arm_that_upsets_people_retires_though_it_earns_most() {
    let mut next = crowd(
        "policy: p\ndetectors: {}\nplacements: { home: { arms: [kind, pushy], learn: thompson, explore: 50%, reward: bought } }",
        "home",
        250,
        |_, world| {
            if ask(world).arms[0].arm == "pushy" {
                world.script("event bought\nevent csat score=1");
            }
        },
    );
    let choice = ask(&mut next);
    assert!(
        choice.arms.len() == 1 && choice.remarks[0].starts_with("not pushy: it is retired"),
        "{choice:?}"
    );
}

#[test]
fn a_journey_branches_on_a_prediction_once_it_is_sure_and_predictions_come_true() {
    let yaml = "
journey: trial
entry: [ { event: began } ]
goals: [ { id: paid, event: paid } ]
predict: { features: { keen: entry.properties.keen } }
steps:
  look: { split: [ { when: prediction.give_up_low > 0.6, next: help }, { else: rest } ] }
  help: { delay: 9d }
  rest: { delay: 9d }
";
    let last = crowd(yaml, "trial", 600, |n, world| {
        let is_keen = n % 2 == 0;
        world.script(&format!("event began keen={is_keen}"));
        assert!(
            (30..200).contains(&n)
                || world.journal().contains("look -> help") == (n >= 200 && !is_keen),
            "{n}"
        );
        if chance(0, n) < if is_keen { 0.75 } else { 0.15 } {
            world.script("event paid");
        }
    });
    let plan = last.catalog.newest_plan(&"trial".parse().unwrap()).unwrap();
    let rows = last.learned.calibration(plan, None);
    let rows: Vec<_> = rows.iter().filter(|it| it.fate == "goal").collect();
    let cases: f64 = rows.iter().map(|it| it.cases).sum();
    assert!(
        cases > 400.0 && rows.iter().all(|it| it.interval.is_some()),
        "{rows:?}"
    );
    let errors = rows
        .iter()
        .map(|it| (it.predicted - it.observed).abs() * it.cases);
    let off = errors.sum::<f64>() / cases;
    assert!(off > 0.0 && off < 0.08, "{off}");
}

/// Two kinds of customers with another best arm each; outcomes come in after every 50 decisions.
#[test]
fn learners_have_less_than_a_fifth_of_the_regret_of_an_even_split() {
    const RATES: [[f64; 3]; 2] = [[0.1, 0.15, 0.3], [0.3, 0.15, 0.1]];
    const DECISIONS: u64 = 4_000;
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    for learn in ["thompson", "linucb"] {
        let world = World::new(&format!(
            "policy: p\nplacements: {{ home: {{ arms: ['0', '1', '2'], learn: {learn} }} }}"
        ));
        let (point, workspace) = (
            world.catalog.decision_points().next().unwrap(),
            &world.state.key.workspace,
        );
        let mut lost = 0.0;
        for seed in 0..30 {
            let (mut counts, mut known) = (JourneyCounts::default(), Learned::default());
            for n in 0..DECISIONS {
                let (rates, features) = (RATES[usize::from(n % 2 == 1)], vec![(n % 2) as f64]);
                let offered = point
                    .arms
                    .iter()
                    .zip(known.standings(workspace, point))
                    .map(|(arm, it)| (arm.as_str(), 0.0, it));
                let chosen =
                    rank(point, offered.collect(), &features, seed * DECISIONS + n).remove(0);
                let rate = rates[chosen.arm.parse::<usize>().unwrap()];
                lost += 0.3 - rate;
                let trial = Trial {
                    id: String::new(),
                    subject: point.placement.clone(),
                    arm: chosen.arm,
                    shape: shape_of(&point.features, point.window),
                    features,
                    propensity: chosen.propensity,
                    foreseen: Vec::new(),
                    signals: Vec::new(),
                    inputs: BTreeMap::new(),
                    instance: None,
                    rewarded_by: None,
                    closes_at: Timestamp::EPOCH,
                    reward: (chance(seed, n) < rate).then_some(1.0),
                    is_harmed: false,
                };
                trial.count(&mut counts.learned, workspace, 1);
                if n % 50 == 49 {
                    known = learned(&point.placement, &counts);
                }
            }
        }
        let share = lost / (30.0 * DECISIONS as f64 * 0.35 / 3.0);
        eprintln!("{learn} loses {share:.3} of what an even split loses");
        assert!(share < 0.2);
    }
}
