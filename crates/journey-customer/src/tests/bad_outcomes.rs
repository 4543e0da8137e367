//! Learning the signals of bad outcomes, on planted data.

use std::sync::Arc;

use journey_model::{Catalog, Source, check};
use journey_types::draw;

use super::care::times;
use super::script::World;
use crate::insight::{Learned, OutcomeReport};
use crate::kernel::{RelayBody, RelayMessage};
use crate::reporting::JourneyCounts;

const CANCELLED: &str =
    "policy: p\nbad_outcomes: { lost: { event: end, within: 1h, ignore: ['*_form'] } }";
const ABANDONED: &str =
    "policy: p\nbad_outcomes: { lost: { after: go, without: end, within: 1h } }";
const HELP: &str = "
---
journey: help
entry: [ { qualify: struggle.risk.lost > 0.6 } ]
steps: { wait: { delay: 1d } }";

/// A number from 0 to 99.
fn percentile(customer: u64, topic: &str) -> u64 {
    draw([customer.to_string().as_str(), topic]) % 100
}

/// One in five customers has the event `real`. Of those, 80% end badly, and 10% of the others. Eight
/// further events and a detector fire at random times, before or after the result.
fn planted_script(customer: u64, is_absence: bool) -> String {
    let has_signal = percentile(customer, "signal") < 20;
    let is_bad = percentile(customer, "result") < if has_signal { 80 } else { 10 };
    let noise = (0..8)
        .map(|n| format!("noise{n}"))
        .chain(["slow status=503".to_owned()]);
    let events = noise.filter(|it| percentile(customer, it) < 30);
    let events = events.chain((is_bad != is_absence).then(|| "end".to_owned()));
    let events = events.map(|it| {
        format!(
            "09:{:02} event {it}\n",
            2 + percentile(customer, &format!("{it} at")) / 2
        )
    });
    let mut lines: Vec<String> = events.collect();
    lines.sort();
    let signal = if has_signal { "09:01 event real\n" } else { "" };
    format!("event go\n{signal}{}advance 2h", lines.concat())
}

/// Runs customers one after another. Each starts with the model of the earlier ones.
fn crowd(yaml: &str, n: u64, script: impl Fn(u64) -> String) -> World {
    let (mut last, mut counts) = (World::new(yaml), JourneyCounts::default());
    let subject = last.catalog.policies.care.bad_outcomes["lost"]
        .subject
        .clone();
    for number in 0..n {
        let mut world = last.beside(&format!("c{number}"));
        world.learned = Arc::clone(&last.learned);
        world.script(&script(number));
        world.counts().values().for_each(|it| counts.add(it));
        let sums = counts.learned.iter();
        last.learned = Arc::new(Learned::of(
            sums.map(|(key, it)| (subject.clone(), key.clone(), it.clone())),
        ));
    }
    last
}

fn report(world: &World) -> OutcomeReport<'_> {
    let rule = &world.catalog.policies.care.bad_outcomes["lost"];
    OutcomeReport::of(&world.learned, &world.state.key.workspace, rule)
}

#[test]
fn the_planted_signal_is_found_and_noise_is_ignored() {
    for (policy, is_absence) in [(CANCELLED, false), (ABANDONED, true)] {
        let mut world = crowd(&format!("{policy}{HELP}"), 400, |it| {
            planted_script(it, is_absence)
        });
        let found = report(&world);
        let predictive = found.signals.iter().filter(|it| it.is_predictive);
        assert_eq!(
            predictive.map(|it| it.name).collect::<Vec<_>>(),
            ["real"],
            "{found:#?}"
        );
        assert!(
            found.all.cases == 400 && found.signals.len() >= 11,
            "{found:#?}"
        );
        // The best possible predictor has a precision of 0.8 and a recall of 0.67.
        let flagged = found.thresholds.iter().find(|it| it.0 >= 0.5).unwrap().1;
        assert!(
            flagged.precision() > 0.7 && flagged.recall(found.all) > 0.5,
            "{found:#?}"
        );
        // The cases before the signal was learned count as misses.
        assert!(
            flagged.cases < found.signals[0].accuracy.cases,
            "{found:#?}"
        );

        world.script("event go\nevent noise1");
        let risk = |world: &World| {
            world
                .state
                .care
                .struggles
                .risk("lost", &world.catalog.policies.care, world.now)
        };
        assert!(
            (0.03..0.35).contains(&risk(&world).unwrap()),
            "{:?}",
            risk(&world)
        );
        assert!(world.state.instances.is_empty());
        world.script("09:05 event real");
        assert_eq!(world.state.instances.len(), 1, "{}", world.journal());
        world.script("event end");
        assert_eq!(risk(&world), None);
    }
}

#[test]
fn an_event_at_or_after_the_outcome_does_not_predict_it() {
    let bad = "event go\nevent exit_form\nevent end error=1\nevent goodbye\nadvance 2h";
    let world = crowd(CANCELLED, 80, |it| {
        if it % 2 == 0 {
            bad
        } else {
            "event go\nadvance 2h"
        }
        .to_owned()
    });
    let found = report(&world);
    assert_eq!((found.all.cases, found.all.bad_cases), (80, 40));
    assert_eq!(
        found
            .signals
            .iter()
            .map(|it| (it.name, it.is_predictive))
            .collect::<Vec<_>>(),
        [("go", false)]
    );
}

#[test]
fn a_raised_event_decides_a_case_and_an_erasure_removes_it_from_the_sums() {
    let journey =
        "\n---\njourney: j\nentry: [ { event: go } ]\nsteps: { tell: { emit: { event: end } } }";
    let mut world = World::new(&format!("{CANCELLED}{journey}"));
    world.script("history seen\nevent go\nevent again\nadvance 2h");
    let trial = &world.state.learning.taught[0];
    assert_eq!(
        (trial.is_harmed, trial.signals.join(" ").as_str()),
        (true, "event:go")
    );
    assert_eq!(
        (
            world.state.learning.taught.len(),
            world.state.care.struggles.recheck_at
        ),
        (1, None)
    );
    let is_blank = |world: &World| {
        let counts = world.counts();
        let mut terms = counts
            .values()
            .flat_map(|it| it.learned.values())
            .flat_map(|it| &it.terms);
        terms.all(|it| *it == 0)
    };
    assert!(!is_blank(&world));
    world.command(&RelayMessage::request(&world.state.key.customer, RelayBody::Erase).into());
    assert!(is_blank(&world));
}

#[test]
fn a_redefined_outcome_discards_its_open_case() {
    let mut world = World::new(CANCELLED);
    world.script("event go");
    world.publish(&CANCELLED.replace("1h", "2h"));
    world.script("09:30 event go\nadvance 1d");
    assert_eq!(times(&world.journal(), "lost learned"), "01-05 11:30");
}

#[test]
fn merged_customers_have_one_case() {
    let struggles = |script| {
        let mut world = World::new(CANCELLED);
        world.script(script);
        (*world.state.care).clone()
    };
    for (other, signals, is_decided) in [
        ("event b", "event:a event:b", false),
        ("event b\nevent end", "event:b", true),
    ] {
        let mut care = struggles("event a");
        care.merge_from(struggles(other));
        let cases = care.struggles.cases.iter();
        let cases: Vec<_> = cases
            .map(|it| (Vec::from_iter(it.signals.clone()).join(" "), it.is_decided))
            .collect();
        assert_eq!(cases, [(signals.to_owned(), is_decided)]);
    }
}

#[test]
fn mistakes_are_reported() {
    let checked = |yaml: &str| check(&[Source::new("test.yaml", yaml)], &Catalog::default());
    let yaml = format!("{ABANDONED}{HELP}");
    for (right, wrong, message) in [
        (
            "risk.lost",
            "risk.lots",
            "no policy has `lots` among its `bad_outcomes`",
        ),
        ("0.6", "60", "`struggle.risk.lost` is never above 1"),
        (
            "without: end",
            "without: end, event: x",
            "needs either `event` or `without`",
        ),
        (
            "without: end",
            "without: go",
            "every case would have the same result",
        ),
        ("without: end", "without: '*_end'", "not as a pattern"),
        ("{ lost:", "{ Lost:", "`Lost` is not a valid name"),
        (", within: 1h", "", "`within`"),
    ] {
        let printed = checked(&yaml.replace(right, wrong)).render();
        assert!(printed.contains(message), "{wrong}: {printed}");
    }
}
