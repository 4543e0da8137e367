//! Mailchimp's merge tags, such as `*|FNAME|*`.

use super::elements::{LINK, rewrite_elements};
use super::operand::{TRAITS, brand_field, field, is_identifier, quoted, trait_note};
use super::writer::{Outcome, Writer};
use crate::limits::MARKUP_SIZE_BYTES_MAX;

/// Tags of Mailchimp itself that look like audience fields, separated by spaces.
const SYSTEM_TAGS: &str = "FORWARD ABOUT_LIST UNIQID EMAIL_UID \
    CAMPAIGN_UID MC_LANGUAGE MC_LANGUAGE_LABEL ARCHIVE_LINK_SHORT REWARDS_TEXT";
/// The fields of the brand, each with its tags separated by spaces.
const BRAND_TAGS: [(&str, &str); 9] = [
    ("name", "LIST:COMPANY LIST:NAME USER:COMPANY"),
    (
        "address",
        "LIST:ADDRESS LIST:ADDRESSLINE LIST_ADDRESS LIST_ADDRESS_HTML USER:ADDRESS USER_ADDRESS_HTML",
    ),
    ("description", "LIST:DESCRIPTION"),
    ("website", "LIST:URL USER:URL"),
    ("phone", "LIST:PHONE USER:PHONE"),
    ("email", "ABUSE_EMAIL"),
    ("facebook", "FACEBOOK:PROFILEURL"),
    ("instagram", "INSTAGRAM:PROFILEURL"),
    ("twitter", "TWITTER:PROFILEURL"),
];

/// Shows a link to a social profile only if the brand has one, and removes the link to Mailchimp's
/// forwarding page.
pub(super) fn with_optional_links(source: &str, notes: &mut Vec<&'static str>) -> String {
    rewrite_elements(source, LINK, |separator, link| {
        let (start, inner) = next_tag(link)?;
        if !link[..start]
            .trim_end_matches(['"', '\''])
            .ends_with("href=")
        {
            None
        } else if inner == "FORWARD" && link.matches("*|").count() == 1 {
            notes.push("the link to Mailchimp's forwarding page was removed");
            Some(String::new())
        } else {
            let is_profile = inner.ends_with(":PROFILEURL") && brand_field_of(inner).is_some();
            is_profile.then(|| format!("*|IF:{inner}|*{separator}{link}*|END:IF|*"))
        }
    })
}

fn brand_field_of(tag: &str) -> Option<&'static str> {
    let has_tag = |tags: &str| tags.split(' ').any(|known| known.eq_ignore_ascii_case(tag));
    let (field, _) = BRAND_TAGS.iter().find(|(_, tags)| has_tag(tags))?;
    Some(field)
}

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
        ("HTML", _) if brand_field_of(argument).is_some() => {
            output(&format!("{} | nl2br", value(argument, writer)?))
        }
        _ if brand_field_of(inner).is_some() => output(&value(inner, writer)?),
        ("LIST" | "USER" | "HTML", _) => return Err("write this value as text".to_owned()),
        _ => output(&format!("{} | text", value(inner, writer)?)),
    })
}

/// The brand's field for a tag, or the trait of an audience field.
fn value(name: &str, writer: &mut Writer) -> Outcome {
    if let Some(field) = brand_field_of(name) {
        return Ok(brand_field(field, &mut |note| writer.note(note)));
    }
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
