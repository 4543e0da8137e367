//! Describes a row of a condition in words.

use super::Row;
use super::operators::{Group, Operand, Operator};
use super::subject::Subject;

const UNITS: [(&str, &str); 5] = [
    ("s", "second"),
    ("m", "minute"),
    ("h", "hour"),
    ("d", "day"),
    ("w", "week"),
];

pub(super) fn describe(row: &Row) -> String {
    let (name, value, period) = (&row.name, &row.value, period(&row.period));
    let Some(operator) = Operator::of(&row.operator) else {
        return name.clone();
    };
    let label = operator.label;
    let value = match operator.operand() {
        Some(Operand::Text) => format!(" “{value}”"),
        Some(Operand::Count) if value == "1" => " once".to_owned(),
        Some(Operand::Count) => format!(" {value} times"),
        Some(Operand::Number | Operand::Date) => format!(" {value}"),
        None if operator.group == Group::Time && operator.has_period() => format!(" {period}"),
        None => String::new(),
    };
    let window = match period.as_str() {
        "" => String::new(),
        period => format!(" in the last {period}"),
    };
    let not = if operator.id.starts_with("not_") {
        "not "
    } else {
        ""
    };
    match row.subject {
        Subject::Trait => format!("{name} {label}{value}"),
        Subject::EventProperty => format!("the event’s {name} {label}{value}"),
        Subject::EntryProperty => format!("the trigger’s {name} {label}{value}"),
        Subject::Event => format!("{name} {label}{value}{window}"),
        Subject::Total => {
            let property = &row.property;
            format!("the sum of {property} in {name} events{window} {label}{value}")
        }
        Subject::Message => format!("the message “{}” {label}{window}", message_name(name)),
        Subject::Segment => format!("{not}in segment {name}"),
        Subject::Journey => format!("{not}in journey {name}"),
        Subject::Consent => format!("consent to {name} {label}"),
        Subject::Lifecycle | Subject::EventChannel | Subject::EventSource => {
            format!("the {} {label}{value}", row.subject.label().to_lowercase())
        }
        Subject::Expression => name.clone(),
    }
}

/// `spring sale` for the message `broadcast/spring_sale`.
#[must_use]
pub fn message_name(id: &str) -> String {
    crate::broadcast::name_of(id).replace('_', " ")
}

/// `30 days` for `30d`.
fn period(text: &str) -> String {
    let number = text.trim_end_matches(char::is_alphabetic);
    let unit = UNITS.iter().find(|(it, _)| *it == &text[number.len()..]);
    let plural = if number == "1" { "" } else { "s" };
    unit.map_or_else(
        || text.to_owned(),
        |(_, it)| format!("{number} {it}{plural}"),
    )
}
