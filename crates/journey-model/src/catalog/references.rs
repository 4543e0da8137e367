//! Finds the documents that refer to a journey, a segment or a content.

use std::fmt;

use journey_content::Content;
use journey_expression::Expression;
use journey_types::DefinitionVersion;

use super::Catalog;
use crate::document::kind::DocumentKind;
use crate::document::policy::PolicyDocument;
use crate::document::touchpoint_map::TouchpointMap;
use crate::plan::{EmitStep, EntryTrigger, Plan, Recipient, StepKind};

/// A document that refers to another one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Referrer<'c> {
    /// Its kind. [`DocumentKind::Control`] stands for a filtered pause or stop of a journey.
    pub kind: DocumentKind,
    /// Its id.
    pub id: &'c str,
    /// Set if the reference is in a journey version that is not the newest.
    pub earlier_version: Option<DefinitionVersion>,
}

impl fmt::Display for Referrer<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { kind, id, .. } = self;
        match self.earlier_version {
            Some(version) => write!(formatter, "version {version} of {kind} `{id}`"),
            None if *kind == DocumentKind::Control => {
                write!(formatter, "a pause or stop filter of journey `{id}`")
            }
            None => write!(formatter, "{kind} `{id}`"),
        }
    }
}

/// The document that is searched for.
#[derive(Clone, Copy)]
struct Target<'t> {
    kind: DocumentKind,
    id: &'t str,
}

impl Catalog {
    /// Returns the documents that refer to a document, including archived journeys.
    #[must_use]
    pub fn referrers(&self, kind: DocumentKind, id: &str) -> Vec<Referrer<'_>> {
        let target = Target { kind, id };
        let mut found = Vec::new();
        let mut add = |kind, id, earlier_version| {
            found.push(Referrer {
                kind,
                id,
                earlier_version,
            });
        };
        for (journey, versions) in self.journeys.iter() {
            let archived = self.removed.plans.get(journey);
            for (version, plan) in &versions.versions {
                let earlier = (*version != versions.newest).then_some(*version);
                // No instance runs on the earlier versions of an archived journey.
                let plan = match archived {
                    Some(_) if earlier.is_some() => continue,
                    Some(archived) => archived,
                    None => &**plan,
                };
                if target.is_in_plan(plan, earlier.is_none()) {
                    add(DocumentKind::Journey, journey.as_str(), earlier);
                }
            }
        }
        for (id, segment) in self.segments.iter() {
            if target.is_in(&segment.condition) {
                add(DocumentKind::Segment, id.as_str(), None);
            }
        }
        for (id, content) in self.contents.iter() {
            if target.is_in_content(content) {
                add(DocumentKind::Content, id.as_str(), None);
            }
        }
        for (id, policy) in self.policy_documents.iter() {
            if target.is_in_policy(policy) {
                add(DocumentKind::Policy, id.as_str(), None);
            }
        }
        for (id, map) in self.touchpoint_maps.iter() {
            if target.is_in_touchpoint_map(map) {
                add(DocumentKind::TouchpointMap, id.as_str(), None);
            }
        }
        for form in self.forms.values().filter_map(|versions| versions.last()) {
            if target.is(DocumentKind::Content, form.confirmation.as_str()) {
                add(DocumentKind::Form, form.id.as_str(), None);
            }
        }
        for (journey, control) in self.controls.iter() {
            let mut conditions = control.filters.iter().flat_map(|(_, it)| &it.condition);
            if conditions.any(|it| target.is_in(it)) {
                add(DocumentKind::Control, journey.as_str(), None);
            }
        }
        found
    }
}

impl Target<'_> {
    fn is(self, kind: DocumentKind, id: &str) -> bool {
        self.kind == kind && self.id == id
    }

    fn is_in(self, expression: &Expression) -> bool {
        let mut journeys = expression.dependencies().journeys.iter();
        journeys.any(|it| self.is(DocumentKind::Journey, it.as_str()))
            || self.is_segment_in(expression.source())
    }

    /// Expressions and templates name a segment by a string literal, which they compare with
    /// `customer.segments` or with the `segment` property of an event.
    fn is_segment_in(self, source: &str) -> bool {
        let is_quoted = |quote: char| source.contains(&format!("{quote}{}{quote}", self.id));
        self.kind == DocumentKind::Segment
            && source.contains("segment")
            && (is_quoted('"') || is_quoted('\''))
    }

    fn is_in_plan(self, plan: &Plan, takes_entries: bool) -> bool {
        let is_trigger = plan.entry.iter().any(|rule| {
            matches!(&rule.trigger, EntryTrigger::AfterJourney { journey, .. }
                if self.is(DocumentKind::Journey, journey.as_str()))
        });
        let is_in_step = plan.steps.iter().any(|step| match &step.kind {
            StepKind::Message(message) => self.is(DocumentKind::Content, message.content.as_str()),
            StepKind::StartJourney(start) => self.is(DocumentKind::Journey, start.journey.as_str()),
            StepKind::Emit(EmitStep {
                to: Recipient::Journey(journey),
                ..
            }) => self.is(DocumentKind::Journey, journey.as_str()),
            _ => false,
        });
        let mut sources = plan.requests().flat_map(|it| it.sources());
        (takes_entries && is_trigger)
            || sources.any(|source| self.is_segment_in(source))
            || is_in_step
            || plan.expressions().into_iter().any(|it| self.is_in(it))
    }

    fn is_in_content(self, content: &Content) -> bool {
        let variants = content.variants.values().flatten();
        let mut sources = variants.flat_map(|variant| variant.fields.values());
        sources.any(|source| self.is_segment_in(source))
    }

    fn is_in_touchpoint_map(self, map: &TouchpointMap) -> bool {
        let mut journeys = map.links().map(|link| link.journey.as_str());
        self.is(DocumentKind::Segment, map.persona.segment.as_str())
            || journeys.any(|it| self.is(DocumentKind::Journey, it))
    }

    fn is_in_policy(self, policy: &PolicyDocument) -> bool {
        let mut digests = policy.rules.caps.values().flat_map(|cap| &cap.content);
        let placements = policy.rules.learning.placements.values();
        let mut expressions = placements.flat_map(|it| it.point.expressions());
        digests.any(|it| self.is(DocumentKind::Content, it.as_str()))
            || expressions.any(|it| self.is_in(it))
    }
}
