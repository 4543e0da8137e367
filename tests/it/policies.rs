//! Policies on a node: consent, addresses and caps, over a crash too.

use journey_client::wire::outcome::Result as Outcome;
use journey_client::{WorkerMessage, wire};
use journey_types::Value;

use crate::world::{World, accept, counts, event, event_with};

const OFFERS: &str = r"
policy: house
purposes: { marketing: { default: denied, channels: [email] } }
channels: { email: { address: customer.traits.work_email } }
caps: { offers: { max: 1, per: 24h, purposes: [marketing] } }
---
journey: offer
entry: [{ event: cart_left }]
reentry: { concurrent: 5 }
policy: { purpose: marketing }
steps:
  say: { message: { content: offer, channels: [email] }, next: end }
---
content: offer
variants: [{ channel: email, subject: Still there, body: Your cart waits }]
";

async fn take_one(world: &World) -> anyhow::Result<wire::Effect> {
    let mut session = world.client.work(wire::Subscribe::default()).await?;
    let effect = loop {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            break effect;
        }
    };
    let outcome = wire::Outcome {
        effect_id: effect.effect_id.clone(),
        attempt: effect.attempt,
        result: Outcome::Sent.into(),
        ..Default::default()
    };
    session.settle(vec![outcome]).await?;
    while !matches!(session.next().await?, WorkerMessage::Results(_)) {}
    Ok(*effect)
}

#[tokio::test]
async fn who_agrees_hears_as_much_as_the_house_allows() -> anyhow::Result<()> {
    let mut world = World::with_journeys(OFFERS).await?;
    let work_email = [("work_email", Value::text("ann@office.example"))];
    accept(
        &world.client,
        event_with("ann", "1", "identify", &work_email),
    )
    .await?;
    accept(&world.client, event("ann", "2", "cart_left")).await?;
    assert_eq!(
        counts(&world.client, "offer").await?.refused["no_consent"],
        1
    );

    let asked = ["customer", "consent", "ann"];
    let said = world.ctl.run(&asked)?;
    assert!(
        said.stdout
            .contains("no to marketing on email, policy default"),
        "{said:?}"
    );
    let granted = world
        .ctl
        .run(&[&asked[..], &["--grant", "marketing"]].concat())?;
    assert!(
        granted
            .stdout
            .contains("yes to marketing on email, customer's choice, "),
        "{granted:?}"
    );
    accept(&world.client, event("ann", "3", "cart_left")).await?;
    let effect = take_one(&world).await?;
    assert_eq!(
        (&*effect.address, &*effect.purpose),
        ("ann@office.example", "marketing")
    );

    // The cap remembers over a crash, and the message waits for it.
    world.crash().await?;
    accept(&world.client, event("ann", "4", "cart_left")).await?;
    let shown = world.ctl.run(&["customer", "show", "ann"])?;
    assert!(
        shown.stdout.contains("the send time of its message at"),
        "{shown:?}"
    );
    let told = world
        .ctl
        .run(&["customer", "timeline", "ann", "--kind", "deferred"])?;
    assert!(told.stdout.contains("cap_reached: offers"), "{told:?}");

    // Who takes it back is left alone from then on.
    let refused = world
        .ctl
        .run(&[&asked[..], &["--deny", "marketing"]].concat())?;
    assert!(
        refused
            .stdout
            .contains("no to marketing on email, customer's choice, "),
        "{refused:?}"
    );
    accept(&world.client, event("ann", "5", "cart_left")).await?;
    assert_eq!(
        counts(&world.client, "offer").await?.refused["no_consent"],
        2
    );
    world.expect_no_warnings();
    Ok(())
}
