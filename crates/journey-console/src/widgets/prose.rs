//! Renders the node's messages: names as code, and times in the reader's time zone.

use journey_types::Timestamp;
use maud::{Html, html};

/// A sentence with names in backticks.
pub(crate) fn prose(text: &str) -> Html {
    let pieces: Vec<&str> = text.split('`').collect();
    if pieces.len().is_multiple_of(2) {
        // An unpaired backtick is part of the text.
        return with_instants(text);
    }
    html! {
        @for (idx, piece) in pieces.iter().enumerate() {
            @if idx % 2 == 1 { code { (piece) } } @else { (with_instants(piece)) }
        }
    }
}

/// The warnings of a response, each in a callout.
pub(crate) fn warnings(warnings: &[String]) -> Html {
    html! { @for warning in warnings { p.callout.warn { "Warning: " (prose(warning)) "." } } }
}

/// A text whose times are shown in the reader's time zone.
pub(crate) fn with_instants(text: &str) -> Html {
    let digits = text.match_indices(|c: char| c.is_ascii_digit());
    let found = digits.map(|(start, _)| text.split_at(start));
    let found = found.filter_map(|(before, rest)| Some((before, instant_at(rest)?)));
    let mut found = found.map(|(before, (at, size))| (before, at, size));
    let Some((before, at, size_bytes)) = found.next() else {
        return html! { (text) };
    };
    let (instant, after) = text[before.len()..].split_at(size_bytes);
    html! { (before) time datetime=(at) { (instant) } (with_instants(after)) }
}

/// The instant with which a text begins, and its length: `2026-01-05T09:00:00Z`, or to the minute
/// `2026-01-05 09:00 UTC`.
fn instant_at(text: &str) -> Option<(Timestamp, usize)> {
    const TO_THE_MINUTE: usize = "2026-01-05 09:00 UTC".len();
    const LONGEST: usize = "2026-01-05T09:00:00.250Z".len();
    let minute = text.get(..TO_THE_MINUTE);
    let minute = minute.and_then(|it| it.strip_suffix(" UTC")?.split_once(' '));
    if let Some((day, time)) = minute {
        let at = Timestamp::parse(&format!("{day}T{time}:00Z"))?;
        return Some((at, TO_THE_MINUTE));
    }
    let size_bytes = text.bytes().take(LONGEST).position(|byte| byte == b'Z')? + 1;
    Some((Timestamp::parse(text.get(..size_bytes)?)?, size_bytes))
}

#[cfg(test)]
mod tests;
