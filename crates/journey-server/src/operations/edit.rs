//! Live edits: new versions of running journeys, planned first and then published as an operation.

use std::sync::Arc;

use data_encoding::HEXLOWER;
use journey_consensus::MetadataState;
use journey_expression::Expression;
use journey_model::{
    CanarySettings, Catalog, CheckReport, ConditionOwner, DocumentKind, OperationDraft, Plan,
    PublishedDocument, TOMBSTONE_HASH, check_within, differences,
};
use journey_node::access::grant::{Grant, Workspaces};
use journey_node::catalogs;
use journey_node::error::ServerError;
use journey_node::node::Node;
use journey_node::operations::{Asker, documents_of};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::operation_service_client::OperationServiceClient;
use journey_types::limits::DELAY_MAX;
use journey_types::{JourneyId, TimeSpan};
use sha2::{Digest as _, Sha256};
use tonic::{Request, Status};

use super::directives::add_directives;
use super::preview;
use super::retention::make_room;
use crate::approval;
use crate::check_findings::{refuse_errors, risks_to_wire};
use crate::journeys::going_live;
use crate::journeys::publish::{publish, refuse_canaries, sources_of};
use crate::limits::{CANARY_BAKE_DEFAULT, COMPILE_MEMORY_BYTES};
use crate::removal::prune::Prune;
use crate::request_memory::admit_call;

/// Checks files, and compiles the catalog that publishing them would make.
pub(crate) async fn catalog_with(
    node: &Node,
    workspaces: &Workspaces,
    files: &[wire::SourceFile],
) -> Result<Catalog, ServerError> {
    Ok(Edit::of(node, workspaces, files).await?.edited)
}

/// The catalog after a publish of the files and then an operation, either of which can be empty.
pub(crate) async fn planned_catalog(
    node: &Node,
    workspaces: &Workspaces,
    files: &[wire::SourceFile],
    directives: &[wire::Directive],
) -> Result<Catalog, ServerError> {
    let mut catalog = Catalog::clone(&catalogs::current(node).await?.1);
    if !files.is_empty() {
        let edit = Edit::of(node, workspaces, files).await?;
        catalog = edit.draft(node, Asker::default(), None)?.active_catalog();
        catalog.date_drafts(node.now());
    }
    if !directives.is_empty() {
        let mut draft = Asker::default().draft(node, &catalog)?;
        add_directives(&mut draft, &catalog, workspaces, directives)?;
        return Ok(draft.active_catalog());
    }
    Ok(catalog)
}

/// Checks files, and adds the versions that archive the documents which a prune removes.
pub(crate) async fn pruning_report(
    node: &Node,
    workspaces: &Workspaces,
    request: &wire::ApproveJourneysRequest,
) -> Result<CheckReport, Status> {
    let mut edit = Edit::of(node, workspaces, &request.files).await?;
    edit.prune(node, &request.prune_directories).await?;
    Ok(edit.report)
}

/// Validated files applied to the live catalog.
struct Edit {
    metadata: Arc<MetadataState>,
    /// Without the archived journeys.
    live: Arc<Catalog>,
    report: CheckReport,
    /// The documents that are new or change, with the versions that they get.
    changed: Vec<PublishedDocument>,
    /// The live catalog with `changed` applied.
    edited: Catalog,
}

impl Edit {
    async fn of(
        node: &Node,
        workspaces: &Workspaces,
        files: &[wire::SourceFile],
    ) -> Result<Self, ServerError> {
        let (metadata, live) = catalogs::current(node).await?;
        let live = live.without_archived();
        let sources = sources_of(files.to_vec())?;
        let mut report = check_within(&sources, &live, &node.surroundings());
        workspaces.admit_documents(&report)?;
        refuse_errors(&report)?;
        refuse_canaries(&live, &report)?;
        journey_analysis::absent_traits::warn(node, workspaces, &sources, &mut report).await;
        crate::message_links::warn(node, &sources, &mut report);
        crate::archive::history_gaps::warn(node, &sources, &mut report).await;
        let changed = report.documents.iter().filter_map(|document| {
            let newest = metadata.versions(document.kind.word(), &document.id).last();
            let version = newest.map_or(1, |it| it.version + 1);
            newest
                .is_none_or(|it| it.hash != document.hash)
                .then(|| document.clone().published(version))
        });
        let changed: Vec<PublishedDocument> = changed.collect();
        let edited = catalogs::compile_with(Arc::clone(&metadata), changed.clone()).await?;
        Ok(Self {
            metadata,
            live,
            report,
            changed,
            edited,
        })
    }

    /// Adds the documents that are archived because they are no longer in these directories.
    /// Returns the notes for the plan.
    async fn prune(&mut self, node: &Node, directories: &[String]) -> Result<Vec<String>, Status> {
        if directories.is_empty() {
            return Ok(Vec::new());
        }
        let prune = Prune {
            directories,
            metadata: &self.metadata,
            live: &self.live,
            edited: &self.edited,
            files: &self.report,
        };
        let (markers, notes) = prune.plan(node).await?;
        for marker in markers {
            let newest = self
                .metadata
                .versions(marker.kind.word(), &marker.id)
                .last();
            let version = newest.map_or(1, |it| it.version + 1);
            self.changed.push(marker.clone().published(version));
            self.report.documents.push(marker);
        }
        Ok(notes)
    }

    /// Hashes the changed documents and their versions, so that a concurrent publish of any of them
    /// changes the ID.
    fn id(&self) -> String {
        let names = self
            .changed
            .iter()
            .map(|it| format!("{} {} {} {}\n", it.kind, it.id, it.version, it.hash));
        let mut names: Vec<String> = names.collect();
        names.sort();
        HEXLOWER.encode(&Sha256::digest(names.concat())[..6])
    }

    /// The operation of the running canary, if this edit repeats the publish that started it.
    fn repeated_canary(&self, settings: CanarySettings) -> Option<u32> {
        if !self.changed.is_empty() {
            return None;
        }
        let documents = self.report.documents.iter();
        let mut journeys = documents.filter(|it| it.kind == DocumentKind::Journey);
        journeys.find_map(|document| {
            let journey = JourneyId::new(&document.id).ok()?;
            let canary = self.live.canary(&journey)?;
            (canary.settings == settings).then_some(canary.operation)
        })
    }

    /// The live and the new version, where a document changes a journey.
    fn versions(&self, document: &PublishedDocument) -> Option<(&Plan, &Plan)> {
        let journey = JourneyId::new(&document.id)
            .ok()
            .filter(|_| document.kind == DocumentKind::Journey)
            .filter(|_| !Catalog::is_archived_hash(&document.hash))?;
        Some((
            self.live.newest_plan(&journey)?,
            self.edited.newest_plan(&journey)?,
        ))
    }

    fn draft(
        &self,
        node: &Node,
        asker: Asker<'_>,
        canary: Option<CanarySettings>,
    ) -> Result<OperationDraft<'_>, ServerError> {
        let mut draft = asker.draft(node, &self.edited)?;
        for (live, _) in self.changed.iter().filter_map(|it| self.versions(it)) {
            draft.publish(&live.journey, live.version, canary);
        }
        for (journey, key) in &self.report.new_customer_schedules {
            draft.arm_schedule(journey, *key);
        }
        for owner in &self.report.new_conditions {
            if let ConditionOwner::Journey(journey) = owner {
                draft.request_sweep(journey);
            }
        }
        Ok(draft)
    }

    fn described(&self, document: &PublishedDocument) -> wire::EditedDocument {
        let versions = self.versions(document);
        let rules = versions.and_then(|(_, new)| new.migration.as_ref());
        let earlier = self.live.journeys.get(document.id.as_str());
        let mapped = rules.into_iter().flat_map(|rules| rules.map.keys());
        let unknown = mapped.filter(|step| {
            let mut plans = earlier.into_iter().flat_map(|it| it.versions.values());
            plans.all(|plan| plan.step_idx(step).is_none())
        });
        let unknown = unknown
            .map(|step| format!("`migrate` maps a step `{step}`, which no live version has"));
        let changes_key = versions.is_some_and(|(_, new)| {
            let key = new.key.as_ref().map(Expression::source);
            let mut plans = earlier.into_iter().flat_map(|it| it.versions.values());
            rules.is_some() && plans.any(|it| it.key.as_ref().map(Expression::source) != key)
        });
        let key_warning = changes_key.then(|| {
            "`key` differs from an earlier version: instances whose key would change stay on their version".to_owned()
        });
        let stored = self
            .metadata
            .versions(document.kind.word(), &document.id)
            .last();
        wire::EditedDocument {
            is_new: stored.is_none_or(|it| it.hash == TOMBSTONE_HASH),
            archives: Catalog::is_archived_hash(&document.hash),
            restores: self.live.is_archived(document.kind, &document.id),
            kind: document.kind.to_string(),
            id: document.id.clone(),
            version: document.version,
            differences: versions
                .map(|(live, new)| differences(live, new))
                .unwrap_or_default(),
            migrates: rules.is_some(),
            warnings: unknown.chain(key_warning).collect(),
        }
    }

    /// Rejects a canary that would affect all customers at once or could not be compared.
    fn admit_canary(&self) -> Result<(), String> {
        let mut changes = self.changed.iter().filter(|it| it.version > 1).peekable();
        changes.peek().ok_or(
            "a canary is a new version beside a live one, and these files change no live journey",
        )?;
        for document in changes {
            let (kind, id) = (document.kind, &document.id);
            let (live, new) = self.versions(document).ok_or_else(|| format!(
                "{kind} `{id}` would change for all customers at once; give the new one its own id, or publish it separately from the canary"
            ))?;
            let [ways, new_ways] = [live, new].map(|plan| {
                let triggers: Vec<_> = plan.entry.iter().map(|rule| &rule.trigger).collect();
                (triggers, plan.qualification().map(Expression::source))
            });
            if live.is_parallel_run() != new.is_parallel_run() {
                return Err(format!(
                    "journey `{id}` would start or stop sending for all customers at once; publish the change of `parallel_run` separately from the canary"
                ));
            }
            if ways != new_ways {
                return Err(format!(
                    "journey `{id}` has different triggers from its live version, so the two cannot be compared; publish the change of `entry` separately from the canary"
                ));
            }
        }
        Ok(())
    }
}

/// Previews the changes and their impact on one page of customers.
pub(super) async fn plan(
    node: &Node,
    caller: &Grant,
    scope: &RequestScope,
    request: &wire::PlanEditRequest,
) -> Result<wire::PlanEditResponse, Status> {
    let _memory = admit_call(node, scope, COMPILE_MEMORY_BYTES).await?;
    let mut edit = Edit::of(node, &scope.workspaces, &request.files).await?;
    let notes = edit.prune(node, &request.prune_directories).await?;
    let draft = edit.draft(node, Asker::default(), None)?;
    let with_token = |page_token| wire::PlanEditRequest {
        page_token,
        files: request.files.clone(),
        prune_directories: Vec::new(),
    };
    let call = |channel, token: Request<String>| async move {
        let request = token.map(with_token);
        let answer = OperationServiceClient::new(channel)
            .plan_edit(request)
            .await?;
        Ok(answer.map(|it| it.effect.unwrap_or_default()))
    };
    let effect = preview::page(node, scope, &draft, &request.page_token, call).await?;
    let mut risks = risks_to_wire(&edit.report.risks);
    if request.page_token.is_empty() && !scope.is_forwarded {
        crate::broadcasts::edits::refuse(node, &edit.report).await?;
        risks.extend(going_live::risks(node, &edit.report).await);
    }
    Ok(wire::PlanEditResponse {
        plan_id: edit.id(),
        documents: edit.changed.iter().map(|it| edit.described(it)).collect(),
        effect: Some(effect),
        canary_problem: edit.admit_canary().err().unwrap_or_default(),
        requires_approval: node.access().wants_approval(),
        approved: approval::is_unused(node, caller, &edit.report),
        notes,
        risks,
    })
}

/// Publishes the files and their operation in one entry.
pub(super) async fn publish_edit(
    node: &Node,
    caller: &Arc<Grant>,
    workspaces: &Workspaces,
    request: &wire::PublishEditRequest,
) -> Result<wire::PublishEditResponse, Status> {
    let canary = canary_of(request)?;
    if !request.prune_directories.is_empty() && request.plan_id.is_empty() {
        let text = "is required with `prune_directories`: call PlanEdit first";
        return Err(ServerError::invalid("plan_id", text).into());
    }
    make_room(node).await?;
    let _one_at_a_time = node.publishing.lock().await;
    let mut edit = Edit::of(node, workspaces, &request.files).await?;
    let notes = edit.prune(node, &request.prune_directories).await?;
    approval::require(node, caller, &edit.report, canary)?;
    if !request.plan_id.is_empty() && request.plan_id != edit.id() {
        let reason = if edit.changed.is_empty() {
            "these files are live already; `journeyctl op list` shows whether a plan published them"
        } else {
            "the plan does not match these files: the files or the live documents have changed; run `journeyctl journey plan` again"
        };
        let reason = reason.to_owned();
        return Err(ServerError::Precondition { reason }.into());
    }
    let repeated = canary.and_then(|it| edit.repeated_canary(it));
    if canary.is_some() && repeated.is_none() {
        edit.admit_canary()
            .map_err(|reason| ServerError::Precondition { reason })?;
    }
    let asker = Asker {
        by: &request.by,
        reason: &request.reason,
        id: "",
    };
    let draft = edit.draft(node, asker, canary)?;
    let is_operation = !draft.operation.directives.is_empty();
    let beside = is_operation
        .then(|| documents_of(&draft, &edit.metadata))
        .transpose()?;
    let operation = if is_operation {
        draft.operation.number
    } else {
        repeated.unwrap_or(0)
    };
    let mut published = publish(node, &edit.live, edit.report, beside).await?;
    published.notes.extend(notes);
    Ok(wire::PublishEditResponse {
        published: Some(published),
        operation,
    })
}

fn canary_of(request: &wire::PublishEditRequest) -> Result<Option<CanarySettings>, ServerError> {
    if request.canary.is_empty() {
        return Ok(None);
    }
    let size = request
        .canary
        .parse()
        .map_err(|advice: String| ServerError::invalid("canary", advice))?;
    let bake = match i64::try_from(request.bake_ms) {
        Ok(0) => CANARY_BAKE_DEFAULT,
        Ok(ms) if ms <= DELAY_MAX.ms() => TimeSpan::from_ms(ms),
        _ => return Err(ServerError::invalid("bake_ms", "is more than 10 years")),
    };
    Ok(Some(CanarySettings { size, bake }))
}
