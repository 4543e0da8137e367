//! Warns of a message series that runs exactly at the rate that a rolling frequency cap allows.
//!
//! A cap counts a message from its dispatch, while a delay or a schedule ignores the dispatch. At
//! the exact rate, any queueing time or a daylight saving change puts the next message over the cap.

use std::collections::BTreeSet;

use journey_expression::CalendarPeriod;
use journey_types::{CapId, Channel, TimeSpan, Timestamp};

use super::outlook::{MergedView, Warning};
use crate::document::policy::{Cap, CapScope, HoldAction};
use crate::document::step::{TransitionCause, transitions_of};
use crate::plan::{
    Again, Delay, MessageAwait, Plan, Step, StepIdx, StepKind, Target, WaitBranch, WaitTrigger,
};

/// Bounds the search for one journey and cap: branches with different delays multiply the paths.
const POSITIONS_MAX: usize = 20_000;
/// Runs of a schedule that are tried as the start of a window: a year of a monthly schedule.
const SCHEDULE_STARTS: usize = 12;
/// Schedules are sampled from 2027-01-01, because a check reads no clock.
const SCHEDULE_SAMPLE_START: Timestamp = Timestamp::from_unix_ms(1_798_761_600_000);

/// A journey under one cap.
struct Series<'d> {
    plan: &'d Plan,
    purpose: &'d str,
    cap: &'d Cap,
}

/// A point on a path that starts at a counted message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Position<'d> {
    step_idx: StepIdx,
    elapsed_ms: i64,
    /// Counted messages before this step, including the first.
    n_messages: u32,
    /// The channel of the first message.
    channel: &'d Channel,
}

pub(super) fn warnings(outlook: &MergedView<'_>) -> Vec<Warning> {
    let mut warnings = Vec::new();
    for journey in outlook.journeys.values() {
        let (plan, purpose) = (journey.document, outlook.purpose_of(journey));
        for (id, (cap, cap_location)) in outlook.caps_for(journey.workspace) {
            let Some(location) = journey.location.as_ref().or(cap_location) else {
                continue;
            };
            if cap.period.is_some() || (cap.opt_in && !plan.policy.caps.contains(id)) {
                continue;
            }
            let series = Series { plan, purpose, cap };
            warnings.extend(series.cause().map(|cause| Warning {
                location: location.clone(),
                message: series.message(id, &cause),
                advice: series.advice(),
            }));
        }
    }
    warnings
}

impl<'d> Series<'d> {
    fn cause(&self) -> Option<String> {
        if self.is_scheduled_at_edge() {
            return Some("its schedule matches".to_owned());
        }
        let step = self.step_at_edge()?;
        Some(format!("the delays before step `{}` match", step.id))
    }

    fn message(&self, id: &CapId, cause: &str) -> String {
        let outcome = match self.cap.action {
            HoldAction::Skip => "skipped",
            HoldAction::Defer(_) | HoldAction::Digest => "deferred",
        };
        format!(
            "journey `{}` runs at the edge of cap `{id}` ({} per {}): {cause} the cap's window, so a message is {outcome} whenever an earlier one was sent late",
            self.plan.journey, self.cap.max, self.cap.per
        )
    }

    fn advice(&self) -> String {
        let shorten = "make the cap's `per` shorter than the interval of the series";
        let mut periods = CalendarPeriod::ALL.into_iter();
        match periods.find(|it| it.nominal_length() == self.cap.per) {
            Some(period) => format!("write `per: {}` in the cap, or {shorten}", period.word()),
            None => shorten.to_owned(),
        }
    }

    /// The preferred channel of a message step, if the cap counts the message there.
    fn counted_channel(&self, step: &'d Step) -> Option<&'d Channel> {
        let StepKind::Message(message) = &step.kind else {
            return None;
        };
        let (coverage, channel) = (&self.cap.coverage, message.channels.first());
        channel.filter(|channel| coverage.covers(self.purpose, channel, &self.plan.journey))
    }

    fn is_scheduled_at_edge(&self) -> bool {
        let mut steps = self.plan.steps.iter();
        if self.plan.reentry.again == Again::Never
            || !steps.any(|step| self.counted_channel(step).is_some())
        {
            return false;
        }
        let max = self.cap.max as usize;
        let first = self.plan.next_run_after(SCHEDULE_SAMPLE_START);
        let runs = std::iter::successors(first, |run| self.plan.next_run_after(*run));
        let runs: Vec<Timestamp> = runs.take(max + SCHEDULE_STARTS).collect();
        let mut windows = runs.windows(max + 1);
        windows.any(|window| window[max].since(window[0]) == self.cap.per)
    }

    /// A message step that is due at the instant at which the cap has room for it again.
    fn step_at_edge(&self) -> Option<&'d Step> {
        let mut pending = self.first_messages();
        let mut seen = BTreeSet::new();
        while let Some(mut position) = pending.pop()
            && seen.len() < POSITIONS_MAX
        {
            if position.elapsed_ms > self.cap.per.ms() || !seen.insert(position) {
                continue;
            }
            let step = self.plan.step(position.step_idx);
            let shares_count = |it| self.cap.scope != CapScope::Channel || it == position.channel;
            if self.counted_channel(step).is_some_and(shares_count) {
                if position.n_messages == self.cap.max {
                    if position.elapsed_ms == self.cap.per.ms() {
                        return Some(step);
                    }
                    continue;
                }
                position.n_messages += 1;
            }
            for (target, elapsed_ms) in timed_exits(step, position.elapsed_ms) {
                if let Target::Step(step_idx) = target {
                    pending.push(Position {
                        step_idx,
                        elapsed_ms,
                        ..position
                    });
                }
            }
        }
        None
    }

    /// A step that awaits its dispatch starts no series: the next delay begins after the dispatch.
    fn first_messages(&self) -> Vec<Position<'d>> {
        let steps = (0..).zip(&self.plan.steps).filter(|(_, step)| {
            matches!(&step.kind, StepKind::Message(it) if it.awaits == MessageAwait::Granted)
        });
        let positions = steps.filter_map(|(idx, step)| {
            Some(Position {
                step_idx: StepIdx(idx),
                elapsed_ms: 0,
                n_messages: 0,
                channel: self.counted_channel(step)?,
            })
        });
        positions.collect()
    }
}

/// The ways out of a step that take a known time, each with the elapsed time after the step.
fn timed_exits(step: &Step, elapsed_ms: i64) -> Vec<(Target, i64)> {
    let after = |span: TimeSpan| elapsed_ms + span.ms();
    let mut ways = match &step.kind {
        StepKind::Delay(Delay::For { span, .. }) => vec![(step.next, after(*span))],
        StepKind::Delay(Delay::UntilLocal { days, .. }) => {
            let n_days = if days.bits.count_ones() == 1 { 7 } else { 1 };
            let period_ms = TimeSpan::from_days(n_days).ms();
            vec![(step.next, (elapsed_ms / period_ms + 1) * period_ms)]
        }
        StepKind::WaitUntil(branches) => {
            let timed = |branch: &WaitBranch| match branch.trigger {
                WaitTrigger::After { span, .. } => Some((branch.next, after(span))),
                _ => None,
            };
            branches.iter().filter_map(timed).collect()
        }
        StepKind::Delay(Delay::Until { .. }) | StepKind::Task(_) => Vec::new(),
        _ => {
            let ways = transitions_of(step).into_iter();
            let done = ways.filter(|(_, way)| *way == TransitionCause::Done);
            done.map(|(target, _)| (target, elapsed_ms)).collect()
        }
    };
    ways.extend(step.timeout.map(|it| (it.next, after(it.after))));
    ways
}
