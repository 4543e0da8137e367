//! The canvas editor: a draft's journey as a diagram, with a side panel for the selected part.
//!
//! The selection is in the URL, and each gesture is a form that changes the draft's YAML. So the
//! editor works without JavaScript, and the YAML view always agrees with it.

mod aside;
mod gestures;
mod problems;
mod selection;

use axum::Router;
use futures::join;
use journey_client::wire::{GetJourneyCountsRequest, JourneyCounts};
use journey_edit::Document;
use maud::{Html, html};

use self::aside::Aside;
use self::problems::Problems;
use self::selection::{Canvas, Selection};
use crate::editors::drafts::{self, Editor, OpenDraft};
use crate::marketing::journeys::parallel_run;
use crate::marketing::journeys::report::Rates;
use crate::routes;
use crate::shell::app::App;
use crate::shell::assets;
use crate::shell::fault::Fault;
use crate::shell::live::{change, view};
use crate::shell::page::{Page, Section};
use crate::shell::visit::Visit;
use crate::widgets::condition;
use crate::widgets::graph::{Diagram, EdgeMark, Mark, Marks, Subjects};
use crate::widgets::ui::{self, Icon, icon};

pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route(routes::CANVAS, view(page))
        .route(routes::CANVAS_ADD, change(gestures::add))
        .route(routes::CANVAS_CONNECT, change(gestures::connect))
        .route(routes::CANVAS_DELETE, change(gestures::delete))
        .route(routes::CANVAS_REMOVE_TEST, change(gestures::remove_test))
        .route(routes::CANVAS_SAVE, change(gestures::save))
}

async fn page(app: App, visit: Visit) -> Result<Page, Fault> {
    let draft = drafts::open(&app, &visit).await?;
    let editor = match journey_edit::documents(&draft.text) {
        Ok(documents) => Box::pin(editor(&app, &visit, &draft, &documents)).await,
        Err(error) => no_journey(&draft, "The draft cannot be drawn", &error.to_string()),
    };
    let main = html! {
        (drafts::toolbar(&draft, Editor::Canvas, visit.may_post(routes::DRAFT_PUBLISH)))
        (editor)
        script src=(assets::CANVAS.address()) type="module" {}
    };
    Ok(Page::new(Section::Drafts, drafts::name_of(&draft), main)
        .help("docs/journeys/console.md#canvas")
        .wide())
}

fn no_journey(draft: &OpenDraft, title: &str, text: &str) -> Html {
    let actions = html! {
        a.button href=(drafts::address(&draft.id, Editor::Yaml)) { "Open the YAML view" }
        a.button href=(routes::GALLERY) { "Create a journey" }
    };
    ui::empty(title, text, &actions)
}

async fn editor(app: &App, visit: &Visit, draft: &OpenDraft, documents: &[Document]) -> Html {
    let journeys: Vec<&Document> = documents.iter().filter(|it| it.kind == "journey").collect();
    let requested = journeys.iter().find(|it| it.id == visit.query("journey"));
    let Some(&journey) = requested.or(journeys.first()) else {
        let text = "The canvas shows journeys. Use the tabs above to edit this draft's documents.";
        return no_journey(draft, "No journey in this draft", text);
    };
    let canvas = Canvas {
        draft: &draft.id,
        journey: &journey.id,
    };
    let counts = app.client.get_journey_counts(GetJourneyCountsRequest {
        id: journey.id.clone(),
        ..Default::default()
    });
    let (subjects, counts, checked, suggestions, rates) = join!(
        Subjects::of(documents).with_published(&app.client, &journey.value),
        counts,
        problems::check(&app.client, &draft.text),
        condition::suggestions(app),
        Box::pin(Rates::read_or_empty(app, &journey.id, false)),
    );
    let diagram = Diagram::of(&journey.value, &subjects);
    let suggestions = suggestions.with_draft(documents);
    let warnings = condition::warnings(app, &draft.text, &suggestions).await;
    let problems =
        Problems::of(canvas, &diagram, &draft.text, checked).with(canvas, &diagram, warnings);
    let selection = Selection::of(visit).within(&diagram);
    let aside = Aside {
        canvas,
        draft,
        diagram: &diagram,
        problems: &problems,
        suggestions: &suggestions,
        rates: &rates,
        may_edit: visit.may_post(routes::CANVAS_SAVE),
    };
    // A journey that was never published has no counts.
    let counts = counts.ok().and_then(|it| it.counts);
    let marks = marks(&aside, &selection, counts.as_ref(), visit.query("focus"));
    let picture = app.layouts.draw(&diagram, &marks).await;
    html! {
        @if journeys.len() > 1 { (journey_tabs(canvas, &journeys)) }
        div.canvas.has-selection[selection != Selection::None] {
            div.board {
                div.actions {
                    a.button href=(canvas.url(&Selection::Settings)) data-enhance {
                        (icon(Icon::Sliders)) "Journey settings"
                    }
                    (parallel_run::draft_button(&draft.id, journey))
                    a href=(canvas.url(&Selection::None)) data-enhance { (problems.summary()) }
                }
                (picture)
            }
            (aside.render(&selection))
        }
        (condition::datalists(&suggestions))
        (aside.drag_form())
    }
}

fn journey_tabs(canvas: Canvas<'_>, journeys: &[&Document]) -> Html {
    let mut tabs = Vec::new();
    for it in journeys {
        let title = it.value.get("title").and_then(|title| title.as_text());
        let journey = it.id.as_str();
        let url = Canvas { journey, ..canvas }.url(&Selection::None);
        tabs.push((title.unwrap_or(journey), url, journey == canvas.journey));
    }
    ui::tabs("Journeys in this draft", &tabs)
}

/// Links, problems, and the customers who are at each step of the published journey.
fn marks(
    aside: &Aside<'_>,
    selection: &Selection,
    counts: Option<&JourneyCounts>,
    focus: &str,
) -> Marks {
    let mark = |part: Selection| Mark {
        url: Some(aside.canvas.url(&part)),
        trouble: aside.problems.trouble_of(&part),
        has_focus: part.focus() == focus,
        is_selected: part == *selection,
        ..Mark::default()
    };
    let steps = aside.diagram.steps.iter().map(|step| {
        let live = counts.and_then(|counts| counts.steps.get(&step.id));
        let mark = Mark {
            now: live.map(|it| it.now),
            rates: aside.rates.of_box(&step.id),
            ..mark(Selection::Step(step.id.clone()))
        };
        (step.id.clone(), mark)
    });
    let edges = aside.diagram.edges.iter().filter(|_| aside.may_edit);
    let edges = edges.map(Selection::of_edge).map(|edge| EdgeMark {
        url: Some(aside.canvas.url(&edge)),
        is_selected: edge == *selection,
        ..EdgeMark::default()
    });
    Marks {
        trigger: mark(Selection::Trigger),
        steps: steps.collect(),
        edges: edges.collect(),
        is_canvas: true,
    }
}

#[cfg(test)]
mod tests;
