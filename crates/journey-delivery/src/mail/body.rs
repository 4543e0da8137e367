//! Encodes the text and the HTML of an email.
//!
//! lettre needs three passes and a step for each byte, which is a quarter of the time to compose an
//! email. This encoder copies whole runs of text.

use data_encoding::HEXUPPER;
use journey_types::FixedPart;
use lettre::message::Body;
use lettre::message::header::ContentTransferEncoding::QuotedPrintable;

use crate::mail::texts::mail_lines;

const SOFT_BREAK: &[u8] = b"=\r\n";
/// The characters of an encoded line, without the `=` of a soft line break (RFC 2045).
const LINE_SIZE_BYTES_MAX: usize = 75;

/// The characters by which a fixed part is found, before all of it is compared.
const SEARCHED_SIZE_BYTES: usize = 32;

/// Encodes a text, and reuses the encoding of its fixed parts. lettre chooses the encoding if the
/// lines are short, or if Base64 would be smaller.
pub(super) fn encoded(text: &str, fixed_parts: &[FixedPart]) -> Body {
    if text
        .lines()
        .any(|line| line.len() > LINE_SIZE_BYTES_MAX + 1)
    {
        let bytes = quoted_printable(text, fixed_parts);
        if bytes.len() <= text.len() / 3 * 4 {
            return Body::dangerous_pre_encoded(bytes, QuotedPrintable);
        }
    }
    Body::new(mail_lines(text))
}

/// A fixed part starts and ends a line of the encoding, so its encoding fits into any copy. A part
/// that a later change of the text has touched is not found, and is encoded like the rest.
fn quoted_printable(text: &str, fixed_parts: &[FixedPart]) -> Vec<u8> {
    let mut out = Vec::with_capacity(text.len() + text.len() / 4);
    let mut rest = text;
    for part in fixed_parts {
        let start = &part.text[..part.text.floor_char_boundary(SEARCHED_SIZE_BYTES)];
        let found = rest.find(start).map(|at| rest.split_at(at));
        let found = found.and_then(|(gap, from)| Some((gap, from.strip_prefix(&part.text)?)));
        let Some((gap, after)) = found.filter(|(_, after)| !after.is_empty()) else {
            continue;
        };
        append_lines(&mut out, gap);
        end_line(&mut out);
        out.extend_from_slice(part.encoded.get_or_init(|| {
            let mut encoded = Vec::new();
            append_lines(&mut encoded, &part.text);
            end_line(&mut encoded);
            encoded
        }));
        rest = after;
    }
    append_lines(&mut out, rest);
    out
}

/// Adds a soft line break, unless a line has just ended.
fn end_line(out: &mut Vec<u8>) {
    if out.last().is_some_and(|byte| *byte != b'\n') {
        out.extend(SOFT_BREAK);
    }
}

/// Encodes a text from the start of a line.
fn append_lines(out: &mut Vec<u8>, text: &str) {
    let needs_escape = |byte: &u8| !matches!(byte, b'\t' | b' '..=b'<' | b'>'..=b'~');
    let text = mail_lines(text);
    for line in text.split_inclusive('\n') {
        let content = line.trim_suffix("\r\n");
        // A relay can remove white space at the end of a line.
        let n_trailing = usize::from(content.ends_with([' ', '\t']));
        let (mut rest, mut room) = (content.as_bytes(), LINE_SIZE_BYTES_MAX);
        while !rest.is_empty() {
            let run = &rest[..room.min(rest.len() - n_trailing)];
            let n_literal = run.iter().position(needs_escape).unwrap_or(run.len());
            if n_literal > 0 {
                out.extend_from_slice(&rest[..n_literal]);
                (rest, room) = (&rest[n_literal..], room - n_literal);
            } else if room >= "=XX".len() {
                let mut escape = *b"=XX";
                HEXUPPER.encode_mut(&rest[..1], &mut escape[1..]);
                out.extend(escape);
                (rest, room) = (&rest[1..], room - escape.len());
            } else {
                out.extend(SOFT_BREAK);
                room = LINE_SIZE_BYTES_MAX;
            }
        }
        out.extend_from_slice(&line.as_bytes()[content.len()..]);
    }
}

#[cfg(test)]
mod tests {
    use ::quoted_printable::{ParseMode, decode};
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_strict_decoder_reads_the_same_text(text in "([a-z.]{0,90}[ \t=é😀]{0,3}(\r\n)?){0,8}") {
            // Every other run is a fixed part, and the last one is not in the text.
            let runs = text.split('.').step_by(2).chain(["missing part"]).map(FixedPart::new);
            let parts: Vec<_> = runs.filter(|part| !part.text.is_empty()).collect();
            let bytes = quoted_printable(&text, &parts);
            prop_assert_eq!(&bytes, &quoted_printable(&text, &parts));
            for line in str::from_utf8(&bytes).unwrap().lines() {
                prop_assert!(line.len() <= 76 && !line.ends_with([' ', '\t']), "{line:?}");
            }
            prop_assert_eq!(decode(&bytes, ParseMode::Strict).unwrap(), text.as_bytes());
        }
    }
}
