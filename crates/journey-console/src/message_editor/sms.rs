//! The length of an SMS, as carriers count it.

use crate::format::counted;

/// The GSM 03.38 alphabet without its ASCII letters and digits.
const BASIC: &str = "@£$¥èéùìòÇ\nØø\rÅåΔ_ΦΓΛΩΠΨΣΘΞÆæßÉ !\"#¤%&'()*+,-./:;<=>?¡ÄÖÑÜ§¿äöñüà";
/// Each of these takes two positions.
const EXTENDED: &str = "\u{c}^{}\\[~]|€";
/// The positions of a single SMS and of each part of a longer one.
const GSM_SIZES: (usize, usize) = (160, 153);
const UNICODE_SIZES: (usize, usize) = (70, 67);

/// Such as `12 characters, 1 SMS segment`.
pub(super) fn length(text: &str) -> String {
    let is_gsm = |sign: char| {
        sign.is_ascii_alphanumeric() || BASIC.contains(sign) || EXTENDED.contains(sign)
    };
    let foreign = text.chars().find(|sign| !is_gsm(*sign));
    let width = |sign: char| match foreign {
        Some(_) => sign.len_utf16(),
        None => 1 + usize::from(EXTENDED.contains(sign)),
    };
    let (single, part) = foreign.map_or(GSM_SIZES, |_| UNICODE_SIZES);
    let total: usize = text.chars().map(width).sum();
    // A character that takes two positions is not split between parts.
    let (mut n_segments, mut used) = (1_u64, 0);
    for width in text.chars().map(width).filter(|_| total > single) {
        if used + width > part {
            (n_segments, used) = (n_segments + 1, 0);
        }
        used += width;
    }
    let reason = foreign.map(|sign| format!(" “{sign}” limits a segment to {single} characters."));
    format!(
        "{}, {}.{}",
        counted(total as u64, "character"),
        counted(n_segments, "SMS segment"),
        reason.unwrap_or_default()
    )
}
