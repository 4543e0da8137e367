//! The controls for text, numbers, choices, checkboxes and conditions.

use journey_edit::Value;
use maud::html;

use super::form::{Form, text_list};
use crate::widgets::condition::{self, Scope};
use crate::widgets::ui;

/// A field with the label of its control.
#[derive(Clone, Copy)]
pub(super) struct Field<'f> {
    pub(super) key: &'f str,
    pub(super) label: &'f str,
    hint: &'f str,
    /// The id of a `datalist`.
    list: Option<&'f str>,
    input_type: Option<&'f str>,
    /// Whether the key stays when its control is emptied. The check then reports the field.
    pub(super) is_required: bool,
    /// Whether other controls depend on this one, so that a change submits the form.
    is_switch: bool,
}

pub(super) const fn field<'f>(key: &'f str, label: &'f str) -> Field<'f> {
    Field {
        key,
        label,
        hint: "",
        list: None,
        input_type: None,
        is_required: false,
        is_switch: false,
    }
}

impl<'f> Field<'f> {
    pub(super) const fn hint(mut self, hint: &'f str) -> Self {
        self.hint = hint;
        self
    }

    pub(super) const fn list(mut self, id: &'f str) -> Self {
        self.list = Some(id);
        self
    }

    pub(super) const fn input_type(mut self, input_type: &'f str) -> Self {
        self.input_type = Some(input_type);
        self
    }

    pub(super) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    pub(super) const fn switch(mut self) -> Self {
        self.is_switch = true;
        self
    }
}

/// The methods `input`, `multiline`, `select` and `checkbox` show a control and return the user's
/// change. The other methods also read and write the field.
impl<'a> Form<'a> {
    pub(super) fn input(&mut self, field: Field<'_>, shown: &str) -> Option<&'a str> {
        // Browsers remove line breaks from an input's value.
        let shown = shown.replace(['\r', '\n'], " ");
        let control = html! {
            input type=[field.input_type] name=(self.name(field.key)) value=(shown) list=[field.list]
                required[self.must_be_filled(field)] autocomplete="off";
        };
        self.show(&ui::field(field.label, field.hint, &control));
        self.changed(field.key, &shown)
    }

    pub(super) fn multiline(&mut self, field: Field<'_>, shown: &str) -> Option<&'a str> {
        let control = html! {
            textarea name=(self.name(field.key)) rows="3" required[self.must_be_filled(field)] { (shown) }
        };
        self.show(&ui::field(field.label, field.hint, &control));
        self.changed(field.key, shown)
    }

    /// Whether the browser rejects the empty control. A journey is saved with incomplete steps, which
    /// the canvas marks.
    fn must_be_filled(&self, field: Field<'_>) -> bool {
        field.is_required && self.surroundings.journey.kind != "journey"
    }

    pub(super) fn select(
        &mut self,
        field: Field<'_>,
        options: &[(&str, &str)],
        shown: &str,
    ) -> Option<&'a str> {
        let is_listed = options.iter().any(|(value, _)| *value == shown);
        let control = html! { select name=(self.name(field.key)) data-submit[field.is_switch] {
            @if !is_listed {
                option value=(shown) selected { @if shown.is_empty() { "Choose…" } @else { (shown) } }
            }
            @for (value, label) in options { option value=(value) selected[*value == shown] { (label) } }
        } };
        self.show(&ui::field(field.label, field.hint, &control));
        self.changed(field.key, shown)
    }

    pub(super) fn checkbox(&mut self, field: Field<'_>, is_checked: bool) -> Option<bool> {
        let name = self.name(field.key);
        // The hidden input distinguishes a cleared checkbox from one that the form did not have.
        self.show(&html! { div.check {
            input type="hidden" name=(name) value="";
            label {
                input type="checkbox" name=(name) value="on" checked[is_checked] data-submit[field.is_switch];
                (field.label)
            }
            @if !field.hint.is_empty() { small.hint { (field.hint) } }
        } });
        let shown = if is_checked { "on" } else { "" };
        self.changed(field.key, shown).map(|sent| !sent.is_empty())
    }

    pub(super) fn text(&mut self, field: Field<'_>) {
        self.parsed(field, |text| Some(text.into()));
    }

    /// A text of several lines.
    pub(super) fn textarea(&mut self, field: Field<'_>) {
        let Some(written) = self.scalar(field.key) else {
            return;
        };
        if let Some(text) = self.multiline(field, written.trim()).map(str::trim) {
            self.write(field.key, (!text.is_empty()).then(|| text.into()));
        }
    }

    /// A checkbox that writes `false`, or removes the field.
    pub(super) fn on_by_default(&mut self, field: Field<'_>) {
        self.cover(&[field.key]);
        let is_on = self.value.get(field.key) != Some(&Value::Bool(false));
        if let Some(is_on) = self.checkbox(field, is_on) {
            self.write(field.key, (!is_on).then_some(Value::Bool(false)));
        }
    }

    pub(super) fn number(&mut self, field: Field<'_>) {
        self.parsed(field, number);
    }

    /// A text input. `parse` returns `None` if the text must be a number and is not.
    pub(super) fn parsed(&mut self, field: Field<'_>, parse: impl FnOnce(&str) -> Option<Value>) {
        let shown = self.scalar(field.key);
        match shown
            .and_then(|shown| self.input(field, &shown))
            .map(str::trim)
        {
            None => {}
            Some("") if !field.is_required => self.write(field.key, None),
            Some(text) => match parse(text) {
                None => self.reject(not_a_number(field.label, text)),
                value => self.write(field.key, value),
            },
        }
    }

    /// A share such as `5%`, shown as a number. A share that is written otherwise stays read-only.
    pub(super) fn percentage(&mut self, field: Field<'_>) {
        let written = self.text_of(field.key);
        let Some(shown) = written
            .strip_suffix('%')
            .or(written.is_empty().then_some(""))
        else {
            return;
        };
        self.cover(&[field.key]);
        match self
            .input(field, shown)
            .map(|it| it.trim_matches([' ', '%']))
        {
            None => {}
            Some("") => self.write(field.key, None),
            Some(text) if number(text).is_none() => self.reject(not_a_number(field.label, text)),
            Some(text) => self.write(field.key, Some(format!("{text}%").into())),
        }
    }

    /// A list of words, separated by commas.
    pub(super) fn words(&mut self, field: Field<'_>) {
        let shown = self.texts(field.key).join(", ");
        if let Some(text) = self.input(field, &shown) {
            let words = text.split(',').map(str::trim).filter(|it| !it.is_empty());
            let words = Vec::from_iter(words);
            let is_kept = field.is_required || !words.is_empty();
            self.write(field.key, is_kept.then(|| text_list(&words)));
        }
    }

    /// A drop-down list. Unless the field is required, the first option is its default.
    pub(super) fn choice(&mut self, field: Field<'_>, options: &[(&str, &str)]) {
        let Some(written) = self.scalar(field.key) else {
            return;
        };
        let default = options
            .first()
            .filter(|_| !field.is_required)
            .map(|it| it.0);
        let shown = default.filter(|_| written.is_empty()).unwrap_or(&written);
        if let Some(chosen) = self.select(field, options, shown) {
            self.write(field.key, (Some(chosen) != default).then(|| chosen.into()));
        }
    }

    /// A drop-down list of ids.
    pub(super) fn reference(&mut self, field: Field<'_>, ids: &[&str]) {
        let options: Vec<_> = ids.iter().map(|id| (*id, *id)).collect();
        self.choice(field.required(), &options);
    }

    /// A checkbox that writes `checked`, or removes the field.
    pub(super) fn toggle(&mut self, field: Field<'_>, checked: Value) {
        self.cover(&[field.key]);
        let is_checked = self
            .value
            .get(field.key)
            .is_some_and(|it| *it != Value::Bool(false));
        if let Some(is_checked) = self.checkbox(field, is_checked) {
            self.write(field.key, is_checked.then_some(checked));
        }
    }

    /// A checkbox that adds the map `key` with its `initial` fields or removes it, and the map's controls.
    pub(super) fn optional(
        &mut self,
        switch: Field<'_>,
        key: &str,
        initial: Value,
        controls: impl FnOnce(&mut Self),
    ) {
        let is_present = self.value.get(key).is_some();
        let change = self.checkbox(switch.switch(), is_present);
        if is_present {
            self.nested(key, controls);
        }
        if let Some(is_present) = change {
            self.write(key, is_present.then_some(initial));
        }
    }

    pub(super) fn condition(&mut self, field: Field<'_>, scope: Scope) {
        let Some(shown) = self.scalar(field.key) else {
            return;
        };
        let (name, marker) = (self.name(field.key), format!("{}-shown", field.key));
        let suggestions = self.surroundings.suggestions;
        self.show(&html! {
            input type="hidden" name=(self.name(&marker)) value="on";
            (condition::builder(&name, field.label, &shown, scope, suggestions))
        });
        let sent = self.changed(&marker, "").and(self.surroundings.sent);
        let read = sent.and_then(|sent| self.accept(condition::read(sent, &name)));
        if let Some(new) = read.filter(|new| *new != shown) {
            let is_kept = field.is_required || !new.is_empty();
            self.write(field.key, is_kept.then_some(Value::Text(new)));
        }
    }

    /// The first of the keys that the map has, which selects its variant. Defaults to the first key.
    pub(super) fn variant(&self, keys: &[(&'static str, &str)]) -> &'static str {
        let found = keys.iter().find(|(key, _)| self.value.get(key).is_some());
        found.unwrap_or(&keys[0]).0
    }

    /// A drop-down list of the map's variants. Returns the current one and the user's change.
    pub(super) fn select_variant(
        &mut self,
        label: &str,
        keys: &[(&'static str, &str)],
    ) -> (&'static str, Option<&'a str>) {
        let shown = self.variant(keys);
        (
            shown,
            self.select(field("type", label).switch(), keys, shown),
        )
    }

    /// Switches a map to another variant: removes the `dropped` keys and adds those of `new` first.
    pub(super) fn switch_to(&mut self, new: &Value, dropped: &[&str]) {
        let kept = self.value.entries().iter();
        let kept =
            kept.filter(|(key, _)| !dropped.contains(&key.as_str()) && new.get(key).is_none());
        self.value = Value::Map(new.entries().iter().chain(kept).cloned().collect());
    }
}

pub(super) fn number(text: &str) -> Option<Value> {
    let float = || text.parse().ok().filter(|it: &f64| it.is_finite());
    text.parse()
        .ok()
        .map(Value::Int)
        .or_else(|| float().map(Value::Float))
}

pub(super) fn not_a_number(label: &str, text: &str) -> String {
    format!("{label}: “{text}” is not a number. Enter a number such as 50 or 2.5.")
}
