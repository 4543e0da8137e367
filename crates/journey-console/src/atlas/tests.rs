//! The page of the atlas.

use journey_client::wire::{Atlas, AtlasAdvice, AtlasJourney};

use super::whole;

#[test]
fn rankings_lead_to_what_they_name_and_stand_on_the_first_page() {
    let atlas = Atlas {
        journeys: vec![AtlasJourney {
            owner: "<care>".to_owned(),
            ..Default::default()
        }],
        launch: vec![AtlasAdvice {
            segment: "shop/vip".to_owned(),
            ..Default::default()
        }],
        ..Default::default()
    };
    let first = whole(&atlas, true).into_string();
    assert!(first.contains("/console/segments/shop%2Fvip"), "{first}");
    assert!(first.contains("&lt;care&gt;"), "{first}");
    assert!(first.contains("<h2>Launch"), "{first}");
    assert!(!whole(&atlas, false).into_string().contains("<h2>Launch"));
}
