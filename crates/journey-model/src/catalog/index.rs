//! The indexes that a turn uses to find documents by event, condition and aggregate. They are built
//! per workspace, because not all documents are shared.

use std::collections::BTreeMap;
use std::sync::Arc;

use journey_content::Content;
use journey_expression::AggregateNeed;
use journey_types::{
    AggregateId, Channel, ContentId, ContentVersion, EventName, SchemaId, WorkspaceId,
};

use super::kept_events::KeptEvents;
use super::orders::order_rules;
use super::{AggregateSpec, Catalog, ConditionOwner, EarlierContent, JourneyVersions};
use crate::document::kind::DocumentKind;
use crate::document::policy::Policies;
use crate::document::schema::Schema;
use crate::plan::{EntryTrigger, MessageAwait, MessageStep, Plan};

impl Catalog {
    /// Fills `scheduled` with the journeys whose runs are the same for all customers.
    pub(super) fn index_schedules(&mut self) {
        let newest = self.journeys.iter().filter_map(|(journey, versions)| {
            let is_scheduled = newest_of(versions)?.has_shared_schedule();
            is_scheduled.then(|| journey.clone())
        });
        self.scheduled = newest.collect();
    }

    /// Indexes the catalog for a workspace; `None` for workspaces without their own documents. A
    /// workspace's documents take precedence over shared ones.
    pub(super) fn indexed_for(
        &self,
        workspace: Option<&WorkspaceId>,
        schemas: &BTreeMap<SchemaId, Schema>,
    ) -> Self {
        let mut catalog = self.clone();
        let serves = |kind, id: &str| self.owners.serves(kind, id, workspace);
        let is_own = |kind, id: &str| self.owners.of(kind, id).is_some();
        let schemas = schemas.values();
        let schemas = schemas.filter(|it| serves(DocumentKind::Schema, it.id.as_str()));
        let mut schemas: Vec<&Schema> = schemas.collect();
        schemas.sort_by_key(|it| is_own(DocumentKind::Schema, it.id.as_str()));
        for schema in schemas {
            catalog.schemas.add(schema);
        }
        let policies = self.policy_documents.values();
        let policies = policies.filter(|it| serves(DocumentKind::Policy, it.id.as_str()));
        let mut policies: Vec<_> = policies.collect();
        policies.sort_by_key(|it| is_own(DocumentKind::Policy, it.id.as_str()));
        for policy in policies {
            catalog.policies.add(policy.rules.clone());
        }
        for (id, rules) in self.identity_documents.iter() {
            if serves(DocumentKind::Identity, id.as_str()) {
                catalog.identity.add(rules);
            }
        }
        let brands = self.brands.iter();
        let brands = brands.filter(|(id, _)| serves(DocumentKind::Brand, id.as_str()));
        if let Some((_, brand)) = brands.max_by_key(|it| is_own(DocumentKind::Brand, it.0.as_str()))
        {
            catalog.brand.clone_from(brand);
        }
        catalog.policies.apply_safe_defaults();
        catalog.apply_default_purpose(workspace);
        catalog.topics = catalog.collect_topics(workspace);
        let journeys = self.journeys.iter();
        let journeys = journeys.filter(|(id, _)| serves(DocumentKind::Journey, id.as_str()));
        let plans = journeys.flat_map(|(_, it)| it.versions.values());
        catalog.index_events(&Vec::from_iter(plans.map(|plan| &**plan)));
        catalog.apply_channel_kinds();
        catalog.apply_brand();
        catalog.prepare_digests();
        catalog.index_conditions(workspace);
        catalog.policies.care.complete();
        catalog
    }

    /// Indexes the events that these journey versions and the policies listen to.
    fn index_events(&mut self, plans: &[&Plan]) {
        let holdout = self.policies.global_holdout.as_deref();
        let goals = holdout.map_or(&[][..], |holdout| &holdout.goals);
        let of_journeys = plans.iter().flat_map(|plan| plan.listeners.events());
        let of_policies = goals.iter().map(|goal| &goal.reached_by.event);
        self.listened_events = of_journeys.chain(of_policies).cloned().collect();
        self.kept_events = KeptEvents::of(plans, goals);
        let is_newest = |plan: &&Plan| {
            let newest = self.newest_plan(&plan.journey);
            newest.is_some_and(|newest| newest.version == plan.version)
        };
        self.order_rules = order_rules(&self.policies, plans.iter().copied().filter(is_newest));
    }

    /// Applies `default_purpose` to every journey version that sends messages and names no purpose.
    ///
    /// If the newest version names a purpose, the older versions take that one instead. An author
    /// can thus exempt running instances from the default without migrating them.
    fn apply_default_purpose(&mut self, workspace: Option<&WorkspaceId>) {
        let Some(default) = &self.policies.default_purpose else {
            return;
        };
        for (journey, versions) in Arc::make_mut(&mut self.journeys) {
            let id = journey.as_str();
            if !self.owners.serves(DocumentKind::Journey, id, workspace) {
                continue;
            }
            let named = newest_of(versions).filter(|newest| newest.names_purpose);
            let purpose = named.map_or(default, |it| &it.policy.purpose).clone();
            for plan in versions.versions.values_mut() {
                if plan.lacks_purpose() && plan.policy.purpose != purpose {
                    Arc::make_mut(plan).policy.purpose.clone_from(&purpose);
                }
            }
        }
    }

    /// Passes the kinds of the channels on to the frequency caps and the contents.
    fn apply_channel_kinds(&mut self) {
        let mut caps = std::mem::take(&mut self.policies.caps);
        for coverage in caps.values_mut().map(|it| &mut it.coverage) {
            let Some(named) = &coverage.channels else {
                continue;
            };
            let channels = self.channels().map(|it| self.policies.resolve(it));
            let covered = channels.filter(|it| named.iter().any(|named| it.is_covered_by(named)));
            coverage.channels_by_kind = covered.map(|it| it.name.clone()).collect();
        }
        self.policies.caps = caps;

        // A content is compiled with the kinds that the names of its channels state.
        let (policies, by_name) = (&self.policies, Policies::default());
        let channels = policies.channels.keys();
        let changed: Vec<&Channel> = channels
            .filter(|it| policies.is_email(it) != by_name.is_email(it))
            .collect();
        let changed_in =
            |content: &Content| content.variants.keys().any(|it| changed.contains(&it));
        replace_contents(
            &mut self.contents,
            &mut self.earlier_contents,
            changed_in,
            |content| content.with_kinds(&|channel| policies.is_email(channel)),
        );
    }

    /// One version of a content, while the cluster keeps it.
    #[must_use]
    pub fn content_version(&self, id: &ContentId, version: ContentVersion) -> Option<Arc<Content>> {
        let newest = self.contents.get(id)?;
        if newest.version == version {
            return Some(Arc::clone(newest));
        }
        let mut replaced = self.replaced_contents.iter();
        let content = replaced.find(|old| old.id == *id && old.version == version)?;
        let content = content.with_kinds(&|channel| self.policies.is_email(channel));
        Some(Arc::new(content.with_brand(&self.brand)))
    }

    /// Passes the brand on to the contents that read it.
    fn apply_brand(&mut self) {
        replace_contents(
            &mut self.contents,
            &mut self.earlier_contents,
            Content::reads_brand,
            |content| content.with_brand(&self.brand),
        );
    }

    /// Builds each frequency cap's digest message, for the channels on which its content has
    /// variants.
    fn prepare_digests(&mut self) {
        for cap in self.policies.caps.values_mut() {
            let content = cap.content.as_ref().and_then(|id| self.contents.get(id));
            let covered = cap.coverage.channels.as_ref();
            cap.digest = content.map(|content| {
                let channels = content.variants.keys();
                let is_covered = |channel: &&Channel| covered.is_none_or(|it| it.contains(channel));
                MessageStep {
                    content: content.id.clone(),
                    channels: channels.filter(is_covered).cloned().collect(),
                    awaits: MessageAwait::Granted,
                    refused: None,
                    keep: false,
                    is_placed_best: false,
                    skip_if: Vec::new(),
                    ask: None,
                }
            });
        }
    }

    /// Fills `entries`, `conditions` and `aggregates` from the plans and segments.
    fn index_conditions(&mut self, workspace: Option<&WorkspaceId>) {
        let mut specs = AggregateSpecs::default();
        let learning = &mut self.policies.learning;
        specs.add_all(learning.purchases.iter().flat_map(|it| it.aggregates()));
        for expression in learning
            .placements
            .values()
            .flat_map(|it| it.point.expressions())
        {
            specs.add_all(expression.aggregates());
            self.policies.care.add_expression(expression);
            learning.uses_habits |= expression.dependencies().habits;
        }
        for segment in self.segments.values() {
            let id = segment.id.as_str();
            if !self.owners.serves(DocumentKind::Segment, id, workspace) {
                continue;
            }
            specs.add_all(segment.condition.aggregates());
            self.policies.care.add_expression(&segment.condition);
            let owner = ConditionOwner::Segment(segment.id.clone());
            self.conditions.add(owner, &segment.condition);
        }
        for (journey, versions) in self.journeys.iter() {
            let id = journey.as_str();
            if !self.owners.serves(DocumentKind::Journey, id, workspace) {
                continue;
            }
            for plan in versions.versions.values() {
                specs.add_all(aggregates_of(plan));
                self.policies.care.add_plan(plan);
                self.policies.learning.uses_habits |= plan.uses_habits();
            }
            let Some(newest) = newest_of(versions) else {
                continue;
            };
            for rule in &newest.entry {
                let journeys = match &rule.trigger {
                    EntryTrigger::Event { name, .. } => {
                        self.entries.entry(name.clone()).or_default()
                    }
                    EntryTrigger::AfterJourney { journey, .. } => {
                        self.entries_after.entry(journey.clone()).or_default()
                    }
                    EntryTrigger::Schedule(_) | EntryTrigger::Api | EntryTrigger::Qualify => {
                        continue;
                    }
                };
                if journeys.last() != Some(journey) {
                    journeys.push(journey.clone());
                }
            }
            if let Some(key) = newest.customer_schedule_key() {
                self.customer_schedules.insert(journey.clone(), key);
            }
            if let Some(condition) = newest.qualification() {
                let owner = ConditionOwner::Journey(journey.clone());
                self.conditions.add(owner, condition);
            }
        }
        for ((event, id), spec) in specs.by_event {
            self.aggregate_ids.insert(id);
            self.aggregates.entry(event).or_default().push(spec);
        }
    }
}

fn newest_of(versions: &JourneyVersions) -> Option<&Plan> {
    versions.versions.get(&versions.newest).map(|plan| &**plan)
}

/// Aggregates, each with the longest window that any expression reads.
#[derive(Default)]
struct AggregateSpecs {
    by_event: BTreeMap<(EventName, AggregateId), AggregateSpec>,
}

impl AggregateSpecs {
    fn add_all<'n>(&mut self, needs: impl IntoIterator<Item = &'n AggregateNeed>) {
        for need in needs {
            let key = (need.event.clone(), need.id);
            let spec = self.by_event.entry(key).or_insert_with(|| spec_of(need));
            spec.window_max = spec.window_max.max(need.window);
        }
    }
}

/// Replaces the selected versions of contents. Without any, workspaces keep sharing both maps.
fn replace_contents(
    newest: &mut Arc<BTreeMap<ContentId, Arc<Content>>>,
    earlier: &mut Arc<BTreeMap<ContentId, Vec<EarlierContent>>>,
    is_selected: impl Fn(&Content) -> bool,
    replacement: impl Fn(&Content) -> Content,
) {
    let mut all = (newest.values()).chain(earlier.values().flatten().map(|old| &old.content));
    if !all.any(|content| is_selected(content)) {
        return;
    }
    let earlier = Arc::make_mut(earlier).values_mut().flatten();
    let all = (Arc::make_mut(newest).values_mut()).chain(earlier.map(|old| &mut old.content));
    for content in all.filter(|content| is_selected(content)) {
        *content = Arc::new(replacement(content));
    }
}

/// The aggregates that a plan's expressions need.
pub(crate) fn aggregates_of(plan: &Plan) -> impl Iterator<Item = &AggregateNeed> {
    let expressions = plan.expressions().into_iter();
    expressions.flat_map(|expression| expression.aggregates())
}

fn spec_of(need: &AggregateNeed) -> AggregateSpec {
    AggregateSpec {
        id: need.id,
        event: need.event.clone(),
        filter: need.filter.clone(),
        property: need.property.clone(),
        window_max: need.window,
        label: need.label.clone(),
    }
}
