//! Parses and normalizes phone numbers.

/// Digits of a phone number: the shortest local ones, and the longest that E.164 allows.
const DIGITS: std::ops::RangeInclusive<usize> = 6..=15;

/// The digits of a number, after a `+` if it is written with its country. Stored identifiers are
/// made with this function, so its results must not change.
#[must_use]
pub fn normalize(text: &str) -> Option<String> {
    let text = text.trim().trim_start_matches('(');
    let abroad = text.strip_prefix('+').or_else(|| text.strip_prefix("00"));
    // In `+49 (0) 171 …`, the zero is dialed only within the country.
    let number = abroad.map_or_else(|| text.to_owned(), |rest| rest.replace("(0)", ""));
    let digits: String = number.chars().filter(char::is_ascii_digit).collect();
    let is_number = DIGITS.contains(&digits.len()) && !text.contains(char::is_alphabetic);
    is_number.then(|| format!("{}{digits}", abroad.map_or("", |_| "+")))
}

/// As [`normalize`], but also finds the `+` after the direction marks that contact apps add and
/// the apostrophe that spreadsheets add.
#[must_use]
pub fn read(text: &str) -> Option<String> {
    let is_decoration = |it: char| !it.is_alphanumeric() && !matches!(it, '+' | '＋');
    normalize(&text.trim_start_matches(is_decoration).replace('＋', "+"))
}

/// The E.164 form of a number, which can have a prefix such as `tel:`. Returns `None` unless the
/// number is written with `+` or `00`: a guessed country would send the message to a stranger.
#[must_use]
pub fn e164(text: &str) -> Option<String> {
    let is_scheme = |it: &str| ["tel", "sms", "whatsapp"].contains(&it.to_lowercase().trim());
    let prefixed = text.split_once(':').filter(|(scheme, _)| is_scheme(scheme));
    let number = read(prefixed.map_or(text, |(_, number)| number))?;
    (number.starts_with('+') && !number.starts_with("+0")).then_some(number)
}

#[cfg(test)]
mod tests {
    use super::e164;

    #[test]
    fn only_a_number_with_its_country_has_an_e164_form() {
        for text in [
            "+1 (415) 555-0123",
            "(+1) 415.555.0123",
            "001 415 555 0123",
            "tel:+1-415-555-0123",
            "'+14155550123",
            "＋1 415 555 0123",
            "\u{202a}+1\u{a0}415\u{2011}555\u{2011}0123\u{202c}",
        ] {
            assert_eq!(e164(text).as_deref(), Some("+14155550123"), "{text}");
        }
        // With a `+`, the first number would be a Swiss one.
        for text in [
            "4155550123",
            "0171 5550100",
            "+0171 5550100",
            "+1 415 555 0123 x7",
            "+a@b",
        ] {
            assert_eq!(e164(text), None, "{text}");
        }
    }
}
