//! Journeys that change while people are inside: planned, migrated, tried on some, taken back.

use std::ops::Range;

use journey_client::wire;
use tests::wait_until;

use super::{ends_at, said};
use crate::world::{World, counts, event};

const BILL: &str = "
journey: bill
entry: [ { event: billed } ]
steps:
  note: { update: { traits.bills: 1 }, next: due }
  due: { delay: 10d }
";

async fn bill(world: &World, customers: Range<u32>) -> anyhow::Result<()> {
    let events = customers
        .map(|n| event(&format!("c{n}"), "1", "billed"))
        .collect();
    world
        .client
        .ingest(wire::IngestRequest { events, mode: 0 })
        .await?;
    Ok(())
}

async fn until_listed(world: &World, command: &str, text: &str) -> anyhow::Result<()> {
    wait_until(text, async || {
        said(world, command).ok()?.contains(text).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_edit_does_what_its_plan_said_and_is_reverted_after_a_crash() -> anyhow::Result<()> {
    let mut world = World::with_journeys(BILL).await?;
    bill(&world, 0..30).await?;
    let before = ends_at(&world, "c0").await?;
    let edited = BILL.replace("due", "open").replace("10d", "4d")
        + "migrate: { map: { due: open }, timers: recompute }";
    let file = world.file("bill.yaml", &edited)?;
    let plan = world.ctl.json(&["journey", "plan", &file])?;
    assert_eq!(plan["effect"]["changes"][0]["change"], "migrated", "{plan}");
    let id = plan["planId"].as_str().unwrap_or_default();
    let other = world.file("other.yaml", &edited.replace("4d", "5d"))?;
    let refused = world
        .ctl
        .run(&["journey", "publish", &other, "--plan", id])?;
    assert!(
        refused
            .stderr
            .contains("the plan does not match these files"),
        "{refused:?}"
    );

    let published = said(
        &world,
        &format!("journey publish {file} --plan {id} --reason sooner"),
    )?;
    assert!(
        published.ends_with("applied to all customers: 30 migrated\n"),
        "{published}"
    );
    let done = world.ctl.json(&["op", "describe", "1"])?;
    assert_eq!(done["effect"]["changes"], plan["effect"]["changes"]);
    assert_ne!(ends_at(&world, "c0").await?, before);
    assert_eq!(
        said(&world, "journey diff bill")?,
        "from version 1 to 2:\n  step note: next changes from due to open\n  step open is new: wait 4d\n  step due is removed\n"
    );

    // A publish in between retires what nobody needs, which is not what a revert needs.
    crate::world::publish(
        &world.client,
        "segment: named\nwhen: has(customer.traits.name)",
    )
    .await?;
    world.crash().await?;
    until_listed(&world, "op list", "done").await?;
    assert!(said(&world, "op revert 1 --yes")?.ends_with("30 restored\n"));
    assert_eq!(ends_at(&world, "c0").await?, before);
    assert!(said(&world, "journey list")?.contains("30 on version 1"));
    assert!(said(&world, "journey migrate bill --yes")?.ends_with("30 migrated\n"));
    assert_eq!(ends_at(&world, "c0").await?, before);
    let counts = counts(&world.client, "bill").await?;
    assert_eq!((counts.entered, counts.active, counts.people), (30, 30, 30));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_canary_keeps_to_its_number_and_is_widened_or_taken_back_by_itself() -> anyhow::Result<()>
{
    let mut world = World::with_journeys(BILL).await?;
    let publish = |world: &World, text: String, how: &str| {
        said(
            world,
            &format!("journey publish {} {how}", world.file("bill.yaml", &text)?),
        )
    };
    publish(&world, BILL.replace("10d", "9d"), "--canary 7")?;
    bill(&world, 0..60).await?;
    world.crash().await?;
    until_listed(&world, "journey list", "canary for 7, 53 on version 1").await?;
    bill(&world, 60..100).await?;
    assert!(said(&world, "journey list")?.contains("93 on version 1"));
    let refused = publish(&world, BILL.replace("10d", "8d"), "").unwrap_err();
    assert!(refused.to_string().contains("active canary"), "{refused}");
    said(&world, "journey promote bill --yes")?;

    publish(
        &world,
        BILL.replace("bills: 1", "bills: customer.traits.none + 1"),
        "--canary 20%",
    )?;
    bill(&world, 100..200).await?;
    until_listed(&world, "op describe 4", "reason     steps failed for").await?;
    assert_eq!(
        said(&world, "journey diff bill --from 2")?,
        "versions 2 and 4 behave the same\n"
    );

    publish(&world, BILL.replace("10d", "8d"), "--canary 30% --bake 1s")?;
    bill(&world, 200..320).await?;
    until_listed(&world, "journey list", "canary for 50%").await?;
    bill(&world, 320..400).await?;
    until_listed(&world, "op describe 6", "bill: publish version 5\n").await?;
    until_listed(&world, "audit list", "widen the canary to 50%").await
}
