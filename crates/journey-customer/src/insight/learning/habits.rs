//! Decaying totals of the messages that a customer received and responded to.

use journey_types::{TimeSpan, Timestamp};

use super::Learning;

const HALF_LIFE: TimeSpan = TimeSpan::from_days(60);

/// Comparing tones takes dozens of messages. With [`HALF_LIFE`], a weekly message would be
/// forgotten before that.
const TONE_HALF_LIFE: TimeSpan = TimeSpan::from_days(365);

/// The start of the names of tone habits.
const TONE_PREFIX: &str = "tone:";

/// A single response may be a coincidence.
const HABIT_FROM: f64 = 1.25;

/// Decaying totals for one channel, hour, weekday, topic or tone.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Habit {
    /// The time to which the totals have decayed.
    pub at: Timestamp,
    /// The number of messages. Only channels and tones count them.
    pub sent: f64,
    /// A click counts as 1, and an open as 0.5.
    pub responses: f64,
}

impl Habit {
    /// The name of the habit for a tone.
    pub(crate) fn name_of_tone(tone: &str) -> String {
        format!("{TONE_PREFIX}{tone}")
    }

    /// Adds two totals of the habit `name`, decayed to the later of their times.
    pub(super) fn plus(self, other: Self, name: &str) -> Self {
        let half_life = if name.starts_with(TONE_PREFIX) {
            TONE_HALF_LIFE
        } else {
            HALF_LIFE
        };
        let at = self.at.max(other.at);
        let [own, others] =
            [self, other].map(|it| (-(at.since(it.at).ms() as f64) / half_life.ms() as f64).exp2());
        Self {
            at,
            sent: self.sent * own + other.sent * others,
            responses: self.responses * own + other.responses * others,
        }
    }

    /// Responses per message. An untried option ranks between one that works and one that is
    /// ignored.
    pub(crate) fn response_rate(self) -> f64 {
        (self.responses + 0.5) / (self.sent + 2.0)
    }
}

impl Learning {
    pub(crate) fn habit(&self, name: &str, at: Timestamp) -> Habit {
        let nothing = Habit {
            at,
            ..Habit::default()
        };
        let stored = self.habits.get(name).copied();
        stored.unwrap_or_default().plus(nothing, name)
    }

    pub(super) fn add_habit(&mut self, name: String, more: Habit) {
        let own = self.habits.get(&name).copied().unwrap_or_default();
        let sum = own.plus(more, &name);
        self.habits.insert(name, sum);
    }

    /// The [`Habit::response_rate`] of a channel.
    pub(crate) fn response_rate(&self, channel: &str, now: Timestamp) -> f64 {
        let habit = self.habit(&format!("channel:{channel}"), now);
        habit.response_rate()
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
