//! The template gallery: creates a draft from an empty journey or from a template.

mod templates;

use axum::Router;
use futures::try_join;
use maud::{Html, html};

use self::templates::{TEMPLATES, Template};
use crate::editors::drafts::{self, Editor};
use crate::routes;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::graph::{Diagram, Subjects, badge};
use crate::widgets::ui;

/// Maximum length of a journey's name, in characters. A longer name does not fit a list or a tab.
const NAME_LENGTH_MAX: usize = 120;

pub(crate) fn routes() -> Router<App> {
    Router::new().route(routes::GALLERY, view(page).merge(change(create)))
}

async fn page(_: App, _: Visit) -> Result<Page, Fault> {
    let subtitle = "Start with an empty canvas, or with a template that you can change freely.";
    let yaml = html! { a.button href=(routes::YAML) { "Write YAML" } };
    let name = html! {
        input name="name" maxlength=(NAME_LENGTH_MAX) autocomplete="off"
            placeholder="Default: the template's name";
    };
    let main = html! {
        (ui::heading("New journey", subtitle, &yaml))
        form.gallery method="post" action=(routes::GALLERY) {
            fieldset {
                legend.visually-hidden { "Template" }
                div.tiles { @for (idx, it) in TEMPLATES.iter().enumerate() { (tile(it, idx == 0)) } }
            }
            div.panel.create {
                (ui::field("Journey name", "", &name))
                button.first { "Create journey" }
            }
        }
    };
    Ok(Page::new(Section::Journeys, "New journey", main).help("docs/journeys/console.md#canvas"))
}

fn tile(template: &Template, is_checked: bool) -> Html {
    let documents = journey_edit::documents(template.text).unwrap_or_default();
    let journey = documents.first();
    let diagram = journey.map(|it| Diagram::of(&it.value, &Subjects::default()));
    let about = format!("about-{}", template.key);
    html! { label.tile {
        input type="radio" name="template" value=(template.key) checked[is_checked]
            aria-label=(template.name) aria-describedby=(about);
        b { (template.name) }
        span.quiet id=(about) { (template.summary) }
        @if let Some(diagram) = diagram {
            span.outline { (badge("trigger")) @for step in &diagram.steps { (badge(step.kind)) } }
            small { (diagram.triggers.first().map_or("You choose the trigger", String::as_str)) }
        }
    } }
}

async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let template = TEMPLATES.iter().find(|it| it.key == sent.field("template"));
    let template = template.ok_or_else(|| Fault::bad_request("Choose a template."))?;
    let words: Vec<&str> = sent.field("name").split_whitespace().collect();
    let name = words.join(" ");
    if name.chars().count() > NAME_LENGTH_MAX {
        let text = format!("The name is too long. Use at most {NAME_LENGTH_MAX} characters.");
        return Err(Fault::bad_request(text));
    }
    let (journeys, contents) = try_join!(
        drafts::taken_ids(&app, "journey"),
        drafts::taken_ids(&app, "content"),
    )?;
    let text = template.instantiate(&name, &journeys, &contents)?;
    let draft = drafts::create(&app, text).await?;
    Ok(Done::quiet(drafts::address(&draft.id, Editor::Canvas)))
}

#[cfg(test)]
mod tests;
