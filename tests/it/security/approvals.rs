//! The node enforces the limits of a canary approval, whichever client publishes.

use journey_client::wire::{self, Role};
use tests::{Ctl, NodeProcess};

use super::{ADMIN, ClosedNode, client};
use crate::world::{programs, write_file};

const LIVE: &str =
    "journey: hello\nentry: [ { event: signed_up } ]\nsteps: { rest: { delay: 1d } }\n";

fn approval_of(text: &str) -> wire::ApproveJourneysRequest {
    wire::ApproveJourneysRequest {
        files: vec![wire::SourceFile {
            name: "hello.yaml".to_owned(),
            text: text.to_owned(),
        }],
        ..Default::default()
    }
}

fn assert_rejected(ctl: &Ctl, arguments: &[&str], reason: &str) -> anyhow::Result<()> {
    let output = ctl.run(arguments)?;
    assert!(
        output.code != 0 && output.stderr.contains(reason),
        "{arguments:?}: {output:?}"
    );
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_canary_approval_allows_only_one_canary_release() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "admin.token", ADMIN)?;
    let secured = programs()
        .with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token)
        .with_environment("JOURNEY__AUTH__APPROVE_PUBLISH", "true");
    let data = directory.path().join("data");
    let node = NodeProcess::start(&secured, &data, &["--partitions", "2"])?;
    let admin = client(node.address(), ADMIN).await?;
    let closed = ClosedNode {
        node,
        admin,
        directory,
    };
    let (person, _) = closed.caller(&[Role::Author], &[]).await?;
    let (_, made) = closed.caller(&[Role::Author], &[]).await?;
    let ctl = |token: &str| {
        let programs = programs().with_environment("JOURNEYCTL_TOKEN", token);
        Ctl::new(&programs, closed.node.address())
    };
    let (agent, operator) = (ctl(&made.text), ctl(ADMIN));
    let file = write_file(closed.directory.path(), "hello.yaml", LIVE)?;
    let plain = ["journey", "publish", file.as_str()];
    let canary = |size, bake| [&plain[..], &["--canary", size, "--bake", bake]].concat();
    person.approve_journeys(approval_of(LIVE)).await?;
    agent.json(&plain)?;

    let change = LIVE.replace("1d", "2d");
    write_file(closed.directory.path(), "hello.yaml", &change)?;
    operator.json(&["journey", "approve", &file, "--canary", "5%"])?;
    let only_canary = "approved only for a canary release";
    assert_rejected(&agent, &plain, only_canary)?;
    for (size, bake) in [("99%", "1h"), ("500", "1h"), ("5%", "1s")] {
        assert_rejected(&agent, &canary(size, bake), only_canary)?;
    }
    let approved = canary("5%", "1h");
    let operation = agent.json(&approved)?["operation"].clone();

    // Retries succeed, and the author cannot end the canary.
    assert_eq!(agent.json(&approved)?["operation"], operation);
    agent.json(&plain)?;
    assert_rejected(&agent, &["journey", "promote", "hello", "--yes"], "role")?;
    let request = wire::ListJourneysRequest::default();
    let journeys = person.list_journeys(request).await?.journeys;
    assert_eq!(journeys[0].canary, "5%");

    let number = operation.to_string();
    operator.json(&["op", "revert", &number, "--yes"])?;
    assert_rejected(&agent, &plain, "used up")?;
    assert_rejected(&agent, &approved, "used up")?;

    // A plain approval covers every publish, also after a rollback.
    person.approve_journeys(approval_of(&change)).await?;
    let number = agent.json(&canary("99%", "1s"))?["operation"].to_string();
    operator.json(&["op", "revert", &number, "--yes"])?;
    agent.json(&plain)?;
    Ok(())
}
