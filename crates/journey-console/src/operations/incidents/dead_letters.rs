//! The list of dead letters with the queues that they block, and the page of one dead letter.

use futures::try_join;
use journey_client::read_map;
use journey_client::wire::{
    DeadLetter, GetDeadLetterRequest, ListDeadLettersResponse, ListSetAsideRequest, SetAsideFilter,
};
use journey_types::{ChannelKind, json_of_map};
use maud::{Html, ToHtml as _, html};

use super::selection::{self, Kind, checkbox};
use super::{action, confirmation, replay_results};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::email::{self, Frames};
use crate::widgets::format::{count, counted, instant};
use crate::widgets::links;
use crate::widgets::prose::prose;
use crate::widgets::table::Table;

pub(super) async fn list(app: App, visit: Visit) -> Result<Page, Fault> {
    let filter = selection::filter_from(|name| visit.query(name));
    let request = selection::list_request(&visit, &filter);
    // Only the total is needed, and it ignores the filter. A list for one customer is cheap.
    let quarantine = ListSetAsideRequest {
        filter: Some(SetAsideFilter {
            customer_id: "nobody".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let (page, quarantine) = try_join!(
        app.client.list_dead_letters(request),
        app.client.list_quarantined(quarantine),
    )?;
    let n_commands = quarantine.held.unwrap_or_default().count;
    let can_select = visit.may_post(routes::DEAD_LETTERS_REPLAY);
    let main = render_list(&page, &filter, n_commands, can_select);
    let page = Page::new(Section::DeadLetters, "Dead letters", main);
    // A filter scans all dead letters, which is too expensive for live updates.
    let is_live = selection::matches_all(&filter);
    Ok(if is_live { page.live() } else { page })
}

pub(super) fn render_list(
    page: &ListDeadLettersResponse,
    filter: &SetAsideFilter,
    n_commands: u64,
    can_select: bool,
) -> Html {
    let rows =
        (!page.dead_letters.is_empty()).then(|| table(&page.dead_letters, filter, can_select));
    html! {
        h1 { "Dead letters" }
        p {
            "Messages, calls and tasks that used up their retries. They are kept for 14 days. "
            "Their journeys continued without them."
        }
        (Kind::DeadLetter.usage(page.held.unwrap_or_default()))
        p {
            a href=(routes::QUARANTINE) { "Quarantine: " (counted(n_commands, "command")) }
            " that the node failed to process"
        }
        @if !page.stopped_queues.is_empty() {
            h2 { "Blocked queues" }
            ul.plain { @for queue in &page.stopped_queues { li {
                span.bad { b { (queue.destination) } }
                @if !queue.customer_id.is_empty() { " of " (links::customer(&queue.workspace, &queue.customer_id)) }
                @if queue.since.is_some() { " since " (instant(queue.since.as_ref())) }
                ": " (prose(&queue.reason))
            } } }
        }
        (Kind::DeadLetter.list(filter, rows, &page.next_page_token))
    }
}

fn table(letters: &[DeadLetter], filter: &SetAsideFilter, can_select: bool) -> Html {
    let table = Table::of(letters)
        .when(can_select, |table| {
            table.checkboxes(|it| checkbox(&it.effect_id, &it.customer_id))
        })
        .text("Reason", |it| {
            html! { a href=(routes::dead_letter(&it.effect_id)) {
                @if it.reason.is_empty() { "no reason given" } @else { (it.reason) }
            } }
        })
        .text("Destination", |it| &it.destination)
        .text("Customer", |it| {
            links::customer(&it.workspace, &it.customer_id)
        })
        .text(
            "Journey, step",
            |it| html! { (links::journey(&it.journey)) ", " (links::step(&it.journey, &it.step)) },
        )
        .number("Attempts", |it| it.attempt_count)
        .text("Since", |it| instant(it.since.as_ref()));
    if can_select {
        confirmation::bulk_forms(&action::DEAD_LETTERS, filter, &table)
    } else {
        table.to_html()
    }
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (client, effect_id) = (&app.client, visit.param("id").to_owned());
    let main = match client
        .get_dead_letter(GetDeadLetterRequest { effect_id })
        .await
    {
        Ok(found) => {
            let letter = found.dead_letter.unwrap_or_default();
            let kind = (app.published).kind_of(client, &letter.workspace, &letter.destination);
            render(&letter, kind.await, &app.frames)
        }
        Err(error) if error.is_not_found() => replay_results::removed(client, &visit).await?,
        Err(error) => return Err(error.into()),
    };
    Ok(Page::new(Section::DeadLetters, "Dead letter", main).live())
}

pub(super) fn render(letter: &DeadLetter, kind: ChannelKind, frames: &Frames) -> Html {
    let preposition = match letter.kind.as_str() {
        "message" => "by",
        "call" => "to",
        _ => "for",
    };
    html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Not delivered: " (letter.kind) " " (preposition) " " (letter.destination) }
        p.bad { "Failure reason: " (letter.reason) }
        (confirmation::form(&action::DEAD_LETTERS, &letter.effect_id))
        div.columns {
            div { (facts(letter)) (attempts(letter)) }
            div { (content(letter, kind, frames)) }
        }
    }
}

fn facts(letter: &DeadLetter) -> Html {
    html! {
        dl.facts {
            dt { "Customer" } dd { (links::customer(&letter.workspace, &letter.customer_id)) }
            dt { "Journey" } dd {
                (links::journey(&letter.journey)) " v" (letter.version)
                ", step " (links::step(&letter.journey, &letter.step))
            }
            @if !letter.purpose.is_empty() { dt { "Purpose" } dd { (letter.purpose) } }
            @if !letter.why.is_empty() { dt { "Send reason" } dd { (letter.why) } }
            dt { "Created at" } dd { (instant(letter.created_at.as_ref())) }
            dt { "Dead-lettered at" } dd { (instant(letter.since.as_ref())) }
            @if letter.send_by.is_some() {
                dt { "Send by" } dd { (instant(letter.send_by.as_ref())) }
            }
            dt { "Id" } dd { code { (letter.effect_id) } }
        }
    }
}

/// The message or the input that was not delivered.
fn content(letter: &DeadLetter, kind: ChannelKind, frames: &Frames) -> Html {
    let input = letter.input.is_some();
    let input = input.then(|| read_map(letter.input.clone(), &letter.input_json));
    html! {
        @if !letter.content.is_empty() || !letter.rendered.is_empty() {
            h2 { "Content " (letter.content) }
            @if kind == ChannelKind::Email {
                (email::composed(&letter.rendered, frames, "letter"))
            } @else {
                @for (field, text) in &letter.rendered { h3 { (field) } div.letter { (text) } }
            }
        }
        @if let Some(input) = input {
            h2 { "Input" }
            @match input {
                Ok(input) => pre { (json_of_map(&input)) },
                Err(fault) => p.bad { "The input cannot be read: " (fault) },
            }
        }
    }
}

fn attempts(letter: &DeadLetter) -> Html {
    let n_omitted = (letter.attempt_count as usize).saturating_sub(letter.attempts.len());
    let table = Table::of(&letter.attempts)
        .number("No.", |it| it.number)
        .text("Time", |it| instant(it.at.as_ref()))
        .text("Worker", |it| &it.worker)
        .text("Error", |it| &it.failure);
    html! {
        h2 { "Attempts" }
        (table)
        @if n_omitted > 0 {
            p.quiet { (count(n_omitted as u64)) " more between the first and the latest attempts are not shown." }
        }
    }
}
