//! Filters and tests with Liquid's meaning, for translated templates. They accept missing values.

mod commerce;
mod numbers;
pub(crate) mod times;

use std::cmp::Ordering;
use std::collections::BTreeSet;

use minijinja::value::{Rest, Value, ValueKind};
use minijinja::{AutoEscape, Environment, Error, State};

use self::numbers::Number;
use crate::filters::{text_of, too_large};
use crate::html::decode_entities;
use crate::limits::{FILTER_ITEMS_MAX, RANGE_ITEMS_MAX, VALUE_SIZE_BYTES_MAX};
use crate::lists::{List, fault, too_many_items};

/// The names of the filters.
pub(crate) const LIQUID_FILTERS: [&str; 26] = [
    "text",
    "parts",
    "joined",
    "or_else",
    "get",
    "each",
    "flatten",
    "through",
    "where",
    "compact",
    "unique",
    "sorted",
    "plus",
    "minus",
    "times",
    "divided_by",
    "modulo",
    "rounded",
    "without_tags",
    "strftime",
    "in_zone",
    "decimals",
    "delimited",
    "money_from_cents",
    "image_url",
    "format_address",
];
/// The names of the tests.
pub(crate) const LIQUID_TESTS: [&str; 10] = [
    "truthy",
    "blank",
    "empty",
    "containing",
    "eq",
    "ne",
    "lt",
    "le",
    "gt",
    "ge",
];

/// Whether a filter has a result for a missing value.
pub(crate) fn accepts_missing(filter: &str) -> bool {
    ["default", "d"].contains(&filter) || (LIQUID_FILTERS.contains(&filter) && filter != "parts")
}

pub(crate) fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter("text", text);
    environment.add_filter("or_else", or_else);
    environment.add_filter("parts", parts);
    environment.add_filter("joined", joined);
    environment.add_filter("get", get);
    environment.add_filter("each", each);
    environment.add_filter("flatten", |it: &Value| flatten(it).map(List::of));
    environment.add_filter("through", through);
    environment.add_filter("where", matching);
    environment.add_filter("compact", |it: &Value| {
        flatten(it).map(|items| List::of(items.into_iter().filter(|it| !is_nil(it))))
    });
    environment.add_filter("unique", |it: &Value| {
        let mut seen = BTreeSet::new();
        flatten(it).map(|items| List::of(items.into_iter().filter(|it| seen.insert(it.clone()))))
    });
    environment.add_filter("sorted", sorted);
    environment.add_filter("without_tags", without_tags);
    numbers::add_filters(environment);
    times::add_filters(environment);
    commerce::add_filters(environment);
    environment.add_test("truthy", is_truthy);
    environment.add_test("empty", is_empty);
    environment.add_test("blank", |it: &Value| {
        !is_truthy(it) || is_empty(it) || it.as_str().is_some_and(|it| it.trim().is_empty())
    });
    environment.add_test("containing", contains);
    environment.add_test("eq", is_equal);
    environment.add_test("ne", |left: &Value, right: &Value| !is_equal(left, right));
    let orders = [
        ("lt", Ordering::is_lt as fn(Ordering) -> bool),
        ("le", Ordering::is_le),
        ("gt", Ordering::is_gt),
        ("ge", Ordering::is_ge),
    ];
    for (name, holds) in orders {
        environment.add_test(name, move |left: &Value, right: &Value| {
            compare(left, right).map(|it| it.is_some_and(holds))
        });
    }
}

fn is_nil(value: &Value) -> bool {
    value.is_undefined() || value.is_none()
}

fn is_list(value: &Value) -> bool {
    matches!(value.kind(), ValueKind::Seq | ValueKind::Iterable)
}

/// Only `false` and missing values are false.
fn is_truthy(value: &Value) -> bool {
    !is_nil(value) && (value.kind() != ValueKind::Bool || value.is_true())
}

fn is_empty(value: &Value) -> bool {
    value.len() == Some(0)
}

/// Unlike with `==`, a missing value is null, and `true` is not 1.
fn is_equal(left: &Value, right: &Value) -> bool {
    let is_bool = |it: &Value| it.kind() == ValueKind::Bool;
    (is_nil(left) && is_nil(right)) || (is_bool(left) == is_bool(right) && left == right)
}

/// Only two numbers or two texts have an order.
fn compare(left: &Value, right: &Value) -> Result<Option<Ordering>, Error> {
    use ValueKind::{Number, String};
    match (left.kind(), right.kind()) {
        (Number, Number) | (String, String) => Ok(Some(left.cmp(right))),
        (Number, String) | (String, Number) => Err(fault(
            "a text cannot be compared with a number; convert it with `| plus(0)`".to_owned(),
        )),
        _ => Ok(None),
    }
}

fn contains(whole: &Value, part: &Value) -> Result<bool, Error> {
    Ok(match whole.as_str() {
        _ if !is_truthy(part) => false,
        Some(whole) => whole.contains(joined(part, "")?.as_str().unwrap_or_default()),
        None => (whole.try_iter()).is_ok_and(|mut items| items.any(|it| is_equal(&it, part))),
    })
}

/// The value as Liquid prints it, or the fallback as [`or_else`] selects it.
#[expect(clippy::needless_pass_by_value, reason = "the shape of a filter")]
fn text(value: &Value, fallbacks: Rest<Value>) -> Result<Value, Error> {
    let value = (fallbacks.iter()).fold(value.clone(), |value, it| or_else(&value, it));
    if value.as_str().is_some() {
        return Ok(value);
    }
    joined(&value, "")
}

/// Unlike `join`, this keeps a separator for each null item.
fn joined(items: &Value, separator: &str) -> Result<Value, Error> {
    let mut text = String::new();
    for (idx, item) in flatten(items)?.iter().enumerate() {
        text.push_str(if idx > 0 { separator } else { "" });
        match item.kind() {
            ValueKind::None | ValueKind::Undefined => {}
            ValueKind::Bool => text.push_str(&item.is_true().to_string()),
            ValueKind::Map if !is_empty(item) => {
                return Err(fault("a map is not text; select a field".to_owned()));
            }
            _ => text.push_str(&item.to_string()),
        }
        if text.len() > VALUE_SIZE_BYTES_MAX {
            return Err(too_large());
        }
    }
    Ok(Value::from(text))
}

/// Unlike `split`, this drops empty parts at the end, and a space stands for any whitespace.
fn parts(state: &State, value: &Value, separator: &str) -> Result<Value, Error> {
    let text = text_of(state, value)?;
    let (text, n_max) = (text.as_str(), FILTER_ITEMS_MAX + 1);
    let mut parts: Vec<&str> = match separator {
        " " => text.split_ascii_whitespace().take(n_max).collect(),
        "" => text.split_inclusive(|_| true).take(n_max).collect(),
        _ => text.split(separator).take(n_max).collect(),
    };
    if parts.len() > FILTER_ITEMS_MAX {
        return Err(too_many_items());
    }
    while parts.pop_if(|it| it.is_empty()).is_some() {}
    Ok(List::of(parts.into_iter().map(Value::from)))
}

/// Liquid's `strip_html`. Unlike `striptags`, this keeps whitespace and drops scripts and styles.
fn without_tags(state: &State, value: &Value) -> Result<String, Error> {
    let html = joined(value, "")?.to_string();
    let blocks = [
        ("<script", "</script>"),
        ("<!--", "-->"),
        ("<style", "</style>"),
        ("<", ">"),
    ];
    let text = blocks.into_iter().fold(html, |html, (start, end)| {
        let (mut kept, mut rest) = (String::new(), html.as_str());
        while let Some((before, inner)) = rest.split_once(start)
            && let Some((_, after)) = inner.split_once(end)
        {
            kept.push_str(before);
            rest = after;
        }
        kept + rest
    });
    // In HTML, the result is escaped again.
    let is_escaped = *state.auto_escape() != AutoEscape::None;
    Ok(if is_escaped {
        decode_entities(&text)
    } else {
        text
    })
}

/// Liquid's `default`, which replaces a missing, false or empty value.
fn or_else(value: &Value, fallback: &Value) -> Value {
    let is_kept = is_truthy(value) && !is_empty(value);
    if is_kept { value } else { fallback }.clone()
}

/// Follows fields and indexes. The result is null if any of them is missing.
#[expect(clippy::needless_pass_by_value, reason = "the shape of a filter")]
fn get(value: &Value, keys: Rest<Value>) -> Result<Value, Error> {
    keys.iter().try_fold(value.clone(), |value, key| {
        let own = value.as_object().and_then(|_| value.get_item(key).ok());
        let found = match (own.filter(|it| !it.is_undefined()), key.as_str()) {
            (Some(own), _) => Some(own),
            (None, Some("size")) => value.len().map(Value::from),
            (None, Some("first")) if value.kind() != ValueKind::String => {
                each(&value)?.try_iter()?.next()
            }
            (None, Some("last")) if is_list(&value) => value.try_iter()?.last(),
            (None, _) => None,
        };
        Ok(found.unwrap_or(Value::from(())))
    })
}

/// The items that a Liquid loop visits.
fn each(value: &Value) -> Result<Value, Error> {
    match value.kind() {
        _ if is_list(value) => Ok(value.clone()),
        _ if is_empty(value) => Ok(List::of([])),
        ValueKind::String => Ok(List::of([value.clone()])),
        // Liquid visits the keys in the order of their arrival, which is not stored.
        ValueKind::Map => Err(fault("a map has no order; use a list".to_owned())),
        _ => Ok(List::of([])),
    }
}

/// The items of nested lists. Any other value is one item, and a missing value is none.
fn flatten(value: &Value) -> Result<Vec<Value>, Error> {
    let (mut items, mut open) = (Vec::new(), vec![value.clone()]);
    let mut n_visited = 0;
    while let Some(item) = open.pop().filter(|_| !is_nil(value)) {
        if !is_list(&item) {
            items.push(item);
            continue;
        }
        let inner: Vec<Value> = item.try_iter()?.take(FILTER_ITEMS_MAX + 1).collect();
        n_visited += inner.len();
        if n_visited > FILTER_ITEMS_MAX {
            return Err(too_many_items());
        }
        open.extend(inner.into_iter().rev());
    }
    Ok(items)
}

/// The integers from `first` to `last`, with both ends.
fn through(first: &Value, last: &Value) -> Result<Value, Error> {
    let range = Number::of(first)?.whole()..=Number::of(last)?.whole();
    if range.clone().nth(RANGE_ITEMS_MAX).is_some() {
        let detail = format!("a range can have at most {RANGE_ITEMS_MAX} numbers");
        return Err(fault(detail));
    }
    Ok(List::of(range.map(numbers::integer)))
}

fn field_of(item: &Value, name: &str) -> Result<Value, Error> {
    if item.kind() != ValueKind::Map {
        return Err(fault(format!("an item of the list has no field `{name}`")));
    }
    item.get_attr(name)
}

/// The items whose field equals `wanted`, or is true without it.
#[expect(clippy::needless_pass_by_value, reason = "the shape of a filter")]
fn matching(items: &Value, name: &str, wanted: Option<Value>) -> Result<Value, Error> {
    let mut found = Vec::new();
    for item in flatten(items)? {
        let field = field_of(&item, name)?;
        if (wanted.as_ref()).map_or(is_truthy(&field), |it| is_equal(&field, it)) {
            found.push(item);
        }
    }
    Ok(List::of(found))
}

/// Sorts numbers or texts, with uppercase letters first and missing values last.
fn sorted(items: &Value, name: Option<&str>) -> Result<Value, Error> {
    let mut keyed = Vec::new();
    for item in flatten(items)? {
        let key = name.map_or_else(|| Ok(item.clone()), |name| field_of(&item, name))?;
        keyed.push((is_nil(&key), key, item));
    }
    let mut kinds = keyed.iter().filter(|it| !it.0).map(|it| it.1.kind());
    if kinds
        .next()
        .is_some_and(|first| kinds.any(|it| it != first))
    {
        return Err(fault("`sorted` needs items of one type".to_owned()));
    }
    keyed.sort_by(|left, right| (left.0, &left.1).cmp(&(right.0, &right.1)));
    Ok(List::of(keyed.into_iter().map(|it| it.2)))
}
