//! Everything published up to one revision, compiled and indexed for the turn.

mod archived;
mod build;
pub(crate) mod canary;
pub(crate) mod control;
pub(crate) mod deletion;
mod earlier_contents;
mod index;
pub(crate) mod kept_events;
pub(crate) mod operation;
pub(crate) mod orders;
mod parallel_runs;
mod proofread;
pub(crate) mod purpose_choice;
mod references;
mod schedule_edits;
mod sending;
mod standing;
mod test_draws;
pub(crate) mod topics;
mod transactional;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_content::{
    Brand, Composed, Composition, Content, Rendered, RewriteLink, TemplateLibrary,
};
use journey_expression::{Expression, nearest};
use journey_types::{
    AggregateId, CatalogRevision, Channel, ConnectorId, ContentId, DefinitionVersion, Destination,
    EventName, IdentityId, InboundWebhookId, JourneyId, MapId, PolicyId, SchemaId, SegmentId,
    StoredFormat, TemplateId, TimeSpan, Timestamp, TouchpointMapId, Verb, WorkspaceId,
};

use self::canary::Canary;
use self::control::JourneyControl;
use self::deletion::WorkspaceDeletion;
use self::operation::Operations;
use crate::document::context::Context;
use crate::document::form::SignupForm;
use crate::document::identity::IdentityRules;
use crate::document::inbound_webhook::InboundWebhook;
use crate::document::kind::DocumentKind;
use crate::document::learning::DecisionPoint;
use crate::document::map::MapDocument;
use crate::document::owners::Owners;
use crate::document::policy::{Policies, PolicyDocument};
use crate::document::schema::Schemas;
use crate::document::segment::Segment;
use crate::document::touchpoint_map::TouchpointMap;
use crate::plan::{Plan, StepKind};

use archived::RemovedDocuments;
pub use build::{CatalogError, PublishedDocument};
use earlier_contents::EarlierContent;
pub(crate) use index::aggregates_of;
pub use references::Referrer;
pub use standing::{ConditionInput, ConditionOwner, StandingCondition, StandingConditions};
use topics::Topics;
use transactional::TransactionalPlans;

/// The definitions that a partition runs: a pure function of the documents up to `revision`.
#[derive(Debug, Clone, Default)]
pub struct Catalog {
    /// The latest publish that is included.
    pub revision: CatalogRevision,
    /// SHA-256 over (kind, id, version, hash) of every document. Nodes with equal digests make the
    /// same decisions.
    pub digest: [u8; 32],
    /// The owning workspace of each document that is not shared.
    pub owners: Arc<Owners>,
    /// Every journey with its versions.
    pub journeys: Arc<BTreeMap<JourneyId, JourneyVersions>>,
    /// The newest version of every content.
    pub contents: Arc<BTreeMap<ContentId, Arc<Content>>>,
    /// The built-in plans of transactional messages.
    pub transactional: Arc<TransactionalPlans>,
    /// The retained earlier versions of contents, newest first.
    pub earlier_contents: Arc<BTreeMap<ContentId, Vec<EarlierContent>>>,
    /// Every replaced version of contents that is still published, to show what was sent.
    pub replaced_contents: Arc<Vec<Arc<Content>>>,
    /// Journeys whose newest version is triggered by an event, in id order. Like the other indexes,
    /// this one is per workspace; see [`Catalog::within`].
    pub entries: BTreeMap<EventName, Vec<JourneyId>>,
    /// Events that an exit, a goal or a wait of some journey version listens to.
    pub listened_events: BTreeSet<EventName>,
    /// The events that a customer keeps if no identity document makes it keep all listened events.
    pub kept_events: kept_events::KeptEvents,
    /// The events that can be orders or refunds.
    pub order_rules: BTreeMap<EventName, Vec<orders::OrderRule>>,
    /// For each journey, the journeys whose newest version is triggered by its end, in id order.
    pub entries_after: BTreeMap<JourneyId, Vec<JourneyId>>,
    /// Journeys of all workspaces whose newest version enrolls customers on a schedule.
    pub scheduled: BTreeSet<JourneyId>,
    /// Journeys whose newest version has an anniversary or a schedule in the customer's time zone,
    /// with a hash of that trigger. They are not in `scheduled`.
    pub customer_schedules: BTreeMap<JourneyId, u64>,
    /// The newest version of every segment.
    pub segments: Arc<BTreeMap<SegmentId, Segment>>,
    /// The standing conditions of segments and of the newest journey versions.
    pub conditions: StandingConditions,
    /// Aggregates that some version reads, by the event that feeds them.
    pub aggregates: BTreeMap<EventName, Vec<AggregateSpec>>,
    /// The ids of all aggregates.
    pub aggregate_ids: BTreeSet<AggregateId>,
    /// The ids of all schemas.
    pub schema_ids: Arc<BTreeSet<SchemaId>>,
    /// The declarations of the newest schemas. Events are validated against them on ingestion.
    pub schemas: Schemas,
    /// The newest version of every map.
    pub maps: Arc<BTreeMap<MapId, Arc<MapDocument>>>,
    /// The newest version of every `inbound_webhook` document.
    pub inbound_webhooks: Arc<BTreeMap<InboundWebhookId, InboundWebhook>>,
    /// The newest version of every touchpoint map.
    pub touchpoint_maps: Arc<BTreeMap<TouchpointMapId, Arc<TouchpointMap>>>,
    /// The versions of every sign-up form, oldest first. Confirmation links name earlier versions.
    pub forms: Arc<BTreeMap<TemplateId, Vec<SignupForm>>>,
    /// The newest version of every layout and partial.
    pub templates: Arc<TemplateLibrary>,
    /// The newest version of every brand.
    pub brands: Arc<BTreeMap<TemplateId, Brand>>,
    /// The workspace's own brand, or else the shared one.
    pub brand: Brand,
    /// The newest version of every policy.
    pub policy_documents: Arc<BTreeMap<PolicyId, PolicyDocument>>,
    /// The merged rules of all policies.
    pub policies: Policies,
    /// The topics of the workspace.
    pub topics: Topics,
    /// The rules of each identity document.
    pub identity_documents: Arc<BTreeMap<IdentityId, IdentityRules>>,
    /// The merged identity rules.
    pub identity: IdentityRules,
    /// Global variables.
    pub context: Arc<Context>,
    /// Operator controls by journey. A journey without an entry never had one.
    pub controls: Arc<BTreeMap<JourneyId, JourneyControl>>,
    /// The journeys that are older than [`StoredFormat::PURPOSE_CHOICES`] in this cluster.
    pub earlier_journeys: Arc<BTreeSet<JourneyId>>,
    /// The bulk operations.
    pub operations: Arc<Operations>,
    /// The latest deletion of each workspace that was ever deleted.
    pub deletions: Arc<BTreeMap<WorkspaceId, WorkspaceDeletion>>,
    /// The journeys that were deleted, and not published again.
    pub deleted_journeys: Arc<BTreeSet<JourneyId>>,
    /// The archived documents and the tombstones.
    pub removed: Arc<RemovedDocuments>,
    /// The cluster's active stored format, which limits the facts that may be written. A partition
    /// adopts at least [`StoredFormat::BASE`].
    pub stored_format: StoredFormat,
    /// The catalog of each workspace that has its own documents.
    pub by_workspace: BTreeMap<WorkspaceId, Arc<Self>>,
}

/// The versions of one journey.
#[derive(Debug, Clone)]
pub struct JourneyVersions {
    /// The version that new instances take.
    pub newest: DefinitionVersion,
    /// When the newest version's schedule starts: at the first publish of the consecutive versions
    /// that have a schedule for all customers. Only [`Catalog::build_dated`] knows the time.
    pub scheduled_since: Option<Timestamp>,
    /// When each version was published; [`Timestamp::MAX`] if it is not stored yet.
    published_at: BTreeMap<DefinitionVersion, Timestamp>,
    /// All versions that are not retired. Running instances stay on their version.
    pub versions: BTreeMap<DefinitionVersion, Arc<Plan>>,
}

/// An aggregate for `history.*` calls: one per (event name, filter, property).
#[derive(Debug, Clone)]
pub struct AggregateSpec {
    /// Stable hash of event, filter and property.
    pub id: AggregateId,
    /// The event that feeds it.
    pub event: EventName,
    /// Only matching events are aggregated. The filter can read only `event`.
    pub filter: Option<Expression>,
    /// The property that is summed, as a path `a.b`; `None` where only counts and instants are
    /// kept.
    pub property: Option<String>,
    /// The longest window any version reads; `None`: only totals are kept.
    pub window_max: Option<TimeSpan>,
    /// The display name: `count(purchase)`, `sum(purchase, value)`.
    pub label: String,
}

impl Catalog {
    /// The catalog for a workspace: the shared documents and the workspace's own.
    #[must_use]
    pub fn within(&self, workspace: &WorkspaceId) -> &Self {
        let own = self.by_workspace.get(workspace);
        own.map_or(self, |own| own)
    }

    /// Like `within`, for a document's workspace; `None` for a shared document.
    #[must_use]
    pub fn around(&self, workspace: Option<&WorkspaceId>) -> &Self {
        workspace.map_or(self, |workspace| self.within(workspace))
    }

    /// Returns the message to send. The result depends only on the argument and on the current
    /// layout and brand, so call it on the catalog [`within`](Self::within) the customer's workspace.
    #[must_use]
    pub fn compose(&self, message: Composition<'_>) -> Rendered {
        self.compose_with(message, None).fields
    }

    /// As [`Self::compose`], and passes each link of an email's HTML to `rewrite`.
    #[must_use]
    pub fn compose_with(
        &self,
        message: Composition<'_>,
        rewrite: Option<RewriteLink<'_>>,
    ) -> Composed {
        let is_email = self.policies.is_email(message.channel);
        (self.templates).compose(message, &self.brand, is_email, rewrite)
    }

    /// The channels that policies and contents name, some of them more than once.
    pub fn channels(&self) -> impl Iterator<Item = &Channel> + Clone {
        let of_contents = self.contents.values().flat_map(|it| it.variants.keys());
        self.policies.channels.keys().chain(of_contents)
    }

    /// The deletion of a workspace, until it has finished.
    #[must_use]
    pub fn running_deletion(&self, workspace: &WorkspaceId) -> Option<&WorkspaceDeletion> {
        self.deletions.get(workspace).filter(|it| it.is_running())
    }

    /// Whether the workspace was deleted at or after an instant.
    #[must_use]
    pub fn is_deleted_since(&self, workspace: &WorkspaceId, at: Timestamp) -> bool {
        let deletion = self.deletions.get(workspace);
        deletion.is_some_and(|it| at <= it.started_at)
    }

    /// Whether a canary has a customer limit, of which each partition has a fixed share.
    #[must_use]
    pub fn has_limited_canary(&self) -> bool {
        let mut canaries = self.controls.values().flat_map(|it| &it.canary);
        canaries.any(|it| matches!(it.size(), crate::CanarySize::People(_)))
    }

    /// The operation that reverted operation `number`.
    #[must_use]
    pub fn reverted_by(&self, number: u32) -> Option<u32> {
        let mut later = self.operations.range(number..);
        later.find_map(|(by, it)| (it.reverts() == Some(number)).then_some(*by))
    }

    /// The journey's active canary.
    #[must_use]
    pub fn canary(&self, journey: &JourneyId) -> Option<&Canary> {
        self.controls.get(journey)?.canary.as_ref()
    }

    /// The catalog with only the journeys and segments that these workspaces own, which their users
    /// may see.
    #[must_use]
    pub fn of_workspaces(&self, workspaces: &BTreeSet<WorkspaceId>) -> Self {
        self.filter_documents(|kind, id| {
            let own = self.owners.of(kind, id);
            own.is_some_and(|own| workspaces.contains(own))
        })
    }

    /// The catalog with only the journeys and segments that apply to a workspace.
    #[must_use]
    pub fn serving(&self, workspace: &WorkspaceId) -> Self {
        self.filter_documents(|kind, id| self.owners.serves(kind, id, Some(workspace)))
    }

    fn filter_documents(&self, stays: impl Fn(DocumentKind, &str) -> bool) -> Self {
        let mut catalog = self.clone();
        let journeys = Arc::make_mut(&mut catalog.journeys);
        journeys.retain(|id, _| stays(DocumentKind::Journey, id.as_str()));
        let segments = Arc::make_mut(&mut catalog.segments);
        segments.retain(|id, _| stays(DocumentKind::Segment, id.as_str()));
        let maps = Arc::make_mut(&mut catalog.touchpoint_maps);
        maps.retain(|id, _| stays(DocumentKind::TouchpointMap, id.as_str()));
        catalog
    }

    /// Whether a document that authors write is published or archived.
    #[must_use]
    pub fn has(&self, kind: DocumentKind, id: &str) -> bool {
        if self.is_archived(kind, id) {
            return true;
        }
        match kind {
            DocumentKind::Journey => self.journeys.contains_key(id),
            DocumentKind::Content => self.contents.contains_key(id),
            DocumentKind::Segment => self.segments.contains_key(id),
            DocumentKind::Identity => self.identity_documents.contains_key(id),
            DocumentKind::Map => self.maps.contains_key(id),
            DocumentKind::InboundWebhook => self.inbound_webhooks.contains_key(id),
            DocumentKind::TouchpointMap => self.touchpoint_maps.contains_key(id),
            DocumentKind::Form => self.forms.contains_key(id),
            DocumentKind::Layout => self.templates.layouts.contains_key(id),
            DocumentKind::Partial => self.templates.partials.contains_key(id),
            DocumentKind::Brand => self.brands.contains_key(id),
            DocumentKind::Policy => self.policy_documents.contains_key(id),
            DocumentKind::Schema => self.schema_ids.contains(id),
            DocumentKind::Context
            | DocumentKind::Control
            | DocumentKind::ContextValue
            | DocumentKind::Operations
            | DocumentKind::WorkspaceDeletion => false,
        }
    }

    /// Pairs of a journey and a connector that it calls. All versions count, because instances stay
    /// on their version.
    #[must_use]
    pub fn called_connectors(&self) -> BTreeSet<(JourneyId, ConnectorId)> {
        let mut called = BTreeSet::new();
        if let Some(scorer) = &self.policies.care.scorer
            && let Destination::Connector(connector) = &scorer.destination
        {
            called.insert((JourneyId::text_scoring(), connector.clone()));
        }
        let journeys = self.journeys.iter();
        for (journey, versions) in journeys.filter(|it| !self.removed.plans.contains_key(it.0)) {
            let steps = versions.versions.values().flat_map(|plan| &plan.steps);
            for step in steps {
                if let StepKind::Call(call) = &step.kind
                    && let Destination::Connector(connector) = &call.to
                {
                    called.insert((journey.clone(), connector.clone()));
                }
            }
        }
        called
    }

    /// The published journey with the most similar id.
    #[must_use]
    pub fn nearest_journey(&self, name: &str) -> Option<&str> {
        nearest(name, self.journeys.keys().map(JourneyId::as_str))
    }

    /// Whether the journey is paused: no instance advances and no effect is dispatched.
    #[must_use]
    pub fn is_paused(&self, journey: &JourneyId) -> bool {
        let control = self.controls.get(journey);
        control.is_some_and(|control| control.paused.is_some())
    }

    /// The paused journeys.
    #[must_use]
    pub fn paused(&self) -> BTreeSet<JourneyId> {
        let controls = self.controls.iter();
        let paused = controls.filter(|(_, control)| control.paused.is_some());
        paused.map(|(journey, _)| journey.clone()).collect()
    }

    /// The number of customer sweeps required so far by operator actions, global variables and new
    /// standing conditions. It only grows, so a partition uses it to track its progress.
    #[must_use]
    pub fn n_sweeps(&self) -> u64 {
        let segments = self.segments.values();
        let of_segments: u64 = segments.map(|segment| u64::from(segment.version)).sum();
        let newest = self.operations.last_key_value();
        let of_operations = newest.map_or(0, |(_, newest)| u64::from(newest.n_sweeps));
        self.n_general_sweeps() + of_segments + of_operations
    }

    /// The sweeps that are neither for a segment nor for an operation.
    #[must_use]
    pub fn n_general_sweeps(&self) -> u64 {
        let controls = self.controls.values();
        let of_controls: u64 = controls.map(|control| u64::from(control.n_sweeps)).sum();
        let of_deleted: u64 = self.deletions.values().map(|it| it.n_sweeps).sum();
        let of_removed = of_deleted + self.removed.n_sweeps;
        of_controls + of_removed + self.context.n_updates()
    }

    /// The key that orders catalogs: a newer one has a higher revision or stored format.
    #[must_use]
    pub const fn age(&self) -> (CatalogRevision, StoredFormat) {
        (self.revision, self.stored_format)
    }

    /// Journey versions that no customer will enter or be migrated to, and that no revert needs.
    #[must_use]
    pub fn superseded(&self, now: Timestamp) -> BTreeSet<(JourneyId, DefinitionVersion)> {
        let older = self.journeys.iter().flat_map(|(journey, versions)| {
            let baseline = self.canary(journey).map(|canary| canary.baseline);
            let older = versions.versions.range(..versions.newest);
            let older = older.filter(move |(version, _)| Some(**version) != baseline);
            older.map(|(version, _)| (journey.clone(), *version))
        });
        let mut older: BTreeSet<_> = older.collect();
        let recent = self
            .operations
            .values()
            .filter(|it| it.revertible_until() >= now);
        for directive in recent.flat_map(|operation| &operation.directives) {
            let mut keep = |version| older.remove(&(directive.journey.clone(), version));
            if let Verb::Migrate(version) | Verb::Publish { version, .. } = directive.verb {
                keep(version);
            }
            if let Verb::Publish { replaces, .. } = directive.verb {
                keep(replaces);
            }
        }
        older
    }

    /// The plan of one version.
    #[must_use]
    pub fn plan(&self, journey: &JourneyId, version: DefinitionVersion) -> Option<&Arc<Plan>> {
        match self.journeys.get(journey) {
            Some(known) => known.versions.get(&version),
            None => self.built_in_plan(journey),
        }
    }

    /// The plan that new instances take.
    #[must_use]
    pub fn newest_plan(&self, journey: &JourneyId) -> Option<&Arc<Plan>> {
        let versions = self.journeys.get(journey)?;
        versions.versions.get(&versions.newest)
    }
}

impl Catalog {
    /// All decision points: first of policies, then of journeys, newer versions first.
    pub fn decision_points(&self) -> impl Iterator<Item = &DecisionPoint> {
        let plans = self
            .journeys
            .values()
            .flat_map(|it| it.versions.values().rev());
        self.policies
            .learning
            .placements
            .values()
            .map(|it| &it.point)
            .chain(plans.flat_map(|plan| plan.decision_points()))
    }

    /// Whether anything decides or predicts, in any workspace.
    #[must_use]
    pub fn learns(&self) -> bool {
        let mut plans = self.journeys.values().flat_map(|it| it.versions.values());
        self.policy_documents.values().any(|it| {
            it.rules.learning.purchases.is_some() || !it.rules.learning.placements.is_empty()
        }) || (self.policy_documents.values()).any(|it| !it.rules.care.bad_outcomes.is_empty())
            || plans.any(|it| it.prediction.is_some() || it.decision_points().next().is_some())
    }
}
