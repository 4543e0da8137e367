//! Separates the customer's values from the markup around them, so that the markup is compiled once.
//!
//! All copies that take the same branches of a template have the same *shape*: the markup with a
//! numbered hole in place of each value. Only escaped text becomes a hole, because it cannot change
//! the structure of the markup. Any other value is a part of the shape.

use std::fmt::Write as _;
use std::ops::Range;

use crate::finding::Finding;
use crate::limits::REPEATED_VALUES_SIZE_BYTES_MAX;
use crate::marks::{HOLE, TEXT_START, VALUE_END, is_mark, too_many_repeats};

/// Ends the number of a hole.
const HOLE_END: char = ';';

/// Replaces the values of a marked text with holes, and appends them to `values`. The marks around
/// the values stay.
pub(crate) fn shape_of<'m>(marked: &'m str, values: &mut Vec<&'m str>) -> String {
    let mut shape = String::with_capacity(marked.len());
    let mut parts = marked.split(TEXT_START);
    shape.extend(parts.next());
    for part in parts {
        shape.push(TEXT_START);
        let end = part.find(|letter| is_mark(letter) || matches!(letter, '<' | '>' | '"' | '\''));
        match part.split_at(end.unwrap_or(part.len())) {
            (value, rest) if rest.starts_with(VALUE_END) => {
                write_hole(&mut shape, values.len());
                shape.push_str(rest);
                values.push(value);
            }
            _ => shape.push_str(part),
        }
    }
    shape
}

pub(crate) fn write_hole(text: &mut String, number: usize) {
    write!(text, "{HOLE}{number}{HOLE_END}").expect("writing to a String cannot fail");
}

/// The texts between the holes of a shape, each with the number of the hole before it.
pub(crate) fn split_at_holes(shape: &str) -> impl Iterator<Item = (Option<usize>, &str)> {
    shape.split(HOLE).enumerate().map(|(idx, part)| {
        let hole = part.split_once(HOLE_END).filter(|_| idx > 0);
        hole.map_or((None, part), |(number, rest)| (number.parse().ok(), rest))
    })
}

/// Appends a shape with its values.
pub(crate) fn fill_into(filled: &mut String, shape: &str, values: &[&str]) {
    for (hole, text) in split_at_holes(shape) {
        filled.extend(hole.and_then(|number| values.get(number).copied()));
        filled.push_str(text);
    }
}

/// A converted shape, with the spans that need more work for each copy than their values.
pub(crate) struct Compiled<S> {
    pub(crate) text: String,
    /// In the order of their ranges, which do not overlap.
    pub(crate) spans: Vec<(Range<usize>, S)>,
    /// The number of each hole. A converter can repeat a hole.
    holes: Vec<usize>,
}

impl<S> Compiled<S> {
    pub(crate) fn new(text: String, spans: Vec<(Range<usize>, S)>) -> Self {
        let holes = split_at_holes(&text).filter_map(|(hole, _)| hole).collect();
        Self { text, spans, holes }
    }

    /// The text of one copy. `finish` gets each filled span, and can return a replacement.
    pub(crate) fn fill(
        &self,
        values: &[&str],
        mut finish: impl FnMut(&S, &str) -> Option<String>,
    ) -> Result<String, Finding> {
        let inserted = self.holes.iter().filter_map(|number| values.get(*number));
        let size_bytes: usize = inserted.map(|value| value.len()).sum();
        if size_bytes > REPEATED_VALUES_SIZE_BYTES_MAX {
            return Err(too_many_repeats());
        }
        let mut filled = String::with_capacity(self.text.len() + size_bytes);
        let mut copied = 0;
        for (range, span) in &self.spans {
            fill_into(&mut filled, &self.text[copied..range.start], values);
            let start = filled.len();
            fill_into(&mut filled, &self.text[range.clone()], values);
            if let Some(replacement) = finish(span, &filled[start..]) {
                filled.replace_range(start.., &replacement);
            }
            copied = range.end;
        }
        fill_into(&mut filled, &self.text[copied..], values);
        Ok(filled)
    }
}
