//! The outcome of a row in a send log, as email tools name it.

use super::import::words;

/// What a row proves about its message. The order is that of a message's lifecycle.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SendOutcome {
    /// The message was sent at the row's time.
    Sent,
    /// The receiving server has answered. A message has one such row.
    Answered,
    /// The recipient has reacted. A message can have many such rows.
    Reacted,
    /// The message was not sent.
    NotSent,
}

/// Each outcome with the starts of the words that name it. An earlier outcome takes precedence, so
/// `not sent` and `delivery failed` are not sends.
const STEMS: [(SendOutcome, &str); 4] = [
    (
        SendOutcome::NotSent,
        "abort attempt block cancel creat discard draft drop error exclu expir fail false held \
         holdout no pending queue reject retry schedul skip suppress undeliver unsent waiting",
    ),
    (
        SendOutcome::Reacted,
        "abuse click complain conver open read repl spam tap unsub view",
    ),
    (
        SendOutcome::Answered,
        "bounce defer deliver hardbounce receiv softbounce",
    ),
    (
        SendOutcome::Sent,
        "accept complete dispatch done ok process send sent succe true yes",
    ),
];

impl SendOutcome {
    /// Classifies a status such as `Delivered`, `send_failed` or `Opened Email`.
    pub(super) fn of_status(status: &str) -> Option<Self> {
        let words = words(status);
        // An email that is not opened was sent all the same.
        if matches!(
            words.concat().as_str(),
            "notopened" | "unopened" | "notclicked"
        ) {
            return Some(Self::Answered);
        }
        let starts_word = |stem: &str| {
            words.iter().any(|word| match stem {
                "no" => word == "no" || word == "not",
                _ => word.starts_with(stem),
            })
        };
        let mut outcomes = STEMS.into_iter();
        let found = outcomes.find(|(_, stems)| stems.split(' ').any(starts_word));
        found.map(|(outcome, _)| outcome)
    }
}
