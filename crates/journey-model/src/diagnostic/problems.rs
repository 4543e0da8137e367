//! Collects the diagnostics of one source, so that reading can continue after an error.

use std::ops::Range;
use std::sync::Arc;

use journey_expression::{Budget, DIAGNOSTICS_PER_SOURCE_MAX, Lint};

use crate::diagnostic::{Diagnostic, Severity, Source, truncated};
use crate::reader::notes::{FieldRules, Form, Notes};
use crate::yaml::Node;

/// The problems found in one source so far.
#[derive(Debug)]
pub(crate) struct Problems<'s> {
    source: &'s Source,
    /// Shared by all sources of one check.
    pub(crate) budget: Arc<Budget>,
    diagnostics: Vec<Diagnostic>,
    n_errors: usize,
    /// Recorded only for JSON Schema generation.
    notes: Option<Notes>,
}

impl<'s> Problems<'s> {
    /// For a source with a budget of its own.
    pub(crate) fn new(source: &'s Source) -> Self {
        Self::within(source, Arc::default())
    }

    /// For a published document, which loads without a budget.
    pub(crate) fn of_published(source: &'s Source) -> Self {
        Self::within(source, Arc::new(Budget::unlimited()))
    }

    pub(crate) const fn within(source: &'s Source, budget: Arc<Budget>) -> Self {
        Self {
            source,
            budget,
            diagnostics: Vec::new(),
            n_errors: 0,
            notes: None,
        }
    }

    /// Like `new`, but also records the constraints on each value.
    pub(crate) fn with_notes(source: &'s Source) -> Self {
        Self {
            notes: Some(Notes::default()),
            ..Self::new(source)
        }
    }

    /// Records the accepted forms of a value.
    pub(crate) fn note_as<const N: usize>(
        &mut self,
        node: &Node,
        forms: impl FnOnce() -> [Form; N],
    ) {
        if let Some(notes) = &mut self.notes {
            notes.add_forms(node, forms());
        }
    }

    /// Notes which fields a map may have.
    pub(crate) fn note_fields(&mut self, node: &Node, rules: FieldRules) {
        if let Some(notes) = &mut self.notes {
            notes.add_rules(node, rules);
        }
    }

    /// The recorded notes, if any.
    pub(crate) fn into_notes(self) -> Notes {
        self.notes.unwrap_or_default()
    }

    /// Reports an error with a suggested fix.
    pub(crate) fn error(
        &mut self,
        range: Range<usize>,
        message: impl Into<String>,
        suggestion: impl Into<String>,
    ) {
        let suggestion = Some(suggestion.into());
        self.report(Severity::Error, range, &message.into(), suggestion);
    }

    /// Reports an error without a suggestion.
    pub(crate) fn error_only(&mut self, range: Range<usize>, message: impl Into<String>) {
        self.report(Severity::Error, range, &message.into(), None);
    }

    /// Reports an error with a suggestion if there is one.
    pub(crate) fn error_with(
        &mut self,
        range: Range<usize>,
        message: impl Into<String>,
        suggestion: Option<String>,
    ) {
        self.report(Severity::Error, range, &message.into(), suggestion);
    }

    /// Reports a probable mistake.
    pub(crate) fn warning(
        &mut self,
        range: Range<usize>,
        message: impl Into<String>,
        suggestion: impl Into<String>,
    ) {
        let suggestion = Some(suggestion.into());
        self.report(Severity::Warning, range, &message.into(), suggestion);
    }

    /// Reports a lint as a warning, with the path that it finds possibly absent.
    pub(crate) fn lint(&mut self, lint: Lint) {
        let n_before = self.diagnostics.len();
        self.warning(lint.range, lint.message, lint.advice);
        if let Some(reported) = self.diagnostics.get_mut(n_before) {
            reported.absent_path = lint.path;
        }
    }

    /// Spends memory from the budget. Reports an error and returns `None` if too little is left.
    pub(crate) fn spend(&mut self, range: Range<usize>, size_bytes: usize) -> Option<()> {
        let spent = self.budget.spend(size_bytes);
        spent
            .map_err(|over| self.error_only(range, over.to_string()))
            .ok()
    }

    /// How many errors there are so far.
    pub(crate) const fn n_errors(&self) -> usize {
        self.n_errors
    }

    /// The text of the source.
    pub(crate) fn text(&self) -> &'s str {
        &self.source.text
    }

    /// The diagnostics in source order.
    pub(crate) fn into_diagnostics(mut self) -> Vec<Diagnostic> {
        self.diagnostics
            .sort_by_key(|diagnostic| (diagnostic.line, diagnostic.column, diagnostic.severity));
        // A value that two aliases refer to is reported only once.
        self.diagnostics.dedup();
        self.diagnostics
    }

    fn report(
        &mut self,
        severity: Severity,
        range: Range<usize>,
        message: &str,
        suggestion: Option<String>,
    ) {
        if severity == Severity::Error {
            self.n_errors += 1;
        }
        // Without its first error, an invalid source would appear publishable.
        let is_first_error = severity == Severity::Error && self.n_errors == 1;
        if self.diagnostics.len() >= DIAGNOSTICS_PER_SOURCE_MAX && !is_first_error {
            return;
        }
        let mut diagnostic = Diagnostic::at(severity, self.source, range, truncated(message));
        diagnostic.suggestion = suggestion.map(|it| truncated(&it));
        let size_bytes = size_of::<Diagnostic>()
            + diagnostic.source_name.len()
            + diagnostic.message.len()
            + diagnostic.line_text.len()
            + diagnostic.suggestion.as_ref().map_or(0, String::len);
        if self.budget.spend_on_diagnostic(size_bytes) || is_first_error {
            self.diagnostics.push(diagnostic);
        }
    }
}
