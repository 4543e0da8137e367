//! Reads the `inbox` setting of a channel.

use std::ops::RangeInclusive;

use journey_types::TimeSpan;

use super::InboxRule;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The messages are part of the customer's state, which is not an archive.
const KEEP_FOR: RangeInclusive<TimeSpan> = TimeSpan::from_secs(1)..=TimeSpan::from_days(365);

/// Invalid fields are reported, which makes the caller discard the whole policy.
pub(in crate::document::policy) fn read(
    reader: &mut Reader<'_, '_>,
    node: &Node,
) -> Option<InboxRule> {
    let mut fields = Fields::of(node, "`inbox`", reader.problems)?;
    let keep_for = fields.take("keep_for");
    fields.finish(reader.problems);
    let Some(node) = keep_for else {
        return Some(InboxRule::DEFAULT);
    };
    let keep_for = reader.duration(node)?;
    if !KEEP_FOR.contains(&keep_for) {
        let (min, max) = (KEEP_FOR.start(), KEEP_FOR.end());
        let message = format!("`keep_for` is {keep_for}, but must be from {min} to {max}");
        reader.problems.error_only(node.span.clone(), message);
    }
    Some(InboxRule { keep_for })
}
