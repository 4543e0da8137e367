//! Errors that quote a customer's data reach only the roles that may read customers.

use journey_client::Client;
use journey_proto::v1::Role;
use journey_types::Value;
use tests::wait_until;

use super::ClosedNode;
use crate::world::{accept, counts, event, event_with, publish};

const DOCUMENTS: &str = "
content: bill
variants: [ { channel: email, body: '{{ customer.traits.name | number }}' } ]
---
journey: billing
policy: { purpose: service }
entry: [ { event: ordered } ]
steps: { tell: { message: { content: bill, channels: [email] } } }
";
/// Each customer's id and name.
const CUSTOMERS: [(&str, &str); 2] = [("user-1", "Lovelace"), ("user-2", "Hopper")];

/// The responses of all calls that report why the step failed.
async fn reports(client: &Client) -> anyhow::Result<[String; 3]> {
    let counts = counts(client, "billing").await?;
    let skip_reasons = client.list_obstacles(Default::default()).await?;
    let atlas = client.get_atlas(Default::default()).await?;
    Ok([
        format!("{counts:?}"),
        format!("{skip_reasons:?}"),
        format!("{atlas:?}"),
    ])
}

#[tokio::test]
async fn only_care_sees_a_trait_value_in_a_render_error() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    publish(&closed.admin, DOCUMENTS).await?;
    for (id, name) in CUSTOMERS {
        let email = Value::text(format!("{id}@example.org"));
        let traits = [("name", Value::text(name)), ("email", email)];
        accept(&closed.admin, event_with(id, "1", "identify", &traits)).await?;
        accept(&closed.admin, event(id, "2", "ordered")).await?;
    }
    let (author, _) = closed.caller(&[Role::Author], &[]).await?;
    let (care, _) = closed.caller(&[Role::Care], &[]).await?;
    let has_name = |text: &str| CUSTOMERS.iter().any(|(_, name)| text.contains(name));

    let both_failed = async || {
        let counts = counts(&author, "billing").await.ok()?;
        let mut skip_reasons = counts.obstacles.into_iter();
        skip_reasons.find(|it| it.code == "step_failed" && it.count == 2)
    };
    let failure = wait_until("one skip reason for both errors", both_failed).await?;
    let cause = (failure.name.as_str(), failure.detail.as_str());
    assert_eq!(cause, ("tell", "render_failed"));
    for report in reports(&author).await? {
        assert!(report.contains("could not be rendered"), "{report}");
        assert!(!has_name(&report) && !report.contains("user-"), "{report}");
    }
    for report in reports(&care).await? {
        assert!(has_name(&report), "{report}");
    }
    Ok(())
}
