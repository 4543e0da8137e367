//! Transactional messages overtake the backlog of journeys.

use journey_types::TimeSpan;

use super::harness::{CoreHarness, JOURNEY};
use crate::core::credit::Lane;
use crate::core::limits::OFFERING_CUSTOMERS_AMPLE;
use crate::core::offers::Offers;
use crate::core::{Input, WorkerCredit, WorkerId};

const N_CAMPAIGN_MESSAGES: usize = 200;

/// A worker without credit, and a campaign message for each of the customers `c0`, `c1`, ...
fn with_backlog(harness: &mut CoreHarness) -> WorkerCredit {
    let credit = harness.subscribe(1, &["email"], 0);
    for n in 0..N_CAMPAIGN_MESSAGES {
        harness.send(&format!("c{n}"), "message_email", "1");
        harness.commit_all();
    }
    harness.pass(TimeSpan::from_secs(1));
    credit
}

fn send_transactional(harness: &mut CoreHarness, customer: &str) {
    harness.send(customer, "transactional_email", "2");
    harness.commit_all();
}

fn grant(harness: &mut CoreHarness, credit: &WorkerCredit, n_effects: u32) {
    credit.add(n_effects);
    harness.input(Input::CreditAdded(WorkerId(1)));
    harness.commit_all();
}

fn lanes(harness: &CoreHarness) -> Vec<Lane> {
    let dispatches = harness.dispatches.iter();
    let lanes = [Lane::Standard, Lane::Transactional];
    dispatches
        .map(|it| lanes[usize::from(it.row.is_transactional())])
        .collect()
}

#[test]
fn a_transactional_message_overtakes_the_backlog_and_its_customers_campaign_message() {
    let mut harness = CoreHarness::leading();
    let credit = with_backlog(&mut harness);
    send_transactional(&mut harness, "c199");
    grant(&mut harness, &credit, 1);
    grant(&mut harness, &credit, 1);
    assert_eq!(lanes(&harness), [Lane::Transactional, Lane::Standard]);
}

#[test]
fn a_service_message_takes_its_customers_campaign_message_past_a_warm_up() {
    let mut harness = CoreHarness::leading();
    harness.offer(&format!(
        "{JOURNEY}---\npolicy: house\npurposes: {{ news: {{ default: granted }} }}\n\
         channels: {{ email: {{ warm_up: {{ from: 2, to: 9 }} }} }}"
    ));
    harness.subscribe(1, &["email"], 100);
    harness.send("ann", "news_email", "1");
    harness.send("bob", "news_email", "1");
    harness.send("bob", "message_email", "2");
    harness.commit_all();
    let customers = harness
        .dispatches
        .iter()
        .map(|it| it.customer.customer.as_str());
    assert_eq!(customers.collect::<Vec<_>>(), ["bob"]);
}

#[test]
fn other_partitions_leave_one_credit_while_a_transactional_message_waits() {
    let mut harness = CoreHarness::leading();
    let credit = with_backlog(&mut harness);
    send_transactional(&mut harness, "ann");
    credit.add(2);
    assert!(credit.try_take(Lane::Standard));
    assert!(!credit.try_take(Lane::Standard));
    grant(&mut harness, &credit, 0);
    assert_eq!(lanes(&harness), [Lane::Transactional]);
    credit.add(1);
    assert!(credit.try_take(Lane::Standard), "the hold has ended");
}

#[test]
fn a_partition_that_cannot_dispatch_holds_no_credit() {
    let mut harness = CoreHarness::leading();
    let credit = with_backlog(&mut harness);
    send_transactional(&mut harness, "ann");
    harness.input(Input::Restore(journey_customer::kernel::RestoreState {
        is_held: true,
        ..Default::default()
    }));
    credit.add(1);
    assert!(credit.try_take(Lane::Standard));
}

#[test]
fn a_full_index_takes_a_transactional_message_and_finds_it_again() {
    for is_rebuilt in [false, true] {
        let mut harness = CoreHarness::leading();
        harness.core.offers = Offers::with_cap(4);
        let mut credit = with_backlog(&mut harness);
        send_transactional(&mut harness, "zoe");
        if is_rebuilt {
            credit = harness.subscribe(1, &["email", "push"], 0);
            harness.pass(TimeSpan::from_secs(1));
        }
        grant(&mut harness, &credit, 1);
        assert_eq!(lanes(&harness), [Lane::Transactional], "{is_rebuilt}");
    }
}

#[test]
fn a_transactional_message_uses_the_next_turn_of_a_rate_early() {
    let mut harness = CoreHarness::leading();
    harness.offer(&format!(
        "{JOURNEY}---\npolicy: house\nchannels: {{ email: {{ rate: 6/m }} }}\n"
    ));
    let credit = with_backlog(&mut harness);
    grant(&mut harness, &credit, 100);
    send_transactional(&mut harness, "ann");
    let mut expected = vec![Lane::Standard, Lane::Transactional];
    assert_eq!(lanes(&harness), expected);
    harness.pass(TimeSpan::from_secs(19));
    assert_eq!(lanes(&harness), expected, "the campaign loses a turn");
    harness.pass(TimeSpan::from_secs(2));
    expected.push(Lane::Standard);
    assert_eq!(lanes(&harness), expected);
}

#[test]
fn the_scan_of_a_large_backlog_rests_and_still_ends() {
    let mut harness = CoreHarness::with(|options| {
        options.memory.cold_loads_per_second_max = Some(1_000_000);
    })
    .lead();
    let n_customers = OFFERING_CUSTOMERS_AMPLE + N_CAMPAIGN_MESSAGES;
    for n in 0..n_customers {
        harness.send(&format!("c{n}"), "message_email", "1");
        harness.commit_all();
    }
    harness.subscribe(1, &["email"], 0);
    harness.commit_all();
    for _ in 0..n_customers {
        harness.input(Input::CreditAdded(WorkerId(1)));
    }
    assert_eq!(harness.core.offers.len(), OFFERING_CUSTOMERS_AMPLE);
    harness.pass(TimeSpan::from_secs(1));
    assert_eq!(harness.core.offers.len(), n_customers);
}
