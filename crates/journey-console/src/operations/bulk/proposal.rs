//! An operation that has not been started. It is stored only in the URL of its confirmation.

use journey_client::{directive_from_wire, directive_to_wire, wire};
use journey_types::{DirectiveText, Verb};

use crate::routes;
use crate::shell::address::with_query;
use crate::shell::fault::Fault;
use crate::shell::visit::Visit;

/// One directive, with its filters as the form shows them. An empty filter selects everybody.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Proposal {
    /// Empty for a revert.
    pub(crate) journey: String,
    pub(crate) verb: Verb,
    pub(crate) step: String,
    pub(crate) segment: String,
    pub(crate) condition: String,
    /// Whether a resume discards the entries that have waited for it.
    pub(crate) skips_pending: bool,
}

impl Proposal {
    /// A proposal without filters.
    pub(crate) fn new(journey: &str, verb: Verb) -> Self {
        Self {
            journey: journey.to_owned(),
            verb,
            step: String::new(),
            segment: String::new(),
            condition: String::new(),
            skips_pending: false,
        }
    }

    /// Reads the query that [`Self::url_at`] wrote. Without a verb in it, `default` applies.
    pub(super) fn of(visit: &Visit, default: Option<Verb>) -> Result<Self, Fault> {
        let verb = match visit.query("verb") {
            "" => default,
            text => serde_json::from_str(text).ok(),
        };
        let invalid = || Fault::bad_request("This link does not describe a valid operation.");
        let proposal = Self {
            step: visit.query("step").to_owned(),
            segment: visit.query("segment").to_owned(),
            condition: visit.query("where").to_owned(),
            skips_pending: visit.query("skip_pending") == "yes",
            ..Self::new(visit.query("journey"), verb.ok_or_else(invalid)?)
        };
        // The page must describe exactly the directive that the node receives.
        let is_exact = directive_from_wire(proposal.to_wire()) == Ok(proposal.directive());
        is_exact.then_some(proposal).ok_or_else(invalid)
    }

    /// The link that opens the confirmation.
    pub(crate) fn url(&self) -> String {
        self.url_at(routes::NEW_OPERATION)
    }

    /// A path with the proposal as its query.
    pub(super) fn url_at(&self, path: &str) -> String {
        let verb = serde_json::json!(self.verb).to_string();
        let pairs = [
            ("journey", self.journey.as_str()),
            ("verb", &verb),
            ("step", &self.step),
            ("segment", &self.segment),
            ("where", &self.condition),
            ("skip_pending", if self.skips_pending { "yes" } else { "" }),
        ];
        with_query(path, &pairs)
    }

    pub(super) fn directive(&self) -> DirectiveText {
        let given = |text: &String| Some(text.clone()).filter(|it| !it.is_empty());
        let segment = given(&self.segment);
        DirectiveText {
            journey: self.journey.clone(),
            verb: self.verb.clone(),
            step: given(&self.step),
            condition: DirectiveText::condition_of(given(&self.condition), segment.as_deref()),
        }
    }

    pub(crate) fn to_wire(&self) -> wire::Directive {
        directive_to_wire(self.directive())
    }

    pub(super) fn has_filter(&self) -> bool {
        !(self.step.is_empty() && self.segment.is_empty() && self.condition.is_empty())
    }

    /// Authors can only pause and resume a whole journey.
    pub(crate) fn needs_operator(&self) -> bool {
        self.has_filter() || ![Verb::PAUSE, Verb::Resume].contains(&self.verb)
    }

    /// Whether it only pauses a journey or rejects its entries, which may be an emergency.
    pub(super) const fn is_urgent(&self) -> bool {
        matches!(
            self.verb,
            Verb::Pause { .. }
                | Verb::Stop {
                    ends_running: false
                }
        )
    }
}
