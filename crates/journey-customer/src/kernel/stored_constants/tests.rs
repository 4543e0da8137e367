//! Pins each constant to its released value.

use super::*;

#[test]
fn stored_constants_keep_their_released_values() {
    assert_eq!(DEDUPE_WINDOW, TimeSpan::from_days(7));
    assert_eq!((DEDUPE_OPEN_IDS_MAX, DEDUPE_CHUNK_IDS_MAX), (16, 128));
    assert_eq!((SUMMARIZED_NAMES_MAX, OVERFLOW_FILTER_WORDS), (100, 64));
    assert_eq!(IMPORT_CLOCK_SKEW_MAX, TimeSpan::from_secs(300));
    assert_eq!(WINDOW_EVENTS_MAX, 1_000);
    assert_eq!((ATTEMPTS_KEPT_FIRST, ATTEMPTS_KEPT_LAST), (3, 17));
    assert_eq!(TRAIT_DELETIONS_KEPT_FOR, TimeSpan::from_days(30));
    assert_eq!(TRAIT_DELETIONS_MAX, 256);
}
