//! Starts a confirmed operation, at most once.

use data_encoding::HEXLOWER;
use journey_client::{Client, ClientError, wire};
use journey_types::Verb;
use maud::{Html, html};
use ring::digest::{SHA256, digest};

use super::{Proposal, url_of};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::counted;
use crate::widgets::ui;

/// The user who requests an operation, and the reason.
#[derive(Debug)]
pub(crate) struct Requester {
    pub(super) by: String,
    reason: String,
}

impl Requester {
    /// The signed-in name takes precedence over the form's.
    pub(crate) fn of(sent: &Sent) -> Self {
        let by = sent.visit.user().unwrap_or_else(|| sent.field("by"));
        Self {
            by: by.trim().to_owned(),
            reason: sent.field("reason").trim().to_owned(),
        }
    }
}

/// The field for the user's name, unless the user is signed in with one.
pub(super) fn name_field(visit: &Visit) -> Html {
    let input = html! { input name="by" maxlength="64" autocomplete="name"; };
    html! { @if visit.user().is_none() { (ui::field("Your name", "Optional.", &input)) } }
}

/// The idempotency key. It depends on the proposal, so an edited URL is a different operation.
pub(super) fn operation_id(proposal: &Proposal, key: &str) -> String {
    let hash = digest(&SHA256, proposal.url_at(key).as_bytes());
    HEXLOWER.encode(&hash.as_ref()[..16])
}

pub(super) async fn confirmed(app: App, sent: Sent) -> Result<Done, Fault> {
    let proposal = Proposal::of(&sent.visit, None)?;
    let id = operation_id(&proposal, sent.visit.param("key"));
    start(&app.client, &proposal, Requester::of(&sent), id).await
}

/// Starts the operation, and redirects to its page. An empty `id` turns deduplication off.
pub(crate) async fn start(
    client: &Client,
    proposal: &Proposal,
    requester: Requester,
    id: String,
) -> Result<Done, Fault> {
    if let Some(response) = control(client, proposal, &requester, id.is_empty()).await? {
        let mut text = new_state(&proposal.verb).to_owned();
        if !response.changed {
            text.push_str(" It was already in this state.");
        }
        text += &in_flight_note(response.control.map_or(0, |it| it.unanswered));
        return Ok(Done::success(routes::journey(&proposal.journey), text));
    }
    if proposal.skips_pending {
        let text = "Pending entries can be skipped only when you resume the whole journey.";
        return Err(Fault::bad_request(text));
    }
    let request = wire::StartOperationRequest {
        directives: vec![proposal.to_wire()],
        by: requester.by,
        reason: requester.reason,
        id,
    };
    let started = client.start_operation(request).await?;
    let (number, next) = (started.number, url_of(started.number));
    if !started.partitions_missing.is_empty() {
        let missing = counted(started.partitions_missing.len() as u64, "partition");
        let text = format!(
            "Operation {number} is stored, but {missing} did not respond. It takes effect there \
             after the recovery."
        );
        return Ok(Done::failure(next, text));
    }
    let note = in_flight_note(started.unanswered);
    let text = format!("Operation {number} is in effect.{note}");
    Ok(Done::success(next, text))
}

/// Pauses, resumes or stops a whole journey by the call for that purpose. Authors may pause and resume
/// in this way, and a repeat changes nothing. Returns `None` for any other proposal.
async fn control(
    client: &Client,
    proposal: &Proposal,
    requester: &Requester,
    may_repeat: bool,
) -> Result<Option<wire::ControlJourneyResponse>, ClientError> {
    let mut request = wire::ControlJourneyRequest {
        id: proposal.journey.clone(),
        by: requester.by.clone(),
        reason: requester.reason.clone(),
        queue_events: false,
        skip_pending: proposal.skips_pending,
    };
    if proposal.has_filter() {
        Ok(None)
    } else if let Verb::Pause {
        timers_run: false,
        queue_events,
    } = proposal.verb
    {
        request.queue_events = queue_events;
        client.pause_journey(request).await.map(Some)
    } else if proposal.verb == Verb::Resume {
        client.resume_journey(request).await.map(Some)
    } else if let Verb::Stop { ends_running } = proposal.verb
        && (may_repeat || !ends_running)
    {
        let request = wire::StopJourneyRequest {
            id: request.id,
            by: request.by,
            reason: request.reason,
            end_running: ends_running,
        };
        client.stop_journey(request).await.map(Some)
    } else {
        Ok(None)
    }
}

const fn new_state(verb: &Verb) -> &'static str {
    if let Verb::Stop { ends_running } = verb {
        if *ends_running {
            "The journey is stopped. Its running instances are being ended."
        } else {
            "The journey is stopped. New entries are rejected."
        }
    } else if matches!(verb, Verb::Resume) {
        "The journey is running and accepts new entries."
    } else {
        "The journey is paused. No steps run and no messages are sent."
    }
}

fn in_flight_note(n_effects: u64) -> String {
    match n_effects {
        0 => String::new(),
        n => format!(
            " Workers still hold {} dispatched earlier.",
            counted(n, "effect")
        ),
    }
}
