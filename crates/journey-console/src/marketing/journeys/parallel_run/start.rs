//! The form that starts a parallel run, for a published journey or for one in a draft.

use axum::http::StatusCode;
use journey_client::parallel_run::is_parallel_run;
use journey_edit::{Document, Value};
use maud::{Html, html};

use super::{HELP, KEY, propose, read};
use crate::editors::drafts::{self, Editor};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::graph::{Diagram, Subjects};
use crate::widgets::ui::{field, heading};

/// Starts the name of a message step's field. The step's id follows.
const MESSAGE_PREFIX: &str = "message.";

/// The link to the form, for a journey in a draft.
pub(crate) fn draft_button(draft: &str, journey: &Document) -> Html {
    let url = with_query(routes::parallel_run_start(&journey.id), &[("draft", draft)]);
    html! { a.button href=(url) { "Parallel run" } }
}

pub(super) async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let id = visit.param("id");
    let published = match read(&app, &visit).await {
        Err(fault)
            if fault.status() == StatusCode::NOT_FOUND && !visit.query("draft").is_empty() =>
        {
            None
        }
        read => Some(read?),
    };
    let draft = match visit.query("draft") {
        "" => None,
        _ => Some(drafts::open(&app, &visit).await?),
    };
    let (text, back) = match &draft {
        Some(draft) => {
            let canvas = drafts::address(&draft.id, Editor::Canvas);
            (draft.text.as_str(), with_query(canvas, &[("journey", id)]))
        }
        None => (
            published.as_ref().map_or("", |it| &it.source),
            routes::journey(id),
        ),
    };
    let journey = journey_edit::document(text, "journey", id)?;
    let subjects = Subjects::of(&journey_edit::documents(text)?);
    let subjects = subjects.with_published(&app.client, &journey.value).await;
    let live = published.as_ref().and_then(|it| it.journey.as_ref());
    let title = format!("Parallel run: {}", drafts::document_name(&journey));
    let subtitle = "The journey runs on live events and sends nothing, so that you can compare it with your old tool.";
    let main = html! {
        (heading(&title, subtitle, &html! {}))
        @if live.is_some_and(|it| !is_parallel_run(it) && !it.archived) {
            p.callout.warn { "This journey is live. When you publish the parallel run, it stops sending, also to the customers who are inside." }
        }
        form.panel.fields.parallel-run method="post" {
            @if let Some(draft) = &draft { (drafts::revision_field(draft)) }
            (fields(&journey.value, &Diagram::of(&journey.value, &subjects)))
            div.actions { button.first { "Review and publish" } a.button href=(back) { "Cancel" } }
        }
    };
    Ok(Page::new(Section::Journeys, title, main).help(HELP))
}

fn fields(journey: &Value, diagram: &Diagram) -> Html {
    let run = journey.get(KEY).unwrap_or(&Value::Null);
    let lines = |name: &str, names: Option<&Value>| {
        let names = names.map_or(&[][..], Value::items).iter();
        html! { textarea name=(name) rows="2" { (Vec::from_iter(names.map(Value::scalar_text)).join("\n")) } }
    };
    let hint = "The id or name of the old campaign, as in its send log; one per line. Leave it empty if the log has no campaign column.";
    let steps = Vec::from_iter(diagram.steps.iter().filter(|it| it.kind == "message"));
    html! {
        (field("Campaigns", hint, &lines("campaigns", run.get("campaigns"))))
        @if !steps.is_empty() {
            h2 { "Messages" }
            p.hint { "The id or name of each message in the send log; one per line. Leave them empty if the log has no message column." }
        }
        @for step in steps {
            @let names = run.get("messages").and_then(|it| it.get(&step.id));
            (field(&step.name, "", &lines(&format!("{MESSAGE_PREFIX}{}", step.id), names)))
        }
    }
}

pub(super) async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    propose(&app, &sent, |run, journey| write(run, journey, &sent)).await
}

/// An existing draft can have other steps than the form. Those without a field keep their names.
fn write(run: &mut Value, journey: &Value, sent: &Sent) {
    let set = |map: &mut Value, key: &str, value: Value| {
        if value.items().is_empty() && value.entries().is_empty() {
            map.remove(key);
        } else {
            map.set_before(key, value, &["live"]);
        }
    };
    let list = |text: &str| {
        let names = text.lines().map(str::trim).filter(|it| !it.is_empty());
        Value::List(names.map(Value::from).collect())
    };
    let mut messages = run.get("messages").cloned().unwrap_or_default();
    for (name, text) in sent.fields() {
        if let Some(step) = name.strip_prefix(MESSAGE_PREFIX)
            && journey
                .get("steps")
                .is_some_and(|it| it.get(step).is_some())
        {
            set(&mut messages, step, list(text));
        }
    }
    set(run, "campaigns", list(sent.field("campaigns")));
    set(run, "messages", messages);
    run.set("live", false.into());
}
