//! Reads the `message_log` section of a policy.

use std::ops::RangeInclusive;

use journey_types::TimeSpan;

use super::MessageLogPolicy;
use crate::document::policy::names::read_email_scope;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// Most questions about a message come within a month.
const KEEP_FOR_DEFAULT: TimeSpan = TimeSpan::from_days(30);
/// The text is part of the customer's state, which is not an archive.
const KEEP_FOR: RangeInclusive<TimeSpan> = TimeSpan::from_hours(1)..=TimeSpan::from_days(365);

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(in crate::document::policy) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<MessageLogPolicy> {
    let mut fields = Fields::of(node, "`message_log`", reader.problems)?;
    let keep_for = fields.take("keep_for");
    let scope = read_email_scope(reader, &mut fields);
    fields.finish(reader.problems);
    let keep_for = keep_for.and_then(|node| read_keep_for(reader, node));
    Some(MessageLogPolicy {
        scope,
        keep_for: keep_for.unwrap_or(KEEP_FOR_DEFAULT),
    })
}

fn read_keep_for(reader: &mut Reader<'_, '_>, node: &Node) -> Option<TimeSpan> {
    let span = reader.duration(node)?;
    if !KEEP_FOR.contains(&span) {
        let (min, max) = (KEEP_FOR.start(), KEEP_FOR.end());
        let message = format!("`keep_for` is {span}, but must be from {min} to {max}");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(span)
}
