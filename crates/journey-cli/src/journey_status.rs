//! Fetches and describes whether a journey is paused or stopped.

use journey_client::wire;

use crate::asking::{LOOK_MAX, ask};
use crate::nodes::Nodes;
use crate::output::instant;

/// Fetches the status of a journey and the number of its customers.
pub(crate) async fn standing(journey: &str, nodes: &Nodes) -> anyhow::Result<wire::JourneyControl> {
    let asked = ask(nodes, LOOK_MAX, |client| {
        let id = journey.to_owned();
        async move {
            let request = wire::GetJourneyControlRequest {
                id,
                ..Default::default()
            };
            client.get_journey_control(request).await
        }
    });
    asked.await
}

/// What operators have said of a journey, if it holds anybody up.
pub(crate) fn held(
    paused: &Option<wire::Instruction>,
    stopped: &Option<wire::Instruction>,
) -> Option<String> {
    let paused = paused.as_ref().map(|it| format!("paused {}", since(it)));
    let stopped = stopped.as_ref();
    let stopped = stopped.map(|it| format!("closed to new entries {}", since(it)));
    let said: Vec<String> = [paused, stopped].into_iter().flatten().collect();
    (!said.is_empty()).then(|| said.join(", "))
}

/// `since … by …`, and the reason if there is one.
pub(crate) fn since(instruction: &wire::Instruction) -> String {
    let by = match instruction.by.as_str() {
        "" => String::new(),
        by => format!(" by {by}"),
    };
    let reason = match instruction.reason.as_str() {
        "" => String::new(),
        reason => format!(": {reason}"),
    };
    format!("since {}{by}{reason}", instant(instruction.at.as_ref()))
}
