//! One person behind many identifiers, on real nodes.

mod candidates;
mod erasure;
mod privacy_page;

use journey_client::{Client, WorkerMessage, wire};
use tests::{ClusterProcess, Ctl, http_get, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{counts, event, programs, publish};

const SHOP: &str = "
identity: house
identifiers: [ { trait: email, normalise: email }, { trait: name, normalise: name } ]
verified: [app]
---
policy: house
purposes: { marketing: { default: denied } }
---
segment: regular
when: history.count('seen') >= 3
---
journey: cart
public_title: Your cart
entry: [ { event: cart } ]
steps:
  wait: { public_title: Shopping, wait_until: [ { event: left, next: remind }, { after: 9d, next: remind } ] }
  remind: { public_title: Cart reminder, message: { content: reminder, channels: [push], await: sent }, next: end }
---
content: reminder
variants: [ { channel: push, body: \"Hello {{ customer.traits.name | default('there') }}\" } ]
";

/// An event of the verified source.
fn told(customer: &str, name: &str, properties: &str) -> wire::CustomerEvent {
    let id = rand::random::<u64>().to_string();
    wire::CustomerEvent {
        source: "app".to_owned(),
        properties_json: properties.to_owned(),
        ..event(customer, &id, name)
    }
}

pub(crate) async fn tell(
    client: &Client,
    customer: &str,
    name: &str,
    properties: &str,
) -> anyhow::Result<wire::EventResult> {
    accept_in_time(client, told(customer, name, properties)).await
}

/// The person behind an identifier, once she has this id and has been seen so often.
async fn expect_person(
    client: &Client,
    identifier: &str,
    id: &str,
    n_seen: u64,
) -> anyhow::Result<wire::Customer> {
    wait_until(
        &format!("{identifier} to be {id}, seen {n_seen} times"),
        || async {
            let request = wire::GetCustomerRequest {
                customer_id: identifier.to_owned(),
                ..Default::default()
            };
            let customer = client.get_customer(request).await.ok()?.customer?;
            (customer.customer_id == id && customer.history.first()?.count == n_seen)
                .then_some(customer)
        },
    )
    .await
}

/// What a command says once it succeeds: these may be repeated, and leaders may be moving.
pub(crate) async fn said(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<String> {
    wait_until(&arguments.join(" "), || async {
        let output = ctl.run(arguments).ok()?;
        eprint!("{}", output.stderr);
        (output.code == 0).then_some(output.stdout)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn visitors_log_in_on_other_nodes_while_all_are_killed_and_each_gets_one_reminder()
-> anyhow::Result<()> {
    const VISITORS: u64 = 16;
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let (web, app) = (client_of(&cluster, 0).await?, client_of(&cluster, 1).await?);
    publish(&web, SHOP).await?;
    for n in 1..=VISITORS {
        let (visitor, person) = (format!("anonymous:{n}"), format!("p{n}"));
        for (id, name) in [(&visitor, "seen"), (&visitor, "cart"), (&person, "seen")] {
            tell(&web, id, name, "").await?;
        }
        if n % 2 == 0 {
            tell(&app, &person, "cart", "").await?;
        }
    }
    let logins = (1..=VISITORS).map(|n| {
        accept_in_time(
            &app,
            wire::CustomerEvent {
                anonymous_id: n.to_string(),
                ..told(&format!("p{n}"), "login", "")
            },
        )
    });
    futures::future::try_join_all(logins).await?;
    (0..3).try_for_each(|at| cluster.node(at).kill())?;
    cluster.restart(&[0, 1, 2])?;
    for n in 1..=VISITORS {
        let visitor = format!("anonymous:{n}");
        tell(&web, &visitor, "seen", "").await?;
        let person = expect_person(&app, &visitor, &format!("p{n}"), 3).await?;
        assert_eq!(
            (person.identifiers, person.segments, person.instances),
            (vec![visitor.clone()], vec!["regular".to_owned()], 1)
        );
        tell(&web, &visitor, "left", "").await?;
    }
    let cart = wait_until("all reminders", || async {
        counts(&web, "cart")
            .await
            .ok()
            .filter(|it| it.messages.get("reminder") == Some(&VISITORS))
    })
    .await?;
    assert_eq!(
        (cart.entered, cart.exited["merged"], cart.active),
        (VISITORS * 3 / 2, VISITORS / 2, VISITORS)
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn customers_are_merged_and_split_while_a_worker_has_a_message() -> anyhow::Result<()> {
    let world = crate::world::World::with_journeys(SHOP).await?;
    let (client, ctl) = (&world.client, &world.ctl);
    let first = told("ann", "seen", "");
    accept_in_time(client, first.clone()).await?;
    for name in ["cart", "left"].into_iter().chain(["other"; 40]) {
        tell(client, "ann", name, "").await?;
    }
    tell(client, "bob", "seen", "").await?;
    let mut session = client.work(wire::Subscribe::default()).await?;
    let WorkerMessage::Effect(effect) = session.next().await? else {
        anyhow::bail!("no effect")
    };

    assert_eq!(
        said(ctl, &["customer", "merge", "bob", "ann"]).await?,
        "bob (also ann) is merged\n"
    );
    let again = accept_in_time(
        client,
        wire::CustomerEvent {
            customer_id: "bob".to_owned(),
            ..first
        },
    )
    .await?;
    assert_eq!(
        again.status(),
        wire::event_result::Status::Duplicate,
        "ids come along from rows too"
    );
    assert!(
        said(ctl, &["customer", "show", "ann"])
            .await?
            .contains("also        ann")
    );
    assert_eq!(
        said(ctl, &["customer", "export"])
            .await?
            .matches("customerId")
            .count(),
        1
    );
    let (effect_id, attempt) = (effect.effect_id, effect.attempt);
    assert!(
        client
            .confirm(wire::ConfirmRequest {
                effect_id: effect_id.clone(),
                attempt
            })
            .await?
            .stands
    );
    session
        .settle(vec![wire::Outcome {
            effect_id,
            attempt,
            result: wire::outcome::Result::Sent.into(),
            ..Default::default()
        }])
        .await?;
    wait_until("the journey to end", || async {
        counts(client, "cart")
            .await
            .ok()
            .filter(|it| it.completed == 1)
    })
    .await?;

    tell(client, "ann", "seen", r#"{"of": "Anns"}"#).await?;
    tell(client, "ann", "other", "").await?;
    tell(client, "bob", "other", r#"{"of": "Bobs"}"#).await?;
    let link = said(ctl, &["customer", "link", "ann"]).await?;
    assert_eq!(http_get(world.node.http(), link.trim())?.code, 200);
    assert!(
        ctl.run(&["customer", "split", "bob"])?
            .stderr
            .contains("it is not merged into another identifier")
    );
    assert_eq!(
        said(ctl, &["customer", "split", "ann"]).await?,
        "ann is a separate customer again\n"
    );
    expect_person(client, "ann", "ann", 2).await?;
    expect_person(client, "bob", "bob", 1).await?;
    assert!(
        ctl.run(&["customer", "merge", "ann", "nobody"])?
            .stderr
            .contains("there is no customer `nobody`")
    );
    assert_eq!(
        http_get(world.node.http(), link.trim())?.code,
        404,
        "her link must not show him"
    );
    expect_backfilled_apart(client).await?;
    expect_apart(ctl).await
}

/// A new aggregate has her events from before the merge and from its time, and he has none of them.
async fn expect_backfilled_apart(client: &Client) -> anyhow::Result<()> {
    publish(client, "segment: other\nwhen: history.count('other') > 0").await?;
    for (id, n_other) in [("ann", 41), ("bob", 1)] {
        wait_until(&format!("{id} to have {n_other} other events"), || async {
            let request = wire::GetCustomerRequest {
                customer_id: id.to_owned(),
                ..Default::default()
            };
            let history = client.get_customer(request).await.ok()?.customer?.history;
            let mut of_other = history
                .iter()
                .filter(|it| format!("{it:?}").contains("other"));
            (of_other.next()?.count == n_other).then_some(())
        })
        .await?;
    }
    Ok(())
}

/// What came for ann while she was taken for bob is in her export alone, and is erased with her.
async fn expect_apart(ctl: &Ctl) -> anyhow::Result<()> {
    let whose = async |arguments: &[&str]| {
        let text = said(ctl, arguments).await?;
        anyhow::Ok((text.contains("Anns"), text.contains("Bobs")))
    };
    assert_eq!(whose(&["customer", "export", "ann"]).await?, (true, false));
    assert_eq!(whose(&["customer", "export", "bob"]).await?, (false, true));
    assert_eq!(whose(&["event", "export"]).await?, (true, true));
    assert_eq!(
        whose(&["event", "export", "--customer", "ann"]).await?,
        (true, false)
    );
    assert_eq!(
        whose(&["event", "export", "--customer", "bob"]).await?,
        (false, true)
    );
    said(ctl, &["customer", "erase", "ann", "--yes"]).await?;
    said(ctl, &["customer", "erasures", "--wait"]).await?;
    assert_eq!(whose(&["event", "export"]).await?, (false, true));
    assert_eq!(
        whose(&["customer", "timeline", "bob"]).await?,
        (false, true)
    );
    Ok(())
}
