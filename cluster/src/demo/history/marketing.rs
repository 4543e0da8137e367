//! The broadcasts and the draft of the history.

use journey_client::{Client, wire};
use journey_edit::broadcast::{self, Broadcast, Goal, Schedule};
use journey_types::{TimeSpan, Timestamp};

use crate::demo::samples::NEWSLETTERS;

/// The name under which broadcasts and operations appear.
pub(super) const AUTHOR: &str = "Marketing team";
const DRAFT: &str = include_str!("draft.yaml");
/// The broadcast is still scheduled when the user returns to the demo a few days later.
const SCHEDULED_IN: TimeSpan = TimeSpan::from_days(4);

/// A broadcast to the customers who have bought something.
#[derive(Debug, Clone, Copy)]
pub(super) struct Newsletter {
    /// The id of the content in `newsletters.yaml`.
    name: &'static str,
    title: &'static str,
}

/// The sent broadcasts, each with its time before the end of the history.
pub(super) const SENT: [(TimeSpan, Newsletter); 3] = [
    (
        TimeSpan::from_days(16),
        issue("new_arrivals", "New arrivals"),
    ),
    (
        TimeSpan::from_days(9),
        issue("care_guide", "Jacket care guide"),
    ),
    (
        TimeSpan::from_days(2),
        issue("members_sale", "Members' sale"),
    ),
];
const SCHEDULED: Newsletter = issue("weekend_picks", "Weekend picks");

const fn issue(name: &'static str, title: &'static str) -> Newsletter {
    Newsletter { name, title }
}

impl Newsletter {
    /// Publishes the broadcast, and launches it unless it has a schedule.
    pub(super) async fn send(
        self,
        client: &Client,
        schedule: Option<Schedule>,
    ) -> anyhow::Result<()> {
        let id = broadcast::id_of(self.name)?;
        let mut broadcast = Broadcast::new(&id, self.title, "default");
        broadcast.audience.segments.push("buyers".to_owned());
        broadcast.schedule = schedule;
        broadcast.goal = Some(Goal {
            event: "purchase".to_owned(),
            within: "3d".to_owned(),
            revenue: "value".to_owned(),
        });
        let message = journey_edit::document(NEWSLETTERS, "content", self.name)?;
        let files = vec![wire::SourceFile {
            name: format!("{}.yaml", self.name),
            text: broadcast.documents(&message.value)?,
        }];
        (client.publish_journeys(wire::PublishJourneysRequest { files })).await?;
        if broadcast.schedule.is_none() {
            let audience = broadcast.audience.expression();
            journey_client::broadcast::launch(client, &id, &audience, AUTHOR).await?;
        }
        Ok(())
    }
}

/// Publishes the policy that names the shop's orders. It is no sample, because `dev` publishes the
/// samples beside a user's own events.
pub(super) async fn define_orders(client: &Client) -> anyhow::Result<()> {
    let files = vec![wire::SourceFile {
        name: "revenue.yaml".to_owned(),
        text: include_str!("revenue.yaml").to_owned(),
    }];
    client
        .publish_journeys(wire::PublishJourneysRequest { files })
        .await?;
    Ok(())
}

/// Schedules a broadcast for 10:00 in each customer's time zone, and saves a draft.
pub(super) async fn plan_ahead(client: &Client, now: Timestamp) -> anyhow::Result<()> {
    let time = now.plus(SCHEDULED_IN).to_string();
    let day = time.split('T').next().unwrap_or_default();
    let schedule = Schedule::parse(&format!("{day} 10:00"), "UTC", true)?;
    SCHEDULED.send(client, Some(schedule)).await?;
    let draft = wire::CreateDraftRequest {
        text: DRAFT.to_owned(),
        ..Default::default()
    };
    client.create_draft(draft).await?;
    Ok(())
}
