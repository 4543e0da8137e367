//! The built-in one-step plans of transactional messages, one for each content and purpose.
//!
//! With a plan, these messages use the arbiter, the dispatch gate, fallbacks and reports like the
//! messages of any journey. The plans are not in [`Catalog::journeys`], so no list shows them and no
//! operation selects them.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use journey_content::Content;
use journey_types::{Channel, ContentId, DefinitionVersion, JourneyId, StepId};

use super::Catalog;
use crate::document::purpose::{MARKETING_PURPOSE, SERVICE_PURPOSE};
use crate::plan::{
    JourneyPolicy, Listeners, MessageAwait, MessageStep, Plan, Reentry, Step, StepIdx, StepKind,
    Target,
};

/// The plans by purpose and content. A purpose's plans are built on first use.
pub(super) type TransactionalPlans = BTreeMap<String, OnceLock<BTreeMap<ContentId, Arc<Plan>>>>;

impl Catalog {
    /// Lists `service`, `marketing` and every purpose that a policy declares.
    pub(super) fn index_transactional(&mut self) {
        let policies = self.policy_documents.values();
        let declared = policies.flat_map(|it| it.rules.purposes.keys().cloned());
        let purposes = declared.chain([SERVICE_PURPOSE, MARKETING_PURPOSE].map(str::to_owned));
        self.transactional = Arc::new(purposes.map(|it| (it, OnceLock::new())).collect());
    }

    /// The plan that sends a content; `None` if the content or the purpose is not published.
    #[must_use]
    pub fn transactional_plan(&self, content: &str, purpose: &str) -> Option<&Arc<Plan>> {
        let plans = self.transactional.get(purpose)?.get_or_init(|| {
            let plan = |content: &Content| Arc::new(plan_of(content, purpose));
            let contents = self.contents.iter();
            contents.map(|(id, it)| (id.clone(), plan(it))).collect()
        });
        plans.get(content)
    }

    /// The plan behind a [`JourneyId::transactional`].
    pub(super) fn built_in_plan(&self, journey: &JourneyId) -> Option<&Arc<Plan>> {
        let (content, purpose) = journey.transactional_parts()?;
        self.transactional_plan(content, purpose.unwrap_or(SERVICE_PURPOSE))
    }
}

fn plan_of(content: &Content, purpose: &str) -> Plan {
    let mut channels: Vec<Channel> = content.variants.keys().cloned().collect();
    channels.sort_by_key(|it| it.as_str() != "email");
    let step = Step {
        id: StepId::new("send").expect("a valid id"),
        title: None,
        public_title: None,
        public_reason: None,
        kind: StepKind::Message(MessageStep {
            content: content.id.clone(),
            channels,
            awaits: MessageAwait::Granted,
            refused: None,
            keep: true,
            is_placed_best: false,
            skip_if: Vec::new(),
            ask: None,
        }),
        next: Target::End,
        on_error: None,
        timeout: None,
        only_if: None,
        loops_without_wait: false,
    };
    let other_purpose = Some(purpose).filter(|it| *it != SERVICE_PURPOSE);
    Plan {
        journey: JourneyId::transactional(&content.id, other_purpose),
        version: DefinitionVersion::new(1),
        hash: String::new(),
        title: None,
        public_title: None,
        customer_view: crate::plan::CustomerView::default(),
        owner: None,
        is_for_employees: false,
        zone: None,
        entry: Vec::new(),
        key: None,
        reentry: Reentry::DEFAULT,
        goals: Vec::new(),
        exits: Vec::new(),
        policy: JourneyPolicy {
            purpose: purpose.to_owned(),
            ..JourneyPolicy::standard()
        },
        names_purpose: true,
        start: StepIdx(0),
        steps: vec![step],
        migration: None,
        parallel_run: None,
        prediction: None,
        listeners: Listeners::default(),
        event_reads: BTreeMap::new(),
        tests: Vec::new(),
    }
}
