//! Reads the form of an action into a proposal.

use journey_types::limits::PRIORITY_MAX;
use journey_types::{StepId, TimeSpan, Timestamp, Verb};

use super::form::action_of;
use super::{Action, Proposal};
use crate::shell::app::App;
use crate::shell::fault::Fault;
use crate::shell::live::Done;
use crate::shell::visit::Sent;
use crate::widgets::condition;
use crate::widgets::duration::duration_of;

/// Redirects to the confirmation, and changes nothing.
pub(super) fn review(_: App, sent: Sent) -> std::future::Ready<Result<Done, Fault>> {
    std::future::ready(proposal(&sent).map(|it| Done::quiet(it.url())))
}

fn proposal(sent: &Sent) -> Result<Proposal, Fault> {
    let action = action_of(&sent.visit)?;
    let mut proposal = Proposal::new(sent.visit.param("id"), verb(action, sent)?);
    if action == Action::Launch {
        return with_audience(proposal, sent);
    }
    sent.field("step").clone_into(&mut proposal.step);
    sent.field("segment").clone_into(&mut proposal.segment);
    proposal.condition = condition::read(sent, "where")?;
    proposal.skips_pending = action == Action::Resume && is_checked(sent, "skip_pending");
    let only_stops_entries = action == Action::Stop && proposal.is_urgent();
    Err(Fault::bad_request(
        if matches!(proposal.verb, Verb::SkipTo(_)) && proposal.step.is_empty() {
            "Choose the current step of the customers who should skip ahead."
        } else if only_stops_entries && !proposal.step.is_empty() {
            "New entries are not at a step. Choose “Any step”, or end the journey for its customers."
        } else if proposal.skips_pending && proposal.has_filter() {
            "Pending entries can be skipped only when you resume the whole journey. Remove the filters."
        } else {
            return Ok(proposal);
        },
    ))
}

/// An empty choice must never turn into a launch to everybody.
fn with_audience(mut proposal: Proposal, sent: &Sent) -> Result<Proposal, Fault> {
    match sent.field("audience") {
        "everybody" => return Ok(proposal),
        "segment" => sent.field("segment").clone_into(&mut proposal.segment),
        _ => proposal.condition = condition::read(sent, "where")?,
    }
    if proposal.has_filter() {
        Ok(proposal)
    } else {
        Err(Fault::bad_request(
            "The launch has no audience. Choose a segment, add a condition or select “Everybody”.",
        ))
    }
}

fn verb(action: Action, sent: &Sent) -> Result<Verb, Fault> {
    Ok(match (action, sent.field("how")) {
        (Action::Pause, _) => Verb::Pause {
            timers_run: is_checked(sent, "timers_run"),
            queue_events: is_checked(sent, "queue_events"),
        },
        (Action::Stop, _) => Verb::Stop {
            ends_running: is_checked(sent, "ends_running"),
        },
        (Action::Launch, _) if sent.field("pace") == "spread" => Verb::Launch {
            over: duration(sent, "over", "Spread over")?,
            is_by_list: false,
        },
        (Action::Launch | Action::Resume | Action::Migrate | Action::Promote, _) => {
            action.default_verb()
        }
        (Action::Accelerate, "percent") => percent(sent.field("percent"))?,
        (Action::Accelerate, "at_most") => {
            Verb::WaitAtMost(duration(sent, "at_most", "Longest wait")?)
        }
        (Action::Accelerate, "skip") => {
            let step = StepId::new(sent.field("target"));
            Verb::SkipTo(step.map_err(|_| Fault::bad_request("Choose the target step."))?)
        }
        (Action::Accelerate, "priority") => priority(sent.field("priority"))?,
        (Action::Reschedule, "later") => Verb::WaitLonger(duration(sent, "later", "Later by")?),
        (Action::Reschedule, "earlier") => {
            let by = duration(sent, "earlier", "Earlier by")?;
            Verb::WaitLonger(TimeSpan::from_ms(-by.ms()))
        }
        (Action::Reschedule, "date") => {
            Verb::WaitUntil(parse_local_time(sent.field("date"), sent.field("zone"))?)
        }
        (Action::Accelerate | Action::Reschedule, _) => {
            return Err(Fault::bad_request("Choose how the waits should change."));
        }
    })
}

fn is_checked(sent: &Sent, name: &str) -> bool {
    !sent.field(name).is_empty()
}

fn duration(sent: &Sent, name: &str, label: &str) -> Result<TimeSpan, Fault> {
    let span = duration_of(sent, name)?.and_then(|it| TimeSpan::parse(&it).ok());
    span.ok_or_else(|| Fault::bad_request(format!("Enter a duration under “{label}”.")))
}

pub(super) fn percent(text: &str) -> Result<Verb, Fault> {
    let verb = Verb::parse_percent(&format!("{}%", text.trim().trim_end_matches('%')));
    verb.map_err(|_| Fault::bad_request("The percentage must be a whole number from 1 to 100."))
}

fn priority(text: &str) -> Result<Verb, Fault> {
    let priority = text.trim().parse().ok().filter(|it| *it <= PRIORITY_MAX);
    let text = format!("The priority must be a whole number from 0 to {PRIORITY_MAX}.");
    (priority.map(Verb::Prioritize)).ok_or_else(|| Fault::bad_request(text))
}

/// A local time in a named zone. A time that daylight saving skips or repeats is resolved as in calendar apps.
pub(crate) fn parse_local_time(local: &str, zone: &str) -> Result<Timestamp, Fault> {
    let local: jiff::civil::DateTime =
        (local.parse()).map_err(|_| Fault::bad_request("Enter a date and a time."))?;
    let zoned = local.in_tz(zone.trim()).map_err(|_| {
        Fault::bad_request(format!(
            "“{zone}” is not a time zone. Choose a name such as Europe/Berlin."
        ))
    })?;
    Ok(Timestamp::from_unix_ms(zoned.timestamp().as_millisecond()))
}
