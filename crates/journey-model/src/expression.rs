//! A compiled CEL expression with its dependencies.
//!
//! ```text
//!   source + Site ──► parse (crate cel) ──► lower (names, limits, literals) ──► Expression, or every problem
//!   Expression + Scope ──► Value
//! ```

mod aggregate;
mod clock;
mod dependencies;
mod doubts;
mod evaluate;
mod limits;
mod lower;
mod node;
mod operand;
mod parse;
mod path;
mod problem;
mod site;

use std::fmt;
use std::sync::Arc;

use journey_types::{TimeSpan, Timestamp, Value};

use self::node::Node;
use crate::scope::Scope;

pub use self::aggregate::AggregateNeed;
pub use self::dependencies::Dependencies;
pub use self::problem::ExpressionProblem;
pub use self::site::{Entrances, Position, Site};

pub(crate) use self::aggregate::aggregate_id;
pub(crate) use self::doubts::{Absence, Doubt, Doubts, Names, doubts};
pub(crate) use self::evaluate::zoned;
pub(crate) use self::path::{is_name, required_by};

/// A compiled expression. Cheap to clone; equal when the sources are.
#[derive(Clone)]
pub struct Expression(Arc<Compiled>);

struct Compiled {
    source: Box<str>,
    root: Node,
    dependencies: Dependencies,
    aggregates: Vec<AggregateNeed>,
    has_is_true: bool,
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
        let parsed = parse::parse(source)?;
        let lowered = lower::lower(&parsed, site)?;
        clock::check(&lowered.root, source, site)?;
        Ok(Self(Arc::new(Compiled {
            source: Box::from(source),
            dependencies: Dependencies::of(&lowered.root),
            aggregates: lowered.aggregates,
            has_is_true: lowered.has_is_true,
            root: lowered.root,
        })))
    }

    /// The source text.
    #[must_use]
    pub fn source(&self) -> &str {
        &self.0.source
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

    /// Evaluates to a value. Deterministic: the same scope gives the same value on every node.
    ///
    /// Numbers follow the number rule: a result without fraction that fits an i64 is an int.
    ///
    /// # Errors
    /// [`EvaluationError`] for a missing field, a wrong type, an arithmetic fault or too much work.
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

    /// Syntax in the expression that releases before stored format 4 cannot compile.
    #[must_use]
    pub fn newer_syntax(&self) -> Option<&'static str> {
        let reads = self.dependencies();
        let own = reads.shift.then_some("instance.shift");
        let own = own.or(reads.newer_struggle_name);
        let own = own.or(reads
            .date_literal
            .then_some("timestamp(<text without a zone>)"));
        let own = own.or(reads.unknown_emotion.then_some("emotion.unknown"));
        let own = own.or(self.0.has_is_true.then_some("isTrue(…)"));
        let own = own.or(reads.purchases);
        let mut filters = self.aggregates().iter().filter_map(|it| it.filter.as_ref());
        own.or_else(|| filters.find_map(Self::newer_syntax))
    }

    /// Evaluates a condition.
    ///
    /// # Errors
    /// As [`Expression::evaluate`], and when the value is not a bool.
    pub fn holds(&self, scope: &Scope<'_>) -> Result<bool, EvaluationError> {
        evaluate::holds(&self.0.root, *scope)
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
pub(crate) use self::tests::fixture;
#[cfg(test)]
mod tests;
