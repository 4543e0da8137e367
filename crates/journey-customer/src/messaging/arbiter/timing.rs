//! Timing rules. A question is asked once, within its budget, and never during a struggle.
//! `placement: best` waits for the hour at which the customer usually responds.

use journey_expression::{DailyTime, WeekdaySet, local_hour_and_weekday, until_local};
use journey_model::HoldAction;
use journey_model::limits::DEFER_SPAN_DEFAULT;
use journey_types::{Channel, TimeSpan, Timestamp, Value};

use super::candidate::Candidate;
use super::{Hold, Reason, Verdict};
use crate::kernel::Turn;
use crate::messaging::intent::Intent;

impl Intent<'_> {
    /// The trait that the intent asks for; `None` for a fallback.
    pub(in crate::messaging) fn question(&self) -> Option<&str> {
        self.message.ask.as_ref().filter(|_| !self.is_fallback())?;
        self.scope.vars.get(self.step.id.as_str())?.as_text()
    }
}

pub(super) fn check_question(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    let intent = candidate.intent;
    let Some((ask, question)) = intent.and_then(|it| it.message.ask.as_ref().zip(it.question()))
    else {
        return Verdict::Allow;
    };
    let (state, struggles) = (turn.state(), &turn.state().care.struggles);
    if state.next_question(ask) != Some(question) {
        return Verdict::Refuse(Reason::NothingToAsk);
    }
    if state
        .learning
        .asked
        .values()
        .filter(|at| turn.stamp.since(**at) < ask.per)
        .count()
        >= ask.max
    {
        return Verdict::Refuse(Reason::AskedEnough);
    }
    let until = struggles
        .recheck_at
        .filter(|_| !struggles.episodes.is_empty());
    until.map_or(Verdict::Allow, |until| {
        hold(
            until.max(turn.stamp.plus(TimeSpan::from_ms(1))),
            Reason::Struggle(struggles.words(None, turn.stamp)),
        )
    })
}

/// Waits only for the first best hour, so that another hold at that hour does not add a day.
pub(super) fn check_send_time(
    turn: &Turn<'_>,
    candidate: &Candidate<'_>,
    _channels: &[Channel],
) -> Verdict {
    let step = candidate.waiting_step();
    let Some((_, since)) = step.filter(|(intent, _)| intent.message.is_placed_best) else {
        return Verdict::Allow;
    };
    let (zone, habits) = (turn.zone(None), turn.habits());
    let Some(Value::Int(hour @ 0..=23)) = habits.get("hour") else {
        return Verdict::Allow;
    };
    let came_in_it =
        local_hour_and_weekday(since, zone).is_some_and(|(then, _)| i64::from(then) == *hour);
    let until = DailyTime::parse(&format!("{hour:02}:00"))
        .map(|time| until_local(since, time, WeekdaySet::ALL, zone));
    until
        .filter(|it| *it > turn.stamp && !came_in_it)
        .map_or(Verdict::Allow, |until| hold(until, Reason::BetterHour))
}

fn hold(until: Timestamp, reason: Reason) -> Verdict {
    Verdict::Hold(Hold {
        until,
        action: HoldAction::Defer(DEFER_SPAN_DEFAULT),
        reason,
    })
}
