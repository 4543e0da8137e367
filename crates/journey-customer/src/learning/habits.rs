//! Where, when and to what a customer responds. What was sent and found no response was ignored.

use journey_types::{TimeSpan, Timestamp};

use super::Learning;

const HALF_LIFE: TimeSpan = TimeSpan::from_days(60);

/// One response is chance.
const HABIT_FROM: f64 = 1.25;

/// Fading sums for one channel, hour, weekday or topic.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Habit {
    /// As of when.
    pub at: Timestamp,
    /// Messages; only channels count them.
    pub sent: f64,
    /// A click is 1, an opening a half.
    pub responses: f64,
}

impl Habit {
    /// Both as of the later one's instant.
    pub(crate) fn plus(self, other: Self) -> Self {
        let at = self.at.max(other.at);
        let [own, others] =
            [self, other].map(|it| (-(at.since(it.at).ms() as f64) / HALF_LIFE.ms() as f64).exp2());
        Self {
            at,
            sent: self.sent * own + other.sent * others,
            responses: self.responses * own + other.responses * others,
        }
    }
}

impl Learning {
    pub(crate) fn habit(&self, name: &str, at: Timestamp) -> Habit {
        self.habits
            .get(name)
            .copied()
            .unwrap_or_default()
            .plus(Habit {
                at,
                ..Habit::default()
            })
    }

    pub(super) fn add_habit(&mut self, name: String, more: Habit) {
        let own = self.habits.entry(name).or_default();
        *own = own.plus(more);
    }

    /// Responses by message. An untried channel lies between one that works and one that is ignored.
    pub(crate) fn response_rate(&self, channel: &str, now: Timestamp) -> f64 {
        let habit = self.habit(&format!("channel:{channel}"), now);
        (habit.responses + 0.5) / (habit.sent + 2.0)
    }

    /// The channel, hour, weekday or topic with most responses, once that is a habit.
    #[must_use]
    pub fn favourite(&self, kind: &str, now: Timestamp) -> Option<&str> {
        let of_kind = self.habits.keys().filter_map(|name| {
            Some((
                name.strip_prefix(kind)?.strip_prefix(':')?,
                self.habit(name, now).responses,
            ))
        });
        of_kind
            .filter(|(_, it)| *it >= HABIT_FROM)
            .max_by(|one, other| one.1.total_cmp(&other.1))
            .map(|(value, _)| value)
    }
}
