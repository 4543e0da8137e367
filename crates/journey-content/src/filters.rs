//! The MiniJinja environment for content: no functions, and selected filters. Built-in filters with
//! unbounded output are replaced with bounded ones.

use std::borrow::Cow;
use std::fmt::Write as _;

use minijinja::value::{Kwargs, Rest, StringInput, Value};
use minijinja::{
    AutoEscape, Environment, Error, ErrorKind, Output, State, UndefinedBehavior, escape_formatter,
    filters, tests,
};

use crate::limits::{
    FILTER_INPUT_SIZE_BYTES_MAX, FILTER_ITEMS_MAX, FUEL, RECURSION_MAX, VALUE_SIZE_BYTES_MAX,
};
use crate::lists::{fault, too_many_items};
use crate::marks::{HTML_START, TEXT_START, VALUE_END};
use crate::text_filters::add_text_filters;
use crate::typed_values::{REQUEST_SUFFIX, write_typed};
use crate::{liquid, lists, locale_filters, products, variables};

/// Ends the names of templates whose values are escaped for HTML.
pub(crate) const HTML_SUFFIX: &str = ".html";

/// The statement that skips the message, and the filter that implements it.
pub(crate) const SKIP: &str = "skip";

/// The filters by name, for suggestions.
pub(crate) const FILTERS: [&str; 38] = [
    "default",
    "d",
    "date",
    "time",
    locale_filters::SHIFTED,
    "number",
    "money",
    "escape",
    "e",
    "safe",
    "lower",
    "upper",
    "title",
    "capitalize",
    "trim",
    "replace",
    "length",
    "count",
    "join",
    "first",
    "last",
    "min",
    "max",
    "sort",
    "map",
    "sum",
    "round",
    "abs",
    "int",
    "float",
    "string",
    "urlencode",
    "truncate",
    "striptags",
    "split",
    "slugify",
    "nl2br",
    "pluralize",
];
/// The tests (`is …`) by name.
pub(crate) const TESTS: [&str; 7] = [
    "defined",
    "undefined",
    "none",
    "string",
    "number",
    "sequence",
    "mapping",
];

/// An environment without templates.
pub(crate) fn environment<'s>() -> Environment<'s> {
    let mut environment = Environment::empty();
    // A missing name is an error in output, and false in a condition.
    environment.set_undefined_behavior(UndefinedBehavior::SemiStrict);
    environment.set_fuel(Some(FUEL));
    environment.set_recursion_limit(RECURSION_MAX);
    // Errors then carry the place in the template, from which the message names the variable.
    environment.set_debug(true);
    environment.set_auto_escape_callback(|name| {
        if name.ends_with(HTML_SUFFIX) {
            AutoEscape::Html
        } else {
            AutoEscape::None
        }
    });
    environment.set_formatter(write_value);
    add_filters(&mut environment);
    add_text_filters(&mut environment);
    liquid::add_filters(&mut environment);
    variables::add_filters(&mut environment);
    // Authors cannot call methods, so each call is a translated slice.
    environment.set_unknown_method_callback(|_, value, _, bounds| lists::slice(value, bounds));
    environment
}

/// Writes the value of a `{{ … }}`. In HTML, it is escaped and enclosed in marks.
pub(crate) fn write_value(
    out: &mut Output<'_>,
    state: &mut State,
    value: &Value,
) -> Result<(), Error> {
    variables::charge_output(state, value)?;
    if state.name().ends_with(REQUEST_SUFFIX) {
        return write_typed(out, value);
    }
    let value = or_empty(value);
    if *state.auto_escape() == AutoEscape::None {
        return escape_formatter(out, state, &value);
    }
    out.write_char(if value.is_safe() {
        HTML_START
    } else {
        TEXT_START
    })?;
    escape_formatter(out, state, &value)?;
    Ok(out.write_char(VALUE_END)?)
}

fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter("default", default);
    environment.add_filter("d", default);
    environment.add_filter("date", locale_filters::date);
    environment.add_filter("time", locale_filters::time);
    environment.add_filter(locale_filters::SHIFTED, locale_filters::shifted);
    environment.add_filter("number", locale_filters::number);
    environment.add_filter("money", locale_filters::money);
    environment.add_filter("escape", escape);
    environment.add_filter("e", escape);
    environment.add_filter("safe", safe);
    environment.add_filter("lower", lower);
    environment.add_filter("upper", upper);
    environment.add_filter("title", title);
    environment.add_filter("capitalize", capitalize);
    environment.add_filter("trim", trim);
    environment.add_filter("replace", replace);
    environment.add_filter("length", filters::length);
    environment.add_filter("count", filters::length);
    environment.add_filter("join", join);
    environment.add_filter("first", filters::first);
    environment.add_filter("last", filters::last);
    environment.add_filter("min", filters::min);
    environment.add_filter("max", filters::max);
    environment.add_filter("sort", sort);
    environment.add_filter("map", lists::map);
    environment.add_filter("sum", lists::sum);
    environment.add_filter(SKIP, skip);
    environment.add_filter(products::MULTIPLIED, products::multiplied);
    environment.add_filter("round", filters::round);
    environment.add_filter("abs", filters::abs);
    environment.add_filter("int", filters::int);
    environment.add_filter("float", filters::float);
    environment.add_filter("string", string);
    environment.add_test("defined", tests::is_defined);
    environment.add_test("undefined", tests::is_undefined);
    environment.add_test("none", tests::is_none);
    environment.add_test("string", tests::is_string);
    environment.add_test("number", tests::is_number);
    environment.add_test("sequence", tests::is_sequence);
    environment.add_test("mapping", tests::is_mapping);
}

/// The cause of an error that ends a rendering because the template skips the message.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Skipped(pub(crate) String);

fn skip(reason: String) -> Result<Value, Error> {
    Err(Error::from(ErrorKind::InvalidOperation).with_source(Skipped(reason)))
}

/// The value as it is rendered: null is empty text, and the decimal `25.0` is `25`.
pub(crate) fn or_empty(value: &Value) -> Value {
    if value.is_none() {
        Value::from("")
    } else if let Some(whole) = value.as_i64().filter(|_| value.is_number()) {
        Value::from(whole)
    } else {
        value.clone()
    }
}

/// The text of a value; a name that is missing is an error.
pub(crate) fn text_of<'v>(state: &State, value: &'v Value) -> Result<StringInput<'v>, Error> {
    let text = StringInput::new(state, value)?;
    if text.as_str().len() > FILTER_INPUT_SIZE_BYTES_MAX {
        let detail = format!("a filter can read at most {FILTER_INPUT_SIZE_BYTES_MAX} bytes");
        return Err(fault(detail));
    }
    Ok(text)
}

/// Substitutes a default for a missing name, null or blank text.
fn default(state: &State, value: &Value, instead: Rest<Value>) -> Result<Value, Error> {
    let is_blank = value.as_str().is_some_and(|text| text.trim().is_empty());
    if value.is_none() || is_blank {
        return filters::default(state, &Value::UNDEFINED, instead);
    }
    filters::default(state, value, instead)
}

fn escape(state: &mut State, value: &Value) -> Result<Value, Error> {
    if !value.is_undefined() {
        text_of(state, value)?;
    }
    not_enlarged(value, filters::escape(state, &or_empty(value))?)
}

/// Rejects a text that a filter has enlarged beyond the size of a value.
fn not_enlarged(input: &Value, output: Value) -> Result<Value, Error> {
    let size_bytes = |value: &Value| value.as_str().map_or(0, str::len);
    if size_bytes(&output) > size_bytes(input).max(VALUE_SIZE_BYTES_MAX) {
        Err(too_large())
    } else {
        Ok(output)
    }
}

fn sort(state: &State, items: Value, field: Option<&str>, options: Kwargs) -> Result<Value, Error> {
    let options = field.map_or(options, |it| {
        Kwargs::from_iter([("attribute", Value::from(it))])
    });
    if items
        .try_iter()
        .is_ok_and(|mut it| it.nth(FILTER_ITEMS_MAX).is_some())
    {
        return Err(too_many_items());
    }
    Ok(lists::List::of(
        filters::sort(state, items, options)?.try_iter()?,
    ))
}

fn safe(state: &State, value: &Value) -> Result<Value, Error> {
    let text = text_of(state, &or_empty(value))?.as_str().to_owned();
    Ok(filters::safe(text))
}

fn lower(state: &State, value: &Value) -> Result<Value, Error> {
    Ok(filters::lower(text_of(state, &or_empty(value))?))
}

fn upper(state: &State, value: &Value) -> Result<Value, Error> {
    Ok(filters::upper(text_of(state, &or_empty(value))?))
}

fn title(state: &State, value: &Value) -> Result<String, Error> {
    let value = or_empty(value);
    let text = text_of(state, &value)?;
    Ok(filters::title(Cow::Borrowed(text.as_str())))
}

fn capitalize(state: &State, value: &Value) -> Result<Value, Error> {
    Ok(filters::capitalize(text_of(state, &or_empty(value))?))
}

fn trim(state: &State, value: &Value, chars: Option<Cow<'_, str>>) -> Result<Value, Error> {
    Ok(filters::trim(text_of(state, &or_empty(value))?, chars))
}

fn string(state: &State, value: &Value) -> Result<Value, Error> {
    not_enlarged(value, filters::string(state, &or_empty(value))?)
}

pub(crate) fn too_large() -> Error {
    let detail = format!("a filter made more than {VALUE_SIZE_BYTES_MAX} bytes");
    fault(detail)
}

/// Replaces one text by another. The result is escaped like any other text.
#[expect(clippy::needless_pass_by_value, reason = "the shape of a filter")]
fn replace(
    state: &State,
    value: &Value,
    from: Cow<'_, str>,
    to: Cow<'_, str>,
) -> Result<String, Error> {
    let value = or_empty(value);
    let text = text_of(state, &value)?;
    let text = text.as_str();
    let grown = text.matches(&*from).count().saturating_mul(to.len());
    if text.len().saturating_add(grown) > VALUE_SIZE_BYTES_MAX {
        return Err(too_large());
    }
    Ok(text.replace(&*from, &to))
}

/// Joins the items of a list with a separator, which is empty by default. Skips null items.
#[expect(clippy::needless_pass_by_value, reason = "the shape of a filter")]
fn join(items: Value, separator: Option<Cow<'_, str>>) -> Result<String, Error> {
    let separator = separator.unwrap_or_default();
    let mut joined = String::new();
    let items = items.try_iter()?.filter(|item| !item.is_none());
    for (item_idx, item) in items.enumerate() {
        if item_idx > 0 {
            joined.push_str(&separator);
        }
        match item.as_str() {
            Some(text) => joined.push_str(text),
            None => joined.push_str(&or_empty(&item).to_string()),
        }
        if joined.len() > VALUE_SIZE_BYTES_MAX {
            return Err(too_large());
        }
    }
    Ok(joined)
}
