//! Seeded tests of new segments: the query index gives the results of evaluating each whole
//! customer, also with events, merges, erasures, checkpoints and failovers during the sweep.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_customer::kernel::{Command, CustomerState, Projection, RelayBody, RelayMessage};
use journey_customer::profile::IngestMode;
use journey_expression::{Expression, Position, Site};
use journey_model::{
    Catalog, ConditionOwner, Directive, Instruction, OperationDraft, StandingCondition,
};
use journey_types::{
    ANONYMOUS_ID, CatalogRevision, ConditionId, CustomerEvent, CustomerKey, EventName, TimeSpan,
    Value, Verb,
};
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};

use super::{AnsweredEffects, SoloOptions, SoloPartition, catalog, key, options, purchase};
use crate::core::Input;
use crate::replica::CustomerScan;

const N_CUSTOMERS: u32 = 400;
const N_VISITORS: u32 = 40;
const SHOP: &str = "
identity: house
verified: [shop]
---
segment: regular
when: history.count('purchase', '30d') >= 2 || history.sum('purchase', 'value') > 100
---
journey: offer
entry: [ { api: enroll } ]
steps: { rest: { delay: 30d } }
";
/// Conditions on each kind of indexed data. Customers spell `loyalty_tier` in two ways.
const CONDITIONS: [&str; 7] = [
    "customer.traits.plan == 'pro'",
    "customer.traits.loyalty_tier > 1 && customer.id != 'c7'",
    "size(customer.traits) >= 4",
    "history.count('purchase') >= 1 && history.sum('purchase', 'value') < 50",
    "history.count('purchase', '30d') >= 1",
    "customer.consent.marketing",
    "customer.traits.renews_on > now",
];

struct Shop {
    solo: SoloPartition,
    rng: SmallRng,
    n_events: u32,
}

impl Shop {
    fn new(seed: u64) -> Self {
        let options = SoloOptions {
            catalog: catalog(SHOP),
            ..options(AnsweredEffects::Everything)
        };
        let mut shop = Self {
            solo: SoloPartition::in_memory(options).unwrap(),
            rng: SmallRng::seed_from_u64(seed),
            n_events: 0,
        };
        let customers = (0..N_CUSTOMERS).map(|number| format!("c{number}"));
        for id in customers.chain((0..N_VISITORS).map(|number| format!("anonymous:{number}"))) {
            let commands = vec![shop.identify(&id), shop.activity(&id), shop.activity(&id)];
            shop.solo.submit(commands).unwrap();
            if shop.rng.random_ratio(1, 100) {
                shop.solo.checkpoint().unwrap();
            }
        }
        shop
    }

    fn event(
        &mut self,
        id: &str,
        name: &str,
        values: Vec<(&str, Value)>,
    ) -> (CustomerKey, Command) {
        self.n_events += 1;
        let values = values.into_iter();
        let event = CustomerEvent {
            name: EventName::new(name).unwrap(),
            properties: values
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
            ..purchase(id, &self.n_events.to_string(), self.solo.now())
        };
        (key(id), Command::ingest(event, IngestMode::Live))
    }

    fn identify(&mut self, id: &str) -> (CustomerKey, Command) {
        let mut pick = |texts: [&'static str; 2]| texts[self.rng.random_range(0..2)];
        let mut traits = vec![
            ("plan", Value::text(pick(["pro", "free"]))),
            ("renews_on", Value::text(pick(["1996-12-01", "1997-01-02"]))),
            (
                "timezone",
                Value::text(pick(["Asia/Tokyo", "America/Lima"])),
            ),
            (
                pick(["loyalty_tier", "Loyalty Tier"]),
                Value::Int(self.rng.random_range(0..4)),
            ),
        ];
        traits.retain(|_| self.rng.random_ratio(9, 10));
        self.event(id, "identify", traits)
    }

    fn activity(&mut self, id: &str) -> (CustomerKey, Command) {
        let value = Value::Int(self.rng.random_range(1..80));
        match self.rng.random_range(0..3) {
            0 => self.event(id, "purchase", vec![("value", value)]),
            1 => self.event(
                id,
                "consent",
                vec![
                    ("purpose", Value::text("marketing")),
                    ("granted", Value::Bool(true)),
                ],
            ),
            _ => self.event(id, "page_viewed", Vec::new()),
        }
    }

    /// Queues a random change or fault, without running it.
    fn disturb(&mut self) {
        let id = format!("c{}", self.rng.random_range(0..N_CUSTOMERS));
        let command = match self.rng.random_range(0..20) {
            0 => {
                let failover = [Input::LeadershipLost, Input::LeadershipGained];
                return self.solo.inbox.extend(failover);
            }
            1..4 => return self.solo.checkpoint().unwrap(),
            4..6 => {
                let request = RelayMessage::request(&key(&id).customer, RelayBody::Erase);
                (key(&id), request.into())
            }
            6..10 => {
                let visitor = Value::text(self.rng.random_range(0..N_VISITORS).to_string());
                self.event(&id, "identify", vec![(ANONYMOUS_ID, visitor)])
            }
            10..15 => self.identify(&id),
            _ => self.activity(&id),
        };
        let ticket = self.solo.next_ticket();
        self.solo.inbox.push_back(Input::Submit {
            ticket,
            commands: vec![command],
            order: None,
        });
    }

    /// Offers a catalog with one more segment, without running the sweep.
    fn publish(&mut self, when: &str) -> (ConditionId, StandingCondition) {
        let text = format!("{SHOP}---\nsegment: new\nwhen: \"{when}\"\n");
        let mut next = Catalog::clone(&catalog(&text));
        next.revision = CatalogRevision::new(2);
        let (id, standing) = (next.conditions.iter())
            .find(|(_, it)| it.owner == ConditionOwner::Segment("new".parse().unwrap()))
            .map(|(id, standing)| (id, standing.clone()))
            .unwrap();
        self.solo.catalog = Arc::new(next);
        let offered = Input::CatalogOffered(Arc::clone(&self.solo.catalog));
        self.solo.inbox.push_back(offered);
        (id, standing)
    }

    /// Handles one input. Returns `false` if there is none.
    fn step(&mut self) -> bool {
        let solo = &mut self.solo;
        let wake = || {
            solo.wake_at
                .take_if(|at| *at <= solo.now)
                .map(|_| Input::Wake)
        };
        let Some(input) = solo.inbox.pop_front().or_else(wake) else {
            return false;
        };
        for output in solo.core.handle(input, solo.now) {
            solo.carry_out(output).unwrap();
        }
        true
    }

    /// The people, decoded whole.
    fn people(&self) -> Vec<Arc<CustomerState>> {
        let scan = CustomerScan::after(self.solo.replica(), None);
        let states = scan.filter_map(|customer| customer.unwrap().state().unwrap());
        states.filter(|state| state.is_person()).collect()
    }

    /// The result of each whole customer. Checks that the index gives the same results.
    fn evaluate(&self, standing: &StandingCondition) -> BTreeMap<CustomerKey, bool> {
        let (solo, condition) = (&self.solo, &standing.condition);
        let preview = solo.core.preview(Arc::clone(&solo.catalog), solo.now());
        let result =
            |state: &CustomerState| (state.key.clone(), preview.satisfies(state, condition));
        let whole: Vec<_> = self.people().iter().map(|state| result(state)).collect();
        let projection = Projection::default().with_inputs_of(condition).unwrap();
        let scan = CustomerScan::after(solo.replica(), None).indexed();
        let projected = scan.map(|customer| customer.unwrap().projected(&projection).unwrap());
        let projected: Vec<_> = projected.map(|state| result(&state.unwrap())).collect();
        assert_eq!(projected, whole, "{}", condition.source());
        let results = whole.into_iter();
        results
            .map(|(key, holds)| (key, holds == Ok(true)))
            .collect()
    }

    fn check_recorded(&self, id: ConditionId, standing: &StandingCondition) {
        assert!(!self.solo.core.is_sweeping());
        let (expected, people) = (self.evaluate(standing), self.people());
        let recorded = people.iter();
        let recorded =
            recorded.map(|state| (state.key.clone(), state.conditions.met.contains(&id)));
        assert_eq!(recorded.collect::<BTreeMap<_, _>>(), expected);
        let n_counted = self.solo.replica().lock().control().met.get(&id).copied();
        assert_eq!(n_counted.unwrap_or(0), n_matching(&expected));
    }
}

fn n_matching(results: &BTreeMap<CustomerKey, bool>) -> u64 {
    results.values().filter(|holds| **holds).count() as u64
}

#[test]
fn a_new_segment_is_counted_first_and_gives_only_its_members_a_turn() {
    let mut shop = Shop::new(1);
    let n_turns = |shop: &Shop| shop.solo.core.counters().n_turns;
    let n_turns_before = n_turns(&shop);
    let (id, standing) = shop.publish(CONDITIONS[0]);
    let n_members = n_matching(&shop.evaluate(&standing));
    let counted = loop {
        assert!(shop.step(), "the sweep has published no count");
        let interim = shop.solo.core.interim_counts();
        if let Some(count) = interim.and_then(|counts| counts.scanned.get(&id).copied()) {
            break count;
        }
    };
    assert_eq!((counted.n_matching, counted.is_usable), (n_members, true));
    assert!(n_turns(&shop) - n_turns_before < n_members);
    while shop.step() {}
    assert_eq!(n_turns(&shop) - n_turns_before, n_members);
    shop.check_recorded(id, &standing);
}

#[test]
fn a_launch_gives_only_its_audience_a_turn() {
    let mut shop = Shop::new(1);
    let audience = Expression::compile(CONDITIONS[0], &Site::at(Position::Segment)).unwrap();
    let launch = Verb::Launch {
        over: TimeSpan::from_ms(0),
        is_by_list: false,
    };
    let published = Arc::clone(&shop.solo.catalog);
    let mut draft = OperationDraft::new(&published, Instruction::new(shop.solo.now(), "test"));
    let directive = Directive {
        condition: Some(audience),
        ..Directive::of_all("offer".parse().unwrap(), launch)
    };
    draft.add(directive).unwrap();
    let mut next = draft.active_catalog();
    next.revision = CatalogRevision::new(2);
    let n_turns_before = shop.solo.core.counters().n_turns;
    let offered = Input::CatalogOffered(Arc::new(next));
    shop.solo.input(offered).unwrap();
    while shop.step() {}

    let (mut n_entered, mut n_failed) = (0, 0);
    for person in shop.people() {
        let plan = person.profile.traits.get("plan");
        let is_pro = plan == Some(&Value::text("pro"));
        assert_eq!(person.instances.len(), usize::from(is_pro), "{plan:?}");
        n_entered += u64::from(is_pro);
        n_failed += u64::from(plan.is_none());
    }
    assert!(n_entered > 100, "{n_entered}");
    // A turn also reports that the filter fails for a customer without the trait.
    let n_turns = shop.solo.core.counters().n_turns - n_turns_before;
    assert_eq!(n_turns, n_entered + n_failed);
}

#[test]
fn a_new_segment_has_the_members_of_evaluating_each_customer() {
    let mut n_merged = 0;
    for (seed, when) in (0..).zip(CONDITIONS) {
        let mut shop = Shop::new(seed);
        let (id, standing) = shop.publish(when);
        let n_before = n_matching(&shop.evaluate(&standing));
        assert!(
            (1..u64::from(N_CUSTOMERS)).contains(&n_before),
            "{when}: {n_before}"
        );
        for _ in 0..40 {
            shop.disturb();
            shop.step();
        }
        shop.solo.input(Input::Wake).unwrap();
        // Timers end the memberships that depend on the time.
        for days in [1, 31] {
            let later = shop.solo.now().plus(TimeSpan::from_days(days));
            shop.solo
                .advance_to(later.plus(TimeSpan::from_secs(1)))
                .unwrap();
            shop.check_recorded(id, &standing);
        }
        let people = shop.people();
        n_merged += people
            .iter()
            .filter(|it| it.identifiers().next().is_some())
            .count();
    }
    assert!(n_merged > 10, "{n_merged}");
}
