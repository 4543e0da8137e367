//! Reads nodes as the types of the language. Every failure is reported, and reading continues.

mod declarations;
mod expressions;
mod fields;
pub(crate) mod notes;
mod times;

use std::collections::BTreeSet;
use std::str::FromStr;

use journey_expression::{Lint, TriggerKinds, nearest, one_of};
use journey_types::{EventName, InvalidId, JourneyId};

use crate::diagnostic::problems::Problems;
use crate::limits::{LINE_SIZE_BYTES_MAX, RULES_PER_LIST_MAX};
use crate::yaml::{Node, NodeValue};

pub(crate) use self::declarations::{Known, KnownPurposes};
pub(crate) use self::fields::Fields;
pub(crate) use self::notes::{FieldRules, Form, Notes};
pub(crate) use expressions::ExpressionSite;

/// Reads one document.
#[derive(Debug)]
pub(crate) struct Reader<'a, 's> {
    pub(crate) problems: &'a mut Problems<'s>,
    pub(crate) known: &'a Known,
    /// The events that trigger the current journey.
    pub(crate) entry_events: Vec<EventName>,
    /// The current journey's trigger kinds. Both are assumed until the triggers are read.
    pub(crate) trigger_kinds: TriggerKinds,
    /// Whether the current journey's `key` can be evaluated on an event.
    pub(crate) key_reads_event: bool,
    /// The variables that the current journey's steps write.
    pub(crate) variables: BTreeSet<String>,
    /// Paths whose presence the current journey checks, or that its triggers guarantee.
    pub(crate) asked: BTreeSet<String>,
    /// Whether the current step handles failures.
    pub(crate) is_caught: bool,
    doubts: Vec<Lint>,
}

impl<'a, 's> Reader<'a, 's> {
    pub(crate) const fn new(problems: &'a mut Problems<'s>, known: &'a Known) -> Self {
        Self {
            problems,
            known,
            entry_events: Vec::new(),
            trigger_kinds: TriggerKinds::ANY,
            key_reads_event: true,
            variables: BTreeSet::new(),
            asked: BTreeSet::new(),
            is_caught: false,
            doubts: Vec::new(),
        }
    }

    /// Reports that a node does not have the expected form.
    pub(crate) fn expected(&mut self, node: &Node, expected: &str) {
        if node.is_rejected() {
            return;
        }
        let message = format!("{expected} is expected here, found {}", node.description());
        let suggestion = self.quote_advice(node, expected);
        self.problems
            .error_with(node.span.clone(), message, suggestion);
    }

    /// Suggests quotes if text is expected and the value is a bare `2024` or `true`.
    fn quote_advice(&self, node: &Node, expected: &str) -> Option<String> {
        let is_scalar = matches!(
            node.value,
            NodeValue::Bool(_) | NodeValue::Int(_) | NodeValue::Double(_)
        );
        let written = self.problems.text().get(node.span.clone())?;
        (is_scalar && expected.contains("text"))
            .then(|| format!("put it in quotes: `\"{written}\"`"))
    }

    pub(crate) fn text<'n>(&mut self, node: &'n Node, expected: &str) -> Option<&'n str> {
        self.problems.note_as(node, || [Form::Text]);
        if let NodeValue::Text(text) = &node.value {
            return Some(text);
        }
        self.expected(node, expected);
        None
    }

    /// A display text of at most 256 bytes.
    pub(crate) fn line(&mut self, node: &Node) -> Option<String> {
        let text = self.text(node, "a text")?;
        if text.is_empty() || text.len() > LINE_SIZE_BYTES_MAX {
            let message = format!("1 to {LINE_SIZE_BYTES_MAX} bytes are allowed here");
            self.problems.error_only(node.span.clone(), message);
            return None;
        }
        Some(text.to_owned())
    }

    /// `true` or `false`.
    pub(crate) fn flag(&mut self, node: &Node) -> Option<bool> {
        self.problems.note_as(node, || [Form::Flag]);
        match &node.value {
            NodeValue::Bool(flag) => Some(*flag),
            NodeValue::Text(text) => {
                let meant = match text.as_str() {
                    "yes" | "on" | "y" | "Yes" | "On" => Some("true"),
                    "no" | "off" | "n" | "No" | "Off" => Some("false"),
                    _ => None,
                };
                let message =
                    format!("`true` or `false` is expected here, found the text `{text}`");
                let suggestion = meant.map(|meant| format!("write `{meant}`"));
                self.problems
                    .error_with(node.span.clone(), message, suggestion);
                None
            }
            NodeValue::Null
            | NodeValue::Int(_)
            | NodeValue::Double(_)
            | NodeValue::List(_)
            | NodeValue::Map(_)
            | NodeValue::Refused => {
                self.expected(node, "`true` or `false`");
                None
            }
        }
    }

    /// A whole number in a range.
    pub(crate) fn whole_number(&mut self, node: &Node, min: i64, max: i64) -> Option<i64> {
        self.problems
            .note_as(node, || [Form::WholeNumber { min, max }]);
        let expected = format!("a whole number from {min} to {max}");
        if let NodeValue::Int(number) = node.value
            && (min..=max).contains(&number)
        {
            return Some(number);
        }
        self.expected(node, &expected);
        None
    }

    /// An id or a name whose type validates it.
    pub(crate) fn id<T: FromStr<Err = InvalidId>>(&mut self, node: &Node) -> Option<T> {
        let text = self.text(node, "a text")?;
        match text.parse() {
            Ok(id) => Some(id),
            Err(error) => {
                let suggestion = id_suggestion(text, &error);
                self.problems
                    .error_with(node.span.clone(), error.to_string(), suggestion);
                None
            }
        }
    }

    /// An id that a document may give to a journey.
    pub(crate) fn journey_id(&mut self, node: &Node) -> Option<JourneyId> {
        let id: JourneyId = self.id(node)?;
        if id.is_transactional() || id.is_text_scoring() {
            let owner = if id.is_transactional() {
                "transactional messages"
            } else {
                "text scoring"
            };
            let message = format!("the id `{id}` is reserved for {owner}");
            let advice = "use only lower-case letters, digits, `_` and `/`";
            self.problems.error(node.span.clone(), message, advice);
            return None;
        }
        Some(id)
    }

    /// The id of a journey that is published, or about to be.
    pub(crate) fn journey(&mut self, node: &Node) -> Option<JourneyId> {
        let id = self.journey_id(node)?;
        let Some(known) = self.known.journeys.as_ref().filter(|it| !it.contains(&id)) else {
            return Some(id);
        };
        let near = nearest(id.as_str(), known.iter().map(JourneyId::as_str));
        let near = near.map(|meant| format!("did you mean `{meant}`?"));
        self.problems.error_with(
            node.span.clone(),
            format!("there is no journey `{id}`"),
            near,
        );
        None
    }

    /// The items of a list, which must have 1 to 100.
    pub(crate) fn items<'n>(&mut self, node: &'n Node, of: &str) -> &'n [Node] {
        self.list(node, of, 1)
    }

    /// The items of a list that may be empty.
    pub(crate) fn items_or_none<'n>(&mut self, node: &'n Node, of: &str) -> &'n [Node] {
        self.list(node, of, 0)
    }

    fn list<'n>(&mut self, node: &'n Node, of: &str, n_items_min: usize) -> &'n [Node] {
        self.problems.note_as(node, || [Form::List { n_items_min }]);
        let NodeValue::List(items) = &node.value else {
            if !node.is_rejected() {
                let message = format!(
                    "a list of {of} is expected here, found {}",
                    node.description()
                );
                let suggestion = "put `- ` before each item, or `[ … ]` around them";
                self.problems.error(node.span.clone(), message, suggestion);
            }
            return &[];
        };
        if items.len() < n_items_min {
            let message = format!("the list of {of} is empty");
            self.problems.error(
                node.span.clone(),
                message,
                "add an item, or remove the field",
            );
        }
        if items.len() > RULES_PER_LIST_MAX {
            let message = format!("a list of {of} has at most {RULES_PER_LIST_MAX} items");
            self.problems.error_only(node.span.clone(), message);
            return &[];
        }
        items
    }

    /// One of several words.
    pub(crate) fn word<T: Copy>(&mut self, node: &Node, words: &[(&'static str, T)]) -> Option<T> {
        let known: Vec<&'static str> = words.iter().map(|(word, _)| *word).collect();
        self.problems.note_as(node, || [Form::Word(known.clone())]);
        let expected = one_of(known.iter().copied());
        let text = match &node.value {
            NodeValue::Text(text) => text.as_str(),
            NodeValue::Null
            | NodeValue::Bool(_)
            | NodeValue::Int(_)
            | NodeValue::Double(_)
            | NodeValue::List(_)
            | NodeValue::Map(_)
            | NodeValue::Refused => {
                self.expected(node, &expected);
                return None;
            }
        };
        if let Some((_, found)) = words.iter().find(|(word, _)| *word == text) {
            return Some(*found);
        }

        let suggestion = nearest(text, known).map(|meant| format!("did you mean `{meant}`?"));
        self.expected_word(node, &expected, suggestion);
        None
    }

    fn expected_word(&mut self, node: &Node, expected: &str, suggestion: Option<String>) {
        let message = format!("{expected} is expected here, found {}", node.description());
        self.problems
            .error_with(node.span.clone(), message, suggestion);
    }
}

/// The nearest id of the right form.
fn id_suggestion(text: &str, error: &InvalidId) -> Option<String> {
    let InvalidId::Malformed { form, .. } = error else {
        return None;
    };
    if !form.starts_with("[a-z]") {
        return None;
    }
    let mut id: String = text
        .trim()
        .chars()
        .map(|c| match c.to_ascii_lowercase() {
            c @ ('a'..='z' | '0'..='9' | '_' | '/') => c,
            _ => '_',
        })
        .collect();
    if !id.starts_with(|first: char| first.is_ascii_lowercase()) {
        id.insert(0, 'x');
    }
    Some(format!("for example `{id}`"))
}
