//! Archiving, restoring and deleting documents, across a crash.

use super::said;
use crate::world::{World, accept, counts, event, publish};

const WELCOME: &str = r#"
journey: welcome
entry: [ { event: signed_up, where: '!("staff" in customer.segments)' } ]
reentry: { again: never }
steps:
  greet: { message: { content: note, channels: [push] }, next: rest }
  rest: { delay: 9d }
"#;
const STAFF: &str = "segment: staff\nwhen: has(customer.traits.badge)\n";
const NOTE: &str = "content: note\nvariants: [ { channel: push, body: Hello } ]\n";

#[track_caller]
fn assert_says(world: &World, command: &str, text: &str) {
    let output = said(world, command).unwrap();
    assert!(output.contains(text), "{command}: {output}");
}

#[track_caller]
fn assert_fails(world: &World, command: &str, text: &str) {
    let error = said(world, command).unwrap_err().to_string();
    assert!(error.contains(text), "{error}");
}

/// The ids that `document list` prints with these flags.
fn listed(world: &World, flags: &[&str]) -> anyhow::Result<Vec<String>> {
    let listed = world.ctl.json(&[&["document", "list"], flags].concat())?;
    let documents = listed["documents"].as_array().into_iter().flatten();
    let ids = documents.filter_map(|it| it["id"].as_str());
    Ok(ids.map(str::to_owned).collect())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn documents_are_archived_restored_and_deleted() -> anyhow::Result<()> {
    let all = [WELCOME, STAFF, NOTE].join("---\n");
    let mut world = World::with_journeys(&all).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    assert_fails(&world, "journey archive welcome", "1 customer inside");
    assert_fails(&world, "journey archive welcom", "no journey `welcom`");
    assert_fails(&world, "journey delete welcome", "add --yes");
    for document in ["content note", "segment staff"] {
        let command = format!("document archive {document}");
        assert_fails(&world, &command, "used by journey `welcome`");
    }
    said(&world, "journey stop welcome --end-running --yes")?;
    said(&world, "journey resume welcome")?;
    accept(&world.client, event("ann", "2", "visited")).await?;

    assert_says(
        &world,
        "journey archive welcome",
        "archived journey welcome",
    );
    assert_says(&world, "journey archive welcome", "nothing changed");
    said(&world, "document archive content note")?;
    said(&world, "document archive segment staff")?;
    assert_fails(
        &world,
        "document delete content note --yes",
        "the archived journey",
    );
    world.crash().await?;
    accept(&world.client, event("bob", "1", "signed_up")).await?;
    assert_eq!(counts(&world.client, "welcome").await?.entered, 1);
    assert_eq!(listed(&world, &[])?, [""; 0]);
    assert_eq!(
        listed(&world, &["--archived"])?,
        ["note", "welcome", "staff"]
    );
    let report = said(&world, "report welcome --interval total")?;
    assert!(report.contains(" 1"), "{report}");
    for command in ["journey list", "segment list", "atlas"] {
        let output = said(&world, command)?;
        assert!(
            !output.contains("welcome") && !output.contains("staff"),
            "{output}"
        );
    }

    assert_says(&world, "journey restore welcome", "restored content note");
    assert_says(&world, "document restore segment staff", "nothing changed");
    accept(&world.client, event("ann", "3", "signed_up")).await?;
    assert_eq!(
        counts(&world.client, "welcome").await?.entered,
        1,
        "Ann is remembered"
    );

    said(&world, "journey delete welcome --yes")?;
    said(&world, "document delete segment staff --yes")?;
    assert_eq!(listed(&world, &[])?, ["note"]);
    let file = world.file("all.yaml", &all)?;
    assert_says(
        &world,
        &format!("journey plan {file}"),
        "journey welcome is new",
    );
    publish(&world.client, &all).await?;
    assert_eq!(counts(&world.client, "welcome").await?.entered, 0);
    accept(&world.client, event("ann", "4", "signed_up")).await?;
    assert_eq!(
        counts(&world.client, "welcome").await?.entered,
        1,
        "Ann is forgotten"
    );
    Ok(())
}
