//! A person has one group in the global holdout and counts once, through merges, splits and erasures.

use super::people::People;
use crate::tests::global_holdout::{groups, policy};

const SHOP: &str = "
identity: house
verified: [app]
---
policy: house
purposes: { marketing: { default: granted } }
retention: { old: { customers: all, inactive_for: 7d } }
---
content: hi
variants: [ { channel: push, body: Hi } ]
---
journey: offer
entry: [ { event: looked } ]
policy: { purpose: marketing }
steps:
  tell: { message: { content: hi, channels: [push] } }
";

/// A workspace, with a visitor who is drawn into the holdout and a user who is not.
struct Pair {
    people: People,
    visitor: String,
    user: String,
}

impl Pair {
    fn after(script: &str) -> Self {
        let people = People::after(&format!("{}---{SHOP}", policy("share: 50%")), "x seen");
        let settings = people.catalog.policies.global_holdout.as_deref().unwrap();
        let find = |prefix: &str, is_held_out: bool| {
            let key = |id: &String| people.states["x"].key.beside(&id.parse().unwrap());
            let mut ids = (0..100).map(|n| format!("{prefix}{n}"));
            ids.find(|id| settings.draws(&key(id)) == is_held_out)
        };
        let (visitor, user) = (find("anonymous:v", true), find("u", false));
        let mut pair = Self {
            people,
            visitor: visitor.unwrap(),
            user: user.unwrap(),
        };
        pair.play(script);
        pair
    }

    /// `V` is the visitor, `U` is the user, and `LOGIN` merges them.
    fn play(&mut self, script: &str) {
        let id = self.visitor.trim_start_matches("anonymous:");
        let script = script.replace("LOGIN", &format!("U login anonymous_id={id}"));
        let script = script.replace('V', &self.visitor).replace('U', &self.user);
        self.people.script(&script);
    }

    fn groups(&self) -> Vec<String> {
        groups(&self.people.counts())
    }

    fn n_suppressed(&self) -> u64 {
        let refused = self.people.counts().refused;
        refused.get("global_holdout").copied().unwrap_or(0)
    }
}

#[test]
fn a_visitor_stays_held_out_after_logging_in() {
    let pair = Pair::after("V looked; LOGIN; U looked; U order total=5");
    assert_eq!(pair.groups(), ["out [1, 1, 5, 25]"]);
    assert_eq!(pair.n_suppressed(), 2);
}

#[test]
fn two_counted_identifiers_become_one_person_in_the_earlier_group() {
    for (first, name, n_suppressed) in [
        ("V looked; U looked", "out", 2),
        ("U looked; V looked", "in", 1),
    ] {
        let mut pair = Pair::after(&format!("{first}; V order total=1; U order total=2"));
        assert_eq!(pair.groups(), ["in [1, 1, 2, 4]", "out [1, 1, 1, 1]"]);
        pair.play("LOGIN; U looked");
        assert_eq!(pair.groups(), [format!("{name} [1, 1, 3, 9]")]);
        assert_eq!(pair.n_suppressed(), n_suppressed);
    }
}

#[test]
fn an_order_under_the_other_identifier_counts_if_it_follows_the_first_message() {
    for (script, expected) in [
        (
            "V order total=1; U looked; V order total=2",
            "in [1, 1, 2, 4]",
        ),
        (
            "U order total=1; V looked; U order total=2",
            "out [1, 1, 2, 4]",
        ),
        (
            "U looked; V order total=1; V looked; V order total=2",
            "in [1, 1, 3, 9]",
        ),
    ] {
        let pair = Pair::after(&format!("{script}; LOGIN"));
        assert_eq!(pair.groups(), [expected], "{script}");
    }
}

#[test]
fn a_split_returns_each_side_its_group_and_its_orders() {
    let mut pair = Pair::after("U looked; V looked; V order total=1; LOGIN");
    pair.play("U order total=2; V order total=4");
    assert_eq!(pair.groups(), ["in [1, 1, 7, 49]"]);
    pair.play("V split");
    assert_eq!(pair.groups(), ["in [1, 1, 2, 4]", "out [1, 1, 5, 25]"]);
    pair.play("V looked");
    assert_eq!(pair.n_suppressed(), 2);
}

#[test]
fn an_erasure_or_an_expiry_removes_the_membership_and_keeps_the_totals() {
    for ending in ["V erase", "V after 8d; V expire"] {
        let pair = Pair::after(&format!("V looked; V order total=3; {ending}"));
        let state = &pair.people.states[&pair.visitor];
        assert!(state.identity.erasure.is_tombstone, "{ending}");
        assert!(state.learning.global_holdout.is_empty(), "{ending}");
        assert_eq!(pair.groups(), ["out [1, 1, 3, 9]"], "{ending}");
    }
}
