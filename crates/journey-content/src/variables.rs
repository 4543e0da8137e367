//! The variables of `set`: their scopes at publish, and their size while rendering.
//!
//! Fuel limits the instructions of a rendering, but a few assignments could double a value again and
//! again. Every assigned value is therefore copied and paid for from one budget.

use std::collections::BTreeSet;

use minijinja::value::{Value, ValueKind};
use minijinja::{AutoEscape, Environment, Error, State, functions};

use crate::field_names::MARKDOWN;
use crate::filters::HTML_SUFFIX;
use crate::finding::{Finding, finding};
use crate::html::{decode_entities, guard};
use crate::limits::{ASSIGNED_SIZE_BYTES_MAX, FILTER_INPUT_SIZE_BYTES_MAX, RECURSION_MAX};
use crate::lists::{List, fault};
use crate::markdown;
use crate::marks::{JSON_START, without_value_marks};
use crate::namespaces::{NAMESPACE, check_namespaces, split_target};
use crate::tags::{Tag, TokenKind};

/// The filters that `dialect.rs` inserts. Authors cannot name them.
pub(crate) const ASSIGNED: &str = "assigned";
pub(crate) const CAPTURED: &str = "captured";
pub(crate) const CHARGE: &str = "charge";

/// The memory of a value apart from its text.
const VALUE_OVERHEAD_BYTES: usize = 24;

/// The bytes that a rendering has assigned.
struct Assigned(usize);

/// Whether a tag opens `{% set name %}…{% endset %}`.
pub(crate) fn is_set_block(tag: &Tag<'_>) -> bool {
    tag.statement().is_some_and(|keyword| keyword.text == "set")
        && split_target(&tag.inner_tokens()[1..]).1.is_empty()
}

/// The names that a template assigns.
pub(crate) fn assigned_names<'s>(tags: &[Tag<'s>]) -> BTreeSet<&'s str> {
    let sets = tags
        .iter()
        .filter(|tag| tag.statement().is_some_and(|it| it.text == "set"));
    sets.filter_map(|tag| Some(tag.inner_tokens().get(1)?.text))
        .collect()
}

/// Finds the first variable that is read where it has no value, or that hides another one.
///
/// As in Jinja, and unlike in Liquid, a variable that is set in a loop ends with its iteration.
pub(crate) fn check_scopes(tags: &[Tag<'_>], is_built_in: fn(&str) -> bool) -> Option<Finding> {
    if let Some(found) = check_namespaces(tags) {
        return Some(found);
    }
    let names = assigned_names(tags);
    // The names of the template, and then those of each open loop.
    let mut scopes = vec![BTreeSet::new()];
    for tag in tags.iter().filter(|_| !names.is_empty()) {
        let (statement, tokens) = (tag.statement().map_or("", |it| it.text), tag.inner_tokens());
        let n_declaring = match statement {
            "for" => tokens.iter().position(|it| it.text == "in").unwrap_or(0),
            // To set a field, the template reads the namespace.
            "set" if tokens.get(2).is_some_and(|token| token.text == ".") => 1,
            "set" => tokens.len().min(2),
            _ => 0,
        };
        let (declared, read) = tokens.split_at(n_declaring);
        if statement == "for" {
            scopes.push(declared.iter().map(|it| it.text).collect());
        } else if statement == "endfor" && scopes.len() > 1 {
            scopes.pop();
        }
        for (idx, token) in read.iter().enumerate() {
            let text_at = |idx: Option<usize>| read.get(idx?).map(|it| it.text);
            let is_variable = token.kind == TokenKind::Word
                && !matches!(text_at(idx.checked_sub(1)), Some("." | "|" | "is"))
                && (text_at(Some(idx + 1)) != Some("=") || text_at(Some(idx + 2)) == Some("="));
            let name = token.text;
            if is_variable && names.contains(name) && !scopes.iter().any(|it| it.contains(name)) {
                let message = format!(
                    "`{name}` has no value here: it is set later, or only inside a `for`; to combine the items of a list, use `sum`, `map` or `join`"
                );
                return Some(finding(token.range(), message));
            }
        }
        if let ("set", [_, name], Some((own, outer))) =
            (statement, declared, scopes.split_last_mut())
        {
            let (range, name) = (name.range(), name.text);
            if is_built_in(name) || name == "loop" {
                return Some(finding(
                    range,
                    format!("`{name}` is a built-in variable; choose another name"),
                ));
            }
            if outer.iter().any(|it| it.contains(name)) {
                let message = format!(
                    "a `for` cannot change `{name}`, because its variables end with each iteration; use a `namespace()`, or `sum`, `map` or `join`"
                );
                return Some(finding(range, message));
            }
            own.insert(name);
        }
    }
    None
}

pub(crate) fn add_filters(environment: &mut Environment<'_>) {
    environment.add_filter(CHARGE, |state: &mut State, size_bytes: usize| {
        charge(state, size_bytes).map(|()| false)
    });
    environment.add_function(NAMESPACE, functions::namespace);
    environment.add_filter(NAMESPACE, functions::namespace);
    environment.add_filter(ASSIGNED, assigned);
    environment.add_filter(CAPTURED, captured);
}

/// Pays for a value that is written after the first `set`, because a block may capture it.
pub(crate) fn charge_output(state: &mut State, value: &Value) -> Result<(), Error> {
    if state.get_extension::<Assigned>().is_none() {
        return Ok(());
    }
    charge(
        state,
        value
            .as_str()
            .map_or_else(|| value.to_string().len(), str::len),
    )
}

fn charge(state: &mut State, size_bytes: usize) -> Result<(), Error> {
    let assigned = state.get_or_insert_extension(Assigned(0));
    assigned.0 = assigned.0.saturating_add(size_bytes);
    if assigned.0 > ASSIGNED_SIZE_BYTES_MAX {
        let detail = format!("`set` has stored more than {ASSIGNED_SIZE_BYTES_MAX} bytes in total");
        return Err(fault(detail));
    }
    Ok(())
}

fn assigned(state: &mut State, value: &Value) -> Result<Value, Error> {
    let mut bytes_left = FILTER_INPUT_SIZE_BYTES_MAX;
    let Some(value) = copy(value, RECURSION_MAX, &mut bytes_left) else {
        let detail = format!(
            "a variable can hold at most {FILTER_INPUT_SIZE_BYTES_MAX} bytes, nested {RECURSION_MAX} deep"
        );
        return Err(fault(detail));
    };
    charge(state, FILTER_INPUT_SIZE_BYTES_MAX - bytes_left)?;
    Ok(value)
}

/// Slices and sums of lists are views of other values, which a chain of variables could nest without
/// end. The copy has no views.
fn copy(value: &Value, depth_left: usize, bytes_left: &mut usize) -> Option<Value> {
    let size_bytes = VALUE_OVERHEAD_BYTES + value.as_str().map_or(0, str::len);
    *bytes_left = bytes_left.checked_sub(size_bytes)?;
    let mut copy = |it: &Value| copy(it, depth_left.checked_sub(1)?, bytes_left);
    let kind = value.kind();
    if kind == ValueKind::Map {
        let keys = value.try_iter().ok()?;
        let pairs = keys.map(|key| Some((copy(&key)?, copy(&value.get_item(&key).ok()?)?)));
        Some(Value::from_pairs(pairs.collect::<Option<Vec<_>>>()?))
    } else if matches!(kind, ValueKind::Seq | ValueKind::Iterable) {
        let items = value.try_iter().ok()?.map(|it| copy(&it));
        Some(List::of(items.collect::<Option<Vec<_>>>()?))
    } else {
        Some(value.clone())
    }
}

/// The value of a block. In HTML, it is HTML only if the author's markup has a tag. Otherwise it is
/// text again, so that it can be compared, encoded and escaped like any other value.
fn captured(state: &mut State, marked: &str) -> Result<Value, Error> {
    let value = if *state.auto_escape() == AutoEscape::None {
        Value::from(without_value_marks(marked).replace(JSON_START, ""))
    } else {
        let is_markdown = state.name().strip_suffix(HTML_SUFFIX);
        let html = if is_markdown.is_some_and(|it| it.ends_with(MARKDOWN)) {
            let html = markdown::inline_to_html(marked);
            html.map_err(|found| fault(found.message))?
        } else {
            marked.to_owned()
        };
        let html = without_value_marks(&guard(&html));
        if html.contains('<') {
            Value::from_safe_string(html)
        } else {
            Value::from(decode_entities(&html))
        }
    };
    assigned(state, &value)
}
