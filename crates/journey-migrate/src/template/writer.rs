//! Collects the translated text, its problems and its notes.

use std::collections::BTreeMap;
use std::ops::Range;

use journey_content::{Content, ContentSite, HTML, Layout, Partials, Variant};
use journey_expression::Budget;
use journey_types::{Channel, ContentId, ContentVersion};
use serde::Serialize;

use crate::limits::{EXCERPT_CHARS_MAX, NOTES_MAX};

/// A translated template.
#[derive(Debug, Default, Serialize)]
pub struct Translation {
    /// The template. It fails `check` if there are problems.
    pub text: String,
    /// The parts that a person must rewrite.
    pub problems: Vec<Problem>,
    /// Assumptions and differences that do not block publishing.
    pub notes: Vec<String>,
}

/// A part that was not translated.
#[derive(Debug, Serialize)]
pub struct Problem {
    /// The line in the foreign template, from 1.
    pub line: usize,
    /// The part and the reason.
    pub message: String,
}

/// The translation of a part, or the reason why it has none.
pub(super) type Outcome<T = String> = Result<T, String>;

#[derive(Default)]
pub(super) struct Writer {
    /// Whether the result is checked as a layout, and not as a message.
    pub(super) is_layout: bool,
    result: Translation,
    line_ends: Vec<usize>,
    /// The line of the tag that is being translated.
    line: usize,
    /// For each written tag, its offset in the result and its line in the source.
    origins: Vec<(usize, usize)>,
    /// Trimmed whitespace. It is kept for readability if a tag follows that can trim it again.
    trimmed: String,
}

impl Writer {
    pub(super) fn new(source: &str) -> Self {
        Self {
            line_ends: source.match_indices('\n').map(|it| it.0).collect(),
            ..Self::default()
        }
    }

    /// Sets the offset in the source of the next tag.
    pub(super) fn move_to(&mut self, offset: usize) {
        self.line = self.line_ends.partition_point(|it| *it < offset) + 1;
    }

    /// Writes literal text, in which no brace may start a tag.
    pub(super) fn text(&mut self, text: &str) {
        for (idx, letter) in text.char_indices() {
            let next = text[idx + letter.len_utf8()..].chars().next();
            match (letter, next) {
                ('{', None | Some('{' | '%' | '#')) => self.push("{% raw %}{{% endraw %}"),
                _ => self.push(letter.encode_utf8(&mut [0; 4])),
            }
        }
    }

    fn push(&mut self, text: &str) {
        self.trimmed.clear();
        self.result.text.push_str(text);
    }

    /// Notes whitespace that the foreign template does not render.
    pub(super) fn trimmed(&mut self, whitespace: &str) {
        if whitespace.contains('\n') {
            whitespace.clone_into(&mut self.trimmed);
        }
    }

    /// Writes translated tags, or a marker in place of `original`.
    pub(super) fn tag(&mut self, original: &str, outcome: Outcome) {
        let mut code = outcome.unwrap_or_else(|reason| {
            let message = format!("`{}`: {}", excerpt(original), excerpt(&reason));
            let (line, quotable) = (self.line, message.replace('"', "'").replace('\\', "/"));
            self.result.problems.push(Problem { line, message });
            format!("{{% untranslated \"{quotable}\" %}}")
        });
        if code.is_empty() {
            return;
        }
        let is_tag = code.starts_with("{{") || code.starts_with("{%");
        if is_tag && !self.trimmed.is_empty() && !self.result.text.ends_with(char::is_whitespace) {
            self.result.text.push_str(&self.trimmed);
            code.insert(2, '-');
        }
        self.origins.push((self.result.text.len(), self.line));
        self.push(&code);
    }

    pub(super) fn note(&mut self, note: String) {
        if self.result.notes.len() < NOTES_MAX && !self.result.notes.contains(&note) {
            self.result.notes.push(note);
        }
    }

    /// Adds the problems that `check` finds in the result, each at the line of its source.
    pub(super) fn finish(mut self) -> Translation {
        // A missing tag causes further problems, which disappear with it.
        if self.result.problems.is_empty() {
            let check = if self.is_layout { check_layout } else { check };
            for (range, message) in check(&self.result.text) {
                let origin = self.origins.iter().rfind(|it| it.0 <= range.start);
                let line = origin.map_or(1, |it| it.1);
                self.result.problems.push(Problem { line, message });
            }
        }
        self.result.problems.sort_by_key(|it| it.line);
        self.result
    }
}

/// The problems of a journeyd template.
pub(super) fn check(template: &str) -> Vec<(Range<usize>, String)> {
    let (Ok(id), Ok(channel)) = (ContentId::new("translated"), Channel::new("push")) else {
        return Vec::new();
    };
    let variant = Variant {
        locale: None,
        tone: None,
        stage: None,
        fields: [("body".to_owned(), template.to_owned())].into(),
        request: None,
    };
    let variants = BTreeMap::from([(channel, vec![variant])]);
    let compiled = Content::compile(
        id,
        ContentVersion::new(1),
        variants,
        &ContentSite::default(),
    );
    let problems = compiled.err().into_iter().flatten();
    problems
        .map(|problem| (problem.range, problem.message))
        .collect()
}

fn check_layout(html: &str) -> Vec<(Range<usize>, String)> {
    let sources = [(HTML, html.to_owned())].into();
    let compiled = Layout::compile(sources, &Partials::new(), &Budget::default());
    let problems = compiled.err().into_iter().flatten();
    problems
        .map(|(_, found)| (found.range, found.message))
        .collect()
}

/// The start of a text, on one line and without control characters.
pub(crate) fn excerpt(text: &str) -> String {
    let words = text.split(|it: char| it.is_whitespace() || it.is_control());
    let words = words.filter(|it| !it.is_empty());
    let mut letters = words.flat_map(|it| " ".chars().chain(it.chars())).skip(1);
    let start: String = letters.by_ref().take(EXCERPT_CHARS_MAX).collect();
    start + letters.next().map_or("", |_| "…")
}
