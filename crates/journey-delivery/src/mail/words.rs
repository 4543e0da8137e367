//! Matches phrases in text that mail servers write for people.
//!
//! A phrase is a sequence of lower-case words. `a|b` matches either word, and `..` matches up to
//! [`PHRASE_GAP_WORDS_MAX`] other words.

use crate::limits::{DIAGNOSTIC_WORDS_MAX, PHRASE_GAP_WORDS_MAX};

/// The words of a text, in lower case and without punctuation.
#[derive(Debug)]
pub(super) struct Words(Vec<String>);

impl Words {
    /// Splits a text. Addresses, links and host names are dropped, because a name such as
    /// `mx.spam-filter.example` says nothing about the failure.
    pub(super) fn of(text: &str) -> Self {
        let is_name = |token: &str| {
            let n_dots = token.trim_matches('.').matches('.').count();
            token.contains('@') || token.contains("//") || (n_dots >= 2 && !token.contains(".."))
        };
        let words = text
            .split(|letter: char| letter.is_whitespace() || "<>()[],;\"".contains(letter))
            .filter(|token| !is_name(token))
            .flat_map(|token| token.split(|it: char| !it.is_alphanumeric() && !"'’".contains(it)))
            .map(|word| word.replace(['\'', '’'], "").to_lowercase())
            .filter(|word| !word.is_empty());
        Self(words.take(DIAGNOSTIC_WORDS_MAX).collect())
    }

    /// Whether one of the phrases occurs anywhere.
    pub(super) fn match_any(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| {
            let phrase: Vec<&str> = phrase.split(' ').collect();
            (0..self.0.len()).any(|start| starts_with(&self.0[start..], &phrase))
        })
    }

    /// Whether the text starts with one of the phrases.
    pub(super) fn start_with_any(&self, phrases: &[&str]) -> bool {
        phrases.iter().any(|phrase| {
            let phrase: Vec<&str> = phrase.split(' ').collect();
            starts_with(&self.0, &phrase)
        })
    }
}

fn starts_with(words: &[String], phrase: &[&str]) -> bool {
    match phrase.split_first() {
        None => true,
        Some((&"..", rest)) => {
            let n_skipped_max = PHRASE_GAP_WORDS_MAX.min(words.len());
            (0..=n_skipped_max).any(|n_skipped| starts_with(&words[n_skipped..], rest))
        }
        Some((choices, rest)) => words.split_first().is_some_and(|(word, words)| {
            choices.split('|').any(|choice| choice == word) && starts_with(words, rest)
        }),
    }
}
