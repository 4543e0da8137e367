//! The page of the atlas.

use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney};

use super::{Names, button, whole};

#[test]
fn rankings_lead_to_what_they_name_and_stand_on_the_first_page() {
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
    let page =
        |is_first, may_change| whole(&atlas, &Names::default(), is_first, may_change).into_string();
    let first = page(true, true);
    assert!(first.contains("/console/segments/shop%2Fvip"), "{first}");
    assert!(first.contains("&lt;care&gt;"), "{first}");
    assert!(first.contains("Launch</h2>"), "{first}");
    assert!(first.contains("Create a journey"), "{first}");
    assert!(!page(false, true).contains("Launch</h2>"));
    assert!(!page(true, false).contains("Create a journey"));
}

#[test]
fn a_button_keeps_the_filters_of_its_recommendation() {
    let address = |action: &str, step: &str, segment: &str| {
        let line = AtlasAdvice {
            action: action.to_owned(),
            journey: "help".to_owned(),
            step: step.to_owned(),
            segment: segment.to_owned(),
            ..Default::default()
        };
        button(&line).map(|it| it.1).unwrap_or_default()
    };
    assert!(address("accelerate", "wait", "").ends_with("&step=wait"));
    assert!(address("launch", "", "vip").ends_with("&segment=vip"));
    let retry = "/console/journeys/help/steps/ask/retry";
    assert_eq!(address("retry", "ask", ""), retry);
    assert_eq!(address("unknown", "", ""), "");
}
