//! Repeated groups of controls, with buttons that add, move and remove them.

use journey_edit::{Value, id_from_title};
use maud::{Html, html};

use super::form::{ACTION, Form};
use crate::widgets::ui::{Icon, icon};

/// The key under which a row of [`Form::entries`] has the entry's key.
pub(super) const NAME: &str = "name";
/// The key under which a row of [`Form::entries`] has the entry's value.
pub(super) const VALUE: &str = "value";

/// A field that contains rows.
pub(super) struct Rows<'r> {
    pub(super) key: &'r str,
    /// The name of one row, such as `Branch`.
    noun: &'r str,
    /// Whether the last row cannot be removed.
    is_required: bool,
    /// The row that the add button appends.
    new: Value,
}

impl<'r> Rows<'r> {
    /// The rows of a list. A new row has these fields.
    pub(super) fn new<const N: usize>(
        key: &'r str,
        noun: &'r str,
        fields: [(&str, Value); N],
    ) -> Self {
        Self {
            key,
            noun,
            is_required: false,
            new: Value::map(fields),
        }
    }

    /// The entries of a map. A new entry has this name and value.
    pub(super) fn named(key: &'r str, noun: &'r str, name: &str, value: Value) -> Self {
        Self::new(key, noun, [(NAME, name.into()), (VALUE, value)])
    }

    pub(super) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }
}

impl<'a> Form<'a> {
    /// The rows of a list. A trailing `else` of a split is not a row and stays last.
    pub(super) fn list(&mut self, rows: &Rows<'_>, controls: impl Fn(&mut Self)) {
        let old = match self.value.get(rows.key) {
            None | Some(Value::Null) => Vec::new(),
            Some(Value::List(items)) => items.clone(),
            Some(_) => return,
        };
        let n_rows = old.iter().position(|it| it.get("else").is_some());
        let (items, rest) = old.split_at(n_rows.unwrap_or(old.len()));
        if let Some(mut new) = self.rows(rows, items, controls) {
            new.extend_from_slice(rest);
            self.write(rows.key, (!new.is_empty()).then_some(Value::List(new)));
        }
    }

    /// The entries of a map, each as a row with the keys [`NAME`] and [`VALUE`].
    pub(super) fn entries(&mut self, rows: &Rows<'_>, controls: impl Fn(&mut Self)) {
        let old = self.value.get(rows.key).cloned().unwrap_or_default();
        if !matches!(old, Value::Map(_) | Value::Null) {
            return;
        }
        let row = |(name, value): &(String, Value)| {
            Value::map([(NAME, name.as_str().into()), (VALUE, value.clone())])
        };
        let items: Vec<Value> = old.entries().iter().map(row).collect();
        let Some(items) = self.rows(rows, &items, controls) else {
            return;
        };
        let is_adding = self.action() == format!("add {}", self.name(rows.key));
        let mut new = Value::Null;
        for (idx, item) in items.iter().enumerate() {
            let mut name = item.get(NAME).map(Value::scalar_text).unwrap_or_default();
            if is_adding && idx + 1 == items.len() {
                let (prefix, stem) = name.split_at(name.rfind('.').map_or(0, |dot| dot + 1));
                let stem = id_from_title(stem, |it| new.get(&format!("{prefix}{it}")).is_some());
                name = format!("{prefix}{stem}");
            }
            if new.get(&name).is_some() {
                self.reject(format!(
                    "The name “{name}” is used twice. Give each row its own name."
                ));
            }
            new.set(&name, item.get(VALUE).cloned().unwrap_or_default());
        }
        self.write(rows.key, (!items.is_empty()).then_some(new));
    }

    /// Shows the rows, and returns them if they have changed.
    fn rows(
        &mut self,
        rows: &Rows<'_>,
        old: &[Value],
        controls: impl Fn(&mut Self),
    ) -> Option<Vec<Value>> {
        self.cover(&[rows.key]);
        let (name, noun) = (self.name(rows.key), rows.noun.to_lowercase());
        // A list that must have a row shows an empty one. It is written once the user fills it in.
        let placeholder = [rows.new.clone()];
        let shown = if old.is_empty() && rows.is_required {
            &placeholder
        } else {
            old
        };
        let mut new = Vec::new();
        for (idx, item) in shown.iter().enumerate() {
            let key = format!("{}.{idx}", rows.key);
            let inner = self.capture(|form| new.push(form.part(&key, item.clone(), &controls)));
            let title = format!("{noun} {}", idx + 1);
            self.show(&html! { fieldset.item {
                legend { (rows.noun) " " (idx + 1) }
                div.fields { (inner) }
                div.tools {
                    @if idx > 0 { (tool(&format!("up {name}.{idx}"), &format!("Move {title} up"), &html! { "↑" })) }
                    @if shown.len() > 1 || !rows.is_required {
                        (tool(&format!("remove {name}.{idx}"), &format!("Remove {title}"), &icon(Icon::Trash)))
                    }
                }
            } });
        }
        self.show(&add_button(&format!("add {name}"), &format!("Add {noun}")));
        let (verb, target) = self.action().split_once(' ').unwrap_or_default();
        match (
            verb,
            (0..new.len()).find(|idx| target == format!("{name}.{idx}")),
        ) {
            ("add", _) if target == name => new.push(rows.new.clone()),
            ("remove", Some(idx)) => drop(new.remove(idx)),
            ("up", Some(idx @ 1..)) => new.swap(idx - 1, idx),
            _ => {}
        }
        (new != shown).then_some(new)
    }

    /// The value of the row button that submitted the form.
    fn action(&self) -> &'a str {
        self.surroundings.sent.map_or("", |sent| sent.field(ACTION))
    }
}

pub(super) fn add_button(action: &str, label: &str) -> Html {
    html! { div.actions { button name=(ACTION) value=(action) formnovalidate { (icon(Icon::Plus)) (label) } } }
}

fn tool(action: &str, label: &str, symbol: &Html) -> Html {
    html! { button name=(ACTION) value=(action) formnovalidate aria-label=(label) title=(label) { (symbol) } }
}
