//! Schedules that have everybody asked, with leaders that fall on the way through all of them.

use std::sync::Arc;

use journey_customer::{EntrySource, FactBody, InstanceFact};
use journey_model::Catalog;
use journey_types::{JourneyId, TimeSpan};

use super::harness::{CoreHarness, catalog_of};
use crate::core::Input;
use crate::core::limits::CUSTOMERS_SWEPT_AT_ONCE;

/// More than a sweep looks at in one call.
const N_CUSTOMERS: usize = 2 * CUSTOMERS_SWEPT_AT_ONCE + 5;
const NEWS: &str = "
journey: news
entry: [ { schedule: '0 * * * *', where: history.count('wait_a_minute') == 1 } ]
reentry: { concurrent: 100 }
steps: { tell: { update: { traits.told: true } } }
";

impl CoreHarness {
    pub(super) fn offer(&mut self, yaml: &str) {
        let revision = self.committed.lock().control.catalog_revision.get() + 1;
        let offered: Arc<Catalog> = catalog_of(yaml, revision);
        self.input(Input::CatalogOffered(offered));
        self.commit_all();
    }

    fn n_scheduled(&self) -> usize {
        self.n_facts(|body| {
            matches!(body, FactBody::Instance(InstanceFact::Entered(entered))
                if matches!(entered.entry, EntrySource::Scheduled(_)))
        })
    }
}

#[test]
fn everybody_enters_once_an_hour_though_leaders_fall_on_the_way() {
    let mut harness = CoreHarness::leading();
    harness.offer(NEWS);
    for n in 0..N_CUSTOMERS {
        harness.send(&format!("c{n}"), "wait_a_minute", "1");
    }
    harness.send("twice", "wait_a_minute", "1");
    harness.send("twice", "wait_a_minute", "2");
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), 0, "nobody before the hour");
    let hour = TimeSpan::from_secs(3_600);
    harness.now = harness.now.plus(hour);
    harness.fail_over();
    for _ in 0..3 {
        if !harness.proposed.is_empty() {
            harness.commit();
        }
        harness.fail_over();
        harness.commit();
        if !harness.proposed.is_empty() {
            harness.commit();
        }
    }
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), N_CUSTOMERS);
    harness.pass(TimeSpan::from_secs(600));
    harness.fail_over();
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), N_CUSTOMERS, "each once");
    // What was missed while nobody led is made up for once.
    harness.input(Input::LeadershipLost);
    harness.now = harness.now.plus(hour).plus(hour).plus(hour);
    harness.input(Input::LeadershipGained);
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), 2 * N_CUSTOMERS);
    let news = JourneyId::new("news").unwrap();
    assert!(harness.committed.lock().waves[&news] > harness.now.minus(hour));
}

/// A leader that has just started the first run of these journeys.
fn in_a_run(yaml: &str, n_customers: usize) -> CoreHarness {
    let mut harness = CoreHarness::leading();
    harness.offer(yaml);
    for n in 0..n_customers {
        harness.send(&format!("c{n}"), "wait_a_minute", "1");
    }
    harness.commit_all();
    harness.now = harness.now.plus(TimeSpan::from_secs(3_600));
    harness.input(Input::Wake);
    assert!(harness.core.is_sweeping());
    harness
}

#[test]
fn a_run_finishes_during_continuous_publishes() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    let mut harness = in_a_run(NEWS, n_customers);
    for revision in 3..60 {
        harness.input(Input::CatalogOffered(catalog_of(NEWS, revision)));
        while harness.committed.lock().control.catalog_revision.get() < revision {
            harness.commit();
        }
    }
    assert_eq!(harness.n_scheduled(), n_customers);
    assert!(!harness.core.is_sweeping());
}

#[test]
fn a_run_that_a_publish_restarts_misses_no_customer() {
    // The turns of one page need several batches, so the publish finds some of them queued.
    let large = NEWS.replace("true", &format!("\"'{}'\"", "x".repeat(3_000)));
    let other = NEWS.replace("news", "other").replace("== 1", "== 9");
    let mut harness = in_a_run(&format!("{large}---{other}"), N_CUSTOMERS);
    harness.offer(&large);
    assert_eq!(harness.n_scheduled(), N_CUSTOMERS);
    assert!(!harness.core.is_sweeping());
}
