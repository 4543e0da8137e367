//! Warns when customer journeys and employee journeys apply to the same people.

use super::outlook::{Located, MergedView, Warning};
use crate::plan::Plan;

/// Returns one warning for each checked journey that shares a workspace with the other kind. A
/// journey without a `workspace` applies to every workspace.
pub(super) fn warnings(outlook: &MergedView<'_>) -> Vec<Warning> {
    let (for_employees, for_customers): (Vec<&Located<'_, Plan>>, Vec<_>) = outlook
        .journeys
        .values()
        .partition(|it| it.document.is_for_employees);
    let mut warnings = Vec::new();
    for journey in outlook.journeys.values() {
        let Some(location) = &journey.location else {
            continue;
        };
        let (others, kind) = if journey.document.is_for_employees {
            (&for_customers, "customer")
        } else {
            (&for_employees, "employee")
        };
        let overlapping = others.iter().find(|other| {
            let both = journey.workspace.zip(other.workspace);
            both.is_none_or(|(own, theirs)| own == theirs)
        });
        warnings.extend(overlapping.map(|other| Warning {
            location: location.clone(),
            message: format!(
                "this journey applies to the same people as the {kind} journey `{}`",
                other.document.journey
            ),
            advice: "give customer journeys and employee journeys different `workspace` values; a journey without one applies to everybody".to_owned(),
        }));
    }
    warnings
}
