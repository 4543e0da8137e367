//! Learns a customer's habits from messages and the responses to them.

mod tones;

use std::collections::BTreeMap;

use journey_model::local_hour_and_weekday;
use journey_types::{Channel, CustomerEvent, Value};

use crate::engagement::{CLICKED, OPENED};
use crate::intent::Intent;
use crate::learning::Habit;
use crate::learning::fact::LearningFact;
use crate::limits::{HABITS_MAX, SIGHTING_SIZE_BYTES_MAX};
use crate::turn::Turn;

/// An open is weaker evidence of interest than a click.
const OPEN_WEIGHT: f64 = 0.5;
const CLICK_WEIGHT: f64 = 1.0;

impl Turn<'_> {
    fn keeps_habits(&self) -> bool {
        self.context.catalog.policies.learning.uses_habits && self.must_be_finalized().is_ok()
    }

    pub(in crate::turn) fn note_granted(&mut self, intent: &Intent<'_>, channel: &Channel) {
        if let Some(question) = intent.question() {
            self.record(LearningFact::Asked(question.to_owned()));
        }
        if self.keeps_habits() {
            self.add_habit(
                format!("channel:{channel}"),
                Habit {
                    at: self.stamp,
                    sent: 1.0,
                    responses: 0.0,
                },
            );
        }
    }

    pub(super) fn note_response(&mut self, event: &CustomerEvent) {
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
            if let Some(value) = value.filter(|it| it.len() <= SIGHTING_SIZE_BYTES_MAX) {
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

    fn add_habit(&mut self, name: String, more: Habit) {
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
