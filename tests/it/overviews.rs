//! What `journeyctl` lists over everything: documents, who is inside a journey, what was held back,
//! and where the console is.

use crate::world::{World, accept, event};

const OFFERS: &str = r"policy: house
caps: { offers: { max: 1, per: 24h } }
---
journey: offer
entry: [{ event: cart_left }]
reentry: { concurrent: 5 }
steps:
  say: { message: { content: offer, channels: [email] }, next: rest }
  rest: { delay: 2d }
---
content: offer
variants: [{ channel: email, subject: Still there, body: Your cart waits }]
";

#[tokio::test]
async fn documents_are_listed_and_printed_as_their_authors_wrote_them() -> anyhow::Result<()> {
    let world = World::with_journeys(OFFERS).await?;
    let listed = world.ctl.run(&["document", "list"])?.stdout;
    let listed: Vec<Vec<&str>> = listed
        .lines()
        .skip(1)
        .map(|line| line.split_whitespace().collect())
        .collect();
    let named: Vec<_> = listed.iter().map(|row| (row[0], row[1], row[2])).collect();
    assert_eq!(
        named,
        [
            ("content", "offer", "1"),
            ("journey", "offer", "1"),
            ("policy", "house", "1")
        ]
    );
    let contents = world.ctl.json(&["document", "list", "--kind", "content"])?;
    assert_eq!(contents["documents"].as_array().map(Vec::len), Some(1));

    // What is printed can be published again, and is the same document.
    let printed = world.ctl.run(&["document", "show", "journey", "offer"])?;
    let path = world.file("offer.yaml", &printed.stdout)?;
    let published = world.ctl.run(&["journey", "publish", &path])?;
    assert!(published.stdout.contains("unchanged"), "{published:?}");

    let unknown = ["document", "show", "journey", "offer", "--version", "2"];
    let unknown = world.ctl.run(&unknown)?;
    assert_eq!(unknown.code, 1, "{unknown:?}");
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn who_is_inside_and_what_held_messages_back_is_listed() -> anyhow::Result<()> {
    let world = World::with_journeys(OFFERS).await?;
    let ctl = &world.ctl;
    let all = ["journey", "obstacles", "--all"];
    assert_eq!(ctl.run(&all)?.stdout, "no skip reasons recorded\n");
    for id in ["1", "2"] {
        accept(&world.client, event("ann", id, "cart_left")).await?;
    }

    // The cap lets one message through, and the second instance waits for it.
    let inside = ["customer", "list", "--journey", "offer"];
    let listed = ctl.run(&inside)?.stdout;
    let steps: Vec<&str> = listed
        .lines()
        .skip(1)
        .filter_map(|line| line.split_whitespace().nth(2))
        .collect();
    assert_eq!(steps, ["rest", "say"], "{listed}");
    let at_step = ctl.json(&[&inside[..], &["--step", "say"]].concat())?;
    let inside = &at_step["customers"][0]["inside"];
    assert_eq!(inside[0]["step"], "say", "{at_step}");
    assert_eq!(inside.as_array().map(Vec::len), Some(1));

    let shown = ctl.run(&["customer", "show", "ann"])?.stdout;
    let cap = "cap         offers: 1 of 1 message in 1d";
    assert!(shown.contains(cap), "{shown}");

    let told = ctl.run(&all)?.stdout;
    let told = told.lines().nth(1).unwrap_or_default();
    for part in ["offer", "step say", "the frequency cap: offers", "ann"] {
        assert!(told.contains(part), "{part:?} is missing in {told:?}");
    }
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn the_console_is_opened_by_an_address_of_the_node() -> anyhow::Result<()> {
    let world = World::start().await?;
    let said = world.ctl.run(&["console"])?.stdout;
    let expected = format!("http://{}/console/open?token=", world.node.http());
    assert!(said.starts_with(&expected), "{said}, expected {expected}");
    assert_eq!(said.lines().count(), 1);
    Ok(())
}
