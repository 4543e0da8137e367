//! The gestures of the canvas: add a step on an edge, delete a step and reconnect an edge.
//!
//! The journey does not have to be valid. A gesture can leave a step unreachable, which the check
//! then reports.

mod gestures;
mod new_step;
mod ports;

use std::collections::BTreeSet;

pub use self::new_step::STEP_KINDS;
use self::new_step::{Names, placeholder_content};
pub use self::ports::{Edge, edges, kind_of};
use crate::document::shared;
use crate::{Document, EditError, Value, append, document, documents, remove, replace};

const JOURNEY: &str = "journey";
const CONTENT: &str = "content";

/// One change to the graph of a journey. `from` and `port` identify an [`Edge`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Gesture {
    /// Inserts a step on an edge. Every branch of the new step leads to the edge's target.
    AddStep {
        /// The step that the edge leaves, or `None` for the start.
        from: Option<String>,
        /// The port of the edge.
        port: String,
        /// One of [`STEP_KINDS`].
        kind: String,
    },
    /// Deletes a step. Its predecessors continue at the first step that it led to.
    DeleteStep {
        /// The id of the step.
        step: String,
    },
    /// Changes the target of one edge.
    Reconnect {
        /// The step that the edge leaves, or `None` for the start.
        from: Option<String>,
        /// The port of the edge.
        port: String,
        /// The new target, or `None` for the end.
        to: Option<String>,
    },
}

/// The result of a gesture.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Applied {
    /// The new text of all documents.
    pub text: String,
    /// The id of the added step.
    pub step: Option<String>,
}

/// Applies a gesture. A new message step also gets a content document, which is removed with the
/// step unless it has been edited.
///
/// # Errors
/// If the gesture names something that does not exist, is not possible at that edge, or affects an
/// anchor or an alias.
pub fn apply(text: &str, journey: &str, gesture: &Gesture) -> Result<Applied, EditError> {
    apply_avoiding(text, journey, gesture, &BTreeSet::new())
}

/// Like [`apply`], but new contents take none of the ids in `taken_contents`.
///
/// # Errors
/// As for [`apply`].
pub fn apply_avoiding(
    text: &str,
    journey: &str,
    gesture: &Gesture,
    taken_contents: &BTreeSet<String>,
) -> Result<Applied, EditError> {
    let old = document(text, JOURNEY, journey)?.value;
    let mut new = old.clone();
    let mut names = Names::new(&old, documents(text)?, taken_contents);
    let mut added = None;
    match gesture {
        Gesture::AddStep { from, port, kind } => {
            let edge = gestures::EdgeId {
                from: from.as_deref(),
                port,
            };
            added = Some(gestures::add(&mut new, edge, kind, &mut names)?);
        }
        Gesture::DeleteStep { step } => gestures::delete(&mut new, step)?,
        Gesture::Reconnect { from, port, to } => {
            let edge = gestures::EdgeId {
                from: from.as_deref(),
                port,
            };
            gestures::reconnect(&mut new, edge, to.as_deref())?;
        }
    }
    let mut text = replace(text, JOURNEY, journey, &new)?;
    for id in &names.new_contents {
        text = append(&text, &placeholder_content(id, &old))?;
    }
    let is_placeholder = |it: &Document| it.value == placeholder_content(&it.id, &old);
    let text = without_unused(text, &old, &new, is_placeholder)?;
    Ok(Applied { text, step: added })
}

/// Deletes a step. Its content is removed too, unless it is published or still in use.
///
/// # Errors
/// As for [`apply`].
pub fn delete_step(
    text: &str,
    journey: &str,
    step: &str,
    is_published: impl Fn(&str) -> bool,
) -> Result<String, EditError> {
    let old = document(text, JOURNEY, journey)?.value;
    let mut new = old.clone();
    gestures::delete(&mut new, step)?;
    let text = replace(text, JOURNEY, journey, &new)?;
    without_unused(text, &old, &new, |it| !is_published(&it.id))
}

/// Removes the contents that the journey no longer sends, unless another document refers to them.
fn without_unused(
    mut text: String,
    old: &Value,
    new: &Value,
    is_removable: impl Fn(&Document) -> bool,
) -> Result<String, EditError> {
    for id in contents_of(old).difference(&contents_of(new)) {
        let all = documents(&text)?;
        let (contents, others): (Vec<_>, Vec<_>) = all.iter().partition(|it| it.kind == CONTENT);
        if contents.iter().any(|it| it.id == *id && is_removable(it))
            && !others.iter().any(|it| refers_to(&it.value, id))
        {
            text = remove(&text, CONTENT, id)?;
        }
    }
    Ok(text)
}

/// Whether a step, a cap or a form names the content. A test only compares the id.
fn refers_to(value: &Value, content: &str) -> bool {
    let in_entry = |(key, child): &(String, Value)| match (key.as_str(), child.as_text()) {
        (CONTENT | "confirmation", Some(id)) => id == content,
        ("tests", _) if value.get(JOURNEY).is_some() => false,
        _ => refers_to(child, content),
    };
    value.entries().iter().any(in_entry) || value.items().iter().any(|it| refers_to(it, content))
}

/// Why the fields of a step cannot be edited outside the YAML view, if that is so.
#[must_use]
pub fn locked_reason(text: &str, journey: &str, step: &str) -> Option<String> {
    let line = shared(text, JOURNEY, journey, &["steps", step])?;
    Some(format!(
        "This step shares settings with another part of the journey through a YAML anchor or \
         alias (near line {line}). Edit the step in the YAML view."
    ))
}

/// The ids of the contents that the steps of a journey send.
fn contents_of(journey: &Value) -> BTreeSet<&str> {
    let steps = ports::steps(journey).iter();
    steps
        .filter_map(|(_, step)| step.get(kind_of(step)?)?.get(CONTENT)?.as_text())
        .collect()
}
