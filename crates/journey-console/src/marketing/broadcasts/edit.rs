//! Changes a published broadcast: a draft of its two documents goes through the wizard again.

use journey_client::broadcast::{self, Results, State};
use journey_client::wire;
use journey_edit::broadcast::{Broadcast, id_of};
use journey_edit::document;
use maud::{Html, html};

use super::wizard::{Step, Wizard, broadcast_in};
use super::{address_of, may_operate};
use crate::editors::drafts::{self, OpenDraft, published};
use crate::editors::message_editor::preview::sentence;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::format::{counted, instant};

pub(super) const CUSTOM_JOURNEY: &str = "This journey has settings that a broadcast does not have.";
pub(super) const STALE_DRAFT: &str = "The broadcast was changed elsewhere after this draft was \
                                      started. Discard the draft, and edit the broadcast again.";

/// Opens the step that the form names, in the draft of the broadcast.
pub(super) async fn open(app: App, sent: Sent) -> Result<Done, Fault> {
    let step = match sent.field("step") {
        "audience" => Step::Audience,
        "schedule" => Step::Schedule,
        _ => Step::Message,
    };
    let done = open_step(&app, &id_of(sent.visit.param("name"))?, step).await?;
    done.ok_or_else(|| Fault::bad_request(CUSTOM_JOURNEY))
}

/// Continues the unpublished edit, or starts one. `None` unless the wizard can show the journey.
pub(crate) async fn open_step(app: &App, id: &str, step: Step) -> Result<Option<Done>, Fault> {
    let documents = match published::with_contents(&app.client, "journey", id).await {
        Err(error) if error.is_not_found() => return Ok(None),
        documents => documents?,
    };
    let text = published::joined(documents.iter().map(|document| &document.source));
    if broadcast_in(&text).is_none() {
        return Ok(None);
    }
    for draft in drafts_of(app, id).await? {
        if has_changes(&draft, id) {
            let next = step.address(&draft.id, id);
            return Ok(Some(Done::success(
                next,
                "You are continuing an existing draft.",
            )));
        }
        // An untouched draft may show an earlier version.
        if broadcast_in(&draft.text).is_some() {
            drafts::delete(app, &draft).await?;
        }
    }
    let request = wire::CreateDraftRequest {
        text,
        bases: documents.into_iter().map(published::base_of).collect(),
        request_id: String::new(),
    };
    let draft = app.client.create_draft(request).await?.draft;
    let next = step.address(&draft.unwrap_or_default().id, id);
    Ok(Some(Done::quiet(next)))
}

/// The drafts that started from a document of the broadcast, with the sources of their bases.
async fn drafts_of(app: &App, id: &str) -> Result<Vec<OpenDraft>, Fault> {
    let mut drafts = Vec::new();
    for listed in drafts::all(app).await? {
        if listed.bases.iter().any(|base| base.id == id) {
            let request = wire::GetDraftRequest { id: listed.id };
            match app.client.get_draft(request).await {
                Err(error) if error.is_not_found() => {}
                draft => drafts.push(draft?),
            }
        }
    }
    Ok(drafts)
}

fn has_changes(draft: &OpenDraft, id: &str) -> bool {
    let mut bases = draft.bases.iter().filter(|base| base.id == id);
    bases.any(|base| is_changed(draft, base))
}

/// Whether the draft has changed a document that it started from.
fn is_changed(draft: &OpenDraft, base: &wire::DraftBase) -> bool {
    let value = |text: &str| Some(document(text, &base.kind, &base.id).ok()?.value);
    value(&draft.text) != value(&base.source)
}

/// The drafts with changes of the broadcast that are not published.
pub(super) async fn unpublished(app: &App, id: &str) -> Result<Vec<OpenDraft>, Fault> {
    let mut drafts = drafts_of(app, id).await?;
    drafts.retain(|draft| has_changes(draft, id));
    Ok(drafts)
}

/// Announces an unpublished edit on the page of the broadcast.
pub(super) fn notice(draft: &OpenDraft, state: State) -> Html {
    let review = match broadcast_in(&draft.text) {
        Some(_) => routes::wizard_review(&draft.id),
        None => routes::draft_review(&draft.id),
    };
    html! { p.callout.warn {
        strong { "Unpublished changes" } ", saved " (instant(draft.updated_at.as_ref()))
        @if !draft.updated_by.is_empty() { " by " (draft.updated_by) } ". "
        @if state.is_editable() {
            "The broadcast is sent without them until you publish them. "
            a href=(review) { "Review and publish" } " · "
        } @else { "They were not part of the broadcast. " }
        a href=(routes::draft_discard(&draft.id)) { "Discard changes" }
    } }
}

/// The notes in the review of an edit after the start, or of a resend.
pub(super) async fn review_notes(app: &App, wizard: &Wizard) -> Result<Html, Fault> {
    let (client, settings) = (&app.client, &wizard.broadcast);
    let journey = if wizard.is_edit() {
        broadcast::get(client, &settings.id).await?.journey
    } else {
        None
    };
    let original = match settings.audience.resent_broadcast() {
        Some(id) => Results::read(client, id).await.ok(),
        None => None,
    };
    Ok(html! {
        @if let Some(journey) = journey.filter(|journey| journey.active > 0) { p.callout {
            "Sending has started, with " (counted(journey.active, "customer")) " in progress. The "
            "new text reaches every message that has not left. Nobody gets the broadcast twice."
        } }
        @if let Some(warning) = original.and_then(|results| results.resend_warning()) {
            p.callout.warn { (sentence(warning)) }
        }
    })
}

/// Whether publishing the draft would undo a later change of the broadcast.
pub(super) async fn is_stale(app: &App, draft: &OpenDraft) -> Result<bool, Fault> {
    for base in &draft.bases {
        let live = published::read(&app.client, &base.kind, &base.id, 0).await?;
        let live = published::base_of(live);
        if live.version != base.version && is_changed(draft, &live) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Publishes the edit. A broadcast that no longer has a schedule starts now.
pub(super) async fn publish(app: &App, visit: &Visit, wizard: &Wizard) -> Result<Done, Fault> {
    let (client, draft, settings) = (&app.client, &wizard.draft, &wizard.broadcast);
    if is_stale(app, draft).await? {
        return Err(Fault::conflict(STALE_DRAFT));
    }
    journey_edit::broadcast::check_message(&wizard.message)?;
    if let Some(schedule) = wizard.new_schedule() {
        schedule.check(jiff::Timestamp::now())?;
    }
    broadcast::publish_edit(client, &draft.text, visit.user().unwrap_or_default()).await?;
    // A draft that stays is harmless: publishing it again changes nothing.
    drop(drafts::delete_published(app, draft).await);
    if wizard.removes_schedule() {
        return Ok(launch(app, visit, settings).await);
    }
    let text = "The changes are published, and apply to every message that has not left.";
    Ok(Done::success(address_of(&settings.id), text))
}

/// Launches a broadcast that has just been published, if the user's role allows it.
pub(super) async fn launch(app: &App, visit: &Visit, settings: &Broadcast) -> Done {
    let (next, audience) = (address_of(&settings.id), settings.audience.expression());
    if !may_operate(visit) {
        let text = "The broadcast is published, but not sent. Ask an operator to select Send now.";
        return Done::success(next, text);
    }
    let by = visit.user().unwrap_or_default();
    match broadcast::launch(&app.client, &settings.id, &audience, by)
        .await
        .map_err(Fault::from)
    {
        Ok(_) => Done::success(next, "The broadcast has started."),
        Err(fault) => Done::failure(
            next,
            format!("The broadcast may not have started. {}", fault.text()),
        ),
    }
}
