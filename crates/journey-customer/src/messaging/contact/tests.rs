//! Unit tests of consent answers.

use journey_types::{Channel, Timestamp};

use super::{ConsentAnswer, ConsentScope, Contact, Suppression};
use crate::kernel::stored_constants::CONSENT_ANSWERS_MAX;

fn channel(name: &str) -> Channel {
    name.parse().unwrap()
}

/// Answers in order, each an instant later: purpose (empty: all but service), channel (empty: all),
/// yes or no.
fn contact(answers: &[(&str, &str, bool)]) -> Contact {
    let mut contact = Contact::default();
    for (at, (purpose, on, is_granted)) in (1..).zip(answers) {
        let some = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        let scope = ConsentScope {
            purpose: some(purpose),
            channel: some(on).map(|name| channel(&name)),
            is_implicit: false,
        };
        let answer = ConsentAnswer {
            is_granted: *is_granted,
            answered_at: Timestamp::from_unix_ms(at),
        };
        contact.remember(&scope, answer);
    }
    contact
}

fn resolved(channel: &Channel) -> journey_types::ResolvedChannel<'_> {
    journey_model::Policies::default().resolve(channel)
}

fn allows(answers: &[(&str, &str, bool)], purpose: &str, on: &str) -> bool {
    contact(answers).allows(purpose, resolved(&channel(on)), false)
}

#[test]
fn the_default_holds_until_somebody_answers() {
    let nobody = Contact::default();
    assert!(nobody.allows("service", resolved(&channel("email")), true));
    assert!(!nobody.allows("ads", resolved(&channel("email")), false));
    assert!(allows(&[("ads", "", true)], "ads", "email"));
    assert!(!allows(&[("news", "", true)], "ads", "email"));
}

#[test]
fn an_answer_for_a_channel_decides_there() {
    let answers = [("ads", "", true), ("ads", "sms", false)];
    assert!(!allows(&answers, "ads", "sms"));
    assert!(allows(&answers, "ads", "email"));
    let only_email = [("ads", "email", true)];
    assert!(allows(&only_email, "ads", "email"));
    assert!(!allows(&only_email, "ads", "sms"));
}

#[test]
fn a_purpose_opt_in_keeps_a_channel_opt_out() {
    let answers = [("ads", "sms", false), ("ads", "", true)];
    assert!(!allows(&answers, "ads", "sms"));
    assert!(allows(&answers, "ads", "push"));
}

#[test]
fn a_purpose_opt_out_covers_every_channel() {
    let answers = [("ads", "email", true), ("ads", "", false)];
    assert!(!allows(&answers, "ads", "email"));
    let again = [
        ("ads", "email", true),
        ("ads", "", false),
        ("ads", "email", true),
    ];
    assert!(allows(&again, "ads", "email"));
}

#[test]
fn an_unsubscription_without_a_purpose_spares_service() {
    let answers = [("ads", "", true), ("service", "", true), ("", "", false)];
    assert!(!allows(&answers, "ads", "email"));
    assert!(allows(&answers, "service", "email"));
    let on_email = [("ads", "", true), ("", "email", false)];
    assert!(!allows(&on_email, "ads", "email"));
    assert!(allows(&on_email, "ads", "sms"));
}

#[test]
fn an_answer_for_the_main_channel_covers_its_kind() {
    let (no, yes) = (("ads", "email", false), ("ads", "email", true));
    let (bulk_no, bulk_yes) = (("ads", "bulk_email", false), ("ads", "bulk_email", true));
    assert!(allows(&[yes], "ads", "bulk_email"));
    assert!(!allows(&[yes], "ads", "bulk_sms"));
    assert!(!allows(&[bulk_yes], "ads", "email"));
    assert!(!allows(&[bulk_yes, no], "ads", "bulk_email"));
    assert!(allows(&[no, bulk_yes], "ads", "bulk_email"));
    assert!(!allows(&[bulk_no, yes], "ads", "bulk_email"));
    assert!(allows(&[yes, bulk_no], "ads", "email"));
}

#[test]
fn a_new_address_is_used_again() {
    let mut contact = Contact::default();
    let suppression = Suppression {
        since: Timestamp::EPOCH,
        address: Some("old@shop.example".to_owned()),
        cause: "bounced".to_owned(),
    };
    contact.suppressed.insert(channel("email"), suppression);
    let suppresses = |address: Option<&str>| {
        contact.suppresses(
            resolved(&channel("email")),
            address.and_then(crate::messaging::Address::new).as_ref(),
        )
    };
    assert!(suppresses(Some("old@shop.example")));
    assert!(suppresses(Some("Old@Shop.example")));
    assert!(suppresses(None));
    assert!(!suppresses(Some("new@shop.example")));
}

#[test]
fn opt_outs_outlive_any_number_of_opt_ins() {
    let mut answers = vec![("ads".to_owned(), false)];
    answers.extend((0..CONSENT_ANSWERS_MAX).map(|n| (format!("p{n}"), true)));
    let answers: Vec<(&str, &str, bool)> = answers
        .iter()
        .map(|(purpose, is_granted)| (purpose.as_str(), "", *is_granted))
        .collect();
    let contact = contact(&answers);
    assert_eq!(contact.consents.len(), CONSENT_ANSWERS_MAX);
    assert!(!contact.allows("ads", resolved(&channel("email")), true));
}
