//! The recipients and the proofreading in a broadcast's review, and the page of one customer's copy.
//!
//! The review contains the first page. For each further one, the script posts a form with the totals so
//! far, and the response is the next such form.

use axum::extract::State;
use journey_client::add_proofreading;
use journey_client::broadcast::{problem_groups, proofread_request};
use journey_client::review::{Timing, assumption};
use journey_client::wire::{ProofreadRequest, ProofreadResponse};
use journey_content::{CopyProblem, Rendered};
use journey_edit::broadcast::Broadcast;
use journey_types::Timestamp;
use maud::{Html, html};

use super::audience::recipient_table;
use super::wizard::{self, Step, Wizard};
use crate::editors::drafts;
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::Page;
use crate::shell::visit::{Sent, Visit};
use crate::widgets::email;
use crate::widgets::format::count;
use crate::widgets::prose::prose;

/// The pages of a proofreading so far.
#[derive(Default)]
struct Progress {
    total: ProofreadResponse,
    /// The addresses of earlier pages were lost, so some duplicates may count as recipients.
    is_approximate: bool,
}

/// Contains forms, so it must not be placed inside another one.
pub(super) async fn panel(app: &App, visit: &Visit, wizard: &Wizard) -> Html {
    // Updates of the page keep the panel for as long as the draft is the same, so they need no scan.
    let body = if visit.wants_stream() {
        pending(app, wizard, Progress::default())
    } else {
        view(app, wizard, advance(app, wizard, Progress::default()).await)
    };
    let id = format!("proofreading-{}", wizard.draft.revision);
    html! { section.panel.proofreading id=(id) aria-label="Recipients" data-keep {
        div aria-live="polite" { (body) }
    } }
}

async fn advance(app: &App, wizard: &Wizard, mut progress: Progress) -> Result<Progress, Fault> {
    let mut request = request(wizard);
    request
        .page_token
        .clone_from(&progress.total.next_page_token);
    let page = app.client.proofread(request).await?;
    if progress.total.next_page_token.is_empty() {
        progress.total = page;
    } else {
        add_proofreading(&mut progress.total, page);
    }
    Ok(progress)
}

fn view(app: &App, wizard: &Wizard, progress: Result<Progress, Fault>) -> Html {
    match progress {
        Ok(progress) if progress.total.next_page_token.is_empty() => html! {
            (recipients(wizard, &progress))
            h2 { "Proofreading" }
            (results(wizard, &progress.total))
        },
        Ok(progress) => pending(app, wizard, progress),
        Err(fault) => html! {
            p.callout.warn { "The copies were not proofread. " (prose(fault.text())) }
        },
    }
}

fn pending(app: &App, wizard: &Wizard, mut progress: Progress) -> Html {
    let audience = progress.total.audience.as_mut();
    let hashes = audience.map(|audience| std::mem::take(&mut audience.address_hashes));
    let hashes = hashes.filter(|_| !progress.is_approximate);
    let addresses = hashes.map(|hashes| app.reviewed_addresses.keep(hashes));
    let total = &progress.total;
    html! { form method="post" action=(routes::wizard_proofread(&wizard.draft.id)) data-load {
        (drafts::revision_field(&wizard.draft))
        input type="hidden" name="total" value=(serde_json::to_string(total).unwrap_or_default());
        @if let Some(number) = addresses {
            input type="hidden" name="addresses" value=(number);
        }
        progress aria-label="Proofreading" value=(total.progress) {}
        p.quiet.needs-script aria-hidden="true" { "Rendering the message for every recipient: " (count(total.copies)) " so far." }
        button.no-script { "Proofread" }
    } }
}

fn request(wizard: &Wizard) -> ProofreadRequest {
    let broadcast = &wizard.broadcast;
    proofread_request(&broadcast.workspace, &broadcast.id, &wizard.draft.text)
}

pub(super) async fn next_page(State(app): State<App>, sent: Sent) -> Result<Html, Fault> {
    let wizard = Wizard::of(drafts::open_unchanged(&app, &sent).await?)?;
    let total = serde_json::from_str::<ProofreadResponse>(sent.field("total"));
    let mut total =
        total.map_err(|_| Fault::bad_request("The form is invalid. Reload the page."))?;
    let mut is_approximate = false;
    if let Some(audience) = &mut total.audience {
        let hashes = app.reviewed_addresses.take(sent.field("addresses"));
        is_approximate = hashes.is_none();
        audience.address_hashes = hashes.unwrap_or_default();
    }
    let progress = Progress {
        total,
        is_approximate,
    };
    let progress = advance(&app, &wizard, progress).await;
    let body = html! { div #loaded { (view(&app, &wizard, progress)) } };
    let page = wizard.page(Step::Review, &sent.visit, &body);
    Ok(page.for_user(sent.visit.user()).into_html(None, true))
}

/// The number of messages that will leave, and when.
fn recipients(wizard: &Wizard, progress: &Progress) -> Html {
    let (total, broadcast) = (&progress.total, &wizard.broadcast);
    let now = Timestamp::from_unix_ms(jiff::Timestamp::now().as_millisecond());
    let notes = assumption(total)
        .into_iter()
        .chain(Timing::of(total, now).notes);
    let notes = Vec::from_iter(notes).join(" ");
    let remark = if progress.is_approximate {
        "at most, because not all duplicates were found"
    } else {
        "will get the message"
    };
    html! {
        @if let Some(counts) = &total.audience { (recipient_table(broadcast, counts, remark)) }
        @if !notes.is_empty() { p.callout { (prose(&notes)) } }
        @if broadcast.schedule.is_some() { p.hint { "The audience can change until the scheduled time." } }
    }
}

fn results(wizard: &Wizard, total: &ProofreadResponse) -> Html {
    let noun = if total.copies == 1 { "copy" } else { "copies" };
    let copies = format!("{} {noun}", count(total.copies));
    // An exclusion without copies still applies at send time, so it must stay removable.
    let idle = wizard.broadcast.excluded.iter();
    let idle = idle.filter(|it| total.groups.iter().all(|group| group.problem != it.code()));
    html! {
        @if total.groups.is_empty() && total.broken_links.is_empty() && total.unsent == 0 {
            p.callout.good { "No problems in " (copies) "." }
        } @else {
            p { b { (count(total.copies.saturating_sub(total.unsent))) " of " (copies) " will be sent." } }
        }
        ul.groups {
            @if !total.broken_links.is_empty() { li {
                div {
                    b { "Broken links and images: " (total.broken_links.len()) }
                    @for link in &total.broken_links { span.hint { code { (link.url) } } }
                }
                a.button href=(wizard.url(Step::Message)) { "Fix links" }
            } }
            @for (problem, group) in problem_groups(total) { li {
                div {
                    b { (problem.label()) ": " (count(group.count)) }
                    @if group.excluded { " " span.tag { "Excluded" } }
                    @if !group.example_customer_id.is_empty() { span.hint {
                        (prose(&group.example)) " "
                        a href=(with_query(routes::wizard_copy(&wizard.draft.id), &[("customer", &group.example_customer_id)]))
                            aria-label={ "Show example: " (problem.label()) } { "Show example" }
                    } }
                    @if problem == CopyProblem::RenderFailed && !group.excluded {
                        span.hint { "Unless you exclude them, these copies count as failed. They are not sent later." }
                    }
                }
                (exclusion_button(wizard, problem))
            } }
            @for problem in idle { li { div { b { (problem.label()) ": 0" } } (exclusion_button(wizard, *problem)) } }
        }
        @if total.groups.iter().any(|it| it.example_customer_id.is_empty()) {
            p.hint { "Examples are personal data, and need the role " code { "care" } "." }
        }
    }
}

fn exclusion_button(wizard: &Wizard, problem: CopyProblem) -> Html {
    let is_excluded = wizard.broadcast.excluded.contains(&problem);
    let label = if is_excluded { "Include" } else { "Exclude" };
    html! { form method="post" action=(routes::wizard_exclude(&wizard.draft.id)) data-enhance {
        (drafts::revision_field(&wizard.draft))
        button name=(label.to_lowercase()) value=(problem.code()) aria-label={ (label) ": " (problem.label()) } { (label) }
    } }
}

/// Excludes the copies with a problem from the broadcast, or includes them again.
pub(super) async fn exclude(app: App, sent: Sent) -> Result<Done, Fault> {
    let change = |broadcast: &mut Broadcast| {
        let stays = |it: &CopyProblem| {
            let is_kept = broadcast.excluded.contains(it) && sent.field("include") != it.code();
            is_kept || sent.field("exclude") == it.code()
        };
        broadcast.excluded = CopyProblem::ALL.into_iter().filter(stays).collect();
        Ok(())
    };
    wizard::save(&app, &sent, Step::Review, change).await
}

/// One customer's copy with its problems.
pub(super) async fn copy(app: App, visit: Visit) -> Result<Page, Fault> {
    let (wizard, customer) = (Wizard::open(&app, &visit).await?, visit.query("customer"));
    if customer.is_empty() {
        return Err(Fault::bad_request("Choose an example in the review."));
    }
    let mut request = request(&wizard);
    customer.clone_into(&mut request.customer_id);
    let result = app.client.proofread(request).await?;
    let fields: Rendered = result.message.clone().into_iter().collect();
    let body = html! { section.panel aria-label="Example" {
        h2 { "Copy for " (customer) }
        @if result.copies == 0 { p.callout { "This customer is not a recipient." } }
        @for (problem, group) in problem_groups(&result) {
            p.callout.warn { b { (problem.label()) "." } " " (prose(&group.example)) }
        }
        @if !fields.is_empty() { (email::composed(&fields, &app.frames, "copy")) }
        div.actions {
            a.button href=(wizard.url(Step::Review)) { "Back to review" }
            a.button href=(wizard.url(Step::Message)) { "Edit message" }
            a.button href=(routes::customer(&wizard.broadcast.workspace, customer)) { "View profile" }
        }
    } };
    Ok(wizard.page(Step::Review, &visit, &body))
}
