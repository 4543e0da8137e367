//! Finds bare reads: template reads of possibly missing values without a default.

use std::collections::BTreeSet;
use std::ops::Range;

use crate::liquid::accepts_missing;
use crate::tags::{Token, tags};

/// A name that may be missing where it is read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BareRead {
    /// The path up to the first name that may be missing: `customer.traits.first_name`.
    pub path: String,
    /// The byte range in the template.
    pub range: Range<usize>,
    pub(crate) purpose: Purpose,
}

/// How the value is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// Output or computation: a missing value fails the message.
    Write,
    /// `if`: a missing value is false.
    Ask,
    /// `for`: a missing value fails the message.
    Walk,
}

impl BareRead {
    /// Whether it is the condition of an `if`, where a missing name is false.
    pub fn is_condition(&self) -> bool {
        self.purpose == Purpose::Ask
    }

    /// Describes the effect of a missing value, for diagnostics.
    pub const fn consequence(&self) -> &'static str {
        match self.purpose {
            Purpose::Write | Purpose::Walk => "the message would fail",
            Purpose::Ask => "it would evaluate to false",
        }
    }

    /// The same read with a default, as a suggested fix.
    pub fn safe_form(&self) -> String {
        let path = &self.path;
        match self.purpose {
            Purpose::Write => format!("{{{{ {path} | default('…') }}}}"),
            Purpose::Ask => format!("{{% if {path} | default(false) %}}"),
            Purpose::Walk => format!("{{% for item in {path} | default([]) %}}"),
        }
    }
}

/// The path prefixes below which names may be missing.
const OPTIONAL_PREFIXES: [&[&str]; 4] = [
    &["customer", "traits"],
    &["entry", "properties"],
    &["input"],
    &["vars"],
];

/// The bare reads of a template, one per path. A path that is tested anywhere in the template
/// counts as guarded everywhere.
pub(crate) fn bare_reads(source: &str) -> Vec<BareRead> {
    let tags = tags(source);
    let mut asked = BTreeSet::new();
    let mut reads: Vec<BareRead> = Vec::new();
    for tag in &tags {
        let statement = tag.statement().map_or("", |statement| statement.text);
        for at in 0..tag.tokens.len() {
            let Some((path, n_tokens)) = path_at(&tag.tokens, at) else {
                continue;
            };
            let (first, last) = (&tag.tokens[at], &tag.tokens[at + n_tokens - 1]);
            let rest = &tag.tokens[at + n_tokens..];
            let purpose = match statement {
                "if" | "elif" => Purpose::Ask,
                "for" => Purpose::Walk,
                _ => Purpose::Write,
            };
            let is_tested = rest.first().is_some_and(|token| token.text == "is");
            if is_tested || purpose == Purpose::Ask {
                asked.insert(path.clone());
            }
            if !is_tested && !has_default(rest) && reads.iter().all(|read| read.path != path) {
                reads.push(BareRead {
                    path,
                    range: first.start..last.range().end,
                    purpose,
                });
            }
        }
    }
    reads.retain(|read| read.purpose == Purpose::Ask || !asked.contains(&read.path));
    reads
}

/// A path to a name that may be missing, with how many tokens it takes.
fn path_at(tokens: &[Token<'_>], at: usize) -> Option<(String, usize)> {
    let follows_dot = at > 0 && tokens[at - 1].text == ".";
    let place = OPTIONAL_PREFIXES
        .into_iter()
        .find(|place| !follows_dot && place[0] == tokens[at].text)?;
    let n_tokens = place.len() * 2 + 1;
    let tokens = tokens.get(at..at + n_tokens)?;
    let is_path = tokens.iter().enumerate().all(|(idx, token)| match idx {
        idx if idx % 2 == 1 => token.text == ".",
        idx => place.get(idx / 2).is_none_or(|word| *word == token.text),
    });
    is_path.then(|| (tokens.iter().map(|token| token.text).collect(), n_tokens))
}

/// Whether a filter follows that accepts a missing value, such as `default`.
fn has_default(rest: &[Token<'_>]) -> bool {
    matches!(rest, [bar, filter, ..] if bar.text == "|" && accepts_missing(filter.text))
}
