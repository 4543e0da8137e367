//! What is told of who did not enter.

use super::*;

fn met(place: &str, name: &str, count: u64, text: &str) -> SkipReason {
    SkipReason {
        place: place.to_owned(),
        name: name.to_owned(),
        code: String::new(),
        text: text.to_owned(),
        count,
        customer_id: "ann".to_owned(),
    }
}

fn entry(event: &str, came: u64, entered: u64) -> Entry {
    Entry {
        kind: "event".to_owned(),
        event: event.to_owned(),
        came,
        entered,
    }
}

#[test]
fn each_place_stands_with_what_stood_in_the_way_there() {
    let findings = Findings {
        entries: vec![
            entry("paid", 900, 0),
            entry("seen", 5, 5),
            entry("gone", 0, 0),
        ],
        obstacles: vec![
            met("event", "paid", 880, "the condition was false"),
            met("event", "paid", 20, "no `plan`"),
            met("step", "greet", 1, "no message"),
        ],
    };
    assert!(!findings.is_quiet());
    assert_eq!(
        findings_text(&findings),
        "900 events named paid, 0 entered\n     \
         880  the condition was false, such as ann\n      \
         20  no `plan`, such as ann\n\
         0 events named gone, 0 entered\n\
         step greet\n       \
         1  no message, such as ann\n"
    );
}

#[test]
fn where_everybody_entered_there_is_nothing_to_tell() {
    let findings = Findings {
        entries: vec![entry("paid", 9, 9)],
        obstacles: Vec::new(),
    };
    assert!(findings.is_quiet());
    assert_eq!(findings_text(&findings), "");
}
