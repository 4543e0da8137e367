//! Writes the values of a request template with marks, so that each can be encoded for its place.

use std::fmt::Write as _;

use journey_types::Value;
use minijinja::value::{Value as TemplateValue, ValueKind};
use minijinja::{Error, ErrorKind, Output};

use crate::marks::{HTML_START, JSON_START, TEXT_START, VALUE_END};

/// Ends the names of the templates of a request.
pub(crate) const REQUEST_SUFFIX: &str = ".request";

/// Writes a text as it is, and any other value as JSON. `{{ a if false }}` writes nothing.
pub(crate) fn write_typed(out: &mut Output<'_>, value: &TemplateValue) -> Result<(), Error> {
    match value.as_str() {
        Some(text) if value.is_safe() => write!(out, "{HTML_START}{text}")?,
        Some(text) => write!(out, "{TEXT_START}{text}")?,
        None if value.is_undefined() => return Ok(()),
        None => write!(out, "{JSON_START}{}", plain(value)?)?,
    }
    Ok(out.write_char(VALUE_END)?)
}

fn plain(value: &TemplateValue) -> Result<Value, Error> {
    let kind = value.kind();
    Ok(if kind == ValueKind::Undefined {
        let detail = "a list or a map contains an undefined value";
        return Err(Error::new(ErrorKind::UndefinedError, detail));
    } else if kind == ValueKind::None {
        Value::Null
    } else if kind == ValueKind::Bool {
        Value::Bool(value.is_true())
    } else if kind == ValueKind::Number {
        match value.as_i64().filter(|_| value.is_integer()) {
            Some(number) => Value::Int(number),
            // An API that expects an integer rejects `25.0`, and every API accepts `25`.
            None => Value::number(f64::try_from(value.clone())?),
        }
    } else if kind == ValueKind::Map {
        let entry = |key: TemplateValue| Ok((key.to_string(), plain(&value.get_item(&key)?)?));
        Value::Map(value.try_iter()?.map(entry).collect::<Result<_, Error>>()?)
    } else if matches!(kind, ValueKind::Seq | ValueKind::Iterable) {
        let items = value.try_iter()?.map(|item| plain(&item));
        Value::List(items.collect::<Result<_, Error>>()?)
    } else {
        Value::Text(value.to_string())
    })
}
