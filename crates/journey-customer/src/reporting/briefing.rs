//! The briefing for an agent: recent events, the customer's emotion and earlier contact attempts.

use journey_model::EMOTIONS;
use journey_types::Value;

use crate::kernel::Turn;
use crate::kernel::limits::BRIEFING_LINES_MAX;

impl Turn<'_> {
    /// The briefing for a task's input; `None` if no document uses care. It omits event properties,
    /// because the author chooses which data a worker gets.
    pub(crate) fn briefing(&self) -> Option<Value> {
        let care = self.uses_care().then_some(&self.state.care)?;
        let (mut happened, mut tried) = (Vec::new(), Vec::new());
        for it in self.state.timeline_items(&[]) {
            match it.kind {
                "event" if it.field("event") == journey_model::TEXT_SCORED => {}
                "event" if !journey_model::STRUGGLE_EVENTS.contains(&it.field("event")) => {
                    happened.push(format!("{} {}", it.stamp, it.field("event")))
                }
                "sent" => tried.push(format!(
                    "{} message {} on {}",
                    it.stamp,
                    it.field("content"),
                    it.field("channel")
                )),
                "work" if !it.field("work").is_empty() => tried.push(format!(
                    "{} {} for {}",
                    it.stamp,
                    it.field("work"),
                    it.field("destination")
                )),
                _ => {}
            }
        }
        let latest = |lines: Vec<String>| {
            Value::List(
                lines[lines.len().saturating_sub(BRIEFING_LINES_MAX)..]
                    .iter()
                    .map(Value::text)
                    .collect(),
            )
        };
        let emotion = care.emotion(self.stamp);
        let levels = EMOTIONS
            .into_iter()
            .zip(emotion.levels())
            .map(|(name, level)| (name.to_owned(), Value::number(level.get())));
        let briefing = [
            ("happened", latest(happened)),
            (
                "struggle",
                Value::Text(care.struggles.words(None, self.stamp)),
            ),
            ("feels", Value::Text(care.emotion_text(self.stamp))),
            ("emotion", Value::Map(levels.collect())),
            ("tried", latest(tried)),
        ];
        Some(Value::Map(
            briefing
                .map(|(name, value)| (name.to_owned(), value))
                .into(),
        ))
    }
}
