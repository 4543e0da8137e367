//! The form for a task's result. It has a control for each field that the journey reads.

use journey_client::wire::TaskResultField;
use maud::{Html, html};
use serde_json::{Value, json};

use crate::shell::fault::Fault;
use crate::shell::visit::Sent;
use crate::widgets::ui::field;

/// The field that every result has, unless the result is a single value.
const NOTE: &str = "note";
/// Bounds the nesting of a result. The API rejects results that are far less deep.
const PATH_KEYS_MAX: usize = 64;

/// `call_back` as `Call back`.
fn label(name: &str) -> String {
    let words = name.replace(['_', '.'], " ");
    let mut letters = words.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}

/// The values that the journey distinguishes, with their labels. Empty for a free text or a number.
fn choices(values: &[Value]) -> Vec<(Value, String)> {
    if values.iter().any(Value::is_boolean) {
        return vec![
            (json!(true), "Yes".to_owned()),
            (json!(false), "No".to_owned()),
        ];
    }
    let texts = values.iter().filter_map(Value::as_str);
    let mut texts: Vec<&str> = texts.filter(|it| !it.is_empty()).collect();
    // The journey's `else` needs a value too.
    if !texts.is_empty() && !texts.contains(&"other") {
        texts.push("other");
    }
    texts.into_iter().map(|it| (json!(it), label(it))).collect()
}

/// A control's name has the form `json:PATH` or `text:PATH`.
fn control(result: &TaskResultField) -> Html {
    let values = result.values_json.iter();
    let values: Vec<Value> = values.filter_map(|it| it.parse().ok()).collect();
    let (path, choices) = (result.path.as_str(), choices(&values));
    let title = label(if path.is_empty() { "result" } else { path });
    html! {
        @if !choices.is_empty() {
            fieldset.answers { legend { (title) } @for (value, text) in &choices {
                label { input type="radio" name={ "json:" (path) } value=(value.to_string()) required; (text) }
            } }
        } @else if values.iter().any(Value::is_number) {
            (field(&title, "", &html! { input type="number" step="any" name={ "json:" (path) } required; }))
        } @else {
            (field(&title, "", &html! { input name={ "text:" (path) }; }))
        }
    }
}

pub(super) fn fields(results: &[TaskResultField]) -> Html {
    let is_plain =
        |it: &TaskResultField| it.values_json.is_empty() && ["", NOTE].contains(&&*it.path);
    let mut results: Vec<_> = results.iter().filter(|it| !is_plain(it)).collect();
    // The field with the most values is usually the outcome.
    results.sort_by_key(|it| std::cmp::Reverse(it.values_json.len()));
    html! {
        @for result in &results { (control(result)) }
        @if !results.iter().any(|it| ["", NOTE].contains(&&*it.path)) {
            (field("Note", "", &html! { textarea name=(NOTE) rows="2" {} }))
        }
    }
}

/// The result that a submitted form describes.
pub(super) fn read(sent: &Sent) -> Result<Value, Fault> {
    let mut result = json!({ NOTE: sent.field(NOTE).trim() });
    for (name, text) in sent.fields() {
        let (path, value) = match name.split_once(':') {
            Some(("text", path)) => (path, json!(text.trim())),
            Some(("json", path)) => {
                // A number input also accepts forms that JSON does not, such as `.5` and `07`.
                let number = || Some(json!(text.parse::<f64>().ok().filter(|it| it.is_finite())?));
                let value = text.parse().ok().or_else(number);
                let invalid = || Fault::bad_request(format!("{} needs a number.", label(path)));
                (path, value.ok_or_else(invalid)?)
            }
            Some(_) | None => continue,
        };
        let mut place = &mut result;
        for key in path
            .split('.')
            .filter(|it| !it.is_empty())
            .take(PATH_KEYS_MAX)
        {
            if !place.is_object() {
                *place = json!({});
            }
            place = &mut place[key];
        }
        *place = value;
    }
    Ok(result)
}

#[cfg(test)]
mod tests;
