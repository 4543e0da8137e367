//! Event loops produce warnings, not errors.

use journey_types::CatalogRevision;

use crate::{Catalog, Source, check};

const PING: &str = "
journey: ping
entry: [ { event: start } ]
steps:
  say: { emit: { event: ping }, next: hear }
  hear: { wait_until: [ { event: pong, next: say } ] }
";
const PONG: &str = "
journey: pong
entry: [ { event: ping } ]
steps:
  answer: { emit: { event: pong } }
";

fn warnings(text: &str, published: &Catalog) -> String {
    let report = check(&[Source::new("a.yaml", text)], published);
    assert!(report.is_publishable(), "{}", report.render());
    let messages = report.diagnostics.iter().map(|it| it.message.clone());
    messages.collect::<Vec<_>>().join("; ")
}

#[test]
fn journeys_that_raise_events_for_one_another_are_named() {
    let none = Catalog::default();
    let expected = "steps `say` of ping, `answer` of pong emit events that trigger them again";
    assert_eq!(warnings(&format!("{PING}---{PONG}"), &none), expected);
    assert_eq!(warnings(PING, &none), "");
    // Published journeys count too. The warning appears at the journey that closes the loop.
    let report = check(&[Source::new("a.yaml", PONG)], &none);
    let published = report.documents.into_iter().map(|it| it.published(1));
    let published: Vec<_> = published.collect();
    let catalog = Catalog::build(CatalogRevision::new(1), &published).unwrap();
    assert_eq!(warnings(PING, &catalog), expected);
}

#[test]
fn a_journey_that_enters_itself_is_named() {
    let text = "journey: echo\nentry: [ { event: x } ]\nsteps: { say: { emit: { event: x } } }\n";
    let expected = "steps `say` of echo emit events that trigger them again";
    assert_eq!(warnings(text, &Catalog::default()), expected);
}

#[test]
fn a_wait_on_the_way_round_is_no_loop() {
    let patient = PONG.replace(
        "answer: { emit: { event: pong } }",
        "rest: { delay: 1h, next: answer }\n  answer: { emit: { event: pong } }",
    );
    let text = format!("{PING}---{patient}");
    assert_eq!(warnings(&text, &Catalog::default()), "");
}
