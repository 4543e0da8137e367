//! Arm assignment is unbiased and stable for each customer.

use journey_types::{CatalogRevision, CustomerId, CustomerKey, JourneyId, StepId, WorkspaceId};

use crate::catalog::{Catalog, PublishedDocument};
use crate::check::check;
use crate::diagnostic::Source;
use crate::plan::{Plan, StepKind};

const CUSTOMERS: u32 = 100_000;

fn plan_of(steps: &str) -> Plan {
    let text = format!("journey: cart\nentry: [{{ event: e }}]\nsteps:\n{steps}\n");
    let report = check(&[Source::new("a.yaml", text)], &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let documents = report.documents.into_iter();
    let documents = documents.map(|document| PublishedDocument {
        kind: document.kind,
        id: document.id,
        version: 1,
        hash: document.hash,
        source_name: document.source_name,
        source: document.source,
    });
    let documents: Vec<_> = documents.collect();
    let catalog = Catalog::build(CatalogRevision::new(1), &documents).unwrap();
    let plan = catalog
        .newest_plan(&JourneyId::new("cart").unwrap())
        .unwrap();
    Plan::clone(plan)
}

fn customer(number: u32) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(format!("c{number}")).unwrap(),
    }
}

/// The arm of each customer at the step `greet`.
fn arms(plan: &Plan) -> Vec<&str> {
    let step = plan.step_idx(&StepId::new("greet").unwrap()).unwrap();
    let step = plan.step(step);
    let StepKind::Experiment(experiment) = &step.kind else {
        panic!("`greet` is an experiment");
    };
    let customers = (0..CUSTOMERS).map(customer);
    customers
        .map(|customer| plan.draw_arm(step, experiment, &customer).1.name.as_str())
        .collect()
}

/// Whether the count is within five standard deviations of its expected value.
fn is_fair(n: usize, share: f64) -> bool {
    let expected = f64::from(CUSTOMERS) * share;
    let error = (expected * (1.0 - share)).sqrt();
    (n as f64 - expected).abs() < 5.0 * error
}

#[test]
fn arms_get_customers_in_proportion_to_their_weights() {
    let plan = plan_of(
        "  greet: { experiment: { arms: { a: { weight: 50 }, b: { weight: 39.5 } }, control: { weight: 10.5 } } }",
    );
    let drawn = arms(&plan);
    for (name, share) in [("a", 0.5), ("b", 0.395), ("control", 0.105)] {
        let n = drawn.iter().filter(|arm| **arm == name).count();
        assert!(is_fair(n, share), "{n} got {name}");
    }
}

#[test]
fn customers_keep_their_arm_over_versions() {
    let first =
        plan_of("  greet: { experiment: { arms: { a: { weight: 1 }, b: { weight: 1 } } } }");
    let second = plan_of(
        "  rest: { delay: 1d, next: greet }\n  greet: { experiment: { arms: { b: { weight: 50, next: rest }, a: { weight: 50 } } } }",
    );
    assert_eq!(arms(&first), arms(&second));
}

#[test]
fn most_customers_keep_their_arm_where_weights_change() {
    let even =
        plan_of("  greet: { experiment: { arms: { a: { weight: 50 }, b: { weight: 50 } } } }");
    let uneven =
        plan_of("  greet: { experiment: { arms: { a: { weight: 60 }, b: { weight: 40 } } } }");
    let (even, uneven) = (arms(&even), arms(&uneven));
    let moved = even.iter().zip(&uneven).filter(|(one, other)| one != other);
    let moved: Vec<_> = moved.collect();
    assert!(is_fair(moved.len(), 0.1), "{} moved", moved.len());
    assert!(moved.iter().all(|(one, _)| **one == "b"), "nobody leaves a");
}

#[test]
fn experiments_with_one_salt_draw_alike_and_others_by_themselves() {
    let of = |salt: &str| {
        plan_of(&format!(
            "  greet: {{ experiment: {{ arms: {{ a: {{ weight: 1 }}, b: {{ weight: 1 }} }}{salt} }} }}"
        ))
    };
    let [plain, salted, again] = ["", ", salt: spring", ", salt: spring"].map(of);
    assert_eq!(arms(&salted), arms(&again));
    let (plain, salted) = (arms(&plain), arms(&salted));
    let same = plain
        .iter()
        .zip(&salted)
        .filter(|(one, other)| one == other);
    assert!(is_fair(same.count(), 0.5), "as if they knew of one another");
}

#[test]
fn a_holdout_has_its_share_and_keeps_members_when_it_grows() {
    let mut plan = plan_of("  rest: { delay: 1d }");
    let mut held_out = |share: u16| -> Vec<u32> {
        plan.policy.holdout = share;
        let customers = 0..CUSTOMERS;
        customers
            .filter(|n| plan.holds_out(&customer(*n)))
            .collect()
    };
    let (none, few, more) = (held_out(0), held_out(500), held_out(1_000));
    assert!(none.is_empty());
    assert!(is_fair(few.len(), 0.05), "{} are held out", few.len());
    assert!(is_fair(more.len(), 0.1), "{} are held out", more.len());
    assert!(few.iter().all(|n| more.contains(n)));
}
