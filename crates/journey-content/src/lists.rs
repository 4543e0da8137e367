//! Lists in templates, slices, and the filters `map` and `sum`.

use std::sync::Arc;

use journey_types::Decimal;
use minijinja::value::{Enumerator, Kwargs, Object, ObjectRepr, Value, ValueKind, from_args};
use minijinja::{Error, ErrorKind};

use crate::limits::FILTER_ITEMS_MAX;

const NANOS_PER_UNIT: i128 = 1_000_000_000;

/// A list that also has Liquid's fields `size`, `first` and `last`. Without them, such a read would
/// pass every check and be false in a condition.
pub(crate) struct List(Vec<Value>);

impl List {
    pub(crate) fn of(items: impl IntoIterator<Item = Value>) -> Value {
        Value::from_object(Self(items.into_iter().collect()))
    }
}

impl std::fmt::Debug for List {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(formatter)
    }
}

impl Object for List {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        match key.as_str() {
            Some("size") => Some(self.0.len().into()),
            Some("first") => self.0.first().cloned(),
            Some("last") => self.0.last().cloned(),
            Some(_) => None,
            None => self.0.get(key.as_usize()?).cloned(),
        }
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(self.0.len())
    }
}

/// One field of each item: `map("name")` as in Liquid, or `map(attribute="name")` as in Jinja.
pub(crate) fn map(items: &Value, path: Option<&str>, options: Kwargs) -> Result<Value, Error> {
    let path = field_path(path, &options)?;
    let path = path.ok_or_else(|| fault("`map` needs a field: `map(\"name\")`".to_owned()))?;
    Ok(List::of(fields(items, Some(path))?))
}

/// The exact sum of the items, or of one field of each. Null counts as 0, and text as its number.
pub(crate) fn sum(items: &Value, path: Option<&str>, options: Kwargs) -> Result<Value, Error> {
    let (mut nanos, mut has_decimal) = (0_i128, false);
    let items = fields(items, field_path(path, &options)?)?;
    for item in items.iter().filter(|it| !it.is_none()) {
        let text = item.to_string();
        has_decimal |= text.contains('.');
        let number = Decimal::parse(text.trim()).and_then(Decimal::nanos);
        let total = number.and_then(|it| nanos.checked_add(it));
        nanos = total.ok_or_else(|| fault(format!("`sum`: `{text}` is not a number")))?;
    }
    if !has_decimal && nanos % NANOS_PER_UNIT == 0 {
        return Ok(Value::from(nanos / NANOS_PER_UNIT));
    }
    // Parsing gives the double that is closest to the exact sum.
    Ok(Value::from(
        format!("{nanos}e-9").parse::<f64>().unwrap_or_default(),
    ))
}

/// `value[start:stop:step]` as in Python. MiniJinja's own slice panics when it reverses nothing, and
/// hides a missing value from `default`.
pub(crate) fn slice(value: &Value, bounds: &[Value]) -> Result<Value, Error> {
    if value.is_undefined() || value.is_none() {
        return Ok(value.clone());
    }
    let (start, stop, step): (Option<i32>, Option<i32>, Option<i32>) = from_args(bounds)?;
    let step = i64::from(step.unwrap_or(1));
    let stride = usize::try_from(step.abs()).ok().filter(|it| *it > 0);
    let stride = stride.ok_or_else(|| fault("the step of a slice cannot be 0".to_owned()))?;
    // The number of items to skip and to take, counted in the direction of the step.
    let window = |n_items: usize| {
        let n_items = i64::try_from(n_items).unwrap_or_default();
        let offset = |bound: i32| {
            let idx = i64::from(bound) + if bound < 0 { n_items } else { 0 };
            let idx = if step < 0 { n_items - 1 - idx } else { idx };
            usize::try_from(idx).unwrap_or(0)
        };
        let first = start.map_or(0, offset);
        (first, stop.map_or(usize::MAX, offset).saturating_sub(first))
    };
    if let Some(text) = value.as_str() {
        let letters = pick(text.chars().collect(), step < 0, stride, window);
        return Ok(Value::from(String::from_iter(letters)));
    }
    Ok(List::of(pick(
        fields(value, None)?,
        step < 0,
        stride,
        window,
    )))
}

fn pick<T>(
    mut items: Vec<T>,
    is_reversed: bool,
    stride: usize,
    window: impl Fn(usize) -> (usize, usize),
) -> impl Iterator<Item = T> {
    if is_reversed {
        items.reverse();
    }
    let (n_skipped, n_taken) = window(items.len());
    items
        .into_iter()
        .skip(n_skipped)
        .take(n_taken)
        .step_by(stride)
}

fn field_path<'a>(path: Option<&'a str>, options: &'a Kwargs) -> Result<Option<&'a str>, Error> {
    let attribute = options.get::<Option<&str>>("attribute")?;
    options.assert_all_used()?;
    Ok(path.or(attribute))
}

/// The items of a list, or the field of each at a dotted path. A missing field is null.
fn fields(items: &Value, path: Option<&str>) -> Result<Vec<Value>, Error> {
    if items.is_undefined() {
        return Err(Error::from(ErrorKind::UndefinedError));
    }
    let items: Vec<Value> = items.try_iter()?.take(FILTER_ITEMS_MAX + 1).collect();
    if items.len() > FILTER_ITEMS_MAX {
        return Err(too_many_items());
    }
    let Some(path) = path else {
        return Ok(items);
    };
    let field = |item: Value| {
        if !matches!(item.kind(), ValueKind::Map | ValueKind::None) {
            return Err(fault(format!("an item of the list has no field `{path}`")));
        }
        let step = |value: Value, name| value.get_attr(name).ok().filter(|it| !it.is_undefined());
        Ok(path
            .split('.')
            .try_fold(item, step)
            .unwrap_or(Value::from(())))
    };
    items.into_iter().map(field).collect()
}

pub(crate) fn fault(reason: String) -> Error {
    Error::new(ErrorKind::InvalidOperation, reason)
}

pub(crate) fn too_many_items() -> Error {
    let detail = format!("a filter can make a list of at most {FILTER_ITEMS_MAX} items");
    fault(detail)
}
