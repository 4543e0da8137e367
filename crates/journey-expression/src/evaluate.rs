//! Walks the nodes of an expression over a scope. No clock, no allocation where values can be
//! borrowed, and a bound on the work of every evaluation.

mod changes;
mod compare;
mod each;
mod functions;
mod lists;
mod numbers;
mod places;
mod times;

use std::collections::BTreeMap;
use std::rc::Rc;

use journey_types::{Value, find_trait, nfc};
use regex_automata::meta::Regex;

use crate::EvaluationError;
use crate::limits::{COMPREHENSION_DEPTH_MAX, STEPS_MAX, TEXT_BYTES_PER_STEP};
use crate::node::{HistoryKind, HistoryRead, JourneysRead, Node, Operator, SelectMode};
use crate::operand::{Operand, fault};
use crate::scope::{EventTotals, Scope};

pub use self::places::zoned;

pub(crate) use self::changes::next_change;

pub(crate) type Outcome<'a> = Result<Operand<'a>, EvaluationError>;

/// Evaluates a node over a scope.
pub(crate) fn evaluate<'a>(node: &'a Node, scope: Scope<'a>) -> Outcome<'a> {
    Evaluation::of(scope).evaluate(node)
}

/// Evaluates a node that must give a time, and adds an offset. Returns milliseconds since 1970.
pub(crate) fn instant(
    node: &Node,
    scope: Scope<'_>,
    offset_ms: i64,
) -> Result<i64, EvaluationError> {
    let mut evaluation = Evaluation::of(scope);
    let value = evaluation.evaluate(node)?;
    let time = evaluation.time_plus(&evaluation.time(&value)?, offset_ms)?;
    Ok(time.unix_ms().expect("a time plus a span is a time"))
}

/// Evaluates a node that must give true or false.
pub(crate) fn holds(node: &Node, scope: Scope<'_>) -> Result<bool, EvaluationError> {
    let value = evaluate(node, scope)?;
    truth(node, &value)
        .ok_or_else(|| fault(format!("gave {} instead of true or false", value.kind())))
}

/// Whether a condition is false or fails, whatever the customer's time zone is.
pub(crate) fn fails_in_any_zone(node: &Node, scope: Scope<'_>) -> bool {
    let mut evaluation = Evaluation::of(scope);
    let value = evaluation.evaluate(node);
    let holds = value.is_ok_and(|value| truth(node, &value) == Some(true));
    !holds && !evaluation.has_read_zone.get()
}

/// Converts to a bool. For external data, the texts `true` and `false` are also accepted.
fn truth(node: &Node, value: &Operand<'_>) -> Option<bool> {
    match value {
        Operand::Bool(flag) => Some(*flag),
        other => other.as_text()?.parse().ok().filter(|_| node.is_given()),
    }
}

/// The state of one evaluation.
struct Evaluation<'a> {
    scope: Scope<'a>,
    variables: [Operand<'a>; COMPREHENSION_DEPTH_MAX],
    steps_left: u32,
    /// The earliest change of a comparison with `now` so far. `None` unless the caller asks for it.
    changes_at: Option<journey_types::Timestamp>,
    /// Whether a time was read in the customer's time zone.
    has_read_zone: std::cell::Cell<bool>,
}

impl<'a> Evaluation<'a> {
    const fn of(scope: Scope<'a>) -> Self {
        Self {
            scope,
            variables: [const { Operand::Null }; COMPREHENSION_DEPTH_MAX],
            steps_left: STEPS_MAX,
            changes_at: None,
            has_read_zone: std::cell::Cell::new(false),
        }
    }

    fn evaluate(&mut self, node: &'a Node) -> Outcome<'a> {
        self.spend(1)?;
        match node {
            Node::Literal(value) => Ok(Operand::of(value)),
            Node::Time(unix_ms) => Ok(Operand::Time(*unix_ms)),
            Node::Span(ms) => Ok(Operand::Span(*ms)),
            Node::Place(place) => self.place(*place),
            Node::PlaceIfAny { place, mode } => self.place_if_any(*place, *mode),
            Node::Select {
                operand,
                field,
                mode,
            } => self.select(operand, field, *mode),
            Node::Index {
                operands,
                is_optional,
            } => self.index(operands, *is_optional),
            Node::Logic {
                absorbing,
                operands,
            } => self.logic(*absorbing, operands),
            Node::Not(operand) => self.condition(operand).map(|flag| Operand::Bool(!flag)),
            Node::Negate(operand) => numbers::negate(&self.evaluate(operand)?),
            Node::Conditional(parts) => {
                let [condition, yes, no] = &**parts;
                let chosen = if self.condition(condition)? { yes } else { no };
                self.evaluate(chosen)
            }
            Node::Arithmetic { operator, operands } => self.compute(*operator, operands),
            Node::Compare {
                comparison,
                operands,
            } => {
                let (left, right) = self.both(operands)?;
                self.record_change(*comparison, &left, &right, operands);
                self.compare(*comparison, &left, &right, operands)
            }
            Node::Equal {
                is_negated,
                operands,
            } => {
                let (left, right) = self.both(operands)?;
                Ok(Operand::Bool(
                    self.equal(&left, &right, operands)? != *is_negated,
                ))
            }
            Node::In(operands) => self.is_in(operands),
            Node::List(items) => self.list(items),
            Node::Map(entries) => self.map(entries),
            Node::ItemIfAny(optional) => self.evaluate(optional),
            Node::Variable { position, .. } => Ok(self.variables[*position].clone()),
            Node::Each(each) => self.each(each),
            Node::Call {
                function,
                arguments,
            } => self.call(*function, arguments),
            Node::Matches { text, pattern } => self.matches(text, pattern),
            Node::History(read) => self.history(read),
            Node::Journeys { read, journey } => {
                let journeys = self.scope.journeys;
                Ok(match read {
                    JourneysRead::Active => Operand::Int(saturated(journeys.active(journey))),
                    JourneysRead::State => Operand::Text(journeys.state(journey)),
                    JourneysRead::Outcome => Operand::Text(journeys.outcome(journey)),
                })
            }
        }
    }

    fn compute(&mut self, operator: Operator, operands: &'a [Node; 2]) -> Outcome<'a> {
        let (left, right) = self.both(operands)?;
        let (left, right) = numbers::coerce_number(left, right, operands);
        self.arithmetic(operator, &left, &right)
    }

    fn both(
        &mut self,
        operands: &'a [Node; 2],
    ) -> Result<(Operand<'a>, Operand<'a>), EvaluationError> {
        let left = self.evaluate(&operands[0])?;
        Ok((left, self.evaluate(&operands[1])?))
    }

    fn matches(&mut self, text: &'a Node, pattern: &Regex) -> Outcome<'a> {
        let text = self.evaluate(text)?;
        let Some(text) = text.as_text() else {
            return Err(fault(format!("`matches` needs text, not {}", text.kind())));
        };
        self.spend_text(text.len())?;
        Ok(Operand::Bool(pattern.is_match(nfc(text).as_bytes())))
    }

    /// Deducts steps from the budget of this evaluation.
    fn spend(&mut self, steps: usize) -> Result<(), EvaluationError> {
        let left = u32::try_from(steps)
            .ok()
            .and_then(|steps| self.steps_left.checked_sub(steps));
        match left {
            Some(left) => {
                self.steps_left = left;
                Ok(())
            }
            None => {
                // Exhaust the budget, so that evaluation stops even if this error is absorbed.
                self.steps_left = 0;
                Err(fault(format!("took more than {STEPS_MAX} steps of work")))
            }
        }
    }

    fn spend_text(&mut self, size_bytes: usize) -> Result<(), EvaluationError> {
        self.spend(size_bytes / TEXT_BYTES_PER_STEP)
    }

    /// A node that must give true or false.
    fn condition(&mut self, node: &'a Node) -> Result<bool, EvaluationError> {
        let value = self.evaluate(node)?;
        truth(node, &value).ok_or_else(|| {
            let (path, kind) = (node.path(), value.kind());
            fault(format!("{path} is {kind}, not true or false"))
        })
    }

    /// `&&` and `||`: the absorbing value on either side decides, whatever the other side is.
    fn logic(&mut self, absorbing: bool, operands: &'a [Node; 2]) -> Outcome<'a> {
        let left = self.condition(&operands[0]);
        if left == Ok(absorbing) {
            return Ok(Operand::Bool(absorbing));
        }
        let right = self.condition(&operands[1]);
        if right == Ok(absorbing) {
            return Ok(Operand::Bool(absorbing));
        }
        left?;
        right?;
        Ok(Operand::Bool(!absorbing))
    }

    fn select(&mut self, operand: &'a Node, field: &'a str, mode: SelectMode) -> Outcome<'a> {
        let value = self.evaluate(operand)?;
        // Optional chaining: a field of an optional is optional too.
        let (value, mode) = match value {
            Operand::Optional(inner) => match (inner, mode) {
                (None, SelectMode::Test) => return Ok(Operand::Bool(false)),
                (None, _) => return Ok(Operand::Optional(None)),
                (Some(inner), SelectMode::Must) => ((*inner).clone(), SelectMode::Optional),
                (Some(inner), mode) => ((*inner).clone(), mode),
            },
            value => (value, mode),
        };
        if !value.is_map() {
            return Err(fault(format!(
                "{} is {} and has no field `{field}`",
                operand.path(),
                value.kind()
            )));
        }
        match (self.field(&value, field)?, mode) {
            (found, SelectMode::Test) => Ok(Operand::Bool(found.is_some())),
            (Some(found), SelectMode::Optional) => Ok(Operand::some(found)),
            (None, SelectMode::Optional) => Ok(Operand::Optional(None)),
            (Some(found), SelectMode::Must) => Ok(found),
            (None, SelectMode::Must) => Err(fault(no_field(field, operand))),
        }
    }

    /// The field of a map. A trait is also found by another spelling of its name.
    fn field(
        &mut self,
        map: &Operand<'a>,
        name: &str,
    ) -> Result<Option<Operand<'a>>, EvaluationError> {
        let (found, traits) = (map.field(name), self.scope.customer.traits);
        let is_traits = matches!(map, Operand::Map(fields) if std::ptr::eq(*fields, traits));
        if found.is_some() || !is_traits {
            return Ok(found);
        }
        self.spend_text(traits.keys().map(String::len).sum())?;
        Ok(find_trait(traits, name).map(Operand::of))
    }

    fn index(&mut self, operands: &'a [Node; 2], is_optional: bool) -> Outcome<'a> {
        let value = self.evaluate(&operands[0])?;
        let index = self.evaluate(&operands[1])?;
        let (value, is_optional) = match value {
            Operand::Optional(None) => return Ok(Operand::Optional(None)),
            Operand::Optional(Some(inner)) => ((*inner).clone(), true),
            value => (value, is_optional),
        };
        let found = if value.n_items().is_some() {
            // A double without a fraction is a valid index.
            let position = match index {
                Operand::Int(idx) => Value::Int(idx),
                Operand::Double(number) => Value::number(number),
                _ => Value::Null,
            };
            if let Value::Int(idx) = position {
                usize::try_from(idx).ok().and_then(|idx| value.item(idx))
            } else {
                return Err(fault(format!(
                    "items are numbered, not named by {}",
                    index.kind()
                )));
            }
        } else if value.is_map() {
            if let Some(key) = index.as_text() {
                self.field(&value, key)?
            } else {
                return Err(fault(format!(
                    "fields are named by text, not by {}",
                    index.kind()
                )));
            }
        } else {
            let path = operands[0].path();
            return Err(fault(format!(
                "{path} is {} and has no items",
                value.kind()
            )));
        };
        match (found, is_optional) {
            (Some(found), true) => Ok(Operand::some(found)),
            (Some(found), false) => Ok(found),
            (None, true) => Ok(Operand::Optional(None)),
            (None, false) => {
                let path = operands[0].path();
                Err(fault(match (value.n_items(), index) {
                    (Some(n_items), Operand::Int(idx)) => {
                        format!("no item {idx} in {path}, which has {n_items}")
                    }
                    (_, index) => no_field(index.as_text().unwrap_or_default(), &operands[0]),
                }))
            }
        }
    }

    fn is_in(&mut self, operands: &'a [Node; 2]) -> Outcome<'a> {
        let needle = self.evaluate(&operands[0])?;
        let haystack = self.evaluate(&operands[1])?;
        if let Some(n_items) = haystack.n_items() {
            for idx in 0..n_items {
                if let Some(item) = haystack.item(idx)
                    && self.equal(&needle, &item, operands)?
                {
                    return Ok(Operand::Bool(true));
                }
            }
            return Ok(Operand::Bool(false));
        }
        if haystack.is_map() {
            let found = needle.as_text().map(|key| self.field(&haystack, key));
            return Ok(Operand::Bool(found.transpose()?.flatten().is_some()));
        }
        Err(fault(format!(
            "`in` needs a list or a map, and {} is {}",
            operands[1].path(),
            haystack.kind()
        )))
    }

    /// An item of a list or a value of a map, unless it is left out.
    fn item(&mut self, node: &'a Node) -> Result<Option<Operand<'a>>, EvaluationError> {
        match (self.evaluate(node)?, matches!(node, Node::ItemIfAny(_))) {
            (value, false) => Ok(Some(value)),
            (Operand::Optional(value), true) => Ok(value.map(Rc::unwrap_or_clone)),
            (value, true) => Err(fault(format!(
                "an item with `?` needs an optional, such as `a.?b`, not {}",
                value.kind()
            ))),
        }
    }

    fn list(&mut self, items: &'a [Node]) -> Outcome<'a> {
        let items = items.iter().filter_map(|item| self.item(item).transpose());
        let items: Result<Vec<Operand<'a>>, EvaluationError> = items.collect();
        Ok(Operand::MadeList(Rc::from(items?)))
    }

    fn map(&mut self, entries: &'a [(Node, Node)]) -> Outcome<'a> {
        let mut fields = BTreeMap::new();
        for (key, value) in entries {
            let key = self.evaluate(key)?;
            let Some(key) = key.as_text() else {
                return Err(fault(format!("keys of a map are text, not {}", key.kind())));
            };
            let Some(value) = self.item(value)? else {
                continue;
            };
            if fields.insert(key.to_owned(), value).is_some() {
                return Err(fault(format!("the key `{key}` appears twice")));
            }
        }
        Ok(Operand::MadeMap(Rc::new(fields)))
    }

    /// The aggregate and the summary can each lack events that the other has.
    fn history(&self, read: &HistoryRead) -> Outcome<'a> {
        let (history, id) = (self.scope.history, read.aggregate);
        let summary = match &read.summary {
            Some(event) => history.summary(event, id, read.window)?,
            None => EventTotals::default(),
        };
        let count = || history.count(id, read.window).max(summary.count);
        let instant = |instant: Option<journey_types::Timestamp>| {
            instant.map_or(Operand::Null, |instant| Operand::Time(instant.unix_ms()))
        };
        Ok(match read.kind {
            HistoryKind::Count => Operand::Int(saturated(count())),
            HistoryKind::Absent => Operand::Bool(count() == 0),
            HistoryKind::First => instant(history.first(id).into_iter().chain(summary.first).min()),
            HistoryKind::Last => instant(history.last(id).max(summary.last)),
            HistoryKind::Sum => {
                Operand::Double(numbers::from_nanos(history.sum_nanos(id, read.window)))
            }
        })
    }
}

/// A count as an int; no count comes near the end of the range.
fn saturated(count: u64) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

/// Skip reasons store this text as their only record of the path, so it must not change.
fn no_field(name: &str, operand: &Node) -> String {
    format!("no field `{name}` in {}", operand.path())
}
