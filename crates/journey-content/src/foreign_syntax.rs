//! Recognizes Liquid, Handlebars and Braze template syntax, and suggests the equivalent.

use crate::finding::Finding;
use crate::tags::{Tag, Token, TokenKind};

/// Other tools' names for the customer.
const CUSTOMER_WORDS: [&str; 13] = [
    "contact",
    "user",
    "person",
    "profile",
    "subscriber",
    "member",
    "recipient",
    "lead",
    "traits",
    "attributes",
    "attribute",
    "custom_attribute",
    "custom_attributes",
];
/// Other tools' names for the triggering event.
const ENTRY_WORDS: [&str; 7] = [
    "event",
    "event_properties",
    "canvas_entry_properties",
    "properties",
    "trigger",
    "data",
    "payload",
];
/// Other tools' names for the input of an API call.
const INPUT_WORDS: [&str; 2] = ["api_trigger_properties", "context"];
/// Filters of other tools, with their equivalents.
pub(crate) const FILTERS: [(&str, &str); 17] = [
    ("url_encode", "urlencode"),
    ("strip_html", "striptags"),
    ("newline_to_br", "nl2br"),
    ("handleize", "slugify"),
    ("downcase", "lower"),
    ("upcase", "upper"),
    ("lowercase", "lower"),
    ("uppercase", "upper"),
    ("strip", "trim"),
    ("size", "length"),
    ("currency", "money"),
    ("format_currency", "money"),
    ("format_number", "number"),
    ("number_with_delimiter", "number"),
    ("format_date", "date"),
    ("dateformat", "date"),
    ("fallback", "default"),
];

/// Translates a path of another tool; `None` if no equivalent is known.
pub(crate) fn equivalent_path(path: &[&str]) -> Option<String> {
    let (root, fields) = path.split_first()?;
    let fields = match fields {
        ["properties" | "traits" | "attributes", rest @ ..] if !rest.is_empty() => rest,
        fields => fields,
    };
    let place = if CUSTOMER_WORDS.contains(root) {
        "customer.traits"
    } else if ENTRY_WORDS.contains(root) {
        "entry.properties"
    } else if INPUT_WORDS.contains(root) {
        "input"
    } else {
        return None;
    };
    Some(
        [place]
            .iter()
            .chain(fields)
            .copied()
            .collect::<Vec<_>>()
            .join("."),
    )
}

/// Reports the first use of another tool's syntax in a tag.
pub(crate) fn foreign_form(tag: &Tag<'_>) -> Option<Finding> {
    if tag.is_statement {
        return argument_behind_colon(tag).or_else(|| braced_name(tag));
    }
    handlebars(tag)
        .or_else(|| argument_behind_colon(tag))
        .or_else(|| braced_name(tag))
}

/// `{{#if x}}`, `{{/if}}`, `{{else}}`, `{{#each x}}`, `{{{x}}}`.
fn handlebars(tag: &Tag<'_>) -> Option<Finding> {
    let (first, rest) = tag.tokens.split_first()?;
    let word = rest.first().map_or("", |token| token.text);
    let of_rest = |tokens: &[Token<'_>]| -> String {
        let path: Vec<&str> = tokens
            .iter()
            .filter(|token| token.kind == TokenKind::Word)
            .map(|token| token.text)
            .collect();
        let known = ["customer", "entry", "vars", "input"];
        match path.as_slice() {
            [] => "…".to_owned(),
            [root, ..] if known.contains(root) => path.join("."),
            _ => equivalent_path(&path)
                .unwrap_or_else(|| format!("customer.traits.{}", path.join("."))),
        }
    };
    // A map begins with a brace too, and has a colon.
    let is_triple = first.start == tag.range.start + 2
        && rest
            .first()
            .is_some_and(|token| token.kind == TokenKind::Word)
        && rest.iter().all(|token| token.text != ":");
    let meant = match (first.text, word) {
        ("#", "if") => format!("{{% if {} %}}", of_rest(&rest[1..])),
        ("#", "unless") => format!("{{% if not {} %}}", of_rest(&rest[1..])),
        ("#", "each") => format!("{{% for item in {} %}}", of_rest(&rest[1..])),
        ("#", _) => format!("{{% if {} %}}", of_rest(rest)),
        ("^", _) => format!("{{% if not {} %}}", of_rest(rest)),
        ("/", "each") => "{% endfor %}".to_owned(),
        ("/", _) => "{% endif %}".to_owned(),
        ("else", "") => "{% else %}".to_owned(),
        ("{", _) if is_triple => format!("{{{{ {} | safe }}}}", of_rest(rest)),
        _ => return None,
    };
    Some(Finding {
        range: tag.range.clone(),
        message: "this is Handlebars syntax".to_owned(),
        suggestion: Some(meant),
    })
}

/// `| default: "there"`: Liquid's way to give a filter its arguments.
fn argument_behind_colon(tag: &Tag<'_>) -> Option<Finding> {
    let tokens = &tag.tokens;
    let at = tokens.windows(3).position(|three| {
        three[0].text == "|" && three[1].kind == TokenKind::Word && three[2].text == ":"
    })?;
    let filter = &tokens[at + 1];
    let arguments = &tokens[at + 3..];
    let n_arguments = arguments.iter().position(|token| token.text == "|");
    let arguments = &arguments[..n_arguments.unwrap_or(arguments.len())];
    let known = FILTERS.iter().find(|(name, _)| *name == filter.text);
    let name = known.map_or(filter.text, |(_, ours)| *ours);
    let texts: Vec<&str> = (arguments.iter())
        .map(|it| if it.text == "," { ", " } else { it.text })
        .collect();
    let meant = format!("{name}({})", texts.concat());
    let message = "a filter takes its arguments in parentheses".to_owned();
    let end = arguments
        .last()
        .map_or(tokens[at + 2].range().end, |last| last.range().end);
    Some(Finding {
        range: filter.start..end,
        message,
        suggestion: Some(meant),
    })
}

/// `${first_name}`, `event_properties.${order_id}`: Braze's names.
fn braced_name(tag: &Tag<'_>) -> Option<Finding> {
    let tokens = &tag.tokens;
    let at = tokens
        .windows(4)
        .position(|four| four[0].text == "$" && four[1].text == "{" && four[3].text == "}")?;
    let place = match at.checked_sub(2) {
        Some(root) if tokens[at - 1].text == "." => Some(&tokens[root]),
        _ => None,
    };
    let name = tokens[at + 2].text;
    let meant = place.and_then(|place| equivalent_path(&[place.text, name]));
    Some(Finding {
        range: place.unwrap_or(&tokens[at]).start..tokens[at + 3].range().end,
        message: "write names without `${…}`".to_owned(),
        suggestion: Some(meant.unwrap_or_else(|| format!("customer.traits.{name}"))),
    })
}
