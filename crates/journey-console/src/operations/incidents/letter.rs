//! One dead letter with everything that is known of it, and afterwards what became of it.

use journey_client::read_map;
use journey_client::wire::{DeadLetter, DeliveryAttempt, GetDeadLetterRequest};
use journey_types::{ChannelKind, json_of_map};
use maud::{Html, html};

use super::operation::IncidentOperation;
use super::{afterwards, confirmation};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::email::{self, Frames};
use crate::widgets::format::{count, instant};
use crate::widgets::links;

pub(super) fn address_of(effect_id: &str) -> String {
    routes::dead_letter(effect_id)
}

pub(super) async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let effect_id = visit.param("id").to_owned();
    let request = GetDeadLetterRequest {
        effect_id: effect_id.clone(),
    };
    let main = match app.client.get_dead_letter(request).await {
        Ok(found) => {
            let letter = found.dead_letter.unwrap_or_default();
            let kind = app
                .published
                .kind_of(&app.client, &letter.workspace, &letter.destination)
                .await;
            render(&letter, kind, &app.frames, visit.may_change())
        }
        Err(error) if error.is_not_found() => afterwards::of_one(&app.client, &effect_id).await?,
        Err(error) => return Err(error.into()),
    };
    Ok(Page::new(Section::DeadLetters, "Dead letter", main).live())
}

pub(super) fn render(
    letter: &DeadLetter,
    kind: ChannelKind,
    frames: &Frames,
    may_change: bool,
) -> Html {
    html! {
        p { a href=(routes::DEAD_LETTERS) { "Back to list" } }
        h1 { "Not delivered: " (what(letter)) }
        p.bad { "Failure reason: " (letter.reason) }
        @if may_change { (confirmation::buttons(&[IncidentOperation::ReplayLetters, IncidentOperation::DiscardLetters], &letter.effect_id)) }
        div.columns {
            div { (facts(letter)) (attempts(letter)) }
            div { (content(letter, kind, frames)) }
        }
    }
}

/// `message by push`.
fn what(letter: &DeadLetter) -> String {
    let towards = match letter.kind.as_str() {
        "message" => "by",
        "call" => "to",
        _ => "for",
    };
    format!("{} {towards} {}", letter.kind, letter.destination)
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

/// What the customer or the other end would have got.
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
    let n_left_out = (letter.attempt_count as usize).saturating_sub(letter.attempts.len());
    html! {
        h2 { "Attempts" }
        div.scroll tabindex="0" { table {
            thead { tr { th.n { "No." } th { "Time" } th { "Worker" } th { "Error" } } }
            tbody { @for attempt in &letter.attempts { (attempt_row(attempt)) } }
        } }
        @if n_left_out > 0 {
            p.quiet { (count(n_left_out as u64)) " more between the first and the latest attempts are not shown." }
        }
    }
}

fn attempt_row(attempt: &DeliveryAttempt) -> Html {
    html! { tr {
        td.n { (attempt.number) }
        td { (instant(attempt.at.as_ref())) }
        td { (attempt.worker) }
        td { (attempt.failure) }
    } }
}
