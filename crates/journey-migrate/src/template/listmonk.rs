//! The simple forms of listmonk's Go templates: fields, links, labels and `if`.

use super::elements::{LINK, rewrite_elements};
use super::operand::{TRAITS, is_identifier, quoted};
use super::writer::{Outcome, Writer};

/// Inserts a campaign into a template, which is therefore a layout.
const CONTENT: &str = "template \"content\"";

/// Whether a tag is typical of listmonk.
pub(super) fn is_sign(tag: &str) -> bool {
    let signs = [
        ".Subscriber.",
        ".Campaign.",
        ".Tx.",
        "UnsubscribeURL",
        "MessageURL",
        "TrackLink",
        "TrackView",
        "L.T ",
        CONTENT,
    ];
    signs.iter().any(|it| tag.contains(it))
}

/// Removes the "view in browser" link from a layout, which cannot read `browser_url`.
pub(super) fn without_browser_link(source: &str, notes: &mut Vec<&'static str>) -> String {
    let is_layout = source.contains(CONTENT);
    rewrite_elements(source, LINK, |_, link| {
        (is_layout && link.contains("MessageURL")).then(|| {
            notes
                .push("the link to the browser view was removed; put `browser_url` in the content");
            String::new()
        })
    })
}

pub(super) fn translate(source: &str, writer: &mut Writer) {
    writer.is_layout = source.contains(CONTENT);
    if writer.is_layout {
        writer.note("this is a layout; publish it as the `html` of a `layout` document".to_owned());
    }
    let (mut rest, mut trims_start) = (source, false);
    // For each open block: whether it is an `if`.
    let mut open = Vec::new();
    loop {
        let (text, tail) = rest.split_at(rest.find("{{").unwrap_or(rest.len()));
        let text = if trims_start {
            text.trim_ascii_start()
        } else {
            text
        };
        let text = if tail.starts_with("{{- ") {
            text.trim_ascii_end()
        } else {
            text
        };
        writer.text(&text.replace("@TrackLink", ""));
        writer.move_to(source.len() - tail.len());
        let Some((inner, after)) = tail.get(2..).and_then(|it| it.split_once("}}")) else {
            let is_end = tail.is_empty().then(String::new);
            return writer.tag(
                tail,
                is_end.ok_or_else(|| "the tag is not closed".to_owned()),
            );
        };
        let outcome = action(inner.trim_matches('-').trim(), &mut open, writer);
        writer.tag(&tail[..inner.len() + 4], outcome);
        (rest, trims_start) = (after, inner.ends_with(" -"));
    }
}

fn action(inner: &str, open: &mut Vec<bool>, writer: &mut Writer) -> Outcome {
    let (name, rest) = inner.split_once(' ').unwrap_or((inner, ""));
    if ["if", "range", "with", "block", "define"].contains(&name) {
        open.push(name == "if");
    }
    Ok(match (name, rest.trim()) {
        _ if inner.starts_with("/*") && inner.ends_with("*/") => String::new(),
        ("if", test) => format!("{{% if {} %}}", condition(test, writer)?),
        ("else", "") => "{% else %}".to_owned(),
        ("else", test) if test.starts_with("if ") => {
            format!("{{% elif {} %}}", condition(&test[3..], writer)?)
        }
        ("end", "") if open.pop() == Some(true) => "{% endif %}".to_owned(),
        ("UnsubscribeURL", "" | ".") => "{{ unsubscribe_url }}".to_owned(),
        ("MessageURL", "" | ".") => "{{ browser_url }}".to_owned(),
        ("OptinURL", "" | ".") => "{{ confirm_url }}".to_owned(),
        ("template", "\"content\" .") => "{{ content }}".to_owned(),
        (".Campaign.Subject", "") if writer.is_layout => "{{ subject }}".to_owned(),
        ("L.T", key) => label(literal(key).unwrap_or_default(), writer)?,
        // The connector's settings decide about tracking.
        ("TrackView", _) => String::new(),
        ("TrackLink", url) => {
            let url = literal(url.trim_end_matches(" .")).filter(|it| !it.contains('{'));
            url.ok_or("the link is not a literal text")?.to_owned()
        }
        ("Date", "\"2006\"") => "{{ now | date(\"%Y\") }}".to_owned(),
        (path, "") => format!("{{{{ {} | text }}}}", value(path, writer)?),
        _ => return Err("this form of Go template has no equivalent".to_owned()),
    })
}

/// A text of listmonk's language files.
fn label(key: &str, writer: &mut Writer) -> Outcome {
    let english = match key {
        "email.unsub" | "globals.buttons.unsubscribe" if writer.is_layout => {
            return Ok("{{ labels.unsubscribe }}".to_owned());
        }
        "email.unsub" | "globals.buttons.unsubscribe" => "Unsubscribe",
        "email.viewInBrowser" => "View in browser",
        "public.poweredBy" => "Powered by",
        _ => return Err("write this label as text".to_owned()),
    };
    writer.note("listmonk's labels are in English".to_owned());
    Ok(english.to_owned())
}

fn literal(text: &str) -> Option<&str> {
    let text = text.trim().strip_circumfix('"', '"')?;
    (!text.contains(['"', '\\'])).then_some(text)
}

fn value(path: &str, writer: &mut Writer) -> Outcome {
    let parts: Vec<&str> = path.split('.').collect();
    let (map, name, keys) = match parts[..] {
        ["", "Subscriber", "Email"] => (TRAITS, "email", &[][..]),
        ["", "Subscriber", "Name"] => (TRAITS, "name", &[][..]),
        ["", "Subscriber", part @ ("FirstName" | "LastName")] => {
            let end = if part == "FirstName" { "first" } else { "last" };
            writer.note(format!(
                "`{part}` is the {end} word of the trait `name`, even if it is short"
            ));
            return Ok(format!("{TRAITS}.name | text | split | {end}"));
        }
        // An import stores the export's column `attributes` as one trait.
        ["", "Subscriber", "Attribs", _, ..] => (TRAITS, "attributes", &parts[3..]),
        ["", "Tx", "Data", name, ref keys @ ..] => ("input", name, keys),
        _ => return Err("the field has no equivalent".to_owned()),
    };
    if !is_identifier(name) || !keys.iter().all(|it| is_identifier(it)) {
        return Err("this form of Go template has no equivalent".to_owned());
    }
    let keys = keys.iter().map(|it| format!(" | get({})", quoted(it)));
    Ok(format!("{map}.{name}{}", keys.collect::<String>()))
}

/// Go and MiniJinja agree on which values are true.
fn condition(text: &str, writer: &mut Writer) -> Outcome {
    let words: Vec<&str> = text.trim().splitn(3, ' ').collect();
    Ok(match words[..] {
        [path] => format!("{} | default(false)", value(path, writer)?),
        ["not", path] => format!("not {} | default(false)", value(path, writer)?),
        [test @ ("eq" | "ne"), path, wanted] => {
            let wanted = literal(wanted).ok_or("only a comparison with a text is translated")?;
            format!("{} is {test}({})", value(path, writer)?, quoted(wanted))
        }
        _ => return Err("the condition has no equivalent".to_owned()),
    })
}
