//! The last step of the wizard: the message, the recipient count and the send button.

use std::fmt::Display;
use std::time::Duration;

use jiff::Timestamp;
use journey_client::broadcast::{self, PublishError};
use journey_client::limits::EXACT_CUSTOMERS_MAX;
use journey_client::wire::diagnostic::Severity;
use journey_client::wire::{CheckJourneysRequest, PlanEditRequest};
use journey_edit::broadcast::check_message;
use maud::{Html, html};

use super::audience::{breakdown, recipients};
use super::facts::facts;
use super::wizard::{Step, Wizard};
use super::{address_of, edit, may_operate, proofread};
use crate::editors::drafts;
use crate::editors::message_editor::preview::{Rendering, Subject, sentence};
use crate::editors::message_editor::variants;
use crate::marketing::forecast;
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::condition;
use crate::widgets::ui::{Icon, icon};

/// The forecast of a large workspace is a sample. For an audience of fewer than one in this many
/// customers, it is left out, because its error would contradict the exact count.
const FORECAST_RARITY_MAX: u64 = 10;

/// The results of the checks before the broadcast is sent.
#[derive(Debug, Default)]
struct Findings {
    /// Each prevents sending, and has the step at which it is fixed.
    errors: Vec<(String, Option<Step>)>,
    warnings: Vec<String>,
    /// A published broadcast has the same id, and differs.
    is_taken: bool,
    /// The cluster requires a second person's approval for every publish.
    needs_approval: bool,
}

impl Findings {
    fn error(&mut self, text: impl Display, step: Option<Step>) {
        self.errors.push((text.to_string(), step));
    }
}

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let wizard = Wizard::open(&app, &visit).await?;
    let broadcast = &wizard.broadcast;
    let may_publish = visit.may_post(routes::WIZARD_REVIEW);
    let mut findings = findings(&app, &wizard, may_publish).await;
    if wizard.is_edit() && edit::is_stale(&app, &wizard.draft).await? {
        findings.error(edit::STALE_DRAFT, None);
    }
    // A sample finds the blockers. The proofreading then has the exact count.
    let counted = recipients(&app, broadcast, Duration::ZERO).await;
    let blocker = match &counted {
        Err(_) => Some("The recipients cannot be counted."),
        Ok(it) if it.reachable + it.paused > 0 || it.progress < 1.0 => None,
        // The audience of a scheduled broadcast can still grow.
        Ok(_) if broadcast.schedule.is_some() => None,
        Ok(_) => Some("Nobody would get this broadcast."),
    };
    let blocker = blocker.map(|text| (text.to_owned(), Some(Step::Audience)));
    findings.errors.extend(blocker);
    let previews = previews(&app, &wizard).await?;
    let suggestions = condition::suggestions(&app).await;
    let warnings = condition::warnings(&app, &wizard.draft.text, &suggestions).await;
    let names = crate::operations::bulk::Names::load(&app).await;
    let tracking = condition::tracking::note(&app, &wizard.draft.text).await?;
    let notes = edit::review_notes(&app, &wizard).await?;
    let is_sendable = may_publish && findings.errors.is_empty() && !findings.is_taken;
    let has_forecast = counted.as_ref().is_ok_and(|it| {
        it.scanned <= EXACT_CUSTOMERS_MAX.into() || it.matching >= it.scanned / FORECAST_RARITY_MAX
    });
    let audience = if is_sendable {
        Box::pin(proofread::panel(&app, &visit, &wizard)).await
    } else {
        html! { section.panel aria-label="Recipients" { (breakdown(broadcast, counted.as_ref())) } }
    };
    let body = html! { div #review .halves {
        div.fields {
            (audience)
            section.panel aria-label="Summary" {
                (facts(broadcast, &names))
                (list(&findings, &wizard))
                @for it in &warnings { (it.callout()) }
                (tracking) (notes)
                (button(&visit, &findings, &wizard))
            }
            @if is_sendable && has_forecast { (forecast_of(&wizard)) }
        }
        section.panel aria-label="Preview" { (previews) }
    } };
    Ok(wizard.page(Step::Review, &visit, &body))
}

/// The forecast of what [`send`] does.
fn forecast_of(wizard: &Wizard) -> Html {
    let settings = &wizard.broadcast;
    let launch = broadcast::launch_directive(&settings.id, &settings.audience.expression());
    let directives = Vec::from_iter(settings.schedule.is_none().then_some(launch));
    let files = broadcast::files(&wizard.draft.text);
    forecast::panel(&settings.workspace, files, directives)
}

/// Publishes and launches the broadcast. A repeated request changes nothing.
pub(super) async fn send(app: App, sent: Sent) -> Result<Done, Fault> {
    let id = sent.field("broadcast");
    let draft = match drafts::open_unchanged(&app, &sent).await {
        Ok(draft) => draft,
        Err(fault) => {
            let is_gone = drafts::find(&app, &sent.visit).await?.is_none();
            return if is_gone && broadcast::get(&app.client, id).await.is_ok() {
                Ok(Done::success(
                    address_of(id),
                    "This broadcast was already confirmed.",
                ))
            } else {
                Err(fault)
            };
        }
    };
    let wizard = Wizard::of(draft)?;
    let (settings, text) = (&wizard.broadcast, &wizard.draft.text);
    if wizard.is_edit() {
        return edit::publish(&app, &sent.visit, &wizard).await;
    }
    if broadcast::plan(&app.client, text).await?.is_some() {
        check_message(&wizard.message)?;
        // A condition that cannot be counted yet would select the wrong customers.
        recipients(&app, settings, Duration::ZERO).await?;
        if let Some(schedule) = &settings.schedule {
            schedule.check(Timestamp::now())?;
        }
        broadcast::publish(&app.client, text, sent.visit.user().unwrap_or_default()).await?;
    }
    let done = match &settings.schedule {
        Some(schedule) => Done::success(
            address_of(&settings.id),
            format!("Scheduled for {schedule}."),
        ),
        None => edit::launch(&app, &sent.visit, settings).await,
    };
    // A draft that stays is harmless: sending it again changes nothing.
    drop(drafts::delete_published(&app, &wizard.draft).await);
    Ok(done)
}

/// Lets another person send the broadcast, as long as it stays unchanged.
pub(super) async fn approve(app: App, sent: Sent) -> Result<Done, Fault> {
    let wizard = Wizard::of(drafts::open_unchanged(&app, &sent).await?)?;
    broadcast::approve(&app.client, &wizard.draft.text).await?;
    let text = "Approved. Another person can now send the broadcast.";
    Ok(Done::success(wizard.url(Step::Review), text))
}

impl From<PublishError> for Fault {
    fn from(error: PublishError) -> Self {
        match error {
            PublishError::Exists { .. } => Self::conflict(error.to_string()),
            PublishError::Call(error) => error.into(),
        }
    }
}

async fn findings(app: &App, wizard: &Wizard, may_publish: bool) -> Findings {
    let (mut findings, now) = (Findings::default(), Timestamp::now());
    if let Err(error) = check_message(&wizard.message) {
        findings.error(error, Some(Step::Message));
    }
    if let Some(schedule) = wizard.new_schedule() {
        match schedule.check(now) {
            Ok(()) => findings.warnings.extend(schedule.passed_zones(now)),
            Err(error) => findings.error(error, Some(Step::Schedule)),
        }
    }
    if !findings.errors.is_empty() || !may_publish {
        return findings;
    }
    let files = broadcast::files(&wizard.draft.text);
    let request = CheckJourneysRequest { files };
    match app.client.check_journeys(request).await {
        Ok(mut checked) => {
            crate::editors::advice::reword(&wizard.draft.text, &mut checked.diagnostics);
            for diagnostic in checked.diagnostics {
                if diagnostic.severity() == Severity::Error {
                    findings.error(diagnostic.message, None)
                } else {
                    let text = format!("{}; {}", diagnostic.message, diagnostic.suggestion);
                    findings.warnings.push(text.trim_end_matches("; ").into())
                }
            }
        }
        Err(error) => findings.error(Fault::from(error).text(), None),
    }
    if findings.errors.is_empty() {
        let request = PlanEditRequest {
            files: broadcast::files(&wizard.draft.text),
            ..Default::default()
        };
        // Sending repeats this call, and reports its failure.
        let plan = app.client.plan_edit(request).await.unwrap_or_default();
        findings.is_taken = !wizard.is_edit() && plan.documents.iter().any(|it| !it.is_new);
        findings.needs_approval = plan.requires_approval;
    }
    findings
}

fn list(findings: &Findings, wizard: &Wizard) -> Html {
    html! {
        @for (text, step) in &findings.errors { p.callout.bad {
            (sentence(text))
            @if let Some(step) = step {
                " " a href=(wizard.url(*step)) { "Edit " (step.label().to_lowercase()) }
            }
        } }
        @for text in &findings.warnings { p.callout.warn { (sentence(text)) } }
    }
}

fn button(visit: &Visit, findings: &Findings, wizard: &Wizard) -> Html {
    let (symbol, label) = match wizard.broadcast.schedule {
        _ if wizard.is_edit() && !wizard.removes_schedule() => (Icon::Edit, "Publish changes"),
        Some(_) => (Icon::Clock, "Schedule broadcast"),
        None if !may_operate(visit) => (Icon::Send, "Publish for an operator to send"),
        None => (Icon::Send, "Send now"),
    };
    html! { @if findings.is_taken {
        form method="post" action=(routes::wizard_duplicate(&wizard.draft.id)) data-enhance {
            p.callout.bad {
                "A broadcast with this name is already published, and is never sent twice. To send "
                "this draft as another broadcast, duplicate it."
            }
            button { "Duplicate" }
        }
    } @else {
        form method="post" action=(wizard.url(Step::Review)) data-enhance {
            (drafts::revision_field(&wizard.draft))
            input type="hidden" name="broadcast" value=(wizard.broadcast.id);
            @if findings.needs_approval {
                p.callout { "A second person must open this page and approve the broadcast first." }
            }
            div.actions {
                button.first disabled[!findings.errors.is_empty()] { (icon(symbol)) (label) }
                @if findings.needs_approval {
                    button formaction=(routes::wizard_approve(&wizard.draft.id)) { "Approve" }
                }
            }
        }
    } }
}

/// The first variant for a customer without traits, and the names of the others.
async fn previews(app: &App, wizard: &Wizard) -> Result<Html, Fault> {
    let Some((first, others)) = variants::all(&wizard.message).split_first() else {
        return Ok(html! {});
    };
    let text = &wizard.draft.text;
    let compiled = app
        .published
        .with_draft(&app.client, &app.memory, text)
        .await?;
    let subject = Subject {
        compiled: &compiled,
        content: &wizard.message,
        variant: first,
    };
    let rendering = Rendering::read(app, subject, |_| "").await?;
    let others: Vec<String> = others.iter().map(variants::name_of).collect();
    Ok(html! {
        h2 { "Preview" }
        (rendering.view(&app.frames))
        p.hint {
            "Shown for a customer without traits. "
            @if !others.is_empty() { "Other variants: " (others.join(", ")) ". " }
            a href=(wizard.url(Step::Message)) { "Preview as a customer or send a test" } "."
        }
    })
}
