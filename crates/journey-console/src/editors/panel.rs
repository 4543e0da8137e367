//! The controls of the canvas's side panel: the triggers, the journey settings and each step.
//!
//! Each subject is described once, as calls to a [`Form`]. The same description renders the
//! controls and applies a submitted form.

mod brand;
mod controls;
pub(crate) mod document;
mod form;
mod messages;
mod policy;
mod request;
mod rows;
mod schedule;
mod settings;
pub(crate) mod signup_form;
mod steps;
mod times;
pub(crate) mod topics;
mod trigger;
mod values;

use journey_edit::journey::locked_reason;
use journey_edit::{Document, Value};
use maud::{Html, html};

use self::form::{Form, Surroundings};
use crate::editors::drafts::OpenDraft;
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::condition::Suggestions;

/// The part of a journey that the panel edits.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Subject {
    Trigger,
    Settings,
    Step(String),
}

/// The data that the panel needs to render its controls.
pub(crate) struct PanelContext<'a> {
    pub(crate) draft: &'a OpenDraft,
    pub(crate) journey: &'a str,
    pub(crate) suggestions: &'a Suggestions,
}

/// The controls, without the form around them.
pub(crate) fn fields(context: &PanelContext<'_>, subject: &Subject) -> Result<Html, Fault> {
    let text = &context.draft.text;
    let mut surroundings = Surroundings::of(text, "journey", context.journey, context.suggestions)?;
    surroundings.draft = Some(context.draft);
    render(text, &surroundings, subject)
}

/// The draft's text after a submitted form. Controls that the user did not change have no effect.
pub(crate) fn apply(
    text: &str,
    journey: &str,
    subject: &Subject,
    sent: &Sent,
) -> Result<String, Fault> {
    let suggestions = Suggestions::default();
    let mut surroundings = Surroundings::of(text, "journey", journey, &suggestions)?;
    surroundings.sent = Some(sent);
    let edited = describe(&surroundings, subject)?.into_value()?;
    let mut value = surroundings.journey.value;
    match (subject, value.get_mut("steps")) {
        (Subject::Step(id), Some(steps)) => steps.set(id, edited),
        _ => value = edited,
    }
    let text = journey_edit::replace(text, "journey", journey, &value)?;
    match subject {
        Subject::Step(id) if steps::wants_branch(sent) => steps::add_branch(&text, journey, id),
        Subject::Step(_) | Subject::Trigger | Subject::Settings => Ok(text),
    }
}

fn render(text: &str, surroundings: &Surroundings<'_>, subject: &Subject) -> Result<Html, Fault> {
    let form = describe(surroundings, subject)?;
    let locked = match subject {
        Subject::Step(id) => locked_reason(text, &surroundings.journey.id, id),
        Subject::Trigger | Subject::Settings => None,
    };
    Ok(html! {
        @if let Some(reason) = &locked { p.callout.warn { (reason) } }
        fieldset.fields.settings disabled[locked.is_some()] {
            (form.markup())
            (others(&form))
        }
    })
}

/// The fields that have no control.
fn others(form: &Form<'_>) -> Html {
    html! { @if !form.others.is_empty() { details.others {
        summary { "Other settings" }
        p.hint { "These settings stay as they are. Change them in the YAML view." }
        dl { @for (name, value) in &form.others {
            dt { (name) }
            dd { code { (value) } }
        } }
    } } }
}

fn describe<'a>(surroundings: &'a Surroundings<'a>, subject: &Subject) -> Result<Form<'a>, Fault> {
    let Document { value, .. } = &surroundings.journey;
    let (value, controls): (&Value, fn(&mut Form<'_>)) = match subject {
        Subject::Trigger => (value, trigger::controls),
        Subject::Settings => (value, settings::controls),
        Subject::Step(id) => {
            let step = value.get("steps").and_then(|steps| steps.get(id));
            let missing = || Fault::not_found(format!("This journey has no step `{id}`."));
            (step.ok_or_else(missing)?, steps::controls)
        }
    };
    Ok(Form::describe(surroundings, value.clone(), controls))
}

#[cfg(test)]
mod tests;
