//! Who changed what stands in a chain that can be checked from outside; a second person looks at
//! what is published.

use journey_client::wire::{self, Role};
use tests::{Ctl, NodeProcess, http_post};

use super::{ADMIN, ClosedNode, client};
use crate::world::{accept, event, programs, write_file};

const JOURNEY: &str =
    "journey: hello\nentry: [ { event: signed_up } ]\nsteps: { rest: { delay: 1d } }\n";

fn files() -> Vec<wire::SourceFile> {
    vec![wire::SourceFile {
        name: "hello.yaml".to_owned(),
        text: JOURNEY.to_owned(),
    }]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_change_has_its_caller_in_a_chain_that_holds() -> anyhow::Result<()> {
    let mut closed = ClosedNode::start().await?;
    let (author, _) = closed.caller(&[Role::Author], &[]).await?;
    let publish = wire::PublishJourneysRequest { files: files() };
    author.publish_journeys(publish).await?;
    let pause = wire::ControlJourneyRequest {
        id: "hello".to_owned(),
        ..Default::default()
    };
    author.pause_journey(pause).await?;
    // Reading changes nothing, and who may not ask leaves no trace of what was not done.
    author
        .list_journeys(wire::ListJourneysRequest::default())
        .await?;
    let stop = wire::StopJourneyRequest::default();
    assert!(author.stop_journey(stop).await.is_err());
    // What is asked for stands there, even where it changes nothing or cannot be done.
    let node = wire::ChangeNodeRequest { node: 1 };
    closed.admin.undrain_node(node).await?;
    assert!(closed.admin.drain_leaders(node).await.is_err());

    let as_admin = programs().with_environment("JOURNEYCTL_TOKEN", ADMIN);
    let admin = Ctl::new(&as_admin, closed.node.address());
    let told = |entries: &serde_json::Value| -> Vec<String> {
        let entries = entries.as_array().unwrap().iter();
        let word =
            |entry: &serde_json::Value, name: &str| entry[name].as_str().unwrap_or("").to_owned();
        entries
            .map(|it| {
                format!(
                    "{}: {} {}",
                    word(it, "caller"),
                    word(it, "call"),
                    word(it, "subject")
                )
            })
            .collect()
    };
    let entries = admin.json(&["audit", "list"])?;
    let expected = [
        "admin token: CreateToken a caller",
        "a caller: PublishJourneys hello.yaml",
        "a caller: PauseJourney hello",
        "admin token: UndrainNode node 1",
        "admin token: DrainLeaders node 1",
        "admin token: CallFailed entry 5: FAILED_PRECONDITION",
    ];
    assert_eq!(told(&entries), expected);
    let verified = admin.run(&["audit", "verify"])?;
    assert_eq!(verified.code, 0, "{verified:?}");
    let noted = verified.stdout.lines().last().unwrap().to_owned();
    assert!(noted.starts_with("6:"), "{noted}");

    // It outlives the node, goes on, and what was noted is found in it again.
    closed.node.kill()?;
    closed.node.restart()?;
    let resume = admin.run(&["journey", "resume", "hello"])?;
    assert_eq!(resume.code, 0, "{resume:?}");
    let verified = admin.run(&["audit", "verify", "--checkpoint", &noted])?;
    assert!(
        verified.code == 0 && verified.stdout.starts_with("7 entries"),
        "{verified:?}"
    );
    let other = format!("6:{}", "0".repeat(64));
    let refused = admin.run(&["audit", "verify", "--checkpoint", &other])?;
    assert!(
        refused.code == 1 && refused.stdout.contains("rewritten"),
        "{refused:?}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nobody_publishes_alone_where_two_have_to_look() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "admin.token", ADMIN)?;
    let programs = programs()
        .with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token)
        .with_environment("JOURNEY__AUTH__APPROVE_PUBLISH", "true");
    let node = NodeProcess::start(
        &programs,
        &directory.path().join("data"),
        &["--partitions", "2"],
    )?;
    let admin = client(node.address(), ADMIN).await?;
    let closed = ClosedNode {
        node,
        admin,
        directory,
    };
    let (ann, _) = closed.named_caller("ann", &[Role::Author], &[]).await?;
    let (ann_again, _) = closed.named_caller("Ann", &[Role::Author], &[]).await?;
    let (bob, made) = closed.named_caller("bob", &[Role::Author], &[]).await?;
    let publish = || wire::PublishJourneysRequest { files: files() };
    let approve = || wire::ApproveJourneysRequest {
        files: files(),
        ..Default::default()
    };
    let refused = ann
        .publish_journeys(publish())
        .await
        .unwrap_err()
        .to_string();
    assert!(refused.contains("journeyctl journey approve"), "{refused}");
    ann.approve_journeys(approve()).await?;
    let refused = ann
        .publish_journeys(publish())
        .await
        .unwrap_err()
        .to_string();
    assert!(refused.contains("yourself"), "{refused}");
    let refused = ann_again.publish_journeys(publish()).await.unwrap_err();
    assert!(refused.to_string().contains("same name"), "{refused}");
    // At the command line, as the refusal says.
    let as_bob = programs.with_environment("JOURNEYCTL_TOKEN", &made.text);
    let file = write_file(closed.directory.path(), "hello.yaml", JOURNEY)?;
    let approved = Ctl::new(&as_bob, closed.node.address()).run(&["journey", "approve", &file])?;
    assert!(approved.stdout.contains("journey hello"), "{approved:?}");
    ann.publish_journeys(publish()).await?;
    // Another text is another thing to look at.
    let mut changed = publish();
    changed.files[0].text = JOURNEY.replace("1d", "2d");
    assert!(bob.publish_journeys(changed).await.is_err());
    let hello = |approve| wire::ChangeDocumentsRequest {
        kind: "journey".to_owned(),
        ids: vec!["hello".to_owned()],
        approve,
    };
    bob.archive_documents(hello(true)).await?;
    let refused = ann.delete_documents(hello(false)).await.unwrap_err();
    assert!(refused.to_string().contains("--approve"), "{refused}");
    assert_eq!(
        ann.archive_documents(hello(false)).await?.documents.len(),
        1
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn access_to_personal_data_is_recorded_with_its_outcome() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let (importer, token) = closed.named_caller("sam", &[Role::Care], &[]).await?;
    let as_sam = programs().with_environment("JOURNEYCTL_TOKEN", &token.text);
    let sam = Ctl::new(&as_sam, closed.node.address());
    accept(&closed.admin, event("ann", "1", "seen")).await?;
    let run = |command: &str| sam.run(&Vec::from_iter(command.split(' ')));
    assert_eq!(run("customer link nobody")?.code, 1);
    let link = run("customer link ann")?.stdout;
    for command in [
        "customer consent ann --grant news",
        "customer export",
        "event export",
    ] {
        assert_eq!(run(command)?.code, 0, "{command}");
    }
    for batch in ["2", "3"] {
        let mut consent = event("ann", batch, "consent");
        consent.properties_json = r#"{"purpose": "news", "granted": false}"#.to_owned();
        accept(&importer, consent).await?;
    }
    for wish in ["wish=export", "wish=export", "wish=erase&value=yes"] {
        assert_eq!(http_post(closed.node.http(), link.trim(), wish)?.code, 200);
    }
    assert_eq!(run("customer consent ann --grant news")?.code, 1);

    let entries = journey_client::audit::read(&closed.admin, 1).await?;
    let lines = entries
        .iter()
        .map(|it| format!("{} {} {}", it.caller, it.call, it.outcome));
    let expected = [
        "sam CreateLink NOT_FOUND",
        "sam CallFailed ",
        "sam CreateLink OK",
        "sam Ingest OK",
        "sam ListCustomers OK",
        "sam ReadArchive OK",
        "sam Ingest OK",
        "customer Export OK",
        "customer Erase OK",
        "sam Ingest ERASED",
        "sam CallFailed ",
    ];
    assert_eq!(Vec::from_iter(lines), expected);
    assert!(entries[8].subject.contains("the privacy link from sam"));
    assert!(entries.iter().all(|it| !it.subject.contains("ann")));
    assert_eq!(journey_client::audit::first_break(&entries), None);
    Ok(())
}

#[tokio::test]
async fn a_list_import_by_an_admin_is_recorded() -> anyhow::Result<()> {
    let (closed, directory) = (ClosedNode::start().await?, tempfile::tempdir()?);
    let list = write_file(directory.path(), "list.csv", "id,opt_out\nann,yes\n")?;
    let as_admin = programs().with_environment("JOURNEYCTL_TOKEN", ADMIN);
    let ctl = Ctl::new(&as_admin, closed.node.address());
    assert_eq!(ctl.run(&["customer", "import-list", &list])?.code, 0);
    let entries = journey_client::audit::read(&closed.admin, 0).await?;
    let subjects = Vec::from_iter(entries.iter().map(|it| &it.subject));
    assert_eq!(subjects, ["consent of customers of workspace default"]);
    Ok(())
}
