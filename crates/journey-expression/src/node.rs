//! The compiled form of an expression: the syntax tree with resolved names and our own operators.
//!
//! The `cel` crate's interpreter is not used at run time: it boxes every value, has no cost limit,
//! and rejects arithmetic that mixes integers and doubles. Differential tests compare the two where
//! they should agree.

use crate::care_field::CareField;
use crate::learned_field::LearnedField;

use journey_types::{AggregateId, EventName, JourneyId, TimeSpan, Value};
use regex_automata::meta::Regex;

/// One operation.
#[derive(Debug)]
pub(crate) enum Node {
    /// A literal value.
    Literal(Value),
    /// A time literal, in Unix milliseconds. It can be negative.
    Time(i64),
    /// A span literal, in milliseconds.
    Span(i64),
    /// A named place of the scope.
    Place(Place),
    /// `a.b`, `a.?b` or `has(a.b)`.
    Select {
        operand: Box<Self>,
        field: Box<str>,
        mode: SelectMode,
    },
    /// `event.?channel` and `has(event.channel)`: a place that may be absent.
    PlaceIfAny { place: Place, mode: SelectMode },
    /// `a[b]` and `a[?b]`.
    Index {
        operands: Box<[Self; 2]>,
        is_optional: bool,
    },
    /// `a && b` (absorbing value `false`), `a || b` (absorbing value `true`).
    Logic {
        absorbing: bool,
        operands: Box<[Self; 2]>,
    },
    /// `!a`.
    Not(Box<Self>),
    /// `-a`.
    Negate(Box<Self>),
    /// `a ? b : c`.
    Conditional(Box<[Self; 3]>),
    /// Arithmetic, such as `a + b`.
    Arithmetic {
        operator: Operator,
        operands: Box<[Self; 2]>,
    },
    /// An ordering comparison, such as `a < b`.
    Compare {
        comparison: Comparison,
        operands: Box<[Self; 2]>,
    },
    /// `a == b`, `a != b`.
    Equal {
        is_negated: bool,
        operands: Box<[Self; 2]>,
    },
    /// `a in b`.
    In(Box<[Self; 2]>),
    /// `[a, b]` with at least one item that is not a literal.
    List(Vec<Self>),
    /// `{'a': b}`.
    Map(Vec<(Self, Self)>),
    /// The `?a` of `[?a]` and `{?'k': a}`: left out where the optional is empty.
    ItemIfAny(Box<Self>),
    /// The variable of an enclosing comprehension.
    Variable {
        /// The nesting depth of its comprehension.
        position: usize,
        /// Whether the iterated collection is external data.
        is_given: bool,
    },
    /// `all`, `exists`, `exists_one`, `map`, `filter`.
    Each(Box<Each>),
    /// A function; the receiver of a method is its first argument.
    Call {
        function: Function,
        arguments: Vec<Self>,
    },
    /// `matches` with its compiled pattern.
    Matches { text: Box<Self>, pattern: Regex },
    /// `history.…`.
    History(HistoryRead),
    /// `journeys.…`.
    Journeys {
        read: JourneysRead,
        journey: JourneyId,
    },
}

/// The result of selecting a missing field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SelectMode {
    /// An error.
    Must,
    /// An empty optional.
    Optional,
    /// `false`; a present field gives `true`.
    Test,
}

/// A place of the scope with a fixed name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Place {
    Event(EventField),
    Entry(EventField),
    Input,
    Headers,
    Body,
    InstanceKey,
    InstanceStep,
    InstanceEnteredAt,
    InstanceShift,
    Vars,
    CustomerId,
    CustomerTraits,
    CustomerLocale,
    CustomerZone,
    CustomerLifecycle,
    CustomerConsent,
    CustomerSegments,
    CustomerInterests,
    Care(CareField),
    Learned(LearnedField),
    Context,
    Now,
    LocalHour,
    LocalMinute,
    LocalWeekday,
    LocalDate,
}

/// A field of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EventField {
    Name,
    Id,
    Source,
    CustomerId,
    OccurredAt,
    Channel,
    Device,
    Properties,
}

/// A comprehension.
#[derive(Debug)]
pub(crate) struct Each {
    pub(crate) kind: EachKind,
    /// The collection to iterate over: a list, or the keys of a map.
    pub(crate) range: Node,
    /// Which variable holds the item.
    pub(crate) variable: usize,
    /// The condition; `None` for `map` without filter.
    pub(crate) condition: Option<Node>,
    /// The expression that `map` collects; `None` collects the item itself.
    pub(crate) mapped: Option<Node>,
}

/// The kind of a comprehension.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EachKind {
    All,
    Exists,
    ExistsOne,
    Collect,
}

/// Arithmetic operators.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Operator {
    Add,
    Subtract,
    Multiply,
    Divide,
    Remainder,
}

impl Operator {
    pub(crate) const fn sign(self) -> &'static str {
        match self {
            Self::Add => "+",
            Self::Subtract => "-",
            Self::Multiply => "*",
            Self::Divide => "/",
            Self::Remainder => "%",
        }
    }
}

/// Ordering comparisons.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

impl Comparison {
    pub(crate) const fn sign(self) -> &'static str {
        match self {
            Self::Less => "<",
            Self::LessOrEqual => "<=",
            Self::Greater => ">",
            Self::GreaterOrEqual => ">=",
        }
    }
}

/// Functions without an operator of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Function {
    Size,
    Contains,
    StartsWith,
    EndsWith,
    LowerAscii,
    UpperAscii,
    Trim,
    Split,
    Sum,
    Sort,
    Slice,
    Int,
    Double,
    Text,
    Bool,
    /// Whether a condition holds. An error counts as false.
    IsTrue,
    Timestamp,
    Span,
    OptionalOf,
    OptionalNone,
    HasValue,
    Value,
    Or,
    OrValue,
    TimePart(TimePart),
}

/// Parts of an instant or a span, as CEL counts them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TimePart {
    FullYear,
    Month,
    Date,
    DayOfMonth,
    DayOfWeek,
    DayOfYear,
    Hours,
    Minutes,
    Seconds,
    Milliseconds,
}

/// One `history` call.
#[derive(Debug)]
pub(crate) struct HistoryRead {
    pub(crate) kind: HistoryKind,
    pub(crate) aggregate: AggregateId,
    pub(crate) window: Option<TimeSpan>,
    /// The event name, if the call has neither a filter nor a property.
    pub(crate) summary: Option<EventName>,
}

/// The function of a `history` call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HistoryKind {
    Count,
    Absent,
    First,
    Last,
    Sum,
}

/// The function of a `journeys` call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum JourneysRead {
    Active,
    State,
    Outcome,
}

impl EventField {
    pub(crate) const ALL: [Self; 8] = [
        Self::Name,
        Self::Id,
        Self::Source,
        Self::CustomerId,
        Self::OccurredAt,
        Self::Channel,
        Self::Device,
        Self::Properties,
    ];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::Id => "id",
            Self::Source => "source",
            Self::CustomerId => "customer_id",
            Self::OccurredAt => "occurred_at",
            Self::Channel => "channel",
            Self::Device => "device",
            Self::Properties => "properties",
        }
    }
}

impl Place {
    /// Whether the place holds a map.
    pub(crate) const fn has_fields(self) -> bool {
        matches!(
            self,
            Self::Event(EventField::Properties)
                | Self::Entry(EventField::Properties)
                | Self::Input
                | Self::Headers
                | Self::Body
                | Self::Vars
                | Self::CustomerTraits
                | Self::CustomerConsent
                | Self::CustomerInterests
                | Self::Care(CareField::Intent | CareField::Risk)
                | Self::Context
        )
    }

    /// The path as it is written.
    pub(crate) fn path(self) -> String {
        let fixed = match self {
            Self::Event(field) => return format!("event.{}", field.name()),
            Self::Entry(field) => return format!("entry.{}", field.name()),
            Self::Input => "input",
            Self::Headers => "headers",
            Self::Body => "body",
            Self::InstanceKey => "instance.key",
            Self::InstanceStep => "instance.step",
            Self::InstanceEnteredAt => "instance.entered_at",
            Self::InstanceShift => "instance.shift",
            Self::Vars => "vars",
            Self::CustomerId => "customer.id",
            Self::CustomerTraits => "customer.traits",
            Self::CustomerLocale => "customer.locale",
            Self::CustomerZone => "customer.zone",
            Self::CustomerLifecycle => "customer.lifecycle",
            Self::CustomerConsent => "customer.consent",
            Self::CustomerSegments => "customer.segments",
            Self::CustomerInterests => "customer.interests",
            Self::Context => "context",
            Self::Care(field) => field.path(),
            Self::Learned(field) => field.path(),
            Self::Now => "now",
            Self::LocalHour => "local.hour",
            Self::LocalMinute => "local.minute",
            Self::LocalWeekday => "local.weekday",
            Self::LocalDate => "local.date",
        };
        fixed.to_owned()
    }
}

impl Node {
    /// Whether the value is unmodified external data from an event, a trait, an input or a
    /// response. In such data, a text may represent a number.
    pub(crate) fn is_given(&self) -> bool {
        match self {
            Self::Place(place) | Self::PlaceIfAny { place, .. } => place.has_fields(),
            Self::Select { operand, .. } | Self::ItemIfAny(operand) => operand.is_given(),
            Self::Index { operands, .. } => operands[0].is_given(),
            Self::Variable { is_given, .. } => *is_given,
            Self::Conditional(parts) => parts[1].is_given() || parts[2].is_given(),
            Self::List(items) => items.iter().any(Self::is_given),
            Self::Map(entries) => entries.iter().any(|(_, value)| value.is_given()),
            Self::Each(each) => match &each.mapped {
                Some(mapped) => mapped.is_given(),
                None => each.range.is_given(),
            },
            Self::Call {
                function:
                    Function::OptionalOf
                    | Function::Value
                    | Function::Or
                    | Function::OrValue
                    | Function::Split
                    | Function::Sort
                    | Function::Slice,
                arguments,
            } => arguments.iter().any(Self::is_given),
            Self::Literal(_)
            | Self::Time(_)
            | Self::Span(_)
            | Self::Logic { .. }
            | Self::Not(_)
            | Self::Negate(_)
            | Self::Arithmetic { .. }
            | Self::Compare { .. }
            | Self::Equal { .. }
            | Self::In(_)
            | Self::Call { .. }
            | Self::Matches { .. }
            | Self::History(_)
            | Self::Journeys { .. } => false,
        }
    }

    /// Whether the node is an id or a key. These are compared byte by byte.
    pub(crate) const fn is_id(&self) -> bool {
        matches!(
            self,
            Self::Place(
                Place::CustomerId
                    | Place::InstanceKey
                    | Place::Event(EventField::Id | EventField::Source | EventField::CustomerId)
                    | Place::Entry(EventField::Id | EventField::Source | EventField::CustomerId)
            )
        )
    }

    /// The path as it is written, for messages; other operations are "the value".
    pub(crate) fn path(&self) -> String {
        if let Self::Place(place) | Self::PlaceIfAny { place, .. } = self {
            format!("`{}`", place.path())
        } else if let Self::Select { operand, field, .. } = self {
            let operand = operand.path();
            match operand.strip_suffix('`') {
                Some(start) => format!("{start}.{field}`"),
                None => operand,
            }
        } else if let Self::Variable { .. } = self {
            "the item".to_owned()
        } else {
            "the value".to_owned()
        }
    }

    /// Whether the result is negative if all inputs are positive, judged by the signs in the source.
    #[expect(clippy::wildcard_enum_match_arm, reason = "other nodes have no sign")]
    pub(crate) fn is_negated(&self) -> bool {
        match self {
            Self::Literal(Value::Int(number)) => *number < 0,
            Self::Literal(Value::Double(number)) => *number < 0.0,
            Self::Negate(operand) => !operand.is_negated(),
            Self::Conditional(operands) => {
                let outcomes = &operands[1..];
                outcomes.iter().any(Self::is_negated)
                    && outcomes
                        .iter()
                        .all(|node| node.is_negated() || node.is_zero())
            }
            Self::Arithmetic { operator, operands } => {
                let [left, right] = &**operands;
                match operator {
                    Operator::Add => left.is_negated() && right.is_negated(),
                    Operator::Subtract => {
                        (left.is_zero() || left.is_negated()) && !right.is_negated()
                    }
                    Operator::Multiply | Operator::Divide => {
                        left.is_negated() != right.is_negated()
                    }
                    Operator::Remainder => left.is_negated(),
                }
            }
            _ => false,
        }
    }

    fn is_zero(&self) -> bool {
        matches!(self, Self::Literal(Value::Int(0) | Value::Double(0.0)))
    }
}
