//! Replaces parts of a text, and maps positions in the result back to the original.

use std::ops::Range;

/// Replacements of ranges that do not overlap.
#[derive(Debug, Default)]
pub(crate) struct Edits(Vec<(Range<usize>, String)>);

impl Edits {
    pub(crate) fn replace(&mut self, range: Range<usize>, text: impl Into<String>) {
        self.0.push((range, text.into()));
    }

    pub(crate) fn insert(&mut self, at: usize, text: impl Into<String>) {
        self.replace(at..at, text);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The text with all replacements.
    pub(crate) fn apply(&mut self, original: &str) -> String {
        self.0.sort_by_key(|(range, _)| (range.start, range.end));
        let (mut text, mut at) = (String::with_capacity(original.len()), 0);
        for (range, replacement) in &self.0 {
            text.extend([&original[at..range.start], replacement]);
            at = range.end;
        }
        text + &original[at..]
    }

    /// The position in the original of a position in the result of [`Self::apply`].
    pub(crate) fn origin_of(&self, mut position: usize) -> usize {
        for (range, replacement) in &self.0 {
            if position < range.start + replacement.len() {
                return position.min(range.start);
            }
            position = position - replacement.len() + range.len();
        }
        position
    }
}
