//! Unit tests of consent answers.

use journey_types::{Channel, Timestamp};

use super::{ConsentAnswer, ConsentScope, Contact, Suppression};
use crate::frozen::CONSENT_ANSWERS_MAX;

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

fn allows(answers: &[(&str, &str, bool)], purpose: &str, on: &str) -> bool {
    contact(answers).allows(purpose, &channel(on), false)
}

#[test]
fn the_default_holds_until_somebody_answers() {
    let nobody = Contact::default();
    assert!(nobody.allows("service", &channel("email"), true));
    assert!(!nobody.allows("ads", &channel("email"), false));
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
fn to_agree_as_a_whole_does_not_take_back_a_refused_channel() {
    let answers = [("ads", "sms", false), ("ads", "", true)];
    assert!(!allows(&answers, "ads", "sms"));
    assert!(allows(&answers, "ads", "push"));
}

#[test]
fn to_refuse_as_a_whole_takes_every_channel_back() {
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
            &channel("email"),
            address.and_then(crate::Address::new).as_ref(),
        )
    };
    assert!(suppresses(Some("old@shop.example")));
    assert!(suppresses(Some("Old@Shop.example")));
    assert!(suppresses(None));
    assert!(!suppresses(Some("new@shop.example")));
}

#[test]
fn refusals_outlive_any_number_of_consents() {
    let mut answers = vec![("ads".to_owned(), false)];
    answers.extend((0..CONSENT_ANSWERS_MAX).map(|n| (format!("p{n}"), true)));
    let answers: Vec<(&str, &str, bool)> = answers
        .iter()
        .map(|(purpose, is_granted)| (purpose.as_str(), "", *is_granted))
        .collect();
    let contact = contact(&answers);
    assert_eq!(contact.consents.len(), CONSENT_ANSWERS_MAX);
    assert!(!contact.allows("ads", &channel("email"), true));
}
