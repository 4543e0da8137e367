//! How good or bad a text sounds. It is scored once, where the event comes in, and the number travels with the
//! event: another word list never changes the past.

use std::sync::LazyLock;

use journey_types::limits::PROPERTIES_SIZE_BYTES_MAX;
use journey_types::{CustomerEvent, IDENTIFY, Value};
use vader_parity::SentimentIntensityAnalyzer;

use super::CareRules;

/// The property with the score, from −1 to 1. A sender's own stays as it is.
pub const SENTIMENT: &str = "sentiment";

/// Where people's words stand.
const TEXTS: [&str; 4] = ["text", "comment", "note", "feedback"];

/// Bytes of a text that are read: who is upset says so on the first page.
const TEXT_SIZE_BYTES_MAX: usize = 2_000;

/// Words that other languages hardly have, for texts too short for statistics.
const ENGLISH: [&str; 16] = [
    "the", "this", "and", "you", "your", "very", "with", "not", "that", "it's", "have", "what",
    "why", "thanks", "really", "i'm",
];

static VADER: LazyLock<SentimentIntensityAnalyzer> = LazyLock::new(SentimentIntensityAnalyzer::new);

impl CareRules {
    /// The sentiment that an event is to be given as [`SENTIMENT`], if any.
    #[must_use]
    pub fn sentiment_of(&self, event: &CustomerEvent) -> Option<Value> {
        // Forms send the fields that were left empty, too.
        let said = |name: &str| {
            let text = event.properties.get(name).and_then(Value::as_text);
            text.filter(|it| !it.trim().is_empty())
        };
        let text = self.is_used.then(|| TEXTS.into_iter().find_map(said))??;
        // The score must not be what makes the event too large.
        let size_bytes: usize = event
            .properties
            .iter()
            .map(|(name, value)| name.len() + value.size_bytes() + 8)
            .sum();
        if event
            .properties
            .get(SENTIMENT)
            .is_some_and(|it| *it != Value::Null)
            || event.name.as_str() == IDENTIFY
            || size_bytes + 64 > PROPERTIES_SIZE_BYTES_MAX
        {
            return None;
        }
        valence(text, said("language")).map(|it| Value::number((it * 1e3).round() / 1e3))
    }
}

/// `None` for what is not English, or says nothing either way.
fn valence(text: &str, language: Option<&str>) -> Option<f64> {
    let lines = text[..text.floor_char_boundary(TEXT_SIZE_BYTES_MAX)].lines();
    let own = lines
        .filter(|line| !line.trim_start().starts_with('>'))
        .collect::<Vec<_>>()
        .join("\n");
    let own = own
        .replace('’', "'")
        .replace("&#39;", "'")
        .replace("&apos;", "'");
    if !language.map_or_else(
        || is_english(&own),
        |it| it.to_ascii_lowercase().starts_with("en"),
    ) {
        return None;
    }
    // Sentence by sentence: a long text would always come out as −1 or 1.
    let scores = own
        .split_inclusive(['.', '!', '?', '\n'])
        .map(|it| VADER.polarity_scores(it).compound);
    let scores: Vec<f64> = scores.filter(|it| *it != 0.0).collect();
    (!scores.is_empty()).then(|| scores.iter().sum::<f64>() / scores.len() as f64)
}

fn is_english(text: &str) -> bool {
    match whatlang::detect(text).filter(whatlang::Info::is_reliable) {
        Some(found) => found.lang() == whatlang::Lang::Eng,
        None => text
            .to_lowercase()
            .split(|it: char| !it.is_alphabetic() && it != '\'')
            .any(|word| ENGLISH.contains(&word)),
    }
}

#[cfg(test)]
mod tests {
    use super::valence;

    #[test]
    fn only_english_is_scored_and_only_the_writers_own_words() {
        let score = |text| valence(text, None);
        assert!(score("This is the worst, I hate it").unwrap() < -0.5);
        assert!(
            score("Thanks, that was great!\n> We are terribly sorry for the awful failure")
                .unwrap()
                > 0.5
        );
        assert!(score("I don’t like this").unwrap() < 0.0);
        assert_eq!(
            score("Die Lieferung war schnell, die Ware ist hell und schön"),
            None
        );
        assert_eq!(score("The parcel came on Monday"), None);
        assert!(score("terrible").is_none() && valence("terrible", Some("en-GB")).is_some());
    }
}
