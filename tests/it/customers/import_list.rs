//! `customer import-list` against a node: consent, newer traits, repeats and errors.

use journey_types::Value;
use serde_json::json;

use crate::world::{World, accept, counts, event, event_with};

const DOCUMENTS: &str = "
policy: house
purposes: { news: { default: denied } }
---
journey: welcome
entry: [ { event: identify } ]
steps: { rest: { delay: 1d } }
";
const LIST: &str = "\
Customer ID;E-Mail;ZIP;Plan;Orders;consent.news
ann;ann@example.org;01067;free;3;yes
ben;ben@example.org;80331;free;12;yes
cem;cem@example.org;10115;pro;0;no
eve;eve@example.org;10115;pro;0;yes
";

/// The customer's traits, and whether the customer has opted in.
fn profile(world: &World, id: &str) -> anyhow::Result<(serde_json::Value, bool)> {
    let customer = world.ctl.json(&["customer", "show", id])?["customer"].take();
    let condition = format!("customer.id == '{id}' && customer.consent.news");
    let found = world
        .ctl
        .run(&["customer", "find", "--where", &condition])?;
    Ok((customer["traits"].clone(), found.code == 0))
}

#[tokio::test]
async fn an_old_list_keeps_later_changes_and_is_safe_to_repeat() -> anyhow::Result<()> {
    let world = World::with_journeys(DOCUMENTS).await?;
    // Ann opted out before the file was written. The file still has her opt-in.
    accept(&world.client, event("ann", "1", "unsubscribed")).await?;
    let opt_in = [
        ("purpose", Value::text("news")),
        ("granted", Value::Bool(true)),
    ];
    accept(&world.client, event_with("cem", "1", "consent", &opt_in)).await?;
    let list = world.file("list.csv", LIST)?;
    // The kernel dates files by a coarse clock, which can be earlier than Cem's opt-in.
    std::fs::File::open(&list)?.set_modified(jiff::Timestamp::now().into())?;
    let import = ["customer", "import-list", &list];

    let dry_run = world.ctl.json(&[&import[..], &["--dry-run"]].concat())?;
    assert_eq!(
        dry_run["columns"][2],
        json!({ "column": "ZIP", "read_as": "trait zip (text)" })
    );
    assert_ne!(world.ctl.run(&["customer", "show", "ben"])?.code, 0);

    assert_eq!(world.ctl.json(&import)?["accepted"], 8);
    let (traits, has_opted_in) = profile(&world, "ann")?;
    assert_eq!(
        (&traits["zip"], traits["orders"].as_f64()),
        (&json!("01067"), Some(3.0))
    );
    assert!(!has_opted_in && !profile(&world, "cem")?.1 && profile(&world, "ben")?.1);
    assert_eq!(counts(&world.client, "welcome").await?.entered, 0);
    assert_eq!(world.ctl.json(&import)?["duplicate"], 8);

    // Another time gives the events new ids, as if the deduplication window had passed.
    accept(&world.client, event("eve", "1", "unsubscribed")).await?;
    let upgrade = [("plan", Value::text("pro"))];
    accept(&world.client, event_with("ben", "1", "identify", &upgrade)).await?;
    world
        .ctl
        .json(&[&import[..], &["--as-of", "2020-01-01"]].concat())?;
    assert_eq!(profile(&world, "ben")?.0["plan"], "pro");
    assert!(!profile(&world, "eve")?.1);

    world.ctl.json(&["customer", "erase", "ben", "--yes"])?;
    let bad = world.file("bad.csv", "id,consent.nwes\nben,\nfay,perhaps\n")?;
    let run = world.ctl.run(&["customer", "import-list", &bad])?;
    assert_eq!(run.code, 1);
    for part in [
        "no policy declares the purpose `nwes`",
        "bad.csv:2: ERASED",
        "bad.csv:3: bad_consent: column `consent.nwes`, value `perhaps`",
    ] {
        assert!(run.stderr.contains(part), "{part}: {run:?}");
    }
    world.expect_no_warnings();
    Ok(())
}
