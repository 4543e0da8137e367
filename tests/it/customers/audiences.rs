//! `AudienceService`: the count equals the real sends, and personal data depends on the role.

use std::collections::BTreeSet;
use std::time::Duration;

use journey_client::wire::{self, FieldType, Role};
use journey_client::{Client, ClientError, WorkerMessage};
use journey_types::Value;
use tests::{ClusterProcess, wait_until};

use crate::cluster_world::{accept_in_time, client_of, ctl_of};
use crate::security::ClosedNode;
use crate::world::{accept, counts, event, event_with, programs, publish};

const DOCUMENTS: &str = "
policy: house
purposes: { news: { default: granted } }
channels: { email: { address: customer.traits.email } }
---
journey: letter
policy: { purpose: news }
entry: [ { api: enroll } ]
steps: { send: { message: { content: hi, channels: [email] } } }
---
content: hi
variants: [ { channel: email, subject: Hi, body: Hi } ]
";
const PRO: &str = "customer.traits.plan == 'pro'";

fn identify(customer: &str, plan: &str, email: &str) -> wire::CustomerEvent {
    let traits = [("plan", plan), ("email", email)]
        .into_iter()
        .filter(|it| !it.1.is_empty());
    let traits: Vec<_> = traits.map(|(name, it)| (name, Value::text(it))).collect();
    event_with(
        customer,
        &format!("profile of {customer}"),
        "identify",
        &traits,
    )
}

async fn count(
    client: &Client,
    condition: &str,
) -> Result<wire::CountAudienceResponse, ClientError> {
    let request = wire::CountAudienceRequest {
        condition: condition.to_owned(),
        purpose: "news".to_owned(),
        sample_size: 3,
        ..Default::default()
    };
    client.estimate_audience(request, Duration::MAX).await
}

/// Returns the customers who can be reached.
async fn add_customers(
    cluster: &ClusterProcess,
    client: &Client,
) -> anyhow::Result<BTreeSet<String>> {
    let reachable: BTreeSet<String> = (0..12).map(|n| format!("c{n}")).collect();
    let events = reachable
        .iter()
        .map(|id| identify(id, "pro", &format!("{id}@example.org")));
    let others = [
        identify("anonymous:7", "pro", "c0@example.org"),
        identify("erased", "pro", "erased@example.org"),
        identify("blocked", "pro", "Blocked@Example.org"),
        identify("no_address", "pro", ""),
        identify("free", "free", "free@example.org"),
        identify("no_plan", "", "no_plan@example.org"),
        identify("gone", "pro", "home@example.org"),
        // The opt-out of `gone` applies to the address.
        identify("partner", "pro", "home@example.org"),
        event("gone", "2", "unsubscribed"),
        wire::CustomerEvent {
            workspace: "other".to_owned(),
            ..identify("olga", "pro", "olga@example.org")
        },
    ];
    for event in events.chain(others) {
        accept_in_time(client, event).await?;
    }
    let merge = wire::MergeRequest {
        workspace: String::new(),
        customer_id: "c0".to_owned(),
        other_id: "anonymous:7".to_owned(),
    };
    client.merge(merge).await?;
    let ctl = ctl_of(cluster);
    ctl.json(&["customer", "erase", "erased", "--yes"])?;
    ctl.json(&["suppression", "add", "blocked@example.org"])?;
    Ok(reachable)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_count_equals_what_a_launch_sends() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, DOCUMENTS).await?;
    let reachable = add_customers(&cluster, &client).await?;
    let is_settled = || async {
        let it = count(&client, PRO)
            .await
            .inspect_err(|it| println!("{it}"))
            .ok()?;
        let found = [it.scanned, it.matching, it.failed, it.unverified];
        let reach = [it.reachable, it.no_consent, it.no_address, it.suppressed];
        println!("{found:?} {reach:?}");
        (found == [18, 16, 1, 0] && reach == [12, 2, 1, 1] && it.sample.len() == 3).then_some(())
    };
    wait_until("the count", is_settled).await?;

    let buyers = "history.count('purchase') > 0";
    accept_in_time(&client, event("c1", "2", "purchase")).await?;
    let error = count(&client, buyers).await.unwrap_err().to_string();
    assert!(
        error.contains("FAILED_PRECONDITION") && error.contains("`purchase`"),
        "{error}"
    );
    publish(&client, &format!("segment: buyers\nwhen: {buyers}")).await?;
    let backfilled = wait_until("the backfill", || async {
        count(&client, buyers).await.ok()
    });
    assert_eq!(backfilled.await?.matching, 1);
    assert_eq!(
        count(&client, "'buyers' in customer.segments")
            .await?
            .matching,
        1
    );

    let audience = format!("{PRO} && customer.id != 'olga'");
    ctl_of(&cluster).json(&["journey", "launch", "letter", "--where", &audience, "--yes"])?;
    let has_ended = || async {
        let counts = counts(&client, "letter").await.ok()?;
        (counts.entered == 16).then_some(())
    };
    wait_until("the launch", has_ended).await?;
    let mut session = client.work(wire::Subscribe::default()).await?;
    let mut sent = BTreeSet::new();
    while sent.len() < reachable.len() {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            sent.insert(effect.customer_id);
        }
    }
    assert_eq!(sent, reachable);
    let all = client
        .list_customers(wire::ListCustomersRequest::default())
        .await?;
    assert_eq!(
        all.customers.iter().map(|it| it.open_effects).sum::<u32>(),
        12
    );

    cluster.node(2).kill()?;
    wait_until("the count after a failover", is_settled).await
}

#[tokio::test]
async fn authors_get_names_and_counts_but_no_personal_data() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    publish(
        &closed.admin,
        "schema: shop\nevents: { refund: { amount: double } }",
    )
    .await?;
    let traits = [
        ("zip", Value::text("01067")),
        ("born", Value::text("1990-03-04")),
        ("orders", Value::Int(3)),
    ];
    accept(&closed.admin, event_with("ann", "1", "identify", &traits)).await?;
    let order = [("sku", Value::text("blue-7")), ("gift", Value::Bool(true))];
    accept(&closed.admin, event_with("ann", "2", "ordered", &order)).await?;
    let elsewhere = wire::CustomerEvent {
        workspace: "other".to_owned(),
        ..event("olga", "1", "secret")
    };
    accept(&closed.admin, elsewhere).await?;

    for (role, may_see) in [(Role::Author, false), (Role::Care, true)] {
        let (client, _) = closed.caller(&[role], &[]).await?;
        let list = client
            .list_fields(wire::ListFieldsRequest::default())
            .await?;
        let typed = |fields: &[wire::Field]| -> Vec<(String, FieldType)> {
            fields
                .iter()
                .map(|it| (it.name.clone(), it.r#type()))
                .collect()
        };
        let named = |name: &str, kind| (name.to_owned(), kind);
        let traits = [
            ("born", FieldType::Time),
            ("orders", FieldType::Number),
            ("zip", FieldType::Text),
        ];
        assert_eq!(
            typed(&list.traits),
            traits.map(|(name, kind)| named(name, kind))
        );
        let names: Vec<&str> = list.events.iter().map(|it| it.name.as_str()).collect();
        assert_eq!(names, ["identify", "ordered", "refund"]);
        assert_eq!(
            typed(&list.events[1].properties),
            [
                named("gift", FieldType::Bool),
                named("sku", FieldType::Text)
            ]
        );
        assert_eq!(
            typed(&list.events[2].properties),
            [named("amount", FieldType::Number)]
        );

        let counted = count(&client, "").await?;
        let failed = count(&client, "int(customer.traits.born) > 0").await?;
        assert_eq!((counted.matching, failed.failed), (1, 1));
        let everything = format!("{list:?} {counted:?} {failed:?}");
        for value in ["01067", "blue-7", "\"ann\"", "1990"] {
            assert_eq!(
                everything.contains(value),
                may_see,
                "{value} in {everything}"
            );
        }
    }
    Ok(())
}
