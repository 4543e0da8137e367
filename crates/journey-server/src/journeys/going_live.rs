//! Checks the send log of a journey that ends its parallel run. The live journey repeats each
//! message that the old tool has sent after the log's last row.

use journey_model::{CheckReport, DocumentKind};
use journey_node::node::{Node, within};
use journey_node::router::scope::RequestScope;
use journey_proto::v1 as wire;
use journey_types::{JourneyId, TimeSpan, Timestamp};
use tonic::Status;

use crate::control::journey_status;
use crate::customers::parallel_run::log_end;
use crate::limits::SEND_LOG_SEARCH_MAX;

/// A log that ends at most this long before the pause gets only a warning. The clocks of the two
/// tools differ, and some logs have whole minutes.
const CLOCK_DIFFERENCE_MAX: TimeSpan = TimeSpan::from_secs(60);

/// The reason why a send log may be incomplete.
struct Gap {
    cause: String,
    needs_confirmation: bool,
}

/// One risk for each journey that goes live with a send log that does not cover its pause.
pub(crate) async fn risks(node: &Node, report: &CheckReport) -> Vec<wire::PublishRisk> {
    let mut risks = Vec::new();
    for journey in &report.going_live {
        let gap = within(Some(SEND_LOG_SEARCH_MAX), Box::pin(find_gap(node, journey))).await;
        let gap = gap.and_then(Result::ok).unwrap_or_else(|| {
            Some(Gap {
                cause: "its send log could not be checked in time".to_owned(),
                needs_confirmation: true,
            })
        });
        risks.extend(gap.map(|gap| wire::PublishRisk {
            description: format!(
                "journey `{journey}` goes live, but {}, so it can repeat messages of the old tool; \
                 load the final log in the console, or with `journeyctl migrate send-log FILE`",
                gap.cause
            ),
            journeys: vec![journey.to_string()],
            journey_count: 1,
            stops_messages: false,
            repeats_messages: gap.needs_confirmation,
        }));
    }
    risks
}

async fn find_gap(node: &Node, journey: &JourneyId) -> Result<Option<Gap>, Status> {
    let scope = RequestScope::default();
    let status = node.read(&scope, || journey_status(node, &scope, journey));
    let status = status.await?;
    if status.instances == 0 && !status.queues_events {
        return Ok(None);
    }
    let catalog = node.catalog();
    let control = catalog.controls.get(journey);
    let paused_at = control.and_then(|control| Some(control.paused.as_ref()?.at));
    let workspace = catalog.owners.of(DocumentKind::Journey, journey.as_str());
    let request = wire::CompareParallelRunRequest {
        workspace: workspace.map(ToString::to_string).unwrap_or_default(),
        journey: journey.to_string(),
        ..Default::default()
    };
    let now = node.now();
    let last_row_at = log_end(node, request, paused_at.unwrap_or(now)).await?;
    Ok(gap_of(last_row_at, paused_at, now))
}

fn gap_of(
    last_row_at: Option<Timestamp>,
    paused_at: Option<Timestamp>,
    now: Timestamp,
) -> Option<Gap> {
    let cause = match (last_row_at, paused_at) {
        (None, _) => "its send log has no rows".to_owned(),
        // Most logs have whole seconds.
        (Some(last), Some(paused)) if last.plus(TimeSpan::from_secs(1)) > paused => return None,
        (Some(last), Some(paused)) => {
            format!("its send log ends at {last}, before the pause at {paused}")
        }
        (Some(last), None) => format!("it is not paused and its send log ends at {last}"),
    };
    let recent_since = paused_at.unwrap_or(now).minus(CLOCK_DIFFERENCE_MAX);
    Some(Gap {
        cause,
        needs_confirmation: last_row_at < Some(recent_since),
    })
}

#[cfg(test)]
mod tests {
    use super::{Timestamp, gap_of};

    #[test]
    fn a_log_must_reach_the_pause() {
        let at = |seconds: i64| Timestamp::from_unix_ms(seconds * 1000);
        let paused_at = Some(Timestamp::from_unix_ms(1_000_500));
        for (last_row_at, paused_at, needs_confirmation) in [
            (Some(1_100), paused_at, None),
            (Some(1_000), paused_at, None),
            (Some(990), paused_at, Some(false)),
            (Some(900), paused_at, Some(true)),
            (None, paused_at, Some(true)),
            (Some(1_990), None, Some(false)),
            (Some(1_100), None, Some(true)),
        ] {
            let gap = gap_of(last_row_at.map(at), paused_at, at(2_000));
            let found = gap.map(|gap| gap.needs_confirmation);
            assert_eq!(found, needs_confirmation, "{last_row_at:?} {paused_at:?}");
        }
    }
}
