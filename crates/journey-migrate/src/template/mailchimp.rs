//! Mailchimp's merge tags, such as `*|FNAME|*`.

use super::operand::{TRAITS, field, is_identifier, quoted, trait_note};
use super::writer::{Outcome, Writer};
use crate::limits::MARKUP_SIZE_BYTES_MAX;

/// Tags of Mailchimp itself that look like audience fields, separated by spaces.
const SYSTEM_TAGS: &str = "FORWARD ABOUT_LIST LIST_ADDRESS LIST_ADDRESS_HTML UNIQID EMAIL_UID \
    CAMPAIGN_UID MC_LANGUAGE MC_LANGUAGE_LABEL ARCHIVE_LINK_SHORT REWARDS_TEXT";

/// Only an uppercase name counts, because a Markdown table can have `*|Name|*`.
pub(super) fn is_used_in(source: &str) -> bool {
    let mut names = source
        .split("*|")
        .skip(1)
        .filter_map(|it| it.split([':', '|']).next());
    let is_name = |it: &str| it.len() > 1 && is_identifier(it) && !it.contains(char::is_lowercase);
    next_tag(source).is_some() && names.any(is_name)
}

/// The start of the first merge tag, and the text between its delimiters.
fn next_tag(text: &str) -> Option<(usize, &str)> {
    text.match_indices("*|").find_map(|(start, _)| {
        let rest = &text[start + 2..];
        let (inner, after) = rest.split_once(['|', '\n'])?;
        let is_tag = after.starts_with('*') && inner.starts_with(char::is_alphabetic);
        (is_tag && rest[inner.len()..].starts_with('|')).then_some((start, inner))
    })
}

pub(super) fn translate(source: &str, writer: &mut Writer) {
    let mut at = 0;
    while let Some((start, inner)) = next_tag(&source[at..]) {
        let (before, end) = (&source[at..at + start], at + start + inner.len() + 4);
        text(before, at, writer);
        writer.move_to(at + start);
        let is_in_head = before.trim_end().ends_with("<title>") || before.ends_with("content=\"");
        let outcome = match inner {
            "MC:SUBJECT" if is_in_head => {
                writer.note("the subject was removed from the page title".to_owned());
                Ok(String::new())
            }
            "MC_PREVIEW_TEXT" => {
                writer.note("the preview text was removed; set the preheader instead".to_owned());
                Ok(String::new())
            }
            _ if inner.len() > MARKUP_SIZE_BYTES_MAX => Err("the tag is too long".to_owned()),
            _ => tag(inner.trim(), writer),
        };
        writer.tag(&source[at + start..end], outcome);
        at = end;
    }
    text(&source[at..], at, writer);
}

/// Marks a broken merge tag or a tag of another language, which must not be sent as text.
fn text(text: &str, offset: usize, writer: &mut Writer) {
    let starts = ["*|", "{{", "{%"].map(|it| text.find(it));
    let (before, rest) = text.split_at(starts.into_iter().flatten().min().unwrap_or(text.len()));
    writer.text(before);
    if let Some(line) = rest.lines().next() {
        writer.move_to(offset + before.len());
        writer.tag(line, Err("this is not a merge tag".to_owned()));
        writer.text(rest);
    }
}

fn tag(inner: &str, writer: &mut Writer) -> Outcome {
    let (name, argument) = inner.split_once(':').unwrap_or((inner, ""));
    let output = |code: &str| format!("{{{{ {code} }}}}");
    Ok(match (name.to_ascii_uppercase().as_str(), argument) {
        ("IF", _) => format!("{{% if {} %}}", condition(argument, writer)?),
        ("IFNOT", _) => format!("{{% if not ({}) %}}", condition(argument, writer)?),
        ("ELSEIF", _) => format!("{{% elif {} %}}", condition(argument, writer)?),
        ("ELSE", "") => "{% else %}".to_owned(),
        ("END", "IF") => "{% endif %}".to_owned(),
        ("UNSUB", "") => output("unsubscribe_url"),
        ("UPDATE_PROFILE", "") => output("preferences_url"),
        ("ARCHIVE", "") => output("browser_url"),
        ("CURRENT_YEAR", "") => output("now | date(\"%Y\")"),
        // Mailchimp's own badge.
        ("REWARDS", "") | ("HTML", "REWARDS") => String::new(),
        ("UPPER" | "LOWER" | "TITLE", _) => output(&format!(
            "{} | text | {}",
            value(argument, writer)?,
            name.to_lowercase()
        )),
        ("URL", _) => output(&format!("{} | text | urlencode", value(argument, writer)?)),
        ("LIST" | "USER" | "HTML", _) => {
            return Err("write this value as text, or use a layout".to_owned());
        }
        _ => output(&format!("{} | text", value(inner, writer)?)),
    })
}

/// The trait of an audience field.
fn value(name: &str, writer: &mut Writer) -> Outcome {
    let own = match name.to_ascii_uppercase().as_str() {
        "FNAME" => "first_name".to_owned(),
        "LNAME" => "last_name".to_owned(),
        "EMAIL" => "email".to_owned(),
        name if is_identifier(name) && !SYSTEM_TAGS.split(' ').any(|it| it == name) => {
            writer.note(trait_note(name, &name.to_lowercase()));
            name.to_lowercase()
        }
        _ => return Err("the merge tag has no equivalent".to_owned()),
    };
    Ok(field(TRAITS, &own))
}

fn condition(text: &str, writer: &mut Writer) -> Outcome {
    let text = text.replace("&gt;", ">").replace("&lt;", "<");
    let (name, rest) = text.split_at(text.find(['=', '!', '<', '>']).unwrap_or(text.len()));
    let wanted = rest.trim_start_matches(['=', '!', '<', '>']);
    let (sign, wanted) = (&rest[..rest.len() - wanted.len()], wanted.trim());
    let subject = match name.trim() {
        "ARCHIVE_PAGE" | "REWARDS" => return Ok("false".to_owned()),
        name => value(name, writer)?,
    };
    Ok(match (sign, wanted.parse::<i64>()) {
        ("", _) => format!("{subject} is not blank"),
        ("=", _) => format!("{subject} | text == {}", quoted(wanted)),
        ("!=", _) => format!("{subject} | text != {}", quoted(wanted)),
        ("<" | ">" | "<=" | ">=", Ok(number)) => format!("{subject} | plus(0) {sign} {number}"),
        _ => return Err("the comparison has no equivalent".to_owned()),
    })
}
