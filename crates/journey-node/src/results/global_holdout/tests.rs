//! Simulated populations with a known lift go through the real draw, sums and comparison.

use journey_customer::insight::HoldoutMembership;
use journey_customer::kernel::Count;
use journey_model::{Source, check};
use journey_proto::v1::arm_comparison::Verdict;
use journey_types::{CatalogRevision, CustomerKey, StoredFormat, Timestamp, draw};

use super::*;

const CUSTOMERS: u32 = 6_000;
const POPULATIONS: u32 = 20;
/// The conversion rate without messages.
const BASE_RATE: f64 = 0.10;
/// An order is worth 20, 50 or 80, with equal probability.
const ORDER_VALUE_MEAN: f64 = 50.0;

fn catalog(period: u32) -> Catalog {
    let goals = "goals: [ { id: bought, event: order, value: event.properties.total } ]";
    let text = format!("policy: p\nglobal_holdout: {{ share: 20%, period: {period}, {goals} }}\n");
    let report = check(&[Source::new("policy.yaml", text)], &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter().map(|it| it.published(1));
    Catalog::build(CatalogRevision::new(1), &documents.collect::<Vec<_>>()).unwrap()
}

/// Adds a period in which messages raise the conversion rate by `effect`.
fn simulate(counts: &mut JourneyCounts, period: u32, effect: f64) {
    let (catalog, workspace) = (catalog(period), WorkspaceId::default_workspace());
    let settings = catalog.policies.global_holdout.as_deref().unwrap();
    let at = Timestamp::from_unix_ms(period.into());
    for number in 0..CUSTOMERS {
        let key = CustomerKey {
            workspace: workspace.clone(),
            customer: format!("c{number}").parse().unwrap(),
        };
        let luck = draw([format!("{period} {number}").as_str()]) % 1_000_000;
        let luck = u32::try_from(luck).unwrap();
        let is_held_out = settings.draws(&key);
        let of_period = HoldoutPeriod::of(settings, &catalog, &workspace);
        let mut membership = HoldoutMembership::new(of_period, is_held_out, at);
        if f64::from(luck) / 1e6 < BASE_RATE + if is_held_out { 0.0 } else { effect } {
            membership.goals.insert("bought".to_owned());
            membership.value_micros = i64::from(20 + luck % 3 * 30) * 1_000_000;
        }
        let (before, after) = (&[], &[membership]);
        let count = Count::GlobalHoldout { before, after };
        counts.record(count, &key, at, StoredFormat::NEWEST);
    }
}

/// The comparisons of conversion rate and of value, for each population.
fn comparisons(effect: f64) -> Vec<[wire::ArmComparison; 2]> {
    let of_population = |period| {
        let mut counts = JourneyCounts::default();
        simulate(&mut counts, period, effect);
        let workspace = WorkspaceId::default_workspace();
        let mut found = periods(&counts.global_holdout, &catalog(period), &workspace);
        let results = found.remove(0).results.unwrap();
        results.comparisons.try_into().unwrap()
    };
    (0..POPULATIONS).map(of_population).collect()
}

#[test]
fn a_true_lift_is_found_inside_its_interval() {
    const EFFECT: f64 = 0.10;
    for [rate, value] in comparisons(EFFECT) {
        for (found, truth) in [(rate, EFFECT * 100.0), (value, EFFECT * ORDER_VALUE_MEAN)] {
            assert_eq!(found.verdict(), Verdict::Better, "{found:?}");
            assert!((found.low..found.high).contains(&truth), "{found:?}");
            let (lift, true_lift) = (found.lift.unwrap(), EFFECT / BASE_RATE * 100.0);
            assert!((lift.low..lift.high).contains(&true_lift), "{found:?}");
        }
    }
}

#[test]
fn without_an_effect_no_lift_is_claimed() {
    for found in comparisons(0.0).into_iter().flatten() {
        assert_eq!(found.verdict(), Verdict::Undecided, "{found:?}");
        assert!(found.low < 0.0 && found.high > 0.0, "{found:?}");
    }
}

#[test]
fn the_active_period_comes_first_and_then_the_newest() {
    let mut counts = JourneyCounts::default();
    (1..=2).for_each(|period| simulate(&mut counts, period, 0.0));
    let workspace = WorkspaceId::default_workspace();
    let listed = |sums: &HoldoutSums| {
        let found = periods(sums, &catalog(3), &workspace).into_iter();
        let found = found.map(|it| (it.name, it.results.unwrap().is_over));
        let found = found.map(|(name, is_over)| format!("{name} {is_over}"));
        found.collect::<Vec<_>>()
    };
    let sums = counts.global_holdout;
    assert_eq!(listed(&sums), ["3 false", "2 true", "1 true"]);

    let of_another_deletion = sums.into_iter().map(|(mut group, sums)| {
        group.period.deleted_at = Some(Timestamp::EPOCH);
        (group, sums)
    });
    assert_eq!(listed(&of_another_deletion.collect()), ["3 false"]);
}
