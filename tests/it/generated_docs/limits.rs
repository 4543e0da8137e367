//! Generates the limits reference. A placeholder such as `{{STEPS_PER_JOURNEY_MAX}}` becomes the
//! value and the comment of that constant. If several files define the name, a part of the path
//! selects one: `{{expression/ NODES_MAX}}`.

use anyhow::Context as _;

use super::templates::{check_template, comment_above, sources};

/// The size, singular name and plural name of each unit, largest first.
type Units = &'static [(u64, &'static str, &'static str)];

const BYTES: Units = &[
    (1 << 20, "MiB", "MiB"),
    (1 << 10, "KiB", "KiB"),
    (1, "byte", "bytes"),
];
const MILLISECONDS: Units = &[
    (86_400_000, "day", "days"),
    (3_600_000, "hour", "hours"),
    (60_000, "minute", "minutes"),
    (1_000, "second", "seconds"),
    (1, "ms", "ms"),
];

/// The text of the only file that defines a constant and has `path_part` in its path.
fn file_of<'s>(
    sources: &'s [(String, String)],
    path_part: &str,
    name: &str,
) -> anyhow::Result<&'s str> {
    let item = format!("const {name}:");
    let found = sources
        .iter()
        .filter(|(path, text)| path.contains(path_part) && text.contains(&item));
    let (paths, texts): (Vec<&String>, Vec<&String>) =
        found.map(|(path, text)| (path, text)).unzip();
    anyhow::ensure!(paths.len() == 1, "expected one `{item}`, found {paths:?}");
    Ok(texts[0])
}

fn expression_of<'s>(source: &'s str, name: &str) -> Option<&'s str> {
    let (_, rest) = source.split_once(&format!("const {name}:"))?;
    Some(rest.split_once('=')?.1.split_once(';')?.0.trim())
}

/// Evaluates differences of products. A name is a constant of the same file.
fn number(source: &str, expression: &str) -> Option<u64> {
    if let Some((left, right)) = expression.rsplit_once(" - ") {
        return Some(number(source, left)? - number(source, right)?);
    }
    let factors = expression.split(" * ").map(|factor| {
        let factor = factor.split(" as ").next()?;
        let literal = factor.replace('_', "").parse::<f64>().ok();
        let literal = literal.and_then(|it| it.to_string().parse().ok());
        literal.or_else(|| number(source, expression_of(source, factor)?))
    });
    factors.product()
}

/// Formats a number with thousands separators, in the largest unit that divides it.
fn quantity(value: u64, units: Units) -> String {
    let unit = units.iter().find(|(size, ..)| value.is_multiple_of(*size));
    let (size, singular, plural) = unit.unwrap_or(&(1, "", ""));
    let mut digits = (value / size).to_string();
    for at in (1..digits.len()).rev().skip(2).step_by(3) {
        digits.insert(at, ',');
    }
    let unit = if value == *size { singular } else { plural };
    format!("{digits} {unit}").trim_end().to_owned()
}

/// Formats a number, a size, a duration or a range of them.
fn value(source: &str, name: &str, expression: &str) -> Option<String> {
    if let Some((min, max)) = expression.split_once("..=") {
        let (min, max) = (value(source, name, min)?, value(source, name, max)?);
        return Some(format!("{min} to {max}"));
    }
    let (milliseconds, amount) = match expression.split_once("::from_") {
        Some((_, call)) => match call.strip_suffix(')')?.split_once('(')? {
            ("millis", amount) => (1, amount),
            ("secs", amount) => (1_000, amount),
            ("hours", amount) => (3_600_000, amount),
            ("days", amount) => (86_400_000, amount),
            _ => return None,
        },
        None if name.contains("_SEC") => (1_000, expression),
        None if name.contains("_BYTES") => {
            return Some(quantity(number(source, expression)?, BYTES));
        }
        None => return Some(quantity(number(source, expression)?, &[])),
    };
    Some(quantity(
        milliseconds * number(source, amount)?,
        MILLISECONDS,
    ))
}

#[test]
fn values_are_evaluated_and_get_their_units() {
    let shown = |name, expression| value("const KIB: usize = 1_024;", name, expression);
    for (name, expression, expected) in [
        ("A_MAX", "1e10", "10,000,000,000"),
        ("A_BYTES_MAX", "2 * KIB * KIB - 64 * KIB", "1,984 KiB"),
        ("A_SECONDS_MAX", "36_000", "10 hours"),
        (
            "A",
            "Span::from_secs(1)..=Span::from_days(365)",
            "1 second to 365 days",
        ),
    ] {
        assert_eq!(shown(name, expression).as_deref(), Some(expected));
    }
    assert_eq!(shown("A_MAX", "UNKNOWN / 2"), None);
}

#[test]
fn the_limits_reference_is_current() -> anyhow::Result<()> {
    let sources = sources()?;
    check_template("limits.md", "Limits", |placeholder| {
        let (path_part, name) = placeholder.split_once(' ').unwrap_or(("", placeholder));
        let source = file_of(&sources, path_part, name)?;
        let value = expression_of(source, name).and_then(|it| value(source, name, it));
        let value = value.context("the value cannot be evaluated")?;
        let comment = comment_above(source, &format!("const {name}:"))?;
        Ok(format!("{value} | {comment}"))
    })
}
