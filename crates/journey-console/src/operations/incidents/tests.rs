//! Dead letters and quarantined commands, and what is asked before anything is done to them.

use journey_client::wire::{
    DeadLetter, DeliveryAttempt, ListDeadLettersResponse, SetAsideFilter, SetAsideReport,
    SetAsideRequest, SetAsideResult,
};
use journey_types::ChannelKind;

use super::*;
use crate::widgets::email::Frames;

const SCRIPT: &str = "<script>alert(1)</script>";
/// Of the customer `a/b` in the workspace `default`.
const ID: &str = "e1~00000000000000aa~0~default~a%2Fb~1~7~0";

fn letter() -> DeadLetter {
    let text = SCRIPT.to_owned();
    DeadLetter {
        effect_id: ID.to_owned(),
        kind: "message".to_owned(),
        destination: "email".to_owned(),
        workspace: "default".to_owned(),
        customer_id: text.clone(),
        journey: "hello".to_owned(),
        step: "greet".to_owned(),
        reason: text.clone(),
        attempt_count: 2,
        content: text.clone(),
        rendered: [("body".to_owned(), text.clone())].into(),
        input_json: format!(r#"{{"why":"{text}"}}"#),
        input: Some(Default::default()),
        attempts: vec![DeliveryAttempt {
            number: 1,
            worker: text.clone(),
            failure: text,
            ..Default::default()
        }],
        ..Default::default()
    }
}

fn report(notes: &[&str]) -> SetAsideReport {
    let results = notes.iter().map(|note| SetAsideResult {
        id: ID.to_owned(),
        done: note.is_empty(),
        note: (*note).to_owned(),
        retry: false,
    });
    let results: Vec<_> = results.collect();
    SetAsideReport {
        matched: results.len() as u64,
        done: results.iter().filter(|it| it.done).count() as u64,
        results,
        more: false,
    }
}

#[test]
fn what_customers_and_authors_typed_is_text_everywhere() {
    let page = ListDeadLettersResponse {
        dead_letters: vec![letter()],
        ..Default::default()
    };
    let list = letters::render(&page, &SetAsideFilter::default(), 0, true);
    let read = letter::render(&letter(), ChannelKind::Email, &Frames::default(), true);
    for page in [list, read].map(Html::into_string) {
        assert!(page.contains("&lt;script&gt;"), "{page}");
        assert!(!page.contains("<script"), "{page}");
    }
}

#[test]
fn letters_are_chosen_only_by_who_may_change_things() {
    let page = ListDeadLettersResponse {
        dead_letters: vec![letter()],
        ..Default::default()
    };
    let list = |may_change| {
        let list = letters::render(&page, &SetAsideFilter::default(), 0, may_change);
        list.into_string()
    };
    assert!(list(true).contains(&format!(r#"name="id" value="{ID}""#)));
    assert!(!list(false).contains(r#"method="post""#));
    assert!(
        !letter::render(&letter(), ChannelKind::Email, &Frames::default(), false)
            .into_string()
            .contains("<form")
    );
}

#[test]
fn an_empty_list_says_whether_that_is_good() {
    let list = |filter: &SetAsideFilter| {
        letters::render(&ListDeadLettersResponse::default(), filter, 0, true).into_string()
    };
    assert!(list(&SetAsideFilter::default()).contains("No dead letters. Everything was delivered"));
    let filter = SetAsideFilter {
        destination: "email".to_owned(),
        customer_id: "ann".to_owned(),
        ..Default::default()
    };
    assert!(list(&filter).contains("No dead letters for email of customer ann."));
}

#[test]
fn what_is_shown_before_is_what_is_done() {
    let all = SetAsideRequest {
        filter: Some(SetAsideFilter::default()),
        ..Default::default()
    };
    let mut dry = report(&["", ""]);
    let asked =
        confirmation::render(IncidentOperation::DiscardLetters, all.clone(), &dry).into_string();
    assert!(asked.contains("Discard 2 dead letters?"), "{asked}");
    assert!(asked.contains("Affects 1 customer: "), "{asked}");
    assert!(
        asked.contains("/console/customers/default/a%2Fb"),
        "{asked}"
    );
    assert_eq!(asked.matches(ID).count(), 2);
    assert!(!asked.contains(r#"name="all""#), "{asked}");
    // Of more than one answer holds, the filter is meant.
    dry.more = true;
    let asked = confirmation::render(IncidentOperation::DiscardLetters, all, &dry).into_string();
    assert!(
        asked.contains("Discard more than 2 dead letters?"),
        "{asked}"
    );
    assert!(
        asked.contains(r#"name="all""#) && !asked.contains(ID),
        "{asked}"
    );
}

#[test]
fn what_became_of_many_is_told_by_what_was_said_of_them() {
    let ended = "its instance has ended";
    assert_eq!(
        IncidentOperation::ReplayLetters.told(&report(&["", "", ended, ended, "expired"])),
        "2 of 5 dead letters replayed.\n1 of them: expired.\n2 of them: its instance has ended."
    );
    assert_eq!(
        IncidentOperation::DiscardCommands.told(&report(&[""])),
        "1 quarantined command discarded."
    );
    assert_eq!(
        IncidentOperation::ReplayLetters.told(&report(&[])),
        "There was no dead letter left to replay."
    );
}
