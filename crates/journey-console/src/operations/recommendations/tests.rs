//! The recommendations and their buttons.

use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney};

use super::{Names, button, render};
use crate::operations::parts::{assert_contains, read_only};
use crate::routes;

#[test]
fn recommendations_link_to_their_subject_and_are_only_on_the_first_page() {
    let atlas = Atlas {
        journeys: vec![AtlasJourney {
            owner: "<care>".to_owned(),
            ..Default::default()
        }],
        launch: vec![AtlasAdvice {
            action: "write".to_owned(),
            segment: "shop/vip".to_owned(),
            ..Default::default()
        }],
        ..Default::default()
    };
    let page = |is_first| render(&atlas, &Names::default(), is_first, true).into_string();
    let first = page(true);
    assert_contains(&first, &["/console/segments/shop%2Fvip", "&lt;care&gt;"]);
    assert_contains(&first, &["Launch</h2>", "Create a journey"]);
    assert!(!page(false).contains("Launch</h2>"));
    assert!(!read_only(routes::RECOMMENDATIONS, first).contains("Create a journey"));
}

#[test]
fn a_button_keeps_the_filters_of_its_recommendation() {
    let url = |action: &str, step: &str, segment: &str| {
        let line = AtlasAdvice {
            action: action.to_owned(),
            journey: "help".to_owned(),
            step: step.to_owned(),
            segment: segment.to_owned(),
            ..Default::default()
        };
        button(&line, true).map(|it| it.1).unwrap_or_default()
    };
    assert!(url("accelerate", "wait", "").ends_with("&step=wait"));
    assert!(url("launch", "", "vip").ends_with("&segment=vip"));
    let retry = "/console/journeys/help/steps/ask/retry";
    assert_eq!(url("retry", "ask", ""), retry);
    assert_eq!(url("unknown", "", ""), "");
}

#[test]
fn an_author_gets_buttons_only_to_pause_and_resume_a_whole_journey() {
    let has_button = |action: &str, step: &str| {
        let line = AtlasAdvice {
            action: action.to_owned(),
            step: step.to_owned(),
            ..Default::default()
        };
        button(&line, false).is_some()
    };
    assert!(has_button("pause", "") && has_button("resume", ""));
    assert!(!has_button("pause", "wait") && !has_button("launch", ""));
}
