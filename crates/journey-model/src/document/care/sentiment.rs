//! Scores English text with the built-in word list (VADER). An event is scored once, on ingestion,
//! and the score is stored with the event, so a change to the word list never changes past results.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use journey_types::limits::PROPERTIES_SIZE_BYTES_MAX;
use journey_types::{CustomerEvent, IDENTIFY, Value};
use vader_parity::SentimentIntensityAnalyzer;

use super::CareRules;

/// The property that holds the score, from −1 to 1. A value set by the sender is kept.
pub const SENTIMENT: &str = "sentiment";

/// The properties that hold a customer's text, in order of precedence.
const TEXTS: [&str; 4] = ["text", "comment", "note", "feedback"];

/// Bytes of a text that are scored. This bounds the time that ingestion spends on one event.
const TEXT_SIZE_BYTES_MAX: usize = 2_000;

/// Unknown words that a short English text may have per English word. The word lists lack names and
/// most nouns. A higher value accepts more foreign sentences that contain one borrowed word.
const UNKNOWN_PER_ENGLISH_WORD_MAX: usize = 2;

/// Common English words that are rare in other languages. The words of the VADER lexicon count too.
static ENGLISH: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    include_str!("sentiment/english.txt")
        .split_whitespace()
        .collect()
});

/// English words that are also common in another language, such as `in`, `no` and `problem`.
static SHARED: LazyLock<BTreeSet<&str>> = LazyLock::new(|| {
    include_str!("sentiment/shared.txt")
        .split_whitespace()
        .collect()
});

/// Words of the lexicon that mean something harmless in another language. They count as unknown.
const FALSE_FRIENDS: [&str; 15] = [
    "dick", "die", "douche", "fine", "gift", "grave", "gross", "hell", "kind", "lose", "pain",
    "retard", "sin", "slut", "war",
];

static VADER: LazyLock<SentimentIntensityAnalyzer> = LazyLock::new(SentimentIntensityAnalyzer::new);

impl CareRules {
    /// The word list's score for the event, to be stored as [`SENTIMENT`]. Neutral English text
    /// scores 0. `None` if the word list does not score the event.
    #[must_use]
    pub fn sentiment_of(&self, event: &CustomerEvent) -> Option<Value> {
        if !self.is_used || self.scorer.is_some() {
            return None;
        }
        let own_score = event.properties.get(SENTIMENT);
        let text =
            customer_text(event).filter(|_| own_score.is_none_or(|it| *it == Value::Null))?;
        // The score must not push the event over the size limit.
        let size_bytes: usize = event
            .properties
            .iter()
            .map(|(name, value)| name.len() + value.size_bytes() + 8)
            .sum();
        if size_bytes + 64 > PROPERTIES_SIZE_BYTES_MAX {
            return None;
        }
        valence(text, non_blank(event, "language"))
            .map(|it| Value::double((it * 1e3).round() / 1e3))
    }
}

/// The customer's text in an event.
#[must_use]
pub fn customer_text(event: &CustomerEvent) -> Option<&str> {
    let text = TEXTS.into_iter().find_map(|name| non_blank(event, name))?;
    (event.name.as_str() != IDENTIFY).then_some(text)
}

/// A text property, unless it is blank. Forms also send the fields that were left empty.
fn non_blank<'a>(event: &'a CustomerEvent, name: &str) -> Option<&'a str> {
    let text = event.properties.get(name).and_then(Value::as_text);
    text.filter(|it| !it.trim().is_empty())
}

/// The score of a text without its quoted lines. `None` if the text is not English.
fn valence(text: &str, language: Option<&str>) -> Option<f64> {
    let own = text[..text.floor_char_boundary(TEXT_SIZE_BYTES_MAX)]
        .lines()
        .filter(|line| !line.trim_start().starts_with('>'))
        .collect::<Vec<_>>()
        .join("\n")
        .replace('’', "'")
        .replace("&#39;", "'")
        .replace("&apos;", "'");
    let is_english = language.map_or_else(
        || is_english(&own),
        |it| it.to_ascii_lowercase().starts_with("en"),
    );
    is_english.then(|| mean_score(&own))
}

/// The mean score of the sentences that are not neutral. Scored as a whole, a long text would
/// always be close to −1 or 1.
fn mean_score(text: &str) -> f64 {
    let scores: Vec<f64> = text
        .split_inclusive(['.', '!', '?', '\n'])
        .map(|it| VADER.polarity_scores(it).compound)
        .filter(|it| *it != 0.0)
        .collect();
    if scores.is_empty() {
        return 0.0;
    }
    scores.iter().sum::<f64>() / scores.len() as f64
}

/// Detects the language from character trigrams or, if the text is too short for that, from words.
fn is_english(text: &str) -> bool {
    if let Some(found) = whatlang::detect(text).filter(whatlang::Info::is_reliable) {
        return found.lang() == whatlang::Lang::Eng;
    }
    let lowercase = text.to_lowercase();
    let (mut n_english, mut n_unknown) = (0, 0);
    for word in words(&lowercase).filter(|it| !SHARED.contains(*it)) {
        let is_in_lexicon = || VADER.polarity_scores(word).compound != 0.0;
        if ENGLISH.contains(word) || (!FALSE_FRIENDS.contains(&word) && is_in_lexicon()) {
            n_english += 1;
        } else {
            // A letter outside ASCII is stronger evidence of another language.
            n_unknown += if word.is_ascii() { 1 } else { 2 };
        }
    }
    if n_english + n_unknown == 0 {
        // Only shared words or emoji, as in "Terrible service". A number alone stays unscored.
        return mean_score(text) != 0.0;
    }
    n_unknown <= n_english * UNKNOWN_PER_ENGLISH_WORD_MAX
}

/// The words that indicate a language: no handles, hashtags, URLs, codes or single ASCII letters.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split_whitespace()
        .filter(|it| !it.contains("://"))
        .filter(|it| !it.contains(|c: char| c.is_numeric() || c == '@' || c == '#'))
        .flat_map(|it| it.split(|c: char| !c.is_alphabetic() && c != '\''))
        .map(|it| it.trim_matches('\''))
        .filter(|it| it.len() > 1)
}

#[cfg(test)]
mod tests {
    use super::valence;

    fn score(text: &str) -> Option<f64> {
        valence(text, None)
    }

    #[test]
    fn short_english_texts_are_scored() {
        for text in [
            "terrible",
            "Horrible service",
            "Worst app ever",
            "useless chatbot",
            "@shop I hate it https://shop.example/o/12",
            "I don’t like this",
            ":(",
        ] {
            assert!(score(text).is_some_and(|it| it < 0.0), "{text}");
        }
        assert!(score("love it").is_some_and(|it| it > 0.5));
    }

    #[test]
    fn neutral_english_scores_zero() {
        assert_eq!(score("The parcel came on Monday"), Some(0.0));
        assert_eq!(score("where is my order?"), Some(0.0));
    }

    #[test]
    fn other_languages_are_not_scored() {
        for text in [
            "Die Lieferung war schnell, die Ware ist hell und schön",
            "Kein Problem",
            "Die Website",
            "Das war super",
            "No funciona",
            "Servicio terrible",
            "Le colis est en retard",
            "Não chegou",
            "Доставка ужасная",
            "太差了",
            "4711",
        ] {
            assert_eq!(score(text), None, "{text}");
        }
    }

    #[test]
    fn the_language_property_overrides_detection() {
        assert_eq!(valence("Blue cardigan", None), None);
        assert_eq!(valence("Blue cardigan", Some("en-GB")), Some(0.0));
        assert_eq!(valence("terrible", Some("fr")), None);
    }

    #[test]
    fn quoted_lines_are_ignored() {
        let reply = "Thanks, that was great!\n> We are terribly sorry for the awful failure";
        assert!(score(reply).is_some_and(|it| it > 0.5));
    }
}
