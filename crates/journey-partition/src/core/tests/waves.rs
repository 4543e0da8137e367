//! Scheduled runs that are interrupted by failovers, publishes, pauses and erasures.

use std::sync::Arc;

use journey_customer::journeys::{EntrySource, InstanceFact};
use journey_customer::kernel::{FactBody, RelayBody, RelayMessage};
use journey_model::{Catalog, Instruction, JourneyControl};
use journey_types::{JourneyId, TimeSpan};

use super::harness::{CoreHarness, catalog_of, key};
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

    /// Commits only until the next catalog is adopted, so that a run stays unfinished.
    fn adopt(&mut self, yaml: &str, control: &JourneyControl) {
        let revision = self.committed.lock().control.catalog_revision.get() + 1;
        let controls = [(JourneyId::new("news").unwrap(), control.clone())];
        self.input(Input::CatalogOffered(Arc::new(Catalog {
            controls: Arc::new(controls.into()),
            ..Arc::unwrap_or_clone(catalog_of(yaml, revision))
        })));
        while self.committed.lock().control.catalog_revision.get() < revision {
            self.commit();
        }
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
    harness.adopt(yaml, &JourneyControl::default());
    harness.commit_all();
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
fn every_customer_catches_up_once_after_an_outage_that_interrupts_a_run() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    for outage_hours in [1, 5] {
        let mut harness = in_a_run(NEWS, n_customers);
        harness.adopt(NEWS, &JourneyControl::default());
        let n_before = harness.n_scheduled();
        assert!((1..n_customers).contains(&n_before), "{n_before}");

        harness.proposed.clear();
        harness.input(Input::LeadershipLost);
        harness.now = harness.now.plus(TimeSpan::from_hours(outage_hours));
        harness.input(Input::LeadershipGained);
        while harness.n_scheduled() == n_before && !harness.proposed.is_empty() {
            harness.commit();
        }
        // A restart of the catch-up run enrolls no customer twice.
        harness.fail_over();
        harness.commit_all();
        assert_eq!(harness.n_scheduled(), n_before + n_customers);
    }
}

#[test]
fn a_run_finishes_during_continuous_publishes() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    let mut harness = in_a_run(NEWS, n_customers);
    for _ in 3..60 {
        harness.adopt(NEWS, &JourneyControl::default());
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
    harness.adopt(&large, &JourneyControl::default());
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), N_CUSTOMERS);
    assert!(!harness.core.is_sweeping());
}

#[test]
fn an_edited_condition_applies_to_the_rest_of_a_run() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    let mut harness = in_a_run(NEWS, n_customers);
    harness.adopt(&NEWS.replace("== 1", "== 9"), &JourneyControl::default());
    let n_before = harness.n_scheduled();
    assert!((1..n_customers).contains(&n_before), "{n_before}");
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), n_before);
    assert!(!harness.core.is_sweeping());
}

#[test]
fn a_pause_holds_the_rest_of_a_run_until_the_resume() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    for scan_ends_in_pause in [false, true] {
        let mut harness = in_a_run(NEWS, n_customers);
        let instruction = Instruction::new(harness.now, "ops");
        let paused = JourneyControl::default().pause(instruction).unwrap();
        harness.adopt(NEWS, &paused);
        let n_before = harness.n_scheduled();
        assert!((1..n_customers).contains(&n_before), "{n_before}");
        if scan_ends_in_pause {
            harness.commit_all();
        } else {
            harness.commit();
        }
        assert_eq!(harness.core.is_sweeping(), !scan_ends_in_pause);
        assert_eq!(harness.n_scheduled(), n_before);

        harness.adopt(NEWS, &paused.resume(harness.now).unwrap());
        harness.commit_all();
        assert_eq!(harness.n_scheduled(), n_customers, "{scan_ends_in_pause}");
    }
}

#[test]
fn a_continued_run_skips_a_customer_who_is_erased_meanwhile() {
    let n_customers = 8 * CUSTOMERS_SWEPT_AT_ONCE;
    let for_all = NEWS.replace("== 1", ">= 0");
    let mut harness = in_a_run(&for_all, n_customers);
    harness.adopt(&for_all, &JourneyControl::default());
    // The scan is in key order.
    let last = key("c99");
    let erase = RelayMessage::request(&last.customer, RelayBody::Erase);
    harness.submit(vec![(last, erase.into())]);
    harness.commit_all();
    assert_eq!(harness.n_scheduled(), n_customers - 1);
}

#[test]
fn a_restarted_run_queues_one_entry_for_a_customer_who_is_inside() {
    let yaml = "
journey: news
entry: [ { event: wait_a_minute }, { schedule: '2026-01-05 10:00' } ]
reentry: { on_conflict: queue }
steps: { rest: { delay: 2h } }
";
    let mut harness = in_a_run(yaml, N_CUSTOMERS);
    harness.commit();
    harness.fail_over();
    for _ in 0..3 {
        harness.commit_all();
        harness.pass(TimeSpan::from_secs(7_201));
    }
    assert_eq!(harness.n_scheduled(), N_CUSTOMERS);
}
