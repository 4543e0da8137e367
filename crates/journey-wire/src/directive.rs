//! Directives, and the counts of what they do.

use journey_proto::v1 as wire;
use journey_proto::v1::directive::{Launch, Pause, Publish, Stop, Verb as WireVerb};
use journey_types::limits::{DELAY_MAX, PRIORITY_MAX};
use journey_types::{DefinitionVersion, DirectiveText, StepId, TimeSpan, Verb};

use crate::instant::{timestamp_from_wire, timestamp_to_wire};

/// The number of instances of a journey that an operation starts.
#[must_use]
pub fn n_entered(effect: &wire::OperationEffect, journey: &str) -> u64 {
    let changes = effect.changes.iter();
    let entered = changes.filter(|it| it.journey == journey && it.change == "entered");
    entered.map(|it| it.instances).sum()
}

/// A directive in wire form.
#[must_use]
pub fn directive_to_wire(directive: DirectiveText) -> wire::Directive {
    let ms = |span: TimeSpan| span.ms().unsigned_abs();
    let verb = match directive.verb {
        Verb::Launch { over, is_by_list } => WireVerb::Launch(Launch {
            over_ms: ms(over),
            by_list: is_by_list,
        }),
        Verb::WaitLonger(by) => WireVerb::WaitLongerMs(by.ms()),
        Verb::WaitUntil(at) => WireVerb::WaitUntil(timestamp_to_wire(at)),
        Verb::WaitAtMost(span) => WireVerb::WaitAtMostMs(ms(span)),
        Verb::WaitShorter(percent) => WireVerb::WaitShorterPercent(percent),
        Verb::SkipTo(step) => WireVerb::SkipTo(step.to_string()),
        Verb::Prioritize(priority) => WireVerb::Prioritize(priority.into()),
        Verb::Pause {
            timers_run,
            queue_events,
        } => WireVerb::Pause(Pause {
            timers_run,
            queue_events,
        }),
        Verb::Resume => WireVerb::Resume(true),
        Verb::Stop { ends_running } => WireVerb::Stop(Stop {
            end_running: ends_running,
        }),
        Verb::Migrate(version) => WireVerb::Migrate(version.get()),
        Verb::Promote => WireVerb::Promote(true),
        Verb::Publish {
            version,
            replaces,
            is_canary,
        } => WireVerb::Publish(Publish {
            version: version.get(),
            replaces: replaces.get(),
            canary: is_canary,
        }),
        Verb::Revert(number) => WireVerb::Revert(number),
    };
    wire::Directive {
        journey: directive.journey,
        r#where: directive.condition.unwrap_or_default(),
        step: directive.step.unwrap_or_default(),
        verb: Some(verb),
    }
}

/// Reads a directive.
///
/// # Errors
/// The field that says no verb, and what is wrong with it.
pub fn directive_from_wire(
    directive: wire::Directive,
) -> Result<DirectiveText, (&'static str, String)> {
    let span = |field, ms: i128| {
        let ms = i64::try_from(ms)
            .ok()
            .filter(|_| ms.abs() <= DELAY_MAX.ms().into());
        ms.map(TimeSpan::from_ms)
            .ok_or_else(|| (field, "is more than 10 years".to_owned()))
    };
    let verb = match directive.verb {
        Some(WireVerb::Launch(it)) => Verb::Launch {
            over: span("over_ms", it.over_ms.into())?,
            is_by_list: it.by_list,
        },
        Some(WireVerb::WaitLongerMs(ms)) => Verb::WaitLonger(span("wait_longer_ms", ms.into())?),
        Some(WireVerb::WaitUntil(at)) => Verb::WaitUntil(timestamp_from_wire(&at)),
        Some(WireVerb::WaitAtMostMs(ms)) => Verb::WaitAtMost(span("wait_at_most_ms", ms.into())?),
        Some(WireVerb::WaitShorterPercent(percent @ 1..=100)) => Verb::WaitShorter(percent),
        Some(WireVerb::WaitShorterPercent(percent)) => {
            return Err((
                "wait_shorter_percent",
                format!("is {percent}, 1 to 100 are allowed"),
            ));
        }
        Some(WireVerb::SkipTo(step)) => {
            Verb::SkipTo(StepId::new(step).map_err(|error| ("skip_to", error.to_string()))?)
        }
        Some(WireVerb::Prioritize(to)) => {
            let priority = u8::try_from(to).ok().filter(|it| *it <= PRIORITY_MAX);
            let wrong = || {
                (
                    "prioritize",
                    format!("is {to}, at most {PRIORITY_MAX} is allowed"),
                )
            };
            Verb::Prioritize(priority.ok_or_else(wrong)?)
        }
        Some(WireVerb::Pause(Pause {
            timers_run,
            queue_events,
        })) => Verb::Pause {
            timers_run,
            queue_events,
        },
        Some(WireVerb::Resume(true)) => Verb::Resume,
        Some(WireVerb::Stop(it)) => Verb::Stop {
            ends_running: it.end_running,
        },
        Some(WireVerb::Migrate(version)) => Verb::Migrate(DefinitionVersion::new(version)),
        Some(WireVerb::Promote(true)) => Verb::Promote,
        Some(WireVerb::Publish(it)) => Verb::Publish {
            version: DefinitionVersion::new(it.version),
            replaces: DefinitionVersion::new(it.replaces),
            is_canary: it.canary,
        },
        Some(WireVerb::Revert(number)) => Verb::Revert(number),
        Some(WireVerb::Resume(false) | WireVerb::Promote(false)) | None => {
            return Err(("verb", "is missing: specify an action".to_owned()));
        }
    };
    let given = |text: String| (!text.is_empty()).then_some(text);
    Ok(DirectiveText {
        journey: directive.journey,
        verb,
        step: given(directive.step),
        condition: given(directive.r#where),
    })
}

/// Adds the next page of a preview, or what another node has counted.
pub fn add_effect(sum: &mut wire::OperationEffect, more: wire::OperationEffect) {
    const fn key(it: &wire::ChangedInstances) -> [&String; 3] {
        [&it.journey, &it.step, &it.change]
    }
    sum.customers += more.customers;
    sum.people += more.people;
    sum.next_page_token = more.next_page_token;
    sum.risks = more.risks;
    sum.warnings = more.warnings;
    for line in more.changes {
        match sum.changes.binary_search_by_key(&key(&line), key) {
            Ok(at) => sum.changes[at].instances += line.instances,
            Err(at) => sum.changes.insert(at, line),
        }
    }
}
