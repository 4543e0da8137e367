//! Durations, percentages and untrusted text, formatted for people.

use std::time::Duration;

/// How [`duration_text`] writes a duration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DurationStyle {
    /// The largest unit, with a decimal below ten: `850ms`, `4.5m`, `26d`.
    Short,
    /// The two largest units, rounded: `1m 30s`, `2d 4h`, `17d`.
    TwoUnits,
    /// Milliseconds or seconds with fixed decimals, for live columns: `4.2ms`, `250ms`, `3.0s`.
    Latency,
    /// The largest unit, rounded down: `1 day` for 47 hours.
    Words,
    /// The largest unit that divides the duration: `47 hours`.
    ExactWords,
    /// Like `Words`, but with a decimal below ten hours or days: `2.0 days` for 47 hours.
    DecimalWords,
}

/// How [`percent_text`] rounds a percentage.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PercentStyle {
    /// `42%`. A share that is not zero is at least `<1%`.
    Whole,
    /// `42.0%`.
    Tenths,
    /// With a decimal below ten, unless it is zero: `0.4%`, `5%`, `42%`.
    Short,
}

/// Each unit's milliseconds, symbol and name, in descending order.
const UNITS: [(u128, &str, &str); 5] = [
    (86_400_000, "d", "day"),
    (3_600_000, "h", "hour"),
    (60_000, "m", "minute"),
    (1_000, "s", "second"),
    (1, "ms", "millisecond"),
];
const SECOND: usize = 3;
const MILLISECOND: usize = 4;

/// Formats a duration.
#[must_use]
pub fn duration_text(duration: Duration, style: DurationStyle) -> String {
    let (ms, seconds) = (duration.as_millis(), duration.as_secs_f64());
    let unit = if style == DurationStyle::ExactWords {
        UNITS.iter().position(|it| ms.is_multiple_of(it.0))
    } else {
        largest_unit(ms)
    };
    let (unit_ms, symbol, name) = UNITS[unit.unwrap_or(SECOND)];
    let n_units = ms as f64 / unit_ms as f64;
    match style {
        DurationStyle::Short => format!("{}{symbol}", short(n_units)),
        DurationStyle::TwoUnits => two_units(ms),
        DurationStyle::Latency if seconds < 0.01 => format!("{:.1}ms", seconds * 1e3),
        DurationStyle::Latency if seconds < 1.0 => format!("{:.0}ms", seconds * 1e3),
        DurationStyle::Latency => format!("{seconds:.1}s"),
        DurationStyle::DecimalWords if matches!(symbol, "d" | "h") && n_units < 10.0 => {
            format!("{n_units:.1} {name}s")
        }
        DurationStyle::Words | DurationStyle::ExactWords | DurationStyle::DecimalWords => {
            match ms / unit_ms {
                1 => format!("1 {name}"),
                n => format!("{n} {name}s"),
            }
        }
    }
}

fn largest_unit(ms: u128) -> Option<usize> {
    UNITS.iter().position(|it| ms >= it.0)
}

fn two_units(ms: u128) -> String {
    let round = |ms: u128, unit_ms: u128| (ms + unit_ms / 2) / unit_ms * unit_ms;
    let ms = if ms < 500 { ms } else { round(ms, 1_000) };
    let unit = largest_unit(ms).unwrap_or(SECOND);
    let (unit_ms, symbol, _) = UNITS[unit];
    let (next_ms, next_symbol, _) = UNITS[MILLISECOND.min(unit + 1)];
    let ms = round(ms, next_ms);
    match ms % unit_ms / next_ms {
        0 => format!("{}{symbol}", ms / unit_ms),
        rest => format!("{}{symbol} {rest}{next_symbol}", ms / unit_ms),
    }
}

/// Formats a percentage, where 100 is the whole.
#[must_use]
pub fn percent_text(percent: f64, style: PercentStyle) -> String {
    match style {
        PercentStyle::Whole if percent > 0.0 && percent < 0.5 => "<1%".to_owned(),
        PercentStyle::Whole => format!("{}%", percent.round()),
        PercentStyle::Tenths => format!("{percent:.1}%"),
        PercentStyle::Short => format!("{}%", short(percent)),
    }
}

/// Formats `part` as a percentage of `whole`. The text is empty if `whole` is zero.
#[must_use]
pub fn share_text(part: u64, whole: u64, style: PercentStyle) -> String {
    match whole {
        0 => String::new(),
        _ => percent_text(part as f64 * 100.0 / whole as f64, style),
    }
}

/// Rounds to one decimal below ten, and to a whole number from ten on.
fn short(number: f64) -> f64 {
    let scale = if number < 10.0 { 10.0 } else { 1.0 };
    (number * scale).round() / scale
}

/// Whether the character overrides the direction of the text after it, which can disguise the text.
#[must_use]
pub const fn is_bidi_control(letter: char) -> bool {
    matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// Escapes the characters with which a text could control a terminal or reorder its lines. Line
/// breaks and tabs stay. The escapes are those of JSON, so a JSON text keeps its meaning.
#[must_use]
pub fn terminal_text(text: &str) -> String {
    // Without an early exit, the compiler vectorizes this loop.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~' | b'\n');
    if text.bytes().fold(true, |all, byte| all & is_plain(byte)) {
        return text.to_owned();
    }
    let mut escaped = String::with_capacity(text.len());
    for (idx, letter) in text.char_indices() {
        let is_unsafe = match letter {
            '\n' | '\t' => false,
            '\r' => !text[idx..].starts_with("\r\n"),
            _ => letter.is_control() || is_bidi_control(letter),
        };
        if is_unsafe {
            escaped.push_str(&format!("\\u{:04x}", u32::from(letter)));
        } else {
            escaped.push(letter);
        }
    }
    escaped
}

/// As [`terminal_text`], for a text that must stay on one line, such as a name or a table's cell.
/// With a line break, it could imitate the next line of the output.
#[must_use]
pub fn terminal_line(text: &str) -> String {
    terminal_text(&text.replace('\n', "\\n"))
        .replace('\u{2028}', "\\u2028")
        .replace('\u{2029}', "\\u2029")
}

#[cfg(test)]
mod tests;
