//! Compiles and evaluates CEL expressions. Templates and documents share its [`Scope`], local times,
//! name suggestions and memory [`Budget`].
//!
//! This crate never depends on documents or customer state, performs I/O or reads a clock.
//!
//! ```text
//!   source + Site ──► parse (crate cel) ──► lower (names, limits, literals) ──► Expression, or every problem
//!   Expression + Scope ──► Value
//! ```
#![expect(
    clippy::wildcard_enum_match_arm,
    reason = "values and the syntax of CEL are asked for the few kinds that fit"
)]

mod aggregate;
mod budget;
mod calendar;
mod care_field;
mod clock;
mod dependencies;
mod evaluate;
pub mod fixture;
mod learned_field;
mod limits;
mod lints;
mod lower;
mod node;
mod operand;
mod parse;
mod path;
mod property_type;
mod scope;
mod site;
mod suggestions;
mod time_value;

use std::fmt;
use std::ops::Range;
use std::sync::Arc;

use journey_types::{TimeSpan, Timestamp, Value};

use self::node::Node;

pub use aggregate::{AggregateNeed, HistoryCall, aggregate_id};
pub use budget::{
    Budget, DIAGNOSTICS_PER_SOURCE_MAX, OverBudget, SOURCE_SIZE_BYTES_MAX, with_parser_stack,
};
pub use calendar::{
    CalendarPeriod, DEFAULT_ZONE, DailyTime, WeekdaySet, Window, ZONE_TRAITS, ZoneChoice,
    find_zone, instant_of, is_zone, local_hour_and_weekday, nearest_zone, resolve_zone,
    unknown_zone_of_traits, until_local, zone_of_traits,
};
pub use care_field::{CareField, STRUGGLE_REASONS};
pub use dependencies::Dependencies;
pub use evaluate::zoned;
pub use learned_field::LearnedField;
pub use lints::{Absence, Lint, Lints, Names, lint, may_be_absent};
pub use path::{is_name, required_by};
pub use property_type::PropertyType;
pub use scope::{
    CustomerScope, Derived, DerivedReader, EventTotals, HistoryReader, InstanceScope,
    JourneysReader, NoHistory, Scope,
};
pub use site::{Position, Site, TriggerKinds};
pub use suggestions::{nearest, one_of, shortened};
pub use time_value::{TIME_FORMS, TimeValue, read_time};

/// A compiled expression. Cheap to clone; equal when the sources are.
#[derive(Clone)]
pub struct Expression(Arc<Compiled>);

struct Compiled {
    source: Box<str>,
    root: Node,
    dependencies: Dependencies,
    aggregates: Vec<AggregateNeed>,
    history_calls: Vec<HistoryCall>,
}

/// Why an evaluation gave no value: a missing field, a type that does not fit, a division by zero.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}")]
pub struct EvaluationError {
    /// A readable message that names the field or operation.
    pub reason: String,
}

impl Expression {
    /// Compiles an expression for its position in a document.
    ///
    /// # Errors
    /// Every problem found, in the order of the source: syntax, unknown or disallowed names and
    /// functions, literals that do not fit, limits.
    pub fn compile(source: &str, site: &Site<'_>) -> Result<Self, Vec<ExpressionProblem>> {
        let own = Budget::default();
        let site = &Site {
            budget: site.budget.or(Some(&own)),
            ..*site
        };
        let lowered = with_parser_stack(|| lower::lower(&parse::parse(source)?, site))?;
        clock::check(&lowered.root, source, site)?;
        Ok(Self(Arc::new(Compiled {
            source: Box::from(source),
            dependencies: Dependencies::of(&lowered.root),
            aggregates: lowered.aggregates,
            history_calls: lowered.history_calls,
            root: lowered.root,
        })))
    }

    /// The source text.
    #[must_use]
    pub fn source(&self) -> &str {
        &self.0.source
    }

    /// Whether the expression is written as a negative amount, such as `-x`, `0 - x` or `x * -1`.
    #[must_use]
    pub fn is_negated(&self) -> bool {
        self.0.root.is_negated()
    }

    /// The inputs that can change the expression's value.
    #[must_use]
    pub fn dependencies(&self) -> &Dependencies {
        &self.0.dependencies
    }

    /// The aggregates that its `history` calls need, one per id, with the longest window read.
    #[must_use]
    pub fn aggregates(&self) -> &[AggregateNeed] {
        &self.0.aggregates
    }

    /// Its `history` calls, in the order of the source.
    #[must_use]
    pub fn history_calls(&self) -> &[HistoryCall] {
        &self.0.history_calls
    }

    /// Evaluates to a value. Deterministic: the same scope gives the same value on every node.
    ///
    /// Numbers follow the number rule: a result without fraction that fits an i64 is an int.
    ///
    /// # Errors
    /// [`EvaluationError`] for a missing field, a wrong type, an arithmetic fault or too much work.
    #[inline]
    pub fn evaluate(&self, scope: &Scope<'_>) -> Result<Value, EvaluationError> {
        evaluate::evaluate(&self.0.root, *scope)?.into_value()
    }

    /// Evaluates the end of a wait and adds `offset`. A time without a zone is in the customer's zone.
    ///
    /// # Errors
    /// As [`Expression::evaluate`], and when the value is not a time.
    pub fn instant(
        &self,
        scope: &Scope<'_>,
        offset: TimeSpan,
    ) -> Result<Timestamp, EvaluationError> {
        evaluate::instant(&self.0.root, *scope, offset.ms()).map(Timestamp::from_unix_ms)
    }

    /// Evaluates a condition.
    ///
    /// # Errors
    /// As [`Expression::evaluate`], and when the value is not a bool.
    #[inline]
    pub fn holds(&self, scope: &Scope<'_>) -> Result<bool, EvaluationError> {
        evaluate::holds(&self.0.root, *scope)
    }

    /// Whether the filter of a `history` call excludes an event for any customer. Such a filter
    /// reads only the event, but a date in it is read in the customer's time zone.
    #[must_use]
    pub fn excludes(&self, event: &journey_types::CustomerEvent) -> bool {
        let scope = Scope {
            event: Some(event),
            entry: None,
            input: None,
            instance: None,
            vars: None,
            customer: CustomerScope {
                id: &event.customer.customer,
                traits: &std::collections::BTreeMap::new(),
                lifecycle: None,
                zone: DEFAULT_ZONE,
            },
            history: &NoHistory,
            journeys: &NoHistory,
            derived: Derived::nothing(),
            now: event.occurred_at,
        };
        evaluate::fails_in_any_zone(&self.0.root, scope)
    }
}

impl PartialEq for Expression {
    fn eq(&self, other: &Self) -> bool {
        self.source() == other.source()
    }
}

impl Eq for Expression {}

impl fmt::Debug for Expression {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Expression({:?})", self.source())
    }
}

#[cfg(test)]
mod tests;

/// One problem, found when the expression is compiled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExpressionProblem {
    /// Bytes of the expression's source to underline; within it and on character boundaries, empty
    /// at its end.
    pub range: Range<usize>,
    /// Describes the problem and, if known, the fix. No full stop.
    pub message: String,
    /// The replacement for the text at `range`.
    pub suggestion: Option<String>,
}

/// Reads an optional field. Returns `Some(None)` if the field is absent, and `None` if it is
/// invalid. Apply `?` after the other fields are read, so that their errors are reported too.
pub fn optional<F, T>(field: Option<F>, read: impl FnOnce(F) -> Option<T>) -> Option<Option<T>> {
    field.map_or(Some(None), |field| read(field).map(Some))
}
