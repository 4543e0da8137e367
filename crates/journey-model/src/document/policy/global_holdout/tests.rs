//! The `global_holdout` section is read with clear errors, and its draws are even and independent.

use journey_types::{CatalogRevision, CustomerKey, WorkspaceId};

use super::GlobalHoldout;
use crate::{Catalog, CheckReport, Source, check};

const GOALS: &str = "goals: [ { id: bought, event: order, value: event.properties.total } ]";

fn checked(settings: &str, published: &Catalog) -> CheckReport {
    let purposes = "purposes: { offers: { default: denied } }";
    let text = format!("policy: house\nglobal_holdout: {{ {settings} }}\n{purposes}\n");
    check(&[Source::new("policy.yaml", text)], published)
}

fn catalog(settings: &str) -> Catalog {
    let report = checked(&format!("{settings}, {GOALS}"), &Catalog::default());
    assert!(report.diagnostics.is_empty(), "{}", report.render());
    let documents = report.documents.into_iter().map(|it| it.published(1));
    Catalog::build(CatalogRevision::new(1), &documents.collect::<Vec<_>>()).unwrap()
}

fn holdout(settings: &str) -> GlobalHoldout {
    *catalog(settings).policies.global_holdout.unwrap()
}

fn customer(number: usize) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: format!("c{number}").parse().unwrap(),
    }
}

#[test]
fn service_messages_are_never_covered() {
    let all = holdout("share: 2.5%");
    assert!(all.covers("marketing") && !all.covers("service"));
    assert_eq!(
        all.to_string(),
        "2.5% of customers get only service messages"
    );
    let some = holdout("share: 5%, period: 2026, purposes: [offers]");
    assert!(some.covers("offers") && !some.covers("marketing"));
    assert_eq!((some.share, some.period.as_str()), (500, "2026"));
}

#[test]
fn invalid_settings_are_rejected_with_their_cause() {
    let goal = |fields: &str| format!("share: 5%, goals: [ {fields} ]");
    for (settings, cause) in [
        (format!("share: 0%, {GOALS}"), "not a valid share"),
        (format!("share: 100%, {GOALS}"), "not a valid share"),
        (format!("share: 5, {GOALS}"), "a percentage such as `5%`"),
        (
            format!("share: 5%, purposes: [service], {GOALS}"),
            "cannot cover `service`",
        ),
        ("share: 5%".to_owned(), "`goals`"),
        (
            goal("{ id: a, event: x }, { id: a, event: y }"),
            "defined twice",
        ),
        (
            goal("{ id: a, event: x, value: vars.total }"),
            "can only read `event`",
        ),
    ] {
        let report = checked(&settings, &Catalog::default());
        let rendered = report.render();
        assert!(
            !report.is_publishable() && rendered.contains(cause),
            "{settings}: {rendered}"
        );
    }
}

#[test]
fn another_period_or_share_draws_independent_groups() {
    const CUSTOMERS: usize = 20_000;
    let first = holdout("share: 10%");
    let members = (0..CUSTOMERS).map(customer).filter(|it| first.draws(it));
    let members: Vec<CustomerKey> = members.collect();
    assert!((1_850..2_150).contains(&members.len()), "{}", members.len());
    let n_kept = |settings: &str| {
        let next = holdout(settings);
        members.iter().filter(|it| next.draws(it)).count()
    };
    assert_eq!(n_kept("share: 10%, purposes: [offers]"), members.len());
    assert!((150..250).contains(&n_kept("share: 10%, period: spring")));
    assert!((330..470).contains(&n_kept("share: 20%")));
}

#[test]
fn a_new_share_in_the_same_period_gets_a_warning() {
    let published = catalog("share: 5%");
    for (settings, warns) in [
        ("share: 10%", true),
        ("share: 10%, period: 2", false),
        ("share: 5%, purposes: [offers]", false),
    ] {
        let report = checked(&format!("{settings}, {GOALS}"), &published);
        assert!(report.is_publishable(), "{}", report.render());
        assert_eq!(report.render().contains("draws new groups"), warns);
    }
}
