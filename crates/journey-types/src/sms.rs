//! The text of an SMS, and its length as carriers count it.

use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;

/// The content field with the id of a template that the provider stores.
pub const TEMPLATE_ID: &str = "template_id";
/// The prefix of the content fields with that template's variables, such as `variables.1`.
pub const VARIABLE_PREFIX: &str = "variables.";

/// Maximum length of a text message in UTF-16 units, as Twilio counts it. A longer one fails.
pub const TEXT_LENGTH_MAX: usize = 1600;

/// The GSM 03.38 alphabet without its ASCII letters and digits.
const BASIC: &str = "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞÆæßÉ !\"#¤%&'()*+,-./:;<=>?¡ÄÖÑÜ§¿äöñüà";
/// The extension table. Each of these characters takes two positions.
const EXTENDED: &str = "\u{c}^{}\\[~]|€";
/// The positions of a single SMS, and of each segment of a longer one.
const GSM_SIZES: (usize, usize) = (160, 153);
const UCS_2_SIZES: (usize, usize) = (70, 67);

/// The text to send: the field `body`, and `link` on a new line unless the body contains it.
#[must_use]
pub fn text_of(fields: &BTreeMap<String, String>) -> String {
    let [body, link] = ["body", "link"].map(|name| fields.get(name).map_or("", |it| it.trim()));
    if body.contains(link) {
        body.to_owned()
    } else {
        format!("{body}\n{link}").trim_start().to_owned()
    }
}

/// The size of an SMS. Providers bill each segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct SmsLength {
    /// `GSM-7` or `UCS-2`.
    pub encoding: &'static str,
    /// The positions that the text takes. An emoji or an extended GSM character takes two.
    pub characters: usize,
    /// The number of segments.
    pub segments: usize,
    /// The first character that GSM-7 lacks.
    pub first_non_gsm: Option<char>,
    /// Whether the text exceeds [`TEXT_LENGTH_MAX`].
    pub is_too_long: bool,
}

impl SmsLength {
    /// Measures a text.
    #[must_use]
    pub fn of(text: &str) -> Self {
        let is_gsm =
            |it: char| it.is_ascii_alphanumeric() || BASIC.contains(it) || EXTENDED.contains(it);
        let first_non_gsm = text.chars().find(|it| !is_gsm(*it));
        let width = |it: char| match first_non_gsm {
            Some(_) => it.len_utf16(),
            None => 1 + usize::from(EXTENDED.contains(it)),
        };
        let (single, part) = first_non_gsm.map_or(GSM_SIZES, |_| UCS_2_SIZES);
        let characters: usize = text.chars().map(width).sum();
        // A character that takes two positions is not split between segments.
        let (mut segments, mut used) = (1, 0);
        for width in text.chars().map(width).filter(|_| characters > single) {
            if used + width > part {
                (segments, used) = (segments + 1, 0);
            }
            used += width;
        }
        Self {
            encoding: first_non_gsm.map_or("GSM-7", |_| "UCS-2"),
            characters,
            segments,
            first_non_gsm,
            is_too_long: text.encode_utf16().count() > TEXT_LENGTH_MAX,
        }
    }
}

impl fmt::Display for SmsLength {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = |count: usize| if count == 1 { "" } else { "s" };
        write!(
            out,
            "{} character{}, ",
            self.characters,
            plural(self.characters)
        )?;
        write!(
            out,
            "{} SMS segment{} ",
            self.segments,
            plural(self.segments)
        )?;
        write!(out, "({}).", self.encoding)?;
        if let Some(character) = self.first_non_gsm {
            // The code point identifies an invisible character, such as a no-break space.
            let (code, single) = (u32::from(character), UCS_2_SIZES.0);
            write!(
                out,
                " “{character}” (U+{code:04X}) limits a segment to {single} characters."
            )?;
        }
        if self.is_too_long {
            write!(
                out,
                " Twilio rejects more than {TEXT_LENGTH_MAX} characters."
            )?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
