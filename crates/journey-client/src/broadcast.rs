//! Sends and cancels broadcasts and reads their status, for the console and the CLI.
//!
//! Every call can be repeated. Only an edit replaces a document, a launch has an idempotency
//! key, and the journey itself admits each customer only once.

mod results;
mod state;

use data_encoding::HEXLOWER;
use journey_content::CopyProblem;
use journey_proto::v1 as wire;
use ring::digest::{SHA256, digest};

pub use self::results::{ReasonKind, Results, WHOLE_RANGE, reasons};
pub use self::state::{State, published_at};
use crate::Pages;
use crate::client::Client;
use crate::error::ClientError;

/// The largest page of journeys that a node returns.
const PAGE_SIZE: u32 = 1_000;

/// Why a broadcast was not published.
#[derive(Debug, thiserror::Error)]
pub enum PublishError {
    /// The publish would replace a document.
    #[error(
        "the {kind} `{id}` already exists and is different; a broadcast is sent only once, so give \
         this one another name"
    )]
    Exists {
        /// The kind of the document.
        kind: String,
        /// The id of the document.
        id: String,
    },
    /// A call failed.
    #[error(transparent)]
    Call(#[from] ClientError),
}

/// Publishes the documents of a broadcast. Returns false if they were published before.
///
/// # Errors
/// If a document exists with a different definition or is archived, or if a call fails.
pub async fn publish(client: &Client, text: &str, by: &str) -> Result<bool, PublishError> {
    let Some(plan_id) = plan(client, text).await? else {
        return Ok(false);
    };
    let request = wire::PublishEditRequest {
        files: files(text),
        plan_id,
        by: by.to_owned(),
        ..Default::default()
    };
    match client.publish_edit(request).await {
        Ok(_) => Ok(true),
        // A concurrent call may have published the same documents.
        Err(_) if matches!(plan(client, text).await, Ok(None)) => Ok(false),
        Err(error) => Err(error.into()),
    }
}

/// Returns the id of the plan that publishes the documents, or `None` if they are published.
///
/// # Errors
/// As [`publish`].
pub async fn plan(client: &Client, text: &str) -> Result<Option<String>, PublishError> {
    let request = wire::PlanEditRequest {
        files: files(text),
        ..Default::default()
    };
    let plan = client.plan_edit(request).await?;
    if let Some(existing) = plan.documents.iter().find(|it| !it.is_new) {
        let (kind, id) = (existing.kind.clone(), existing.id.clone());
        return Err(PublishError::Exists { kind, id });
    }
    Ok((!plan.documents.is_empty()).then_some(plan.plan_id))
}

/// Publishes the changed documents of a published broadcast.
///
/// # Errors
/// If the broadcast no longer allows the change, or the call fails.
pub async fn publish_edit(client: &Client, text: &str, by: &str) -> Result<(), ClientError> {
    let request = wire::PublishEditRequest {
        files: files(text),
        by: by.to_owned(),
        ..Default::default()
    };
    client.publish_edit(request).await.map(drop)
}

/// Approves the publish, on a cluster that requires a second person for it.
///
/// # Errors
/// If the call fails.
pub async fn approve(client: &Client, text: &str) -> Result<(), ClientError> {
    let request = wire::ApproveJourneysRequest {
        files: files(text),
        ..Default::default()
    };
    client.approve_journeys(request).await.map(drop)
}

/// The text of a broadcast as the API takes it.
#[must_use]
pub fn files(text: &str) -> Vec<wire::SourceFile> {
    vec![wire::SourceFile {
        name: "broadcast".to_owned(),
        text: text.to_owned(),
    }]
}

/// The request that proofreads the unpublished documents of a broadcast.
#[must_use]
pub fn proofread_request(workspace: &str, id: &str, text: &str) -> wire::ProofreadRequest {
    wire::ProofreadRequest {
        workspace: workspace.to_owned(),
        journey: id.to_owned(),
        files: files(text),
        ..Default::default()
    }
}

/// The groups of a proofreading with their problems, the most serious first.
pub fn problem_groups(
    result: &wire::ProofreadResponse,
) -> impl Iterator<Item = (CopyProblem, &wire::ProblemGroup)> {
    CopyProblem::ALL.into_iter().filter_map(|problem| {
        let group = result.groups.iter().find(|it| it.problem == problem.code());
        Some((problem, group?))
    })
}

/// Launches a broadcast to the customers who match `audience`, if its state is [`State::Ready`].
/// Returns the number of the operation.
///
/// # Errors
/// If a call fails. The launch may have taken effect, and the call can be repeated.
pub async fn launch(
    client: &Client,
    id: &str,
    audience: &str,
    by: &str,
) -> Result<Option<u32>, ClientError> {
    let journey = get(client, id).await?.journey.unwrap_or_default();
    if State::read(client, &journey, None).await? != State::Ready {
        return Ok(None);
    }
    // The id can be longer than a key. The version distinguishes a reused name.
    let hash = HEXLOWER.encode(&digest(&SHA256, id.as_bytes()).as_ref()[..16]);
    let request = wire::StartOperationRequest {
        directives: vec![launch_directive(id, audience)],
        by: by.to_owned(),
        id: format!("broadcast {hash} {}", journey.version),
        reason: String::new(),
    };
    Ok(Some(client.start_operation(request).await?.number))
}

/// The directive that launches a broadcast to the customers who match `audience`.
#[must_use]
pub fn launch_directive(id: &str, audience: &str) -> wire::Directive {
    let launch = wire::directive::Launch::default();
    wire::Directive {
        journey: id.to_owned(),
        r#where: audience.to_owned(),
        step: String::new(),
        verb: Some(wire::directive::Verb::Launch(launch)),
    }
}

/// Stops a broadcast permanently, and withdraws the messages that no worker has taken.
///
/// # Errors
/// If the call fails.
pub async fn cancel(client: &Client, id: &str, by: &str) -> Result<(), ClientError> {
    let request = wire::StopJourneyRequest {
        id: id.to_owned(),
        by: by.to_owned(),
        end_running: true,
        reason: String::new(),
    };
    client.stop_journey(request).await.map(drop)
}

/// Returns the journey of a broadcast, with its source.
///
/// # Errors
/// If there is no such journey, or the call fails.
pub async fn get(client: &Client, id: &str) -> Result<wire::GetJourneyResponse, ClientError> {
    let request = wire::GetJourneyRequest {
        id: id.to_owned(),
        ..Default::default()
    };
    client.get_journey(request).await
}

/// Lists the journeys whose ids start with `prefix`, most recently published first.
///
/// # Errors
/// If a call fails.
pub async fn list(client: &Client, prefix: &str) -> Result<Vec<wire::Journey>, ClientError> {
    let request = wire::ListJourneysRequest {
        page_size: PAGE_SIZE,
        ..Default::default()
    };
    let pages = Pages::new(request, |it| client.list_journeys(it));
    let mut journeys = pages.all().await?.journeys;
    journeys.retain(|journey| journey.id.starts_with(prefix));
    journeys.sort_by_key(|it| std::cmp::Reverse(it.published_at.map(|at| (at.seconds, at.nanos))));
    Ok(journeys)
}
