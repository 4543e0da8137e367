//! The directives of an operation, as `journeyctl` and the console show them.

use journey_proto::v1 as wire;
use journey_types::{DirectiveText, Verb};
use journey_wire::directive_from_wire;

/// Shown in place of a directive from a later release.
pub const UNKNOWN_DIRECTIVE: &str = "a directive that this version does not support";

/// The directives in order. `None` stands for a directive that this release cannot read.
#[must_use]
pub fn directives_of(operation: &wire::Operation) -> Vec<Option<DirectiveText>> {
    let directives = operation.directives.iter().cloned();
    let mut directives: Vec<_> = directives.map(|it| directive_from_wire(it).ok()).collect();
    // A revert is stored once for each of its journeys.
    directives.dedup_by(|one, other| match (one, other) {
        (Some(one), Some(other)) => matches!(one.verb, Verb::Revert(_)) && one.verb == other.verb,
        _ => false,
    });
    directives
}
