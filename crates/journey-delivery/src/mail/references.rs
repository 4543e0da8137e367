//! Finds out which of our mails a report is about.

use journey_types::EffectId;
use mailparse::MailHeaderMap as _;

use crate::mail::marks::{
    EFFECT_ID_HEADER, MESSAGE_TOKEN_HEADER, effect_of_message_id, message_token,
    token_of_message_id, unpacked,
};
use crate::mail::sections::{Sections, field_values};

/// Headers of a report that hold the address it was sent to, which is our return path.
const RECIPIENT_HEADERS: [&str; 5] = [
    "To",
    "Delivered-To",
    "X-Original-To",
    "Envelope-To",
    "X-Envelope-To",
];
/// Fields in the body of a report that quote our return path.
const RETURN_PATH_FIELDS: [&str; 4] = [
    "Original-Mail-From",
    "Return-Path",
    "X-Postfix-Sender",
    "X-Envelope-From",
];

/// The identifiers of our mail that a report contains.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct MailReferences {
    /// The message token, in lower case. Only its syntax has been checked.
    pub message_token: Option<String>,
    /// The effect id.
    pub effect: Option<EffectId>,
}

impl MailReferences {
    /// Searches the quoted headers first, and then the return path.
    pub(super) fn find(report: &Sections<'_>) -> Self {
        let quoted = |name| {
            let texts = [&report.original, &report.fields, &report.notice];
            texts
                .into_iter()
                .flat_map(move |text| field_values(text, name))
        };
        let own = |name| report.headers.get_all_values(name);
        let return_paths = RECIPIENT_HEADERS.into_iter().flat_map(own);
        let return_paths = return_paths.chain(RETURN_PATH_FIELDS.into_iter().flat_map(quoted));
        let return_paths: Vec<String> = return_paths.collect();
        let path_words = || return_paths.iter().flat_map(|path| words(path));
        let message_ids = || quoted("Message-ID").chain(own("In-Reply-To"));

        // A packed effect id can have the length of a token.
        let message_token = quoted(MESSAGE_TOKEN_HEADER)
            .find_map(|value| words(&value).find_map(message_token))
            .or_else(|| message_ids().find_map(|value| token_of_message_id(&value)))
            .or_else(|| {
                let mut candidates = path_words().filter(|word| unpacked(word).is_none());
                candidates.find_map(message_token)
            });
        let first_word = |value: &str| value.split_whitespace().next().map(str::to_owned);
        let effect = message_ids()
            .find_map(|value| effect_of_message_id(&first_word(&value)?))
            .or_else(|| quoted(EFFECT_ID_HEADER).find_map(|value| first_word(&value)?.parse().ok()))
            .or_else(|| path_words().find_map(unpacked));
        Self {
            message_token,
            effect,
        }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric())
}
