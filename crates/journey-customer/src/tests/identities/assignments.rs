//! Experiment arms, holdouts and canaries hold for the person after a merge.

use super::erasures::expect_nowhere;
use super::people::People;
use crate::tests::script::World;

const IDENTITY: &str = "identity: house\nverified: [app]\n---";

const TEST: &str = "
journey: cart
entry: [ { event: cart } ]
exit: [ { event: leave } ]
policy: { holdout: 30% }
goals: [ { id: ordered, event: order, within: 14d } ]
steps:
  wait: { experiment: { salt: s, arms: { plain: { weight: 50, next: plain }, coupon: { weight: 50, next: coupon } } } }
  plain: { delay: 1h, next: end }
  coupon: { delay: 1h, next: end }
";

/// Enough pairs that both sides get every combination of arms.
const N_PAIRS: usize = 40;

fn after(script: &str) -> People {
    People::after(&format!("{IDENTITY}{TEST}"), script)
}

/// The version and the arm of each running instance.
fn arms(people: &People, id: &str) -> Vec<String> {
    let instances = people.states[id].instances.values();
    instances
        .map(|it| {
            format!(
                "v{} {}",
                it.version,
                if it.held_out {
                    "held_out"
                } else {
                    it.step.as_str()
                }
            )
        })
        .collect()
}

/// Checks that a visitor who logs in and enters again gets the same treatment and counts once.
fn assert_login_changes_nothing(start: &People) {
    for n in 0..N_PAIRS {
        let (mut people, user) = (start.clone(), format!("u{n}"));
        people.script(&format!("anonymous:v{n} cart"));
        let n_people = |it: &People| it.counts().arms.values().map(|it| it.people).sum::<u64>();
        let before = (arms(&people, &format!("anonymous:v{n}")), n_people(&people));
        people.script(&format!(
            "{user} login anonymous_id=v{n}; {user} leave; {user} cart"
        ));
        assert_eq!((arms(&people, &user), n_people(&people)), before, "{user}");
    }
}

#[test]
fn a_visitor_keeps_the_arm_and_the_holdout_after_logging_in() {
    assert_login_changes_nothing(&after("x seen"));
}

#[test]
fn a_visitor_keeps_the_side_of_a_canary_after_logging_in() {
    let mut world = World::new(&format!("{IDENTITY}{TEST}"));
    world.edit("cart", &TEST.replace("1h", "2h"), Some("50%"));
    let mut people = after("x seen");
    people.catalog = world.catalog;
    assert_login_changes_nothing(&people);
}

#[test]
fn experiments_with_one_salt_agree_after_a_login() {
    let first = TEST.replace("policy: { holdout: 30% }\n", "");
    let second = first.replace("cart", "browse");
    for n in 0..N_PAIRS {
        let mut people = People::after(
            &format!("{IDENTITY}{first}---{second}"),
            &format!("anonymous:v{n} cart"),
        );
        let before = arms(&people, &format!("anonymous:v{n}"));
        people.script(&format!("u login anonymous_id=v{n}; u leave; u browse"));
        assert_eq!(arms(&people, "u"), before);
    }
}

#[test]
fn the_first_draw_wins_a_merge_and_a_split_restores_the_other() {
    let mut n_different = 0;
    for n in 0..N_PAIRS {
        let (a, b) = (format!("a{n}"), format!("b{n}"));
        let (first, second) = if n % 2 == 0 { (&a, &b) } else { (&b, &a) };
        let mut people = after(&format!("{first} cart; {second} cart"));
        let (of_first, of_second) = (arms(&people, first), arms(&people, second));
        n_different += usize::from(of_first != of_second);

        people.script(&format!("{a} merge {b}"));
        assert_eq!(arms(&people, &b), of_first, "{n}");
        people.script(&format!("{b} leave; {b} cart"));
        assert_eq!(arms(&people, &b), of_first, "{n}");

        let mut ordered = people.clone();
        ordered.script(&format!("{b} order"));
        let results = ordered.counts().arms;
        let converted = results
            .iter()
            .filter(|(arm, it)| arm.is_of_holdout() && !it.goals.is_empty());
        let converted: Vec<_> = converted
            .map(|(arm, it)| (arm.arm == "held_out", it.goals["ordered"]))
            .collect();
        assert_eq!(converted, [(of_first == ["v1 held_out"], 1)], "{n}");

        people.script(&format!("{b} leave; {a} split; {a} cart; {b} cart"));
        assert_eq!(
            (arms(&people, first), arms(&people, second)),
            (of_first, of_second),
            "{n}"
        );
        assert_eq!(
            people
                .counts()
                .arms
                .values()
                .map(|it| it.people)
                .sum::<u64>(),
            results.values().map(|it| it.people).sum::<u64>()
        );
    }
    assert!(n_different > N_PAIRS / 4);
}

#[test]
fn an_erasure_after_a_split_leaves_no_assignment_of_the_erased_identifier() {
    let people = after("secret cart; z cart; secret merge z; secret split; secret erase");
    expect_nowhere(&people, "secret");
    assert!(
        people.states["secret"]
            .identity
            .merges
            .assignments
            .is_empty()
    );
    let mut left = people.states["z"].identity.merges.assignments.iter();
    assert!(left.len() > 0 && left.all(|it| it.superseded.is_none()));
}
