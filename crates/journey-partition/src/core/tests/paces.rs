//! Channels that take only so many messages a second.

use journey_types::TimeSpan;

use super::harness::{CoreHarness, JOURNEY};

#[test]
fn a_channel_is_given_no_more_than_its_rate_and_others_go_on() {
    let mut harness = CoreHarness::leading();
    harness.offer(&format!(
        "{JOURNEY}---\npolicy: house\nchannels: {{ email: {{ rate: 2/s }} }}\n"
    ));
    harness.subscribe(1, &["push", "email"], 100);
    for n in 0..9 {
        harness.send(&format!("c{n}"), "message_email", "1");
        harness.send(&format!("c{n}"), "message_push", "2");
    }
    harness.commit_all();
    let n_sent = |harness: &CoreHarness, channel: &str| {
        let sent = harness.dispatches.iter();
        let to = sent.filter_map(|dispatch| dispatch.row.destination.channel());
        to.filter(|to| to.as_str() == channel).count()
    };
    assert_eq!(n_sent(&harness, "push"), 9);
    assert_eq!(n_sent(&harness, "email"), 1);
    for (seconds, expected) in [(1, 3), (2, 7), (5, 9)] {
        harness.pass(TimeSpan::from_secs(seconds));
        assert_eq!(
            n_sent(&harness, "email"),
            expected,
            "after {seconds} s more"
        );
    }
}

#[test]
fn expired_messages_do_not_use_the_channel_rate() {
    let mut harness = CoreHarness::leading();
    harness.offer(&format!(
        "{JOURNEY}---\npolicy: house\nchannels: {{ email: {{ rate: 1/m }} }}\n"
    ));
    for n in 0..5 {
        harness.send(&format!("c{n}"), "expiring_email", "1");
    }
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(5));
    for customer in ["yan", "zoe"] {
        harness.send(customer, "message_email", "1");
    }
    harness.commit_all();
    harness.subscribe(1, &["email"], 100);
    harness.commit_all();
    harness.pass(TimeSpan::from_secs(10));
    assert_eq!(harness.dispatches.len(), 1);
    assert_eq!(harness.dispatches[0].customer.customer.as_str(), "yan");
}

#[test]
fn a_raised_channel_rate_does_not_wait_for_the_former_interval() {
    let with_rate = |rate: &str| {
        format!("{JOURNEY}---\npolicy: house\nchannels: {{ email: {{ rate: {rate} }} }}\n")
    };
    let mut harness = CoreHarness::with(|options| options.n_partitions = 1_024).lead();
    harness.offer(&with_rate("100/h"));
    harness.subscribe(1, &["email"], 100);
    for n in 0..3 {
        harness.send(&format!("c{n}"), "message_email", "1");
    }
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 1);
    harness.offer(&with_rate("500/s"));
    harness.pass(TimeSpan::from_secs(10));
    assert_eq!(harness.dispatches.len(), 3);
}

#[test]
fn a_warm_up_dispatches_only_its_allowance_and_retries_are_free() {
    let mut harness = CoreHarness::leading();
    harness.offer(&format!(
        "{JOURNEY}---\npolicy: house\npurposes: {{ news: {{ default: granted }} }}\n\
         channels: {{ email: {{ warm_up: {{ from: 2, to: 9 }} }} }}\n"
    ));
    harness.subscribe(1, &["push", "email"], 100);
    for n in 0..5 {
        harness.send(&format!("c{n}"), "news_email", "1");
    }
    harness.send("c0", "message_push", "2");
    harness.commit_all();
    assert_eq!(harness.dispatches.len(), 1, "only the push message");

    let allowance = crate::Allowance::default();
    let allow = |harness: &mut CoreHarness, n_messages| {
        allowance.add(n_messages);
        let allowances = [("email".parse().unwrap(), allowance.clone())];
        harness.input(crate::Input::Allowances(allowances.into()));
        harness.commit_all();
    };
    allow(&mut harness, 2);
    assert_eq!((harness.dispatches.len(), allowance.left()), (3, 0));
    // The claims expire, and their retries wait like the other messages.
    harness.pass(TimeSpan::from_hours(1));
    assert_eq!(
        harness
            .dispatches
            .iter()
            .filter(|it| it.row.destination.channel().unwrap().as_str() == "email")
            .count(),
        2
    );
    allow(&mut harness, 4);
    assert_eq!(allowance.left(), 1, "three new messages and two retries");
}
