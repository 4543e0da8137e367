//! The results of a broadcast: the totals of its report, and why messages were skipped, late or lost.

use journey_proto::v1 as wire;

use crate::client::Client;
use crate::error::ClientError;

/// The longest period for which reports can be retained.
pub const WHOLE_RANGE: &str = "3653d";

/// The totals of a broadcast. Each message counts at most once per metric.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Results {
    /// Messages that the provider accepted.
    pub sent: u64,
    /// Messages whose delivery the provider reported.
    pub delivered: u64,
    /// Messages that were opened.
    pub opened: u64,
    /// Messages in which a link was clicked.
    pub clicked: u64,
    /// Messages that bounced.
    pub bounced: u64,
    /// Messages through whose link the customer opted out.
    pub unsubscribed: u64,
    /// Messages that the recipient reported as spam.
    pub complained: u64,
    /// Messages that consent, a missing or suppressed address or a policy prevented.
    pub skipped: u64,
    /// Messages that could not be rendered or sent.
    pub failed: u64,
    /// Customers who reached the goal.
    pub conversions: u64,
    /// The sum of the goal values, in millionths of the currency unit.
    pub revenue_millionths: i64,
    /// The part of the conversions whose customers had not been sent the message.
    pub conversions_before_message: u64,
    /// The part of the revenue that came from those conversions.
    pub revenue_before_message_millionths: i64,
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
            ..Default::default()
        };
        let report = client.get_report(request).await?;
        let total = |metric: &str| -> i64 {
            let series = report.series.iter().filter(|it| it.metric == metric);
            series.flat_map(|it| &it.values).sum()
        };
        let count = |metric: &str| u64::try_from(total(metric)).unwrap_or(0);
        Ok(Self {
            sent: count("sent"),
            delivered: count("delivered"),
            opened: count("opened"),
            clicked: count("clicked"),
            bounced: count("bounced"),
            unsubscribed: count("unsubscribed"),
            skipped: count("suppressed"),
            failed: count("failed"),
            conversions: count("goals"),
            revenue_millionths: total("revenue"),
            complained: count("complained"),
            conversions_before_message: count("goals_before_message"),
            revenue_before_message_millionths: total("revenue_before_message"),
        })
    }

    /// Warns if a resend to the customers who did not open would include customers who did.
    #[must_use]
    pub const fn resend_warning(&self) -> Option<&'static str> {
        match self.opened {
            0 => Some(
                "the original has no recorded opens: open tracking was off, or nobody has opened \
                 it yet, so every recipient without a recorded click gets it again",
            ),
            _ => None,
        }
    }

    /// The revenue in currency units.
    #[must_use]
    pub fn revenue(&self) -> f64 {
        self.revenue_millionths as f64 / 1e6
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
