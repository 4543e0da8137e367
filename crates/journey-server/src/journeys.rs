//! Checks, publishes and lists documents, adds up what the partitions count, and enrolls customers.

pub(crate) mod going_live;
pub(crate) mod inside;
pub(crate) mod publish;
pub(crate) mod published;

use std::collections::BTreeSet;
use std::sync::Arc;

use journey_analysis::counts::redaction::redact_counts;
use journey_analysis::requests::published_id;
use journey_analysis::{absent_traits, segments, shared_audiences};
use journey_model::check_within;
use journey_node::access::grant::Workspaces;
use journey_node::node::Node;
use journey_node::operations::Asker;
use journey_node::router::scope::RequestScope;
use journey_node::{catalogs, results, retirement};
use journey_proto::v1 as wire;
use journey_proto::v1::journey_service_server::JourneyService;
use journey_types::Verb;
use tonic::{Request, Response, Status};

use self::publish::{checked, publish, refuse_canaries, sources_of};
use crate::access::caller_of;
use crate::archive::history_gaps;
use crate::audiences::may_see_personal_data;
use crate::audit::audit;
use crate::check_findings::{diagnostics_to_wire, refuse_errors, risks_to_wire};
use crate::limits::COMPILE_MEMORY_BYTES;
use crate::operations::edit::pruning_report;
use crate::request_memory::admit_call;
use crate::{
    approval, awaited_delivery, broadcasts, context, control, documents, enroll, message_links,
    skip_reasons,
};

/// Implements `JourneyService`.
#[derive(Debug, Clone)]
pub(crate) struct JourneyApi {
    node: Arc<Node>,
}

impl JourneyApi {
    pub(crate) const fn new(node: Arc<Node>) -> Self {
        Self { node }
    }
}

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl JourneyService for JourneyApi {
    async fn check_journeys(
        &self,
        request: Request<wire::CheckJourneysRequest>,
    ) -> Result<Response<wire::CheckJourneysResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let sources = sources_of(request.into_inner().files)?;
        let scope = RequestScope::default();
        let _memory = admit_call(&self.node, &scope, COMPILE_MEMORY_BYTES).await?;
        let catalog = self.node.catalog().without_archived();
        let mut report = check_within(&sources, &catalog, &self.node.surroundings());
        workspaces.admit_documents(&report)?;
        absent_traits::warn(&self.node, &workspaces, &sources, &mut report).await;
        shared_audiences::warn(&self.node, &workspaces, &sources, &mut report).await;
        history_gaps::warn(&self.node, &sources, &mut report).await;
        awaited_delivery::warn(
            &self.node.channels_without_receipts(),
            &sources,
            &mut report,
        );
        message_links::review(&self.node, &sources, &mut report);
        broadcasts::edits::add_error(&self.node, &sources, &mut report).await;
        report.warn_of_schedules(self.node.now());
        let mut risks = risks_to_wire(&report.risks);
        risks.extend(going_live::risks(&self.node, &report).await);
        let now = self.node.now();
        let schedules = report.schedules.iter().map(|it| wire::SchedulePreview {
            journey: it.journey.to_string(),
            next_runs: it.next_runs(now),
            rendered: it.render(now),
        });
        Ok(Response::new(wire::CheckJourneysResponse {
            schedules: schedules.collect(),
            diagnostics: diagnostics_to_wire(&report.diagnostics),
            documents: checked(&report.documents),
            risks,
        }))
    }

    async fn publish_journeys(
        &self,
        request: Request<wire::PublishJourneysRequest>,
    ) -> Result<Response<wire::PublishJourneysResponse>, Status> {
        self.node.admit_documents()?;
        audit(&self.node, &request).await?;
        let caller = caller_of(&request);
        let workspaces = Workspaces::of(request.metadata())?;
        let sources = sources_of(request.into_inner().files)?;
        let _one_at_a_time = self.node.publishing.lock().await;
        let catalog = self.node.catalog().without_archived();
        let mut report = check_within(&sources, &catalog, &self.node.surroundings());
        workspaces.admit_documents(&report)?;
        refuse_errors(&report)?;
        refuse_canaries(&catalog, &report)?;
        approval::require(&self.node, &caller, &report, None)?;
        absent_traits::warn(&self.node, &workspaces, &sources, &mut report).await;
        shared_audiences::warn(&self.node, &workspaces, &sources, &mut report).await;
        history_gaps::warn(&self.node, &sources, &mut report).await;
        awaited_delivery::warn(
            &self.node.channels_without_receipts(),
            &sources,
            &mut report,
        );
        message_links::warn(&self.node, &sources, &mut report);
        report.warn_of_schedules(self.node.now());
        let response = publish(&self.node, &catalog, report, None).await?;
        Ok(Response::new(response))
    }

    async fn list_journeys(
        &self,
        request: Request<wire::ListJourneysRequest>,
    ) -> Result<Response<wire::ListJourneysResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { published::list(node, &scope, request).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn get_journey(
        &self,
        request: Request<wire::GetJourneyRequest>,
    ) -> Result<Response<wire::GetJourneyResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { published::get(node, &scope, request).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn get_journey_counts(
        &self,
        request: Request<wire::GetJourneyCountsRequest>,
    ) -> Result<Response<wire::GetJourneyCountsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let redacts = !may_see_personal_data(&request);
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { published::counts(node, &scope, request).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        if redacts && let Some(counts) = &mut response.counts {
            redact_counts(counts);
        }
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn list_segments(
        &self,
        request: Request<wire::ListSegmentsRequest>,
    ) -> Result<Response<wire::ListSegmentsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { segments::list(node, &scope, request).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn list_documents(
        &self,
        request: Request<wire::ListDocumentsRequest>,
    ) -> Result<Response<wire::ListDocumentsResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let listed = documents::list(&self.node, &workspaces, &request.into_inner())?;
        Ok(Response::new(listed))
    }

    async fn get_document(
        &self,
        request: Request<wire::GetDocumentRequest>,
    ) -> Result<Response<wire::GetDocumentResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let found = documents::get(&self.node, &workspaces, &request.into_inner())?;
        Ok(Response::new(found))
    }

    async fn list_obstacles(
        &self,
        request: Request<wire::ListObstaclesRequest>,
    ) -> Result<Response<wire::ListObstaclesResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let redacts = !may_see_personal_data(&request);
        let (node, request) = (&*self.node, request.get_ref());
        let read = |scope| async move { skip_reasons::list(node, &scope, request, redacts).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn approve_journeys(
        &self,
        request: Request<wire::ApproveJourneysRequest>,
    ) -> Result<Response<wire::ApproveJourneysResponse>, Status> {
        audit(&self.node, &request).await?;
        let caller = caller_of(&request);
        let workspaces = Workspaces::of(request.metadata())?;
        let request = request.into_inner();
        let canary = approval::canary_limit(&request.canary)?;
        let scope = RequestScope::default();
        let _memory = admit_call(&self.node, &scope, COMPILE_MEMORY_BYTES).await?;
        let report = if request.prune_directories.is_empty() {
            let catalog = self.node.catalog().without_archived();
            check_within(
                &sources_of(request.files)?,
                &catalog,
                &self.node.surroundings(),
            )
        } else {
            pruning_report(&self.node, &workspaces, &request).await?
        };
        workspaces.admit_documents(&report)?;
        refuse_errors(&report)?;
        approval::give(&self.node, &caller, &report, canary).await?;
        Ok(Response::new(wire::ApproveJourneysResponse {
            documents: checked(&report.documents),
            risks: risks_to_wire(&report.risks),
        }))
    }

    async fn set_context(
        &self,
        request: Request<wire::SetContextRequest>,
    ) -> Result<Response<wire::ContextFact>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let set = context::set(&self.node, &workspaces, request.into_inner());
        set.await.map(Response::new)
    }

    async fn list_context(
        &self,
        request: Request<wire::ListContextRequest>,
    ) -> Result<Response<wire::ListContextResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let listed = context::list(&self.node, &workspaces, &request.into_inner())?;
        Ok(Response::new(listed))
    }

    async fn get_journey_results(
        &self,
        request: Request<wire::GetJourneyResultsRequest>,
    ) -> Result<Response<wire::GetJourneyResultsResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let catalog = self.node.catalog_for(&scope.workspaces);
        let (node, request) = (&*self.node, request.get_ref());
        let id = &published_id(&catalog, &request.id)?;
        let read = |scope| async move { results::answer(node, &scope, id).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn enroll(
        &self,
        request: Request<wire::EnrollRequest>,
    ) -> Result<Response<wire::EnrollResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let response = enroll::enroll(&self.node, &scope, request.into_inner()).await?;
        Ok(Response::new(response))
    }

    async fn await_revision(
        &self,
        request: Request<wire::AwaitRevisionRequest>,
    ) -> Result<Response<wire::AwaitRevisionResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let wire::AwaitRevisionRequest {
            revision,
            find_unused,
        } = request.into_inner();
        catalogs::wait_adopted(&self.node, &scope, revision).await?;
        let mut unused = BTreeSet::new();
        // Only nodes ask for it, for a publish.
        if find_unused && scope.workspaces == Workspaces::All {
            unused = retirement::unused(&self.node, &scope, &self.node.catalog()).await?;
        }
        let unused = unused
            .into_iter()
            .map(|(journey, version)| wire::JourneyVersion {
                journey: journey.to_string(),
                version: version.get(),
            });
        Ok(Response::new(wire::AwaitRevisionResponse {
            revision,
            unused: unused.collect(),
        }))
    }

    async fn get_journey_control(
        &self,
        request: Request<wire::GetJourneyControlRequest>,
    ) -> Result<Response<wire::JourneyControl>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let catalog = self.node.catalog_for(&scope.workspaces);
        let request = request.get_ref();
        // Another node asks about a deleted journey before its id is used again.
        let deleted = catalog.deleted_journeys.get(request.id.as_str());
        let id = match deleted.filter(|_| scope.is_forwarded) {
            Some(deleted) => deleted.clone(),
            None => published_id(&catalog, &request.id)?,
        };
        let (node, id) = (&*self.node, &id);
        let read = |scope| async move { control::journey_status(node, &scope, id).await };
        let read = node.read_partial(&scope, request.allow_partial, read);
        let (mut response, missing) = read.await?;
        response.partitions_missing = missing;
        Ok(Response::new(response))
    }

    async fn pause_journey(
        &self,
        request: Request<wire::ControlJourneyRequest>,
    ) -> Result<Response<wire::ControlJourneyResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let wire::ControlJourneyRequest { id, by, reason, .. } = request.get_ref();
        let asker = Asker { by, reason, id: "" };
        let verb = Verb::Pause {
            timers_run: false,
            queue_events: request.get_ref().queue_events,
        };
        let paused = control::instruct(&self.node, id, &workspaces, verb, asker).await?;
        Ok(Response::new(paused))
    }

    async fn resume_journey(
        &self,
        request: Request<wire::ControlJourneyRequest>,
    ) -> Result<Response<wire::ControlJourneyResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let wire::ControlJourneyRequest { id, by, reason, .. } = request.get_ref();
        let asker = Asker { by, reason, id: "" };
        let action = control::Action {
            verb: Verb::Resume,
            skips_pending: request.get_ref().skip_pending,
        };
        let resumed = control::instruct(&self.node, id, &workspaces, action, asker).await?;
        Ok(Response::new(resumed))
    }

    async fn stop_journey(
        &self,
        request: Request<wire::StopJourneyRequest>,
    ) -> Result<Response<wire::ControlJourneyResponse>, Status> {
        let workspaces = Workspaces::of(request.metadata())?;
        let wire::StopJourneyRequest {
            id,
            by,
            end_running,
            reason,
        } = request.get_ref();
        let asker = Asker { by, reason, id: "" };
        let verb = Verb::Stop {
            ends_running: *end_running,
        };
        let stopped = control::instruct(&self.node, id, &workspaces, verb, asker).await?;
        Ok(Response::new(stopped))
    }

    async fn retry_journey(
        &self,
        request: Request<wire::RetryJourneyRequest>,
    ) -> Result<Response<wire::RetryJourneyResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let page = control::retry(&self.node, &scope, request.into_inner()).await?;
        Ok(Response::new(page))
    }
}
