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

fn purchase(customer: &str, id: &str, total: i64) -> wire::CustomerEvent {
    event_with(customer, id, "purchase", &[("total", Value::Int(total))])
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
        purchase("anonymous:7", "p1", 30),
        purchase("c0", "p2", 30),
        purchase("c1", "p1", 70),
        purchase("c2", "p1", 5),
        purchase("erased", "p1", 90),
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

async fn unpublished_history_is_counted_as_publishing_does(client: &Client) -> anyhow::Result<()> {
    let matching = async |condition: &str| {
        let request = wire::CountAudienceRequest {
            condition: condition.to_owned(),
            ..Default::default()
        };
        let counted = client.estimate_audience(request, Duration::MAX).await;
        counted.map(|it| it.matching).map_err(|it| it.to_string())
    };
    // One of the two purchases of `c0` was made before a merge.
    let cases = [
        ("history.count('purchase') >= 2", 1),
        ("history.sum('purchase', 'total') > 50", 2),
        (
            "history.count('purchase', '30d', 'event.properties.total < 10') > 0",
            1,
        ),
        ("history.absent('purchase')", 15),
    ];
    for (condition, expected) in cases {
        assert_eq!(matching(condition).await, Ok(expected), "{condition}");
    }
    let error = count(client, cases[0].0).await.unwrap_err().to_string();
    assert!(error.contains("send to that segment"), "{error}");
    let error = matching("history.count('segment_entered') > 0")
        .await
        .unwrap_err();
    assert!(error.contains("only after you publish"), "{error}");

    let segments = (0..)
        .zip(cases)
        .map(|(n, (when, _))| format!("segment: s{n}\nwhen: {when}\n"));
    publish(client, &segments.collect::<Vec<_>>().join("---\n")).await?;
    for (n, (condition, expected)) in (0..).zip(cases) {
        let members = format!("'s{n}' in customer.segments && {condition}");
        let is_published = || async { (matching(&members).await == Ok(expected)).then_some(()) };
        wait_until(&members, is_published).await?;
    }

    // The published aggregates have no window yet. The totals must not count the events again.
    let recent = "history.count('purchase', '1d') == 2 && history.count('purchase') == 2";
    assert_eq!(matching(recent).await, Ok(1));
    assert_eq!(matching("history.absent('purchase', '1d')").await, Ok(15));
    let segments = format!(
        "segment: recent
when: {recent}
---
segment: away
when: history.absent('purchase', '1d')
"
    );
    publish(client, &segments).await?;
    for (segment, expected) in [("recent", 1), ("away", 15)] {
        let members = format!("'{segment}' in customer.segments");
        let is_filled = || async { (matching(&members).await == Ok(expected)).then_some(()) };
        wait_until(&members, is_filled).await?;
    }
    Ok(())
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

    unpublished_history_is_counted_as_publishing_does(&client).await?;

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
