//! A duration as two controls: a number and a unit.

use journey_types::TimeSpan;
use maud::{Html, html};

use crate::shell::fault::Fault;
use crate::shell::visit::Sent;

/// The units that are always offered. Others appear only for a value that uses them.
const UNITS: [(&str, &str); 5] = [
    ("s", "seconds"),
    ("m", "minutes"),
    ("h", "hours"),
    ("d", "days"),
    ("w", "weeks"),
];

/// Controls for a duration such as `2d`, which may be empty. They are named `label` and
/// `label unit` for screen readers.
pub(crate) fn duration_input(name: &str, label: &str, value: &str) -> Html {
    let value = value.trim();
    let number = value.trim_end_matches(|it: char| it.is_ascii_alphabetic());
    let unit = match &value[number.len()..] {
        "" => "d",
        unit => unit,
    };
    html! { fieldset.field.duration {
        legend { (label) }
        input name=(name) value=(number.trim_end()) inputmode="decimal" aria-label=(label);
        select name={ (name) ".unit" } aria-label={ (label) " unit" } {
            @for (id, text) in UNITS { option value=(id) selected[id == unit] { (text) } }
            @if UNITS.iter().all(|(id, _)| *id != unit) { option value=(unit) selected { (unit) } }
        }
    } }
}

/// The duration in the controls of [`duration_input`], or `None` if the number is empty.
pub(crate) fn duration_of(sent: &Sent, name: &str) -> Result<Option<String>, Fault> {
    join(sent.field(name), sent.field(&format!("{name}.unit")))
}

fn join(number: &str, unit: &str) -> Result<Option<String>, Fault> {
    let number = number.trim();
    if number.is_empty() {
        return Ok(None);
    }
    // A decimal comma is accepted, but `1,000` is ambiguous.
    let decimal = match number.split_once(',') {
        Some((whole, fraction)) if fraction.len() != 3 => format!("{whole}.{fraction}"),
        _ => number.to_owned(),
    };
    let text = format!("{decimal}{unit}");
    let is_number = decimal.ends_with(|it: char| it.is_ascii_digit());
    match TimeSpan::parse(&text) {
        Ok(_) if is_number => Ok(Some(text)),
        _ => Err(Fault::bad_request(format!(
            "“{number}” is not a valid duration. Enter a number such as 2 or 1.5, up to 10 years."
        ))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_and_a_unit_make_a_duration() {
        let read = |number, unit| join(number, unit).map_err(|_| "rejected");
        assert_eq!(read(" 2 ", "d"), Ok(Some("2d".to_owned())));
        assert_eq!(read("1,5", "h"), Ok(Some("1.5h".to_owned())));
        assert_eq!(read("", "h"), Ok(None));
        for number in ["1,000", "two", "5m", "1e99"] {
            assert_eq!(read(number, "s"), Err("rejected"), "{number}");
        }
    }
}
