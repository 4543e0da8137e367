//! The forms of the canvas. Each one changes the draft's text and shows the canvas again.

use journey_edit::Value;
use journey_edit::journey::{self, Edge, Gesture, edges, kind_of};

use super::selection::{Canvas, Selection};
use crate::editors::drafts;
use crate::editors::panel::{self, Subject};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;

/// Adds a step of the type `kind` on the selected edge, and selects it.
pub(super) async fn add(app: App, sent: Sent) -> Result<Done, Fault> {
    let canvas = Canvas::of(&sent.visit);
    let Selection::Edge { from, port } = Selection::of(&sent.visit) else {
        return Err(nothing_selected());
    };
    let kind = sent.field("kind").to_owned();
    let gesture = Gesture::AddStep { from, port, kind };
    let taken = drafts::taken_ids(&app, "content").await?;
    let mut added = None;
    drafts::change(&app, &sent, |text| {
        let applied = journey::apply_avoiding(text, canvas.journey, &gesture, &taken)?;
        added = applied.step;
        match &added {
            Some(step) => as_variant(applied.text, canvas.journey, step),
            None => Ok(applied.text),
        }
    })
    .await?;
    let selection = added.map_or(Selection::None, Selection::Step);
    Ok(Done::quiet(canvas.url(&selection)))
}

/// Makes a new message in one arm of an A/B test an alternative to the message of another arm. If it
/// led on to that message, its customers would get both.
pub(super) fn as_variant(text: String, id: &str, added: &str) -> Result<String, Fault> {
    let value = journey_edit::document(&text, "journey", id)?.value;
    let edges = edges(&value);
    let kind = |step: &str| kind_of(value.get("steps")?.get(step)?);
    let next = |step: &str| {
        let mut leaving = edges.iter().filter(|it| it.from.as_deref() == Some(step));
        leaving.find(|it| !it.is_fallback)
    };
    let tests_before = |step: &str| -> Vec<&str> {
        let is_arm = |it: &&Edge| it.to.as_deref() == Some(step) && !it.is_fallback;
        let sources = edges
            .iter()
            .filter(is_arm)
            .filter_map(|it| it.from.as_deref());
        sources
            .filter(|it| kind(it) == Some("experiment"))
            .collect()
    };
    let bypass = || {
        let own = next(added)?;
        let other = own.to.as_deref()?;
        let are_arms = tests_before(other).contains(tests_before(added).first()?);
        let are_messages = [added, other].map(kind) == [Some("message"); 2];
        let gesture = Gesture::Reconnect {
            from: own.from.clone(),
            port: own.port.clone(),
            to: next(other)?.to.clone(),
        };
        (are_arms && are_messages).then_some(gesture)
    };
    match bypass() {
        Some(gesture) => Ok(journey::apply(&text, id, &gesture)?.text),
        None => Ok(text),
    }
}

/// Leads the edge `from` and `port` to the step `to`. An empty `to` is the end.
pub(super) async fn connect(app: App, sent: Sent) -> Result<Done, Fault> {
    let step = |name| Some(sent.field(name).to_owned()).filter(|id| !id.is_empty());
    let gesture = Gesture::Reconnect {
        from: step("from"),
        port: sent.field("port").to_owned(),
        to: step("to"),
    };
    let (canvas, selection) = (Canvas::of(&sent.visit), Selection::of(&sent.visit));
    let edit = |text: &str| Ok(journey::apply(text, canvas.journey, &gesture)?.text);
    drafts::change(&app, &sent, edit).await?;
    Ok(Done::quiet(match selection {
        Selection::Edge { .. } => canvas.closed(&selection),
        Selection::None | Selection::Trigger | Selection::Settings | Selection::Step(_) => {
            canvas.url(&selection)
        }
    }))
}

/// Deletes the selected step, with its message if that exists only in the draft.
pub(super) async fn delete(app: App, sent: Sent) -> Result<Done, Fault> {
    let Selection::Step(step) = Selection::of(&sent.visit) else {
        return Err(nothing_selected());
    };
    let canvas = Canvas::of(&sent.visit);
    let published = drafts::published::ids(&app.client, "content").await?;
    let is_published = |id: &str| published.contains(id);
    let edit = |text: &str| {
        Ok(journey::delete_step(
            text,
            canvas.journey,
            &step,
            is_published,
        )?)
    };
    drafts::change(&app, &sent, edit).await?;
    Ok(Done::quiet(canvas.closed(&Selection::None)))
}

/// Removes the journey test with the index `test`.
pub(super) async fn remove_test(app: App, sent: Sent) -> Result<Done, Fault> {
    let canvas = Canvas::of(&sent.visit);
    let idx = sent.field("test").parse().map_err(|_| nothing_selected())?;
    drafts::change(&app, &sent, |text| without_test(text, canvas.journey, idx)).await?;
    Ok(Done::quiet(canvas.closed(&Selection::None)))
}

pub(super) fn without_test(text: &str, journey: &str, idx: usize) -> Result<String, Fault> {
    let mut value = journey_edit::document(text, "journey", journey)?.value;
    let mut tests = value
        .get("tests")
        .map_or_else(Vec::new, |it| it.items().to_vec());
    if idx >= tests.len() {
        return Err(nothing_selected());
    }
    tests.remove(idx);
    if tests.is_empty() {
        value.remove("tests");
    } else {
        value.set("tests", Value::List(tests));
    }
    Ok(journey_edit::replace(text, "journey", journey, &value)?)
}

/// Saves the side panel.
pub(super) async fn save(app: App, sent: Sent) -> Result<Done, Fault> {
    let (canvas, selection) = (Canvas::of(&sent.visit), Selection::of(&sent.visit));
    let subject = subject_of(&selection).ok_or_else(nothing_selected)?;
    let edit = |text: &str| panel::apply(text, canvas.journey, &subject, &sent);
    drafts::change(&app, &sent, edit).await?;
    Ok(Done::quiet(canvas.url(&selection)))
}

/// The part that has controls in the side panel.
pub(super) fn subject_of(selection: &Selection) -> Option<Subject> {
    match selection {
        Selection::Trigger => Some(Subject::Trigger),
        Selection::Settings => Some(Subject::Settings),
        Selection::Step(step) => Some(Subject::Step(step.clone())),
        Selection::None | Selection::Edge { .. } => None,
    }
}

fn nothing_selected() -> Fault {
    Fault::bad_request("The form names no part of the journey. Reload the canvas and try again.")
}
