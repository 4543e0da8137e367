//! Publishes or approves exactly the changes that the review showed.

use std::sync::Arc;

use jiff::Timestamp;
use journey_client::wire;

use super::assessment::{Assessment, plan_request};
use super::choice::{Choice, Rollout};
use super::compared::Compared;
use crate::editors::drafts::{self, OpenDraft};
use crate::editors::yaml::draft::files_of;
use crate::editors::yaml::state::WriteState;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;

pub(super) async fn publish(state: Arc<WriteState>, app: App, sent: Sent) -> Result<Done, Fault> {
    let (kind, id) = (sent.field("kind"), sent.field("document"));
    let next = match kind {
        "journey" => routes::journey(id),
        "content" => routes::message(id),
        "segment" => routes::segment(id),
        "touchpoint_map" => routes::touchpoint_map(id),
        _ => crate::widgets::links::form_address(kind, id)
            .unwrap_or_else(|| routes::DRAFTS.to_owned()),
    };
    let Some(draft) = drafts::find(&app, &sent.visit).await? else {
        return Ok(Done::success(
            next,
            "This draft has already been published or discarded.",
        ));
    };
    let (operation, text) = match attempt(&state, &app, &sent, &draft).await {
        Ok(published) => published,
        // A second click, or a retry after a lost response, finds its work done.
        Err(_) if is_published(&app, &sent, &draft).await => (0, "Published."),
        Err(fault) => return Err(fault),
    };
    let done = match drafts::delete_published(&app, &draft).await {
        Ok(()) => Done::success(next, text),
        Err(fault) => Done::failure(
            next,
            format!("{text} The draft is still there: {}", fault.text()),
        ),
    };
    let url = routes::operation(&operation.to_string());
    Ok(match operation {
        0 => done,
        _ => done.with_link("View the operation", url),
    })
}

/// Returns the number of the operation, and the result in words.
async fn attempt(
    state: &WriteState,
    app: &App,
    sent: &Sent,
    draft: &OpenDraft,
) -> Result<(u32, &'static str), Fault> {
    let assessment = reviewed(state, app, sent, draft).await?;
    if assessment.has_conflict() && sent.field("overwrite").is_empty() {
        return Err(Fault::conflict(
            "Nothing was published, because the draft would overwrite somebody else's changes. To do that, select “Overwrite the other changes”.",
        ));
    }
    for document in &assessment.documents {
        document.check_schedule(Timestamp::now())?;
    }
    if !assessment.tests_pass() && sent.field("ignore_tests").is_empty() {
        return Err(Fault::bad_request(
            "Nothing was published, because the tests did not pass. Fix them, or select “Publish despite failed tests”.",
        ));
    }
    if !assessment.risks().is_empty() && sent.field("accept_risks").is_empty() {
        return Err(Fault::bad_request(
            "Nothing was published, because the draft removes or loosens safeguards. Keep them, or select “Publish despite weaker safeguards”.",
        ));
    }
    let choice = Choice(sent);
    let rollout = choice.rollout();
    let text = assessment.text(rollout, choice)?;
    let plan = app.client.plan_edit(plan_request(&text)).await?;
    // The plan's id ties the publish to these versions, which must follow the reviewed ones.
    let follows = |planned: &wire::EditedDocument| {
        let document = assessment.documents.iter().find(|it| it.is(planned));
        let live = document.and_then(|it| it.live.as_ref());
        live.map_or(planned.is_new, |live| live.number + 1 == planned.version)
    };
    if !plan.documents.iter().all(follows) {
        return Err(outdated(draft, LIVE_CHANGED));
    }
    let request = wire::PublishEditRequest {
        files: files_of(&text),
        plan_id: plan.plan_id,
        canary: choice.canary(),
        by: sent.visit.user().unwrap_or("console").to_owned(),
        reason: sent.field("reason").to_owned(),
        ..Default::default()
    };
    let operation = app.client.publish_edit(request).await?.operation;
    let is_live_edit = assessment.journeys.iter().any(|it| !it.is_cosmetic);
    let result = match rollout {
        _ if !is_live_edit => "Published. The changes are live.",
        Rollout::NewCustomers => "Published. New customers enter the new version.",
        Rollout::Everyone => "Published. The customers inside are moving to the new version.",
        Rollout::Canary => "Published. The canary release has started.",
    };
    Ok((operation, result))
}

pub(super) async fn approve(state: Arc<WriteState>, app: App, sent: Sent) -> Result<Done, Fault> {
    let draft = drafts::open(&app, &sent.visit).await?;
    let assessment = reviewed(&state, &app, &sent, &draft).await?;
    let choice = Choice(&sent);
    let text = if choice.rollout() == Rollout::Canary {
        "Approved. Another person can now start one canary release of the draft, with at most this share."
    } else {
        "Approved. Another person can now publish the draft with the same choices."
    };
    let request = wire::ApproveJourneysRequest {
        files: files_of(&assessment.text(choice.rollout(), choice)?),
        prune_directories: Vec::new(),
        canary: choice.canary(),
    };
    app.client.approve_journeys(request).await?;
    Ok(Done::success(routes::DRAFTS, text))
}

const LIVE_CHANGED: &str = "Somebody has published a change to the same documents";

/// Assesses the draft, and rejects the form unless its review is still accurate.
async fn reviewed(
    state: &WriteState,
    app: &App,
    sent: &Sent,
    draft: &OpenDraft,
) -> Result<Assessment, Fault> {
    if sent.field("revision") != draft.revision.to_string() {
        return Err(outdated(draft, &drafts::last_change(draft)));
    }
    let assessment = Assessment::of(&app.client, state, draft).await?;
    if sent.field("live") != assessment.live_versions() {
        return Err(outdated(draft, LIVE_CHANGED));
    }
    if assessment.plan.is_none() {
        let reason = "The draft cannot be published in its current state";
        return Err(outdated(draft, reason));
    }
    Ok(assessment)
}

fn outdated(draft: &OpenDraft, reason: &str) -> Fault {
    let text = format!("{reason}. Your review is out of date, so nothing was published.");
    Fault::conflict(text).with_link("Review again", routes::draft_review(&draft.id))
}

/// Whether the reviewed revision had changes, and all of them are live now.
async fn is_published(app: &App, sent: &Sent, draft: &OpenDraft) -> bool {
    let had_changes = sent.field("live").contains(|c: char| c.is_ascii_digit());
    if !had_changes || sent.field("revision") != draft.revision.to_string() {
        return false;
    }
    let documents = Compared::read(&app.client, draft).await;
    documents.is_ok_and(|all| !all.is_empty() && !all.iter().any(Compared::is_changed))
}
