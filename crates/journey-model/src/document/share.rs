//! Parses and formats percentages of customers, in hundredths of a percent.

/// Parses `5%` or `0.25 %` to hundredths of a percent. Returns `None` for invalid text or more than
/// two decimals.
pub(crate) fn share_of(text: &str) -> Option<u16> {
    let number = text.trim_end().strip_suffix('%')?.trim_end();
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let are_digits = |text: &str| text.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || whole.len() > 3 || fraction.len() > 2 || !are_digits(fraction) {
        return None;
    }
    let whole: u32 = are_digits(whole).then(|| whole.parse().ok())??;
    let fraction: u32 = format!("{fraction:0<2}").parse().ok()?;
    u16::try_from(whole * 100 + fraction).ok()
}

/// Formats a share as a percentage.
pub(crate) fn share_text(share: u16) -> String {
    let (whole, fraction) = (share / 100, share % 100);
    let number = format!("{whole}.{fraction:02}");
    format!("{}%", number.trim_end_matches('0').trim_end_matches('.'))
}
