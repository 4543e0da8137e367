//! Reads the audience and the time from the flags that several commands share.

use journey_edit::broadcast::{Audience, Schedule};
use journey_model::IfPassed;

use crate::arguments::broadcast::{AudienceArguments, TimeArguments};

/// `None` without any flag for the audience.
pub(super) fn audience(arguments: &AudienceArguments) -> Option<Audience> {
    let audience = Audience {
        segments: arguments.segments.iter().map(ToString::to_string).collect(),
        condition: arguments.condition.clone().unwrap_or_default(),
    };
    (arguments.all || audience != Audience::default()).then_some(audience)
}

/// `None` without `--at`. An absent flag keeps its setting in `published`.
pub(super) fn schedule(
    arguments: &TimeArguments,
    published: Option<&Schedule>,
) -> anyhow::Result<Option<Schedule>> {
    let Some(at) = &arguments.at else {
        return Ok(None);
    };
    let zone = published.map_or("UTC", |published| &published.zone);
    let zone = arguments.time_zone.as_deref().unwrap_or(zone);
    let local = published.filter(|published| published.is_local);
    let mut schedule = Schedule::parse(at, zone, arguments.local || local.is_some())?;
    let choice = arguments.if_passed.as_deref().and_then(IfPassed::of_word);
    if let Some(choice) = choice.or(local.map(|local| local.if_passed)) {
        schedule.if_passed = choice;
    }
    Ok(Some(schedule))
}
