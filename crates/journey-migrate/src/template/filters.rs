//! Liquid's filters, and those that Customer.io, Braze and Shopify add.

use super::braze;
use super::dialect::Dialect;
use super::operand::{Operand, TRAITS, Type, field, quoted};
use super::scope::Scope;
use super::shopify;
use super::writer::Outcome;

pub(super) fn apply(
    value: Operand,
    name: &str,
    arguments: &[Operand],
    scope: &mut Scope,
) -> Outcome<Operand> {
    let texts: Vec<Operand> = arguments.iter().cloned().map(Operand::text).collect();
    let result = (of_text(value.clone().text(), name, &texts))
        .or_else(|| shortened(value.clone(), name, arguments))
        .or_else(|| of_number(value.clone(), name, arguments))
        .or_else(|| of_list(value.clone(), name, arguments))
        .or_else(|| of_time(value.clone(), name, arguments, scope))
        .or_else(|| formatted(value, name, arguments, scope));
    result.ok_or_else(|| {
        let hint = match name {
            "money" if scope.dialect == Dialect::Liquid => {
                "; select the dialect `shopify` or `braze`"
            }
            "money" | "currency" => "; see `money(\"USD\")`",
            _ => "",
        };
        format!("the filter `{name}` has no exact equivalent in this form{hint}")
    })
}

/// The filters whose value and arguments are all converted to text.
fn of_text(text: Operand, name: &str, arguments: &[Operand]) -> Option<Operand> {
    let empty = Operand::of_text("");
    let filter = match (name, arguments) {
        ("upcase", []) => "upper",
        ("downcase", []) => "lower",
        ("capitalize", []) => "capitalize",
        ("strip", []) => "trim",
        ("strip_newlines", []) => r#"replace("\r\n", "") | replace("\n", "")"#,
        ("url_encode", []) => r#"urlencode | replace("%20", "+")"#,
        ("url_param_escape", []) => "urlencode",
        ("lstrip" | "rstrip", []) => {
            // A letter protects the other end from `trim`.
            let code = match name {
                "lstrip" => format!("(({} + \".\") | trim)[:-1]", text.code),
                _ => format!("((\".\" + {}) | trim)[1:]", text.code),
            };
            return Some(text.into_code(code, Type::Text));
        }
        ("append" | "prepend", [other]) => {
            let code = match name {
                "append" => format!("({} + {})", text.code, other.code),
                _ => format!("({} + {})", other.code, text.code),
            };
            return Some(text.including(other).into_code(code, Type::Text));
        }
        ("remove" | "remove_first" | "remove_last" | "replace" | "replace_first", [old]) => {
            return replaced(text, name, old, &empty);
        }
        ("replace" | "replace_first" | "replace_last", [old, new]) => {
            return replaced(text, name, old, new);
        }
        _ => return None,
    };
    Some(text.pipe(filter, Type::Text))
}

fn replaced(text: Operand, name: &str, old: &Operand, new: &Operand) -> Option<Operand> {
    let (text, old_code, new_code) = (text.including(new), &old.code, &new.code);
    // Ruby reads a backslash in the replacement as a reference to the match.
    if new.as_text().is_some_and(|it| it.contains('\\')) {
        return None;
    }
    let (head, tail) = match name.split_once('_') {
        None => return Some(text.pipe(&format!("replace({old_code}, {new_code})"), Type::Text)),
        Some((_, "first")) => (":1", "1:"),
        Some(_) => (":-1", "-1:"),
    };
    old.as_text().filter(|it| !it.is_empty())?;
    let part = |bounds| {
        format!(
            "({} | split({old_code}))[{bounds}] | join({old_code})",
            text.code
        )
    };
    let (head, tail, whole) = (part(head), part(tail), &text.code);
    let code = format!("({head} + {new_code} + {tail} if {old_code} in {whole} else {whole})");
    Some(text.into_code(code, Type::Text))
}

/// The filters that select a part, whose bounds must be literals.
fn shortened(value: Operand, name: &str, arguments: &[Operand]) -> Option<Operand> {
    let number = |idx: usize, default| arguments.get(idx).map_or(default, Operand::as_integer);
    let ending = arguments
        .get(1)
        .cloned()
        .map_or_else(|| Operand::of_text("..."), Operand::text);
    let text = value.clone().text();
    let (whole, ending_code) = (text.code.clone(), &ending.code);
    let code = match (name, arguments.len()) {
        ("truncate", 0..=2) => {
            let (length, n_ending) = (number(0, Some(50))?, ending.as_text()?.chars().count());
            let start = text.sliced(&format!(
                ":{}",
                usize::try_from(length).ok()?.saturating_sub(n_ending)
            ));
            format!("({start} + {ending_code} if {whole} | length > {length} else {whole})")
        }
        ("truncatewords", 0..=2) => {
            let n_words = number(0, Some(15))?.max(1);
            let start = format!("({whole} | split)[:{n_words}] | join(\" \")");
            format!(
                "({start} + {ending_code} if {whole} | split | length > {n_words} else {whole})"
            )
        }
        ("slice", 1..=2) => {
            let (start, length) = (number(0, None)?, number(1, Some(1))?.max(0));
            let end = start.checked_add(length)?;
            let end = if start < 0 && end >= 0 {
                String::new()
            } else {
                end.to_string()
            };
            let value = match value.kind {
                Type::Unknown => value.pipe("or_else(\"\")", Type::Unknown),
                Type::Number => text,
                Type::Text | Type::List => value,
            };
            let (mut code, kind) = (value.sliced(&format!("{start}:{end}")), value.kind.clone());
            if start < -1 {
                // Liquid selects nothing if the start is before the first item.
                code = format!(
                    "({code} if {} | length >= {} else {})",
                    value.code,
                    start.unsigned_abs(),
                    value.sliced(":0")
                );
            }
            return Some(value.into_code(code, kind));
        }
        _ => return None,
    };
    Some(text.including(&ending).into_code(code, Type::Text))
}

fn of_number(value: Operand, name: &str, arguments: &[Operand]) -> Option<Operand> {
    let (value, filter) = match (name, arguments) {
        ("plus" | "minus" | "times" | "divided_by" | "modulo", [other]) => {
            (value, format!("{name}({})", other.code))
        }
        ("round", []) => (value, "rounded".to_owned()),
        ("round", [n_places]) => (
            value,
            format!("rounded({})", n_places.as_integer().filter(|it| *it >= 0)?),
        ),
        ("abs", []) => (value.number(), "abs".to_owned()),
        ("ceil" | "floor", []) => (value.number(), format!("round(0, \"{name}\") | int")),
        ("size", []) => (value, "or_else(\"\") | length".to_owned()),
        ("at_least" | "at_most", [other]) => {
            let extreme = if name == "at_least" { "max" } else { "min" };
            let (value, other) = (value.number(), other.clone().number().code);
            let code = format!("[{}, {other}] | {extreme}", value.code);
            return Some(value.into_code(code, Type::Number));
        }
        ("sum", []) => (value.list(), "sum".to_owned()),
        ("sum", [name]) => (value.list(), format!("sum({})", field_name(name)?)),
        _ => return None,
    };
    Some(value.pipe(&filter, Type::Number))
}

/// A literal field name. Our filters would read a dot as a path.
fn field_name(name: &Operand) -> Option<String> {
    name.as_text().filter(|it| !it.contains('.')).map(quoted)
}

fn of_list(value: Operand, name: &str, arguments: &[Operand]) -> Option<Operand> {
    Some(match (name, arguments) {
        ("first" | "last", []) => value.pipe(&format!("get(\"{name}\")"), Type::Unknown),
        ("property_accessor", [key]) => value.pipe(&format!("get({})", key.code), Type::Unknown),
        ("compact", []) => value.pipe("compact", Type::List),
        ("uniq", []) => value.pipe("unique", Type::List),
        ("sort", []) => value.pipe("sorted", Type::List),
        ("sort", [name]) => value.pipe(&format!("sorted({})", field_name(name)?), Type::List),
        ("map", [name]) => value
            .list()
            .pipe(&format!("map({})", field_name(name)?), Type::Unknown),
        ("reverse", []) => {
            let code = value.clone().list().sliced("::-1");
            value.into_code(code, Type::List)
        }
        ("concat", [other]) => {
            let code = format!("({} + {})[:]", value.clone().list().code, other.code);
            value.including(other).into_code(code, Type::Unknown)
        }
        ("where", [name]) => value.pipe(&format!("where({})", field_name(name)?), Type::List),
        ("where", [name, wanted]) => {
            let filter = format!("where({}, {})", field_name(name)?, wanted.code);
            value.pipe(&filter, Type::List)
        }
        ("join", [] | [_]) => {
            let separator = arguments
                .first()
                .map_or_else(|| Operand::of_text(" "), |it| it.clone().text());
            let filter = format!("joined({})", separator.code);
            value.including(&separator).pipe(&filter, Type::Text)
        }
        ("split", [separator]) => {
            let filter = format!("parts({})", separator.clone().text().code);
            value.text().pipe(&filter, Type::List)
        }
        _ => return None,
    })
}

fn of_time(time: Operand, name: &str, arguments: &[Operand], scope: &mut Scope) -> Option<Operand> {
    let time = match time.as_text() {
        Some("now" | "today") => Operand::data("now"),
        // Liquid would print such a text unchanged.
        Some(text) if !text.contains(|letter: char| letter.is_ascii_digit()) => return None,
        Some(text) if text.starts_with('-') => return None,
        _ => time,
    };
    let in_zone = |time: Operand, zone: &Operand| {
        // Unlike the trait, `customer.zone` is never missing.
        let is_own = ["time_zone", "timezone"]
            .iter()
            .any(|name| zone.code == field(TRAITS, name))
            || braze::variable("$time_zone").is_ok_and(|own| own == Some(zone.code.as_str()));
        let zone = if is_own { "customer.zone" } else { &zone.code };
        time.pipe(&format!("in_zone({zone})"), Type::Unknown)
    };
    let (time, format) = match (name, arguments) {
        ("time_zone" | "timezone", [zone]) => return Some(in_zone(time, zone)),
        ("date", [format]) => (time, format),
        ("date", [format, zone]) if scope.dialect == Dialect::Liquid => {
            (in_zone(time, zone), format)
        }
        _ => return None,
    };
    let note = "dates are in English, and in UTC unless they have an offset; the filter `date` localizes them";
    scope.notes.push(note.to_owned());
    Some(time.pipe(
        &format!("strftime({})", quoted(format.as_text()?)),
        Type::Text,
    ))
}

fn formatted(
    value: Operand,
    name: &str,
    arguments: &[Operand],
    scope: &mut Scope,
) -> Option<Operand> {
    Some(match (name, arguments) {
        ("default", []) => value.pipe("or_else(\"\")", Type::Unknown),
        ("default", [fallback]) => {
            let filter = format!("or_else({})", fallback.code);
            value.including(fallback).pipe(&filter, Type::Unknown)
        }
        ("number_with_delimiter", []) => value.pipe("delimited", Type::Text),
        ("format_number", []) => {
            (scope.notes).push("numbers have the format of the message's language".to_owned());
            value.text().pipe("number", Type::Text)
        }
        ("money", []) if scope.dialect == Dialect::Braze => value.pipe("decimals(2)", Type::Text),
        ("strip_html", []) => Operand {
            has_markup: false,
            ..value.pipe("without_tags", Type::Text)
        },
        // HTML escapes every value anyway.
        ("escape", []) if scope.is_html => Operand {
            has_markup: value.has_markup && value.has_data,
            ..value.text()
        },
        ("escape", []) => {
            let filter = r#"escape | replace("&#x2f;", "/") | replace("&#x27;", "&#39;") | safe"#;
            value.text().pipe(filter, Type::Text)
        }
        ("newline_to_br", []) if scope.is_html && !value.has_markup => Operand {
            has_markup: true,
            has_data: true,
            ..value.text().pipe("nl2br", Type::Text)
        },
        _ if scope.dialect == Dialect::Shopify => shopify::filter(value, name, arguments, scope)?,
        _ => return None,
    })
}
