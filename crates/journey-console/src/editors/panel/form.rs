//! A form over one YAML map, which renders controls and applies their submitted values.
//!
//! A control changes its field only if the submitted value differs from the one that it showed.
//! Fields without a control are listed as read-only.

use std::mem::take;

use journey_edit::{Document, Value};
use maud::{Html, html};

use crate::editors::drafts::OpenDraft;
use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::condition::Suggestions;

/// The prefix of all control names, which keeps them apart from those of the canvas.
const ROOT: &str = "f";
/// The name of the buttons that add, move and remove rows.
pub(super) const ACTION: &str = "f.action";

/// The context that all controls of a panel share.
pub(super) struct Surroundings<'a> {
    /// The edited document. In Settings, it is a brand or a policy.
    pub(super) journey: Document,
    /// All documents of the draft.
    pub(super) documents: Vec<Document>,
    pub(super) suggestions: &'a Suggestions,
    /// Present when the controls are rendered.
    pub(super) draft: Option<&'a OpenDraft>,
    /// Present when a submitted form is applied.
    pub(super) sent: Option<&'a Sent>,
}

impl<'a> Surroundings<'a> {
    pub(super) fn of(
        text: &str,
        kind: &str,
        id: &str,
        suggestions: &'a Suggestions,
    ) -> Result<Self, Fault> {
        Ok(Self {
            journey: journey_edit::document(text, kind, id)?,
            documents: journey_edit::documents(text)?,
            suggestions,
            draft: None,
            sent: None,
        })
    }

    /// The sorted ids of the draft's documents of one kind, and of the `published` ones.
    pub(super) fn ids<'s>(&'s self, kind: &str, published: &'s [String]) -> Vec<&'s str> {
        let own = self.documents.iter().filter(|it| it.kind == kind);
        let mut ids: Vec<&str> = own
            .map(|it| &it.id)
            .chain(published)
            .map(|it| &**it)
            .collect();
        ids.sort_unstable();
        ids.dedup();
        ids
    }
}

pub(super) struct Form<'a> {
    pub(super) surroundings: &'a Surroundings<'a>,
    /// The prefix of the control names, which is also the path of the map.
    path: String,
    pub(super) value: Value,
    /// The keys that have a control, or that another part of the editor shows.
    shown: Vec<String>,
    parts: Vec<Html>,
    /// The path and value of each field without a control.
    pub(super) others: Vec<(String, String)>,
    /// The first invalid input.
    fault: Option<Fault>,
}

impl<'a> Form<'a> {
    pub(super) fn describe(
        surroundings: &'a Surroundings<'a>,
        value: Value,
        controls: impl FnOnce(&mut Self),
    ) -> Self {
        Self::at(surroundings, ROOT.to_owned(), value, controls)
    }

    fn at(
        surroundings: &'a Surroundings<'a>,
        path: String,
        value: Value,
        controls: impl FnOnce(&mut Self),
    ) -> Self {
        let mut form = Self {
            surroundings,
            path,
            value,
            shown: Vec::new(),
            parts: Vec::new(),
            others: Vec::new(),
            fault: None,
        };
        controls(&mut form);
        for (key, value) in form.value.entries() {
            if !form.shown.contains(key) {
                let name = form.name(key)[ROOT.len() + 1..].to_owned();
                form.others.push((name, value.to_string()));
            }
        }
        form
    }

    /// The map with the user's changes, or the first invalid input.
    pub(super) fn into_value(self) -> Result<Value, Fault> {
        self.fault.map_or(Ok(self.value), Err)
    }

    /// The name of the control for a key.
    pub(super) fn name(&self, key: &str) -> String {
        format!("{}.{key}", self.path)
    }

    /// The submitted value of a control, if it differs from the shown one.
    pub(super) fn changed(&self, key: &str, shown: &str) -> Option<&'a str> {
        let sent = self.surroundings.sent?.all(&self.name(key)).last()?;
        (sent != shown).then_some(sent)
    }

    /// Keeps keys out of the read-only list.
    pub(super) fn cover(&mut self, keys: &[&str]) {
        self.shown.extend(keys.iter().map(|key| (*key).to_owned()));
    }

    /// The text of a scalar field, which is empty if the field is absent.
    pub(super) fn text_of(&self, key: &str) -> String {
        self.value
            .get(key)
            .map(Value::scalar_text)
            .unwrap_or_default()
    }

    /// Claims a list for a control and returns its items as text.
    pub(super) fn texts(&mut self, key: &str) -> Vec<String> {
        self.cover(&[key]);
        let items = self.value.get(key).map_or(&[][..], Value::items);
        items.iter().map(Value::scalar_text).collect()
    }

    /// Claims a field for a control and returns its text. A collection stays read-only.
    pub(super) fn scalar(&mut self, key: &str) -> Option<String> {
        if matches!(self.value.get(key), Some(Value::List(_) | Value::Map(_))) {
            return None;
        }
        self.cover(&[key]);
        Some(self.text_of(key))
    }

    /// Sets or removes a field. New fields go before the target, or before the steps.
    pub(super) fn write(&mut self, key: &str, value: Option<Value>) {
        match value {
            Some(value) => self
                .value
                .set_before(key, value, &["next", "start", "steps"]),
            None => drop(self.value.remove(key)),
        }
    }

    pub(super) fn show(&mut self, markup: &Html) {
        self.parts.push(markup.clone());
    }

    /// The controls that were shown.
    pub(super) fn markup(&self) -> Html {
        html! { @for part in &self.parts { (part) } }
    }

    pub(super) fn reject(&mut self, message: impl Into<String>) {
        self.accept::<()>(Err(Fault::bad_request(message)));
    }

    /// The value of a result. An error is kept, and rejects the whole form.
    pub(super) fn accept<T>(&mut self, result: Result<T, Fault>) -> Option<T> {
        result
            .map_err(|fault| self.fault = self.fault.take().or(Some(fault)))
            .ok()
    }

    /// Describes a value that is not a field of this map, and returns the value with its changes.
    pub(super) fn part(
        &mut self,
        key: &str,
        value: Value,
        controls: impl FnOnce(&mut Self),
    ) -> Value {
        let inner = Self::at(self.surroundings, self.name(key), value, controls);
        self.parts.extend(inner.parts);
        self.others.extend(inner.others);
        self.fault = self.fault.take().or(inner.fault);
        inner.value
    }

    /// Describes the map in a field. The field is created when needed, and removed when emptied.
    pub(super) fn nested(&mut self, key: &str, controls: impl FnOnce(&mut Self)) {
        let old = self.value.get(key).cloned().unwrap_or_default();
        if matches!(old, Value::Map(_) | Value::Null) {
            self.cover(&[key]);
            let new = self.part(key, old.clone(), controls);
            if new != old {
                self.write(key, (!new.entries().is_empty()).then_some(new));
            }
        }
    }

    /// Returns the markup of some controls instead of showing it, so that it can be wrapped.
    pub(super) fn capture(&mut self, controls: impl FnOnce(&mut Self)) -> Html {
        let before = take(&mut self.parts);
        controls(self);
        let captured = self.markup();
        self.parts = before;
        captured
    }

    /// Shows controls side by side.
    pub(super) fn row(&mut self, controls: impl FnOnce(&mut Self)) {
        let inner = self.capture(controls);
        self.show(&html! { div.row { (inner) } });
    }

    /// Shows controls under a heading.
    pub(super) fn section(&mut self, title: &str, hint: &str, controls: impl FnOnce(&mut Self)) {
        let inner = self.capture(controls);
        self.show(&html! { fieldset.section {
            legend { (title) }
            div.fields { p.hint { (hint) } (inner) }
        } });
    }

    /// Shows rarely needed controls in a disclosure, which is open if one of the `keys` is set.
    pub(super) fn more(&mut self, title: &str, keys: &[&str], controls: impl FnOnce(&mut Self)) {
        let is_open = keys.iter().any(|key| self.value.get(key).is_some());
        let inner = self.capture(controls);
        self.show(&html! { details open[is_open] { summary { (title) } div.fields { (inner) } } });
    }
}

pub(super) fn text_list(items: &[impl AsRef<str>]) -> Value {
    Value::List(items.iter().map(|item| item.as_ref().into()).collect())
}
