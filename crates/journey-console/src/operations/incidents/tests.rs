//! The pages of dead letters, the confirmation and the summary of an action.

use journey_client::wire::{
    DeadLetter, DeliveryAttempt, ListDeadLettersResponse, SetAsideFilter, SetAsideReport,
    SetAsideRequest, SetAsideResult,
};
use journey_types::ChannelKind;

use super::action::{DEAD_LETTERS, QUARANTINE};
use super::{confirmation, dead_letters};
use crate::operations::parts::{assert_contains, read_only};
use crate::routes;
use crate::widgets::email::Frames;

const SCRIPT: &str = "<script>alert(1)</script>";
/// An effect of the customer `a/b` in the workspace `default`.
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

fn list(dead_letters: Vec<DeadLetter>, filter: &SetAsideFilter, can_select: bool) -> String {
    let page = ListDeadLettersResponse {
        dead_letters,
        ..Default::default()
    };
    dead_letters::render_list(&page, filter, 0, can_select).into_string()
}

fn details() -> String {
    dead_letters::render(&letter(), ChannelKind::Email, &Frames::default()).into_string()
}

#[test]
fn user_input_is_escaped() {
    let list = list(vec![letter()], &SetAsideFilter::default(), true);
    for page in [list, details()] {
        assert!(page.contains("&lt;script&gt;"), "{page}");
        assert!(!page.contains("<script"), "{page}");
    }
}

#[test]
fn a_read_only_user_gets_no_actions() {
    let list = |can_select| list(vec![letter()], &SetAsideFilter::default(), can_select);
    assert!(list(true).contains(&format!(r#"name="id" value="{ID}""#)));
    assert!(!list(false).contains(r#"method="post""#));
    assert!(!read_only(routes::DEAD_LETTER, details()).contains("<form"));
}

#[test]
fn an_empty_list_names_its_filter() {
    let list = |filter: &SetAsideFilter| list(Vec::new(), filter, true);
    assert!(list(&SetAsideFilter::default()).contains("No dead letters. Everything was delivered"));
    let filter = SetAsideFilter {
        destination: "email".to_owned(),
        customer_id: "ann".to_owned(),
        ..Default::default()
    };
    assert!(list(&filter).contains("No dead letters for email of customer ann."));
}

#[test]
fn a_confirmation_submits_the_ids_of_its_dry_run() {
    let [_, discard] = DEAD_LETTERS;
    let all = SetAsideRequest {
        filter: Some(SetAsideFilter::default()),
        ..Default::default()
    };
    let mut dry_run = report(&["", ""]);
    let page = confirmation::render(discard, &all, &dry_run).into_string();
    assert_contains(&page, &["Discard 2 dead letters?", "Affects 1 customer: "]);
    assert_contains(&page, &["/console/customers/default/a%2Fb"]);
    assert_eq!(page.matches(ID).count(), 2);
    assert!(!page.contains(r#"name="all""#), "{page}");
    // If the matches exceed one response, the filter is submitted.
    dry_run.more = true;
    let page = confirmation::render(discard, &all, &dry_run).into_string();
    assert_contains(
        &page,
        &["Discard more than 2 dead letters?", r#"name="all""#],
    );
    assert!(!page.contains(ID), "{page}");
}

#[test]
fn a_summary_groups_the_results_by_note() {
    let ([replay, _], [_, discard]) = (DEAD_LETTERS, QUARANTINE);
    let ended = "its instance has ended";
    assert_eq!(
        replay.summary(&report(&["", "", ended, ended, "expired"])),
        "2 of 5 dead letters replayed.\n1 of them: expired.\n2 of them: its instance has ended."
    );
    let one = discard.summary(&report(&[""]));
    assert_eq!(one, "1 quarantined command discarded.");
    let none = replay.summary(&report(&[]));
    assert_eq!(none, "There was no dead letter left to replay.");
}
