//! Learns a customer's habits from messages and the responses to them.

use std::collections::BTreeMap;

use journey_expression::local_hour_and_weekday;
use journey_model::Ask;
use journey_types::{CustomerEvent, Value, find_trait};

use super::Habit;
use super::fact::LearningFact;
use crate::kernel::limits::{HABITS_MAX, HIT_SIZE_BYTES_MAX};
use crate::kernel::{CLICKED, CustomerState, OPENED, Turn};

/// An open is weaker evidence of interest than a click.
pub(crate) const OPEN_WEIGHT: f64 = 0.5;
pub(crate) const CLICK_WEIGHT: f64 = 1.0;

impl Turn<'_> {
    pub(crate) fn keeps_habits(&self) -> bool {
        self.context.catalog.policies.learning.uses_habits
    }

    pub(super) fn record_response(&mut self, event: &CustomerEvent) {
        let responses = match event.name.as_str() {
            OPENED if self.keeps_habits() => OPEN_WEIGHT,
            CLICKED if self.keeps_habits() => CLICK_WEIGHT,
            _ => return,
        };
        let at = event.occurred_at.min(self.stamp);
        let said = |name: &str| {
            event
                .properties
                .get(name)
                .and_then(Value::as_text)
                .map(str::to_owned)
        };
        let (hour, weekday) = local_hour_and_weekday(at, self.zone(None))
            .map(|(hour, day)| (hour.to_string(), day.to_string()))
            .unzip();
        for (kind, value) in [
            ("channel", said("channel").or_else(|| event.channel.clone())),
            ("hour", hour),
            ("weekday", weekday),
            ("topic", said("topic")),
        ] {
            if let Some(value) = value.filter(|it| it.len() <= HIT_SIZE_BYTES_MAX) {
                self.add_habit(
                    format!("{kind}:{value}"),
                    Habit {
                        at,
                        sent: 0.0,
                        responses,
                    },
                );
            }
        }
    }

    pub(crate) fn add_habit(&mut self, name: String, more: Habit) {
        let before = self.state.learning.habit(&name, self.stamp);
        let habit = Some(before.plus(more, &name));
        self.record(LearningFact::HabitSet { name, habit });
        let habits = &self.state.learning.habits;
        if let Some((oldest, _)) = habits
            .iter()
            .min_by_key(|(_, it)| it.at)
            .filter(|_| habits.len() > HABITS_MAX)
        {
            self.record(LearningFact::HabitSet {
                name: oldest.clone(),
                habit: None,
            });
        }
    }

    /// The fields of `habits`. The trait `preferred_<field>` overrides a learned value.
    pub(crate) fn habits(&self) -> BTreeMap<String, Value> {
        let fields = ["channel", "topic", "hour", "weekday"].map(|kind| {
            let set = self
                .state
                .profile
                .traits
                .get(&format!("preferred_{kind}"))
                .and_then(journey_model::Normaliser::text_of);
            let text = set
                .as_deref()
                .or_else(|| self.state.learning.favourite(kind, self.stamp))
                .unwrap_or_default();
            // An hour may be written `19:00`.
            let number = || {
                text.split(':')
                    .next()
                    .and_then(|it| it.trim().parse().ok())
                    .unwrap_or(-1)
            };
            (
                kind.to_owned(),
                if matches!(kind, "hour" | "weekday") {
                    Value::Int(number())
                } else {
                    Value::text(text)
                },
            )
        });
        fields.into()
    }
}

impl CustomerState {
    /// The trait that an `ask` would ask for now.
    pub(crate) fn next_question<'a>(&self, ask: &'a Ask) -> Option<&'a str> {
        let is_missing = |name: &String| {
            find_trait(&self.profile.traits, name)
                .is_none_or(|it| *it == Value::Null || it.as_text() == Some(""))
        };
        ask.traits
            .iter()
            .find(|it| is_missing(it) && !self.learning.asked.contains_key(*it))
            .map(String::as_str)
    }
}
