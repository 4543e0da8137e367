//! The results of a broadcast: the totals of its report, and why messages were skipped, late or lost.

use journey_proto::v1 as wire;
use journey_types::report::{Dimension, Metric};

use crate::client::Client;
use crate::error::ClientError;
use crate::overview::Totals;

/// The longest period for which reports can be retained.
pub const WHOLE_RANGE: &str = "3653d";

/// The totals of a broadcast since it was published. Each message counts at most once per metric.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Results {
    /// Messages that left.
    pub sent: u64,
    /// All totals.
    pub totals: Totals,
}

impl Results {
    /// Reads the report of a journey.
    ///
    /// # Errors
    /// If the call fails.
    pub async fn read(client: &Client, journey: &str) -> Result<Self, ClientError> {
        let request = wire::GetReportRequest {
            journey: journey.to_owned(),
            range: Some(wire::ReportRange {
                from: WHOLE_RANGE.to_owned(),
                ..Default::default()
            }),
            interval: "total".to_owned(),
            group_by: vec![Dimension::Goal.to_string()],
            ..Default::default()
        };
        let totals = Totals::of(&client.report(request).await?);
        let sent = totals.count(Metric::Sent);
        Ok(Self { sent, totals })
    }

    /// Warns if a resend to the customers who did not open would include customers who did.
    #[must_use]
    pub fn resend_warning(&self) -> Option<&'static str> {
        // Every click counts as an open too.
        (self.totals.count(Metric::Opened) <= self.totals.count(Metric::Clicked)).then_some(
            "the original has no recorded opens: open tracking was off, or nobody has opened it \
             yet, so every recipient without a recorded click gets it again",
        )
    }
}

/// The effect of a reason on a customer's message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReasonKind {
    /// The message was not meant to be sent.
    Skip,
    /// The message bounced, or could not be rendered or sent.
    Failure,
    /// The message was deferred, and may have been sent since.
    Delay,
    /// The message was not prevented, as with an invalid time zone.
    Notice,
}

impl ReasonKind {
    /// Every kind, in the order in which they are shown.
    pub const ALL: [Self; 4] = [Self::Skip, Self::Failure, Self::Delay, Self::Notice];

    /// The reasons of this kind.
    #[must_use]
    pub fn select(self, reasons: &[wire::ObstacleCount]) -> Vec<&wire::ObstacleCount> {
        let kind_of = |reason: &wire::ObstacleCount| match reason.code.as_str() {
            "message_lost" | "step_failed" | "parked" => Self::Failure,
            "message_deferred" => Self::Delay,
            "zone_unknown" | "history_saturated" | "goal_value_invalid" => Self::Notice,
            _ => Self::Skip,
        };
        Vec::from_iter(reasons.iter().filter(|reason| kind_of(reason) == self))
    }
}

/// The reasons why customers in the audience got no message, or got it late.
///
/// # Errors
/// If the call fails.
pub async fn reasons(
    client: &Client,
    journey: &str,
) -> Result<Vec<wire::ObstacleCount>, ClientError> {
    let request = wire::GetJourneyCountsRequest {
        id: journey.to_owned(),
        ..Default::default()
    };
    let counts = client.get_journey_counts(request).await?.counts;
    let mut reasons = counts.unwrap_or_default().obstacles;
    // A message that fails also fails the step that waits for it.
    let lost = reasons.iter().filter(|it| it.code == "message_lost");
    let lost: Vec<String> = lost.map(|it| it.detail.clone()).collect();
    reasons.retain(|reason| match reason.code.as_str() {
        "condition_false" => false,
        "step_failed" => !lost.contains(&reason.detail),
        _ => true,
    });
    Ok(reasons)
}

#[cfg(test)]
mod tests {
    use super::{ReasonKind, wire};

    #[test]
    fn a_bounce_and_a_deferral_are_no_skip_reasons() {
        let codes = [
            "message_refused",
            "message_lost",
            "message_deferred",
            "zone_unknown",
        ];
        let reasons = codes.map(|code| wire::ObstacleCount {
            code: code.to_owned(),
            ..Default::default()
        });
        for (kind, reason) in ReasonKind::ALL.into_iter().zip(&reasons) {
            assert_eq!(kind.select(&reasons), [reason], "{kind:?}");
        }
    }
}
