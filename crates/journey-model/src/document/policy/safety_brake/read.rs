//! Reads the `safety_brake` section of a policy.

use std::ops::RangeInclusive;

use journey_types::TimeSpan;

use super::{SafetyBrake, WHOLE};
use crate::document::policy::names::read_email_scope;
use crate::document::share::share_of;
use crate::reader::{Fields, Form, Reader};
use crate::yaml::{Node, NodeValue};

/// The counts are kept by the hour, for a little more than a week.
const WINDOWS: RangeInclusive<TimeSpan> = TimeSpan::from_hours(1)..=TimeSpan::from_days(7);

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(in crate::document::policy) fn read_safety_brake(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<SafetyBrake> {
    let default = SafetyBrake::default();
    reader.problems.note_as(node, || [Form::Flag]);
    if let NodeValue::Bool(is_on) = node.value {
        if is_on {
            let advice = "write `safety_brake: {}` for the default thresholds";
            let message = "`safety_brake` must be a map of fields, or `false`";
            reader.problems.error(node.span.clone(), message, advice);
        }
        return None;
    }
    let mut fields = Fields::of(node, "`safety_brake`", reader.problems)?;
    let [bounce_rate, complaint_rate] = ["bounce_rate", "complaint_rate"]
        .map(|name| fields.take(name).and_then(|node| read_rate(reader, node)));
    let min_messages = fields.take("min_messages");
    let window = fields.take("window");
    let scope = read_email_scope(reader, &mut fields);
    fields.finish(reader.problems);
    let min_messages = min_messages.and_then(|node| reader.whole_number(node, 1, i32::MAX.into()));
    let window = window.and_then(|node| read_window(reader, node));
    Some(SafetyBrake {
        scope,
        bounce_rate: bounce_rate.unwrap_or(default.bounce_rate),
        complaint_rate: complaint_rate.unwrap_or(default.complaint_rate),
        min_messages: min_messages.map_or(default.min_messages, i64::unsigned_abs),
        window: window.unwrap_or(default.window),
        min_complaints: default.min_complaints,
        has_own_complaint_rate: complaint_rate.is_some(),
    })
}

pub(in crate::document::policy) fn read_rate(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<u16> {
    let text = reader.text(node, "a percentage such as the text `5%`")?;
    let rate = share_of(text).filter(|it| *it <= WHOLE);
    if rate.is_none() {
        let message = format!("`{text}` is not a valid rate");
        let advice = "write a percentage up to `100%` with at most two decimals, such as `0.3%`";
        reader.problems.error(node.span.clone(), message, advice);
    }
    rate
}

fn read_window(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TimeSpan> {
    let window = reader.duration(node)?;
    if !WINDOWS.contains(&window) {
        let (min, max) = (WINDOWS.start(), WINDOWS.end());
        let message = format!("`window` is {window}, but must be from {min} to {max}");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(window)
}
