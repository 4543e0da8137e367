//! Translates a template of another tool that an author has pasted into a message.

use axum::Router;
use axum::routing::post;
use journey_migrate::{Dialect, MigrateError};
use maud::{Html, html};

use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::limits::FINDINGS_SHOWN_MAX;
use crate::shell::visit::Sent;
use crate::widgets::format::counted;
use crate::widgets::prose::prose;

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::PASTE, post(paste))
}

async fn paste(sent: Sent) -> Result<Html, Fault> {
    let translated = tokio::task::spawn_blocking(move || report(&sent)).await;
    let translated = translated.map_err(|error| Fault::bad_request(error.to_string()))?;
    translated.map_err(|error| Fault::bad_request(format!("Not translated: {error}.")))
}

/// The report on the text `pasted`, with its translation. Empty if the text needs none.
fn report(sent: &Sent) -> Result<Html, MigrateError> {
    let pasted = sent.field("pasted");
    // A part of our own templates, such as `{{ item.name }}`, is valid only in its `whole` field.
    let is_foreign =
        |it: &Dialect| *it == Dialect::Mailchimp || !journey_migrate::is_valid(sent.field("whole"));
    let Some(dialect) = journey_migrate::detect(pasted).filter(is_foreign) else {
        return Ok(html! {});
    };
    let is_html = ["html", "mjml", "markdown"].contains(&sent.field("name"));
    let translation = journey_migrate::translate(pasted, dialect, is_html)?;
    let problems = &translation.problems;
    Ok(html! { @if translation.text != pasted {
        div.callout.warn[!problems.is_empty()] role="status" data-translation=(translation.text) {
            p {
                "Translated from " (dialect.name()) ". Ctrl+Z in the field restores the original."
                @if !problems.is_empty() {
                    " Rewrite " (counted(problems.len() as u64, "part")) " before you publish:"
                }
            }
            @for problem in problems.iter().take(FINDINGS_SHOWN_MAX) {
                p { "Line " (problem.line) ": " (prose(&problem.message)) }
            }
            @for note in &translation.notes { p.hint { "Note: " (prose(note)) } }
        }
    } })
}
