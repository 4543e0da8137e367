//! Tests of phrase rendering and validation.

use proptest::prelude::*;

use super::*;

fn said(phrase: Phrase, parts: &[PhraseValue<'_>]) -> String {
    let mut out = Phrases::up_to(usize::MAX);
    out.push(phrase, parts);
    assert!(are_phrases(out.as_bytes()));
    read(out.as_bytes())
}

#[test]
fn phrases_become_words() {
    let at = Timestamp::from_unix_ms(1_767_225_600_000);
    assert_eq!(
        said(
            Phrase::TimerFired,
            &[PhraseValue::Number(3), "delay".into(), PhraseValue::At(at)]
        ),
        "#3 timer fired: delay, due 2026-01-01T00:00:00Z"
    );
    assert_eq!(
        said(
            Phrase::WentOn,
            &[
                PhraseValue::Number(3),
                PhraseValue::Span(TimeSpan::from_secs(90))
            ]
        ),
        "#3 resumed after a pause, 90s later"
    );
    let before = Timestamp::from_unix_ms(-1);
    assert_eq!(
        said(Phrase::AlreadyDue, &[PhraseValue::At(before)]),
        format!(" (already due at {before})")
    );
}

/// Timelines name phrases by their place in the list.
#[test]
fn the_numbers_of_stored_phrases_stay() {
    let places = [
        (Phrase::Text, 0),
        (Phrase::Event, 1),
        (Phrase::StepMoved, 17),
        (Phrase::MessageGranted, 35),
        (Phrase::FailedForNow, 46),
        (Phrase::CommandClosed, 54),
        (Phrase::TurnResumed, 71),
        (Phrase::OfJourney, 72),
    ];
    for (phrase, place) in places {
        assert_eq!(phrase as u8, place, "{phrase:?}");
    }
}

/// The console shortens an entry by removing or replacing its subject.
#[test]
fn timeline_entries_begin_with_their_instance_or_effect() {
    let subjects = ["#{instance} ", "effect {effect} ", "dead letter {effect} "];
    for (_, words) in PHRASES.iter().filter(|(kind, _)| !kind.is_empty()) {
        let has_subject = words.contains("{instance}") || words.contains("{effect}");
        let begins_with_it = subjects.iter().any(|subject| words.starts_with(subject));
        assert_eq!(begins_with_it, has_subject, "{words}");
    }
}

#[test]
fn a_full_line_ends_in_whole_characters() {
    let mut out = Phrases::up_to(10);
    out.push(Phrase::Text, &["äöüäöüäöü".into()]);
    out.push(Phrase::TurnResumed, &[]);
    assert!(are_phrases(out.as_bytes()));
    assert_eq!(read(out.as_bytes()), "äöüä");
}

proptest! {
    #[test]
    fn any_bytes_can_be_checked_and_read(bytes in prop::collection::vec(any::<u8>(), 0..60)) {
        let text = read(&bytes);
        if are_phrases(&bytes) && !bytes.is_empty() {
            let may_be_empty = [Phrase::Text as u8, Phrase::OfJourney as u8];
            prop_assert!(!text.is_empty() || may_be_empty.contains(&bytes[0]));
        }
    }
}
