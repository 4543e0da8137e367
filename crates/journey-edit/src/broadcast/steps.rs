//! The steps of a broadcast: the message, and the batches that spread it over time.
//!
//! Only a launch can be paced, and its pace is not part of any document. Batches also work for a
//! schedule, and they are saved with the draft.

use journey_content::CopyProblem;
use journey_types::TimeSpan;

use crate::value::Value;

/// The batches of a spread broadcast. Ten divides every whole number of seconds exactly.
pub const N_BATCHES: i64 = 10;

const SEND: &str = "send";

pub(super) fn build(
    content: &str,
    channels: &[String],
    spread: TimeSpan,
    excluded: &[CopyProblem],
) -> Value {
    let mut steps = Value::map([]);
    let interval_ms = spread.ms() / N_BATCHES;
    if interval_ms > 0 {
        let arm = |next: &str| Value::map([("weight", 10_i64.into()), ("next", next.into())]);
        let mut arms = Value::map([("batch_1", arm(SEND))]);
        for number in 2..=N_BATCHES {
            let wait = format!("wait_{number}");
            arms.set(&format!("batch_{number}"), arm(&wait));
            let delay = TimeSpan::from_ms(interval_ms * (number - 1)).to_string();
            let step = Value::map([("delay", delay.into()), ("next", SEND.into())]);
            steps.set(&wait, step);
        }
        let assign = Value::map([("experiment", Value::map([("arms", arms)]))]);
        steps.set_before("spread", assign, &["wait_2"]);
    }
    let channels: Vec<Value> = channels.iter().map(|it| it.as_str().into()).collect();
    // An instance stays until its message is sent, so that a stop withdraws the queued messages.
    let mut message = Value::map([
        ("content", content.into()),
        ("channels", channels.into()),
        ("await", "sent".into()),
    ]);
    if !excluded.is_empty() {
        let codes: Vec<Value> = excluded.iter().map(|it| it.code().into()).collect();
        message.set("skip_if", codes.into());
    }
    steps.set(SEND, Value::map([("message", message)]));
    steps
}

pub(super) fn channels(steps: &Value) -> Vec<String> {
    listed(steps, "channels").collect()
}

pub(super) fn excluded(steps: &Value) -> Vec<CopyProblem> {
    listed(steps, "skip_if")
        .filter_map(|it| CopyProblem::of_code(&it))
        .collect()
}

fn listed(steps: &Value, key: &str) -> impl Iterator<Item = String> {
    let message = steps.get(SEND).and_then(|step| step.get("message"));
    let list = message.and_then(|message| message.get(key));
    list.into_iter()
        .flat_map(Value::items)
        .map(Value::scalar_text)
}

pub(super) fn spread(steps: &Value) -> TimeSpan {
    let delay = steps.get("wait_2").and_then(|step| step.get("delay"));
    let interval = delay.and_then(|delay| TimeSpan::parse(delay.as_text()?).ok());
    TimeSpan::from_ms(interval.map_or(0, |it| it.ms().saturating_mul(N_BATCHES)))
}
