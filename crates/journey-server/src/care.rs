//! A customer's care status, and the task queues of care agents.

mod agents;
mod queues;
mod result_fields;
mod task_commands;

use std::sync::Arc;

use journey_analysis::counts::emotion_to_wire;
use journey_customer::kernel::CustomerState;
use journey_model::Catalog;
use journey_node::convert::requested_customer;
use journey_node::node::Node;
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_proto::v1::care_service_server::CareService;
use journey_types::Timestamp;
use journey_wire::timestamp_to_wire;
use tonic::{Request, Response, Status};

use crate::access::caller_of;

pub(crate) struct CareApi(pub(crate) Arc<Node>);

#[tonic::async_trait]
#[journey_macros::without_lifetime_bounds]
impl CareService for CareApi {
    async fn get_emotion(
        &self,
        request: Request<wire::IdentifierRequest>,
    ) -> Result<Response<wire::CustomerEmotion>, Status> {
        let key = requested_customer(&request.get_ref().workspace, &request.get_ref().customer_id)?;
        RequestScope::of(request.metadata())?
            .workspaces
            .admit(&key.workspace)?;
        let state = self.0.person(&key).await?.state;
        Ok(Response::new(care_to_wire(
            &state,
            self.0.catalog().within(&key.workspace),
            self.0.now(),
        )))
    }

    async fn list_queues(
        &self,
        request: Request<wire::ListQueuesRequest>,
    ) -> Result<Response<wire::ListQueuesResponse>, Status> {
        let scope = RequestScope::of(request.metadata())?;
        let caller = caller_of(&request);
        let mut request = request.into_inner();
        request.agent = Some(agents::identify(&caller, &scope, request.agent.take())?);
        self.0
            .read(&scope, || queues::list(&self.0, &scope, &request))
            .await
            .map(Response::new)
    }

    async fn complete_task(
        &self,
        request: Request<wire::CompleteTaskRequest>,
    ) -> Result<Response<wire::CompleteTaskResponse>, Status> {
        task_commands::complete(
            &self.0,
            &RequestScope::of(request.metadata())?,
            request.get_ref(),
        )
        .await
        .map(Response::new)
    }

    async fn claim_task(
        &self,
        request: Request<wire::TaskClaimRequest>,
    ) -> Result<Response<wire::TaskClaimResponse>, Status> {
        agents::assign(&self.0, request, false).await
    }

    async fn release_task(
        &self,
        request: Request<wire::TaskClaimRequest>,
    ) -> Result<Response<wire::TaskClaimResponse>, Status> {
        agents::assign(&self.0, request, true).await
    }
}

pub(crate) fn care_to_wire(
    state: &CustomerState,
    catalog: &Catalog,
    now: Timestamp,
) -> wire::CustomerEmotion {
    let (care, rules) = (&state.care, &catalog.policies.care);
    let curve = care.curve.iter().map(|it| wire::CurvePoint {
        at: Some(timestamp_to_wire(it.at)),
        signal: it.signal.clone(),
        source: it.source.to_string(),
        confidence: it.confidence.get(),
        change: emotion_to_wire(it.change),
        emotion: emotion_to_wire(it.emotion),
    });
    let evidence = care
        .struggles
        .evidence
        .iter()
        .map(|it| wire::StruggleEvidence {
            at: Some(timestamp_to_wire(it.at)),
            detector: it.detector.word().to_owned(),
            about: it.about.clone(),
            weight: it.weight_at(now),
            journeys: it.journeys.iter().map(ToString::to_string).collect(),
        });
    let intents = care.intents.iter().filter_map(|(name, it)| {
        Some(wire::CustomerIntent {
            name: name.clone(),
            score: care
                .intent(name, rules.intents.get(name)?.half_life, now)
                .get(),
            evidence: it
                .evidence
                .iter()
                .map(|(_, event)| event.to_string())
                .collect(),
        })
    });
    wire::CustomerEmotion {
        emotion: emotion_to_wire(care.emotion(now)),
        feels: care.emotion_text(now),
        unscored_texts: u32::try_from(care.n_unscored_texts(now)).unwrap_or(u32::MAX),
        curve: curve.collect(),
        struggle_score: care.struggles.score(None, now).get(),
        struggle: care
            .struggles
            .episodes
            .first()
            .map(|_| care.struggles.words(None, now))
            .unwrap_or_default(),
        evidence: evidence.filter(|it| it.weight > 0.0).collect(),
        intents: intents.filter(|it| it.score > 0.0).collect(),
        now: Some(timestamp_to_wire(now)),
        is_kept: rules.is_used,
        risks: (rules.bad_outcomes.keys())
            .filter_map(|name| Some((name.clone(), care.struggles.risk(name, rules, now)?)))
            .collect(),
    }
}
