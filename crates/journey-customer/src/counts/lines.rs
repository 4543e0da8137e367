//! Skip reasons as report lines, in the order that nodes and simulations use.

use std::cmp::Reverse;

use super::JourneyCounts;
use super::skip_reasons::SkipCount;
use crate::skip_reason::JourneyPlace;

/// The code for the reasons that are not counted individually.
pub const OTHER_SKIP_REASONS: &str = "others";

/// A skip reason at a place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SkipReasonLine<'c> {
    /// The place in the journey.
    pub place: &'c JourneyPlace,
    /// The machine-readable code.
    pub code: &'static str,
    /// The human-readable description.
    pub text: String,
    /// The recorded cause; see [`crate::SkipReason::detail`].
    pub detail: &'c str,
    /// The number of occurrences.
    pub n: u64,
    /// The latest time and customer; `None` for [`OTHER_SKIP_REASONS`].
    pub met: Option<&'c SkipCount>,
}

/// The sort key of a line: by place, then most frequent first.
#[must_use]
pub fn skip_reason_order<'t>(
    kind: &'t str,
    name: &'t str,
    n: u64,
    text: &'t str,
) -> impl Ord + use<'t> {
    (kind, name, Reverse(n), text)
}

impl JourneyCounts {
    /// The skip reasons, in order.
    #[must_use]
    pub fn skip_reason_lines(&self) -> Vec<SkipReasonLine<'_>> {
        let mut lines = Vec::new();
        for (place, skip_reasons) in &self.skip_reasons {
            let kept = skip_reasons.kept.iter();
            lines.extend(kept.map(|(skip_reason, met)| SkipReasonLine {
                place,
                code: skip_reason.code(),
                text: skip_reason.to_string(),
                detail: skip_reason.detail().unwrap_or_default(),
                n: met.n,
                met: Some(met),
            }));
            if skip_reasons.n_others > 0 {
                lines.push(SkipReasonLine {
                    place,
                    code: OTHER_SKIP_REASONS,
                    text: "other reasons".to_owned(),
                    detail: "",
                    n: skip_reasons.n_others,
                    met: None,
                });
            }
        }
        fn order<'l>(line: &'l SkipReasonLine<'_>) -> impl Ord + use<'l> {
            skip_reason_order(line.place.kind(), line.place.name(), line.n, &line.text)
        }
        lines.sort_by(|one, other| order(one).cmp(&order(other)));
        lines
    }
}
