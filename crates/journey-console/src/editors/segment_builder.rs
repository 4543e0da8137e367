//! The segment builder: edits the condition of a segment in a draft, with a live estimate.

mod estimate;

use axum::Router;
use axum::extract::State;
use axum::routing::post;
use journey_edit::{Document, Value};
use maud::{Html, html};

use crate::editors::drafts::{self, Editor};
use crate::routes;
use crate::shell::address::with_query;
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::{Done, change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::{Sent, Visit};
use crate::widgets::condition::{self, Scope, Suggestions};
use crate::widgets::ui::{field, heading};

/// The condition of a segment without rows.
pub(crate) const EVERYONE: &str = "true";
const KIND: &str = "segment";

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::NEW_SEGMENT, view(new).merge(change(create)))
        .route(routes::SEGMENT_BUILDER, view(show).merge(change(save)))
        .route(routes::SEGMENT_ESTIMATE, post(preview))
}

async fn new(_: App, _: Visit) -> Result<Page, Fault> {
    let hint =
        "For example: Loyal customers. Journeys and broadcasts refer to the segment by this name.";
    let main = html! { div.import {
        (heading("New segment", "A segment is a group of customers that updates itself.", &html! {}))
        form.panel.fields method="post" action=(routes::NEW_SEGMENT) data-enhance {
            (field("Segment name", hint, &html! { input name="name" required autofocus autocomplete="off"; }))
            div.actions {
                button.first { "Create segment" }
                a.button href=(routes::SEGMENTS) { "Cancel" }
            }
        }
    } };
    Ok(Page::new(Section::Segments, "New segment", main))
}

async fn create(app: App, sent: Sent) -> Result<Done, Fault> {
    let taken = drafts::taken_ids(&app, KIND).await?;
    let id = journey_edit::id_from_title(sent.field("name"), |id| taken.contains(id));
    let when = or_everyone(sent.field("when"));
    let mut segment = Value::map([(KIND, id.as_str().into())]);
    // A name that the id already spells needs no title.
    let name = sent.field("name").trim();
    if !name.is_empty() && name != crate::widgets::format::segment_name(&id) {
        segment.set("title", name.into());
    }
    segment.set("when", when.into());
    let draft = drafts::create(&app, journey_edit::append("", &segment)?).await?;
    let url = drafts::address(&draft.id, Editor::Segment(&id));
    Ok(Done::quiet(with_query(
        url,
        &[("workspace", sent.field("workspace"))],
    )))
}

fn or_everyone(condition: &str) -> &str {
    if condition.is_empty() {
        EVERYONE
    } else {
        condition
    }
}

fn text_of(segment: &Document, key: &str) -> String {
    segment
        .value
        .get(key)
        .map(Value::scalar_text)
        .unwrap_or_default()
}

async fn show(app: App, visit: Visit) -> Result<Page, Fault> {
    let (draft, id) = (drafts::open(&app, &visit).await?, visit.query("id"));
    let segment = journey_edit::document(&draft.text, KIND, id).map_err(|error| {
        Fault::from(error).with_link("Open the YAML", drafts::address(&draft.id, Editor::Yaml))
    })?;
    let when = Some(text_of(&segment, "when"))
        .filter(|it| it != EVERYONE)
        .unwrap_or_default();
    let own_workspace = text_of(&segment, "workspace");
    let workspace = match own_workspace.as_str() {
        "" => visit.query("workspace"),
        own => own,
    };
    let (suggestions, estimate) = Box::pin(side_panel(&app, workspace, &when)).await;
    let preview = routes::segment_estimate(&draft.id);
    let input = |key: &str| html! { input name=(key) value=(text_of(&segment, key)); };
    let main = html! {
        (drafts::toolbar(&draft, Editor::Segment(id), visit.may_post(routes::SEGMENT_BUILDER)))
        div.split {
            form.panel id={ "segment-" (id) } method="post" data-autosave data-preview=(preview)
                data-target="estimate" action=(drafts::address(&draft.id, Editor::Segment(id))) {
                (drafts::revision_field(&draft))
                fieldset.fields disabled[!visit.may_post(routes::SEGMENT_BUILDER)] aria-label="Segment" {
                    (condition::builder("when", "Who is in this segment?", &when, Scope::Segment, &suggestions))
                    details {
                        summary { "More options" }
                        div.row {
                            (field("Display name", "", &input("title")))
                            (field("Public title", "If set, members see it on their privacy page.", &input("public_title")))
                            (workspace_field(workspace, own_workspace.is_empty()))
                        }
                    }
                    button { "Save" }
                }
            }
            section.panel.estimate #estimate aria-label="Estimate" aria-live="polite" { (estimate) }
        }
        (condition::datalists(&suggestions))
    };
    Ok(Page::new(Section::Segments, id, main))
}

/// The estimate with the warnings about the condition, and the suggestions that they are based on.
async fn side_panel(app: &App, workspace: &str, when: &str) -> (Suggestions, Html) {
    let (suggestions, estimate) = futures::join!(
        condition::suggestions(app),
        estimate::panel(app, workspace, when)
    );
    let segment = Value::map([
        (KIND, "preview".into()),
        ("workspace", workspace.into()),
        ("when", when.into()),
    ]);
    let text = journey_edit::append("", &segment).unwrap_or_default();
    let warnings = condition::warnings(app, &text, &suggestions).await;
    (
        suggestions,
        html! { (estimate) @for it in &warnings { (it.callout()) } },
    )
}

/// A shared segment applies to all workspaces, and a count covers one.
fn workspace_field(workspace: &str, is_shared: bool) -> Html {
    let input = html! { input name="workspace" value=(workspace) placeholder="default" readonly[!is_shared]; };
    let hint = if is_shared {
        "The segment applies to all workspaces."
    } else {
        "The segment applies only to this workspace."
    };
    field("Count in workspace", hint, &input)
}

async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let (id, when) = (sent.visit.query("id"), condition::read(&sent, "when")?);
    let draft = drafts::change(&app, &sent, |text| {
        let mut segment = journey_edit::document(text, KIND, id)?;
        let titles = ["title", "public_title"].map(|key| (key, sent.field(key)));
        for (key, new) in [("when", or_everyone(&when))].into_iter().chain(titles) {
            match new {
                new if new == text_of(&segment, key) => {}
                "" => drop(segment.value.remove(key)),
                new => segment.value.set(key, new.into()),
            }
        }
        Ok(journey_edit::replace(text, KIND, id, &segment.value)?)
    });
    let url = drafts::address(&draft.await?.id, Editor::Segment(id));
    Ok(Done::quiet(with_query(
        url,
        &[("workspace", sent.field("workspace").trim())],
    )))
}

/// The estimate for unsaved input.
async fn preview(State(app): State<App>, sent: Sent) -> Html {
    match condition::read(&sent, "when") {
        Ok(when) => {
            Box::pin(side_panel(&app, sent.field("workspace").trim(), &when))
                .await
                .1
        }
        Err(fault) => html! { h2 { "Size" } p.quiet { (fault.text()) } },
    }
}
