//! Checking and publishing through the API.

use journey_client::wire;

use crate::world::{World, publish};

const HELLO: &str = "journey: hello\nentry: [ { event: a } ]\nsteps: { s: { delay: 1d } }";

const WRONG: &str = "\
journey: hello
entry: [ { event: signed_up, when: 'true' } ]
steps:
  greet: { message: { content: hy, channels: [email] }, next: rset }
  rest: { delay: 5 parsecs }
  late: { wait_until: [ { event: seen, where: !has(event.properties.x), next: end } ] }
";

#[tokio::test]
async fn check_reports_every_problem_with_its_place() -> anyhow::Result<()> {
    let world = World::start().await?;
    let path = world.file("wrong.yaml", WRONG)?;
    for flags in [
        &["journey", "check", &path][..],
        &["journey", "check", "--online", &path],
    ] {
        let output = world.ctl.run(flags)?;
        assert_eq!(output.code, 1, "{output:?}");
        for part in ["wrong.yaml:2", "`when`", "rset", "rest", "parsecs", "^"] {
            assert!(
                output.stdout.contains(part),
                "{part:?} is missing in:\n{}",
                output.stdout
            );
        }
    }
    let request = wire::CheckJourneysRequest {
        files: vec![wire::SourceFile {
            name: "wrong.yaml".to_owned(),
            text: WRONG.to_owned(),
        }],
    };
    let diagnostics = world.client.check_journeys(request).await?.diagnostics;
    assert!(
        diagnostics.len() >= 4,
        "every problem is reported: {diagnostics:#?}"
    );
    assert!(
        diagnostics
            .iter()
            .all(|d| d.line > 0 && d.column > 0 && d.length > 0)
    );
    // A publish of the same is refused as a whole, and nothing is there.
    let refused = publish(&world.client, WRONG).await.unwrap_err().to_string();
    assert!(
        refused.contains("INVALID_ARGUMENT") && refused.contains("parsecs"),
        "{refused}"
    );
    let listed = world.ctl.json(&["journey", "list"])?;
    assert_eq!(listed["journeys"], serde_json::json!([]));
    Ok(())
}

#[tokio::test]
async fn a_published_revision_can_be_awaited() -> anyhow::Result<()> {
    let world = World::start().await?;
    let revision = publish(&world.client, HELLO).await?.revision;
    let request = wire::AwaitRevisionRequest {
        revision,
        ..Default::default()
    };
    assert_eq!(
        world.client.await_revision(request).await?.revision,
        revision
    );
    Ok(())
}
