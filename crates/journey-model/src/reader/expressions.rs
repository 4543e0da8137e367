//! Reads expression fields. A YAML string is CEL; numbers, booleans and null are literals.

use std::collections::BTreeSet;
use std::ops::Range;

use journey_expression::{
    Absence, Expression, Lint, Lints, Names, Position, PropertyType, Site, lint,
};
use journey_types::{EventName, Value};

use super::Reader;
use crate::document::schema::EventSchema;
use crate::plan::ValueSource;
use crate::reader::notes::Form;
use crate::yaml::{Node, NodeValue, Notation, intended_value, quoted};

/// The position of an expression, and the event in scope there.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ExpressionSite<'e> {
    pub(crate) position: Position,
    /// The only event that `event` can be there.
    pub(crate) event: Option<&'e EventName>,
    /// Whether an evaluation error fails the step.
    is_needed: bool,
}

impl<'e> ExpressionSite<'e> {
    pub(crate) const fn at(position: Position) -> Self {
        Self::of_event(position, None)
    }

    pub(crate) const fn of_event(position: Position, event: Option<&'e EventName>) -> Self {
        Self {
            position,
            event,
            is_needed: false,
        }
    }

    /// Marks the site as one where an evaluation error fails the step.
    pub(crate) const fn needed(self) -> Self {
        Self {
            is_needed: true,
            ..self
        }
    }
}

impl Reader<'_, '_> {
    /// A condition: an expression or a boolean literal.
    pub(crate) fn condition(
        &mut self,
        node: &Node,
        site: ExpressionSite<'_>,
    ) -> Option<Expression> {
        self.problems.note_as(node, || [Form::Text, Form::Flag]);
        match &node.value {
            NodeValue::Text(text) => self.compile(node, text, site, Some("false")),
            NodeValue::Bool(flag) => {
                let text = if *flag { "true" } else { "false" };
                self.compile(node, text, site, None)
            }
            NodeValue::Null
            | NodeValue::Int(_)
            | NodeValue::Double(_)
            | NodeValue::List(_)
            | NodeValue::Map(_)
            | NodeValue::Refused => {
                self.expected_expression(node, "a condition");
                None
            }
        }
    }

    /// An expression in a field that allows no number or boolean literal.
    pub(crate) fn expression(
        &mut self,
        node: &Node,
        site: ExpressionSite<'_>,
        expected: &str,
    ) -> Option<Expression> {
        self.problems.note_as(node, || [Form::Text]);
        if let NodeValue::Text(text) = &node.value {
            return self.compile(node, text, site, None);
        }
        self.expected_expression(node, expected);
        None
    }

    /// A literal or computed value.
    pub(crate) fn value_source(
        &mut self,
        node: &Node,
        site: ExpressionSite<'_>,
    ) -> Option<ValueSource> {
        self.problems
            .note_as(node, || [Form::Text, Form::Number, Form::Flag, Form::Null]);
        match &node.value {
            NodeValue::Text(text) => {
                let compiled = self.compile(node, text, site.needed(), Some("null"));
                compiled.map(ValueSource::Expression)
            }
            NodeValue::Null => Some(ValueSource::Literal(Value::Null)),
            NodeValue::Bool(flag) => Some(ValueSource::Literal(Value::Bool(*flag))),
            NodeValue::Int(number) => Some(ValueSource::Literal(Value::Int(*number))),
            NodeValue::Double(number) => Some(ValueSource::Literal(Value::double(*number))),
            NodeValue::List(_) | NodeValue::Map(_) | NodeValue::Refused => {
                self.expected_expression(node, "an expression, a number, `true`, `false` or null");
                None
            }
        }
    }

    /// Reports a node that is not an expression. Suggests quotes if YAML parsed it as a list or a
    /// map.
    fn expected_expression(&mut self, node: &Node, expected: &str) {
        let text = self.problems.text();
        let is_bracketed = text[node.span.start..].starts_with(['[', '{']);
        match &node.value {
            NodeValue::List(_) | NodeValue::Map(_) if is_bracketed => {
                let message = format!("{expected} is expected here, found {}", node.description());
                let meant = quoted(intended_value(text, node.span.start, node.is_in_flow));
                let suggestion = format!("if it is an expression, put it in quotes: `{meant}`");
                self.problems.error(node.span.clone(), message, suggestion);
            }
            NodeValue::Refused => {}
            NodeValue::Null
            | NodeValue::Bool(_)
            | NodeValue::Int(_)
            | NodeValue::Double(_)
            | NodeValue::Text(_)
            | NodeValue::List(_)
            | NodeValue::Map(_) => self.expected(node, expected),
        }
    }

    /// `instead` is the fallback to suggest for a missing value.
    fn compile(
        &mut self,
        node: &Node,
        text: &str,
        place: ExpressionSite<'_>,
        instead: Option<&'static str>,
    ) -> Option<Expression> {
        if node.is_anchored && node.notation == Notation::Plain {
            let meant = intended_value(self.problems.text(), node.span.start, node.is_in_flow);
            let message = "`&` before an expression is read as a YAML anchor";
            let suggestion = format!("write the expression without it: `{}`", quoted(meant));
            self.problems.error(node.span.clone(), message, suggestion);
            return None;
        }
        let known = self.known;
        let event_properties = self.properties_of(place);
        let entry_properties = self.entry_properties();
        let site = Site {
            position: place.position,
            trigger_kinds: self.trigger_kinds,
            journeys: known.journeys.as_ref(),
            segments: known.segments.as_ref(),
            context: known.context.as_ref(),
            intents: known.intents.as_ref(),
            bad_outcomes: known.bad_outcomes.as_ref(),
            event_properties: event_properties.as_ref(),
            entry_properties: entry_properties.as_ref(),
            traits: known.schemas.trait_names(),
            budget: Some(&*self.problems.budget),
        };
        match Expression::compile(text, &site) {
            Ok(expression) => {
                if known.is_new {
                    let absence = match (place.is_needed, self.is_caught) {
                        (true, true) => Absence::IsCaught,
                        (true, false) => Absence::Fails,
                        (false, _) => Absence::CountsAsFalse,
                    };
                    let is_double_property = |name: &str| {
                        let events = self.entry_events.iter().chain(place.event);
                        let mut schemas = events.filter_map(|event| known.schemas.event(event));
                        schemas.any(|schema| {
                            schema.properties().get(name) == Some(&PropertyType::Double)
                        })
                    };
                    let names = Names {
                        is_double_property: &is_double_property,
                        variables: &self.variables,
                        trait_type: &|name| known.schemas.trait_type(name),
                    };
                    let found = lint(text, &site, absence, instead, names);
                    self.record_lints(node, text, found);
                }
                Some(expression)
            }
            Err(problems) => {
                let cut = self.truncation_hint(node);
                // Omit the follow-on errors of a truncated expression.
                let n_told = if cut.is_some() { 1 } else { problems.len() };
                for problem in problems.into_iter().take(n_told) {
                    let range = self.place_of(node, text, problem.range);
                    let suggestion = cut.clone().or_else(|| {
                        problem
                            .suggestion
                            .map(|suggestion| format!("did you mean `{suggestion}`?"))
                    });
                    self.problems.error_with(range, problem.message, suggestion);
                }
                None
            }
        }
    }

    /// Records probable mistakes. They are reported only if there are no errors.
    fn record_lints(&mut self, node: &Node, text: &str, found: Lints) {
        for problem in found.problems {
            let range = self.place_of(node, text, problem.range);
            let suggestion = problem.suggestion;
            let suggestion = suggestion.map(|suggestion| format!("did you mean `{suggestion}`?"));
            self.problems.error_with(range, problem.message, suggestion);
        }
        for doubt in found.doubts {
            let range = self.place_of(node, text, doubt.range);
            self.doubts.push(Lint { range, ..doubt });
        }
        self.asked.extend(found.asked);
    }

    /// Records a probable mistake.
    pub(crate) fn note(&mut self, doubt: Lint) {
        self.doubts.push(doubt);
    }

    /// Reports the recorded warnings, except for possibly missing paths whose presence the author
    /// checks somewhere.
    pub(crate) fn report_lints(&mut self) {
        for doubt in std::mem::take(&mut self.doubts) {
            if !doubt.path.iter().any(|path| self.asked.contains(path)) {
                self.problems.lint(doubt);
            }
        }
    }

    /// Suggests the quoted form if a plain scalar was truncated at ` #`, or at a comma inside
    /// `{ … }`.
    fn truncation_hint(&self, node: &Node) -> Option<String> {
        if node.notation != Notation::Plain {
            return None;
        }
        let text = self.problems.text();
        let after = text.get(node.span.end..)?;
        let line = after.lines().next().unwrap_or("");
        let is_cut = line.trim_start().starts_with('#')
            || (node.is_in_flow && line.starts_with([',', ']', '[', '{', '}']));
        let meant = intended_value(text, node.span.start, node.is_in_flow);
        let written = text.get(node.span.clone())?;
        (is_cut && meant.len() > written.len()).then(|| {
            let quoted = quoted(meant);
            format!("YAML ends the expression at `{written}`; put it in quotes: `{quoted}`")
        })
    }

    /// The source span of a part of an expression or a template.
    pub(crate) fn place_of(&self, node: &Node, text: &str, part: Range<usize>) -> Range<usize> {
        let whole = node.span.clone();
        let Some(written) = self.problems.text().get(whole.clone()) else {
            return whole;
        };
        let shifted =
            |offset: usize| whole.start + offset + part.start..whole.start + offset + part.end;
        match node.notation {
            Notation::Plain if written == text => shifted(0),
            Notation::Quoted if written.get(1..written.len().saturating_sub(1)) == Some(text) => {
                shifted(1)
            }
            Notation::Block => place_in_block(written, text, &part)
                .map_or(whole.clone(), |place| {
                    whole.start + place.start..whole.start + place.end
                }),
            Notation::Plain | Notation::Quoted => whole,
        }
    }

    /// The declared properties of the event in an expression's scope.
    fn properties_of(&self, site: ExpressionSite<'_>) -> Option<BTreeSet<String>> {
        match (site.position, site.event) {
            (Position::Key, _) => self.entry_properties(),
            (_, Some(event)) => {
                let schema = self.known.schemas.event(event)?;
                Some(schema.names().clone())
            }
            (_, None) => None,
        }
    }

    /// The declared properties of the triggering events; `None` unless all events are declared.
    pub(crate) fn entry_properties(&self) -> Option<BTreeSet<String>> {
        if self.entry_events.is_empty() {
            return None;
        }
        let schemas: Option<Vec<&EventSchema>> = self
            .entry_events
            .iter()
            .map(|event| self.known.schemas.event(event))
            .collect();
        let names = schemas?.into_iter().flat_map(EventSchema::names);
        Some(names.cloned().collect())
    }
}

/// Like `place_of`, for `|` blocks, whose lines are indented in the source.
fn place_in_block(written: &str, text: &str, part: &Range<usize>) -> Option<Range<usize>> {
    let before = text.get(..part.start)?;
    let line_idx = before.matches('\n').count();
    let column = part.start - before.rfind('\n').map_or(0, |newline| newline + 1);
    let line = text.lines().nth(line_idx)?;
    let line_start = match line_idx {
        0 => 0,
        _ => written.match_indices('\n').nth(line_idx - 1)?.0 + 1,
    };
    let written_line = written[line_start..].lines().next()?;
    let indent = written_line.find(line)?;
    let start = line_start + indent + column;
    let length = part.len().min(line.len().saturating_sub(column)).max(1);
    Some(start..start + length)
}
