//! Archiving, restoring, deleting and pruning documents, and what a publish reports.

use journey_client::wire;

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_prune_archives_only_the_documents_of_its_directory() -> anyhow::Result<()> {
    let world = World::with_journeys("segment: others\nwhen: has(customer.traits.a)").await?;
    let directory = world.directory.path().join("journeys");
    std::fs::create_dir(&directory)?;
    let prune = format!("journey publish {} --prune", directory.display());
    assert_fails(&world, &prune, "no .yaml or .yml file");
    let plan = format!("journey plan {} --prune", directory.display());
    let write = |documents: &[&str]| world.file("journeys/all.yaml", &documents.join("---\n"));
    let theirs =
        "journey: theirs\nowner: billing\nentry: [ { event: x } ]\nsteps: { a: { delay: 1d } }\n";
    let unused = STAFF.replace("staff", "unused");
    let file = write(&[WELCOME, STAFF, NOTE, theirs, &unused])?;
    said(&world, &prune)?;
    assert_fails(
        &world,
        &format!("journey publish {file} --prune"),
        "needs a directory",
    );
    accept(&world.client, event("ann", "1", "signed_up")).await?;

    write(&[&STAFF.replace("staff", "strangers")])?;
    assert_fails(&world, &plan, "none of these documents was published from");
    write(&[&WELCOME.replace("welcome", "onboarding"), NOTE])?;
    assert_fails(&world, &plan, "1 customer inside");
    said(&world, "journey stop welcome")?;
    for line in [
        "segment unused is archived",
        "journey welcome is not pruned: it is stopped",
        "journey theirs is not pruned",
        "segment staff is not pruned: it is used by",
    ] {
        assert_says(&world, &plan, line);
    }
    said(&world, "journey stop welcome --end-running --yes")?;
    accept(&world.client, event("ann", "2", "visited")).await?;
    assert_fails(&world, &prune, "archive 2 documents; add --yes");
    said(&world, &format!("{prune} --yes"))?;
    assert_eq!(listed(&world, &["--archived"])?, ["welcome", "unused"]);
    assert_eq!(
        listed(&world, &[])?,
        ["note", "onboarding", "theirs", "others", "staff"]
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_publish_reports_who_stays_and_failed_tests() -> anyhow::Result<()> {
    let journey = "journey: tips\nentry: [ { event: signed_up } ]\nsteps:\n  wait: { delay: 9d, next: mail }\n  mail: { message: { content: note, channels: [push] } }\n";
    let world = World::with_journeys(&format!("{journey}---\n{NOTE}")).await?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let test = "tests: [ { name: greets, given: [ { at: 0s, event: signed_up } ], until: 1h, expect: { sent: [note] } } ]";
    let file = world.file("tips.yaml", &(journey.replace("9d", "8d") + test))?;
    assert_says(
        &world,
        &format!("journey plan {file}"),
        "1 running instance will stay",
    );
    let required = format!("journey publish {file} --require-tests");
    assert_fails(&world, &required, "1 test failed; nothing was published");
    let published = world.ctl.run(&["journey", "publish", &file])?;
    assert!(
        published.stderr.contains("warning: 1 test failed"),
        "{published:?}"
    );
    let staying = "1 customer will stay on an earlier version of tips";
    assert!(published.stdout.contains(staying), "{published:?}");

    // The version that renders for Ann outlasts later publishes.
    for text in ["Hello", "Hi", "Hey"] {
        let body = format!("'{text} {{{{ entry.properties.plan }}}}'");
        publish(&world.client, &NOTE.replace("Hello", &body)).await?;
    }
    let request = wire::GetDocumentRequest {
        kind: "content".to_owned(),
        id: "note".to_owned(),
        version: 2,
    };
    assert!(
        world.client.get_document(request).await.is_err(),
        "only its wording was replaced"
    );
    said(&world, "journey accelerate tips --to 0s --yes")?;
    let kept = "kept version 1 of content note";
    tests::wait_until(kept, async || {
        let timeline = said(&world, "customer timeline ann").ok()?;
        timeline.contains(kept).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_a_workspace_deletes_its_archived_documents() -> anyhow::Result<()> {
    let own = [WELCOME, STAFF, NOTE].map(|it| format!("{it}workspace: shop\n"));
    let world = World::with_journeys(&own.join("---\n")).await?;
    for document in ["journey welcome", "segment staff", "content note"] {
        said(&world, &format!("document archive {document}"))?;
    }
    said(&world, "workspace delete shop --yes")?;
    assert_eq!(listed(&world, &["--archived"])?, [""; 0]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn deleting_a_journey_withdraws_its_messages_and_frees_its_holdout() -> anyhow::Result<()> {
    let journey = "journey: hi\nentry: [ { event: signed_up } ]\npolicy: { holdout: 50% }\nsteps: { greet: { message: { content: note, channels: [push] } } }";
    let all = format!("{journey}\n---\n{NOTE}");
    let world = World::with_journeys(&all).await?;
    let sign_up = async |id| {
        for n in 0..12 {
            accept(&world.client, event(&format!("c{n}"), id, "signed_up")).await?;
        }
        counts(&world.client, "hi").await
    };
    let first = sign_up("1").await?;
    assert!(first.held_out > 0 && first.completed > 0, "{first:?}");
    said(&world, "journey delete hi --yes")?;
    publish(&world.client, &all).await?;
    assert_eq!(world.ctl.run(&["worker", "--wait", "1s"])?.stdout, "");
    assert_says(&world, "report hi --interval total", "no results");
    let second = sign_up("2").await?;
    assert_eq!((second.entered, second.held_out), (12, first.held_out));
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn archiving_a_paused_journey_warns_and_keeps_its_pending_entries() -> anyhow::Result<()> {
    let world = World::start().await?;
    let directory = world.directory.path().join("journeys");
    std::fs::create_dir(&directory)?;
    let directory = directory.display().to_string();
    let prune = ["journey", "publish", &directory, "--prune", "--yes"];
    let journey = "journey: tips\nentry: [ { event: joined } ]\nsteps: { rest: { delay: 9d } }\n";
    world.file("journeys/all.yaml", &format!("{journey}---\n{NOTE}"))?;
    world.ctl.json(&prune)?;
    said(&world, "journey pause tips --queue-events")?;
    accept(&world.client, event("ann", "1", "joined")).await?;
    world.file("journeys/all.yaml", NOTE)?;
    for command in [&prune[..], &["journey", "archive", "tips"]] {
        let archived = world.ctl.run(command)?;
        assert!(
            archived.stderr.contains("any pending entries wait"),
            "{archived:?}"
        );
        assert_says(&world, "journey restore tips", "restored journey tips");
    }
    said(&world, "journey resume tips")?;
    tests::wait_until("the pending entry to start", async || {
        (counts(&world.client, "tips").await.ok()?.entered == 1).then_some(())
    })
    .await
}
