//! The detectors of failed payments, and of errors that support contacts or exits follow.

use super::care::{met, times};
use super::script::{World, run};

const DEFAULTS: &str = "policy: p\ndetectors: {}";

/// The evidence after a script, as `detector about`, and whether a struggle is active.
fn evidence(detectors: &str, script: &str) -> (String, bool) {
    let mut world = World::new(&format!("policy: p\ndetectors: {{ {detectors} }}"));
    world.script(&script.replace("; ", "\n"));
    let struggles = &world.state.care.struggles;
    let found = struggles
        .evidence
        .iter()
        .map(|it| format!("{} {}", it.detector.word(), it.about));
    (
        found.collect::<Vec<_>>().join(", "),
        !struggles.episodes.is_empty(),
    )
}

#[test]
fn only_a_failed_payment_starts_a_struggle_by_itself() {
    for (script, found, is_active) in [
        ("event cardDeclined", "failed_payment cardDeclined", true),
        (
            "event charge.failed; event invoice.payment_failed",
            "failed_payment charge.failed",
            true,
        ),
        (
            "event order_transactions/create status=failure",
            "failed_payment order_transactions/create",
            true,
        ),
        (
            "event exception; event seen; 09:59 event chat_started; event chat_started; advance 2h",
            "error_then_support exception",
            false,
        ),
        (
            "event exception; advance 31m",
            "error_then_exit exception",
            false,
        ),
        (
            "event exception; event error_dismissed; event session_end; event message_delivered; advance 31m",
            "error_then_exit exception",
            false,
        ),
        (
            "event x status=503; advance 31m",
            "error_codes x, error_then_exit x",
            false,
        ),
        ("event chat sentiment=-0.9", "negative_text chat", false),
        (
            "event exception; 09:29 event seen; 10:01 event support_chat; advance 2h",
            "",
            false,
        ),
        (
            "event support_chat; event exception; event seen; advance 2h",
            "",
            false,
        ),
        ("history payment_failed; advance 2h", "", false),
        (
            "event debug_opened; event checkout_error_dismissed; event payment_failed_email_opened; advance 2h",
            "",
            false,
        ),
    ] {
        assert_eq!(
            evidence("", script),
            (found.to_owned(), is_active),
            "{script}"
        );
    }
}

#[test]
fn a_policy_changes_the_names_or_turns_a_detector_off() {
    let pay = "event payment_failed; event support_chat; event exception; advance 31m";
    let (failed, support, exit) = (
        "failed_payment payment_failed",
        "error_then_support payment_failed",
        "error_then_exit exception",
    );
    for (detectors, script, found) in [
        ("repeated_failure: true", pay, vec![failed, support, exit]),
        ("failed_payment: false", pay, vec![support, exit]),
        (
            "error_then_support: false, error_then_exit: false",
            pay,
            vec![failed],
        ),
        // Older policies keep their meaning.
        (
            "repeated_failure: { times: 3 }, error_codes: false",
            pay,
            vec![],
        ),
        (
            "repeated_failure: false, error_codes: false, failed_payment: true",
            pay,
            vec![failed],
        ),
        (
            "failed_payment: { events: [abgelehnt] }",
            "event payment_failed; event abgelehnt",
            vec!["failed_payment abgelehnt"],
        ),
        (
            "failed_payment: { events: [default, abgelehnt] }",
            "event payment_failed",
            vec![failed],
        ),
        (
            "failed_payment: { success_events: [bezahlt] }",
            "event payment_failed; event bezahlt",
            vec![],
        ),
        (
            "error_then_support: { support_events: [anruf] }",
            "event exception; event anruf",
            vec!["error_then_support exception"],
        ),
    ] {
        assert_eq!(
            evidence(detectors, script).0,
            found.join(", "),
            "{detectors}"
        );
    }
}

#[test]
fn a_successful_payment_or_a_day_ends_the_struggle() {
    let paid = run(
        DEFAULTS,
        "event payment_failed error_code=cvc\nevent support_chat\n09:10 event purchase\nadvance 3d",
    );
    assert_eq!(times(&paid, "a struggle began: "), "01-05 09:00", "{paid}");
    assert_eq!(
        times(&paid, "a struggle ended: a payment succeeded"),
        "01-05 09:10",
        "{paid}"
    );
    let unpaid = run(
        DEFAULTS,
        "09:30 event payment_failed\nevent seen\nadvance 3d",
    );
    assert_eq!(
        times(&unpaid, "a struggle ended: nothing more went wrong"),
        "01-06 09:30",
        "{unpaid}"
    );
}

#[test]
fn an_exit_wakes_a_waiting_journey() {
    let (condition, script) = (
        "'error_then_exit' in struggle.reasons",
        "event go; event error_page; advance 1d",
    );
    assert_eq!(met("", condition, script), "01-05 09:30");
}
