//! A workspace is deleted with all its data, and its name can be used again.

use journey_client::{Client, wire};
use serde_json::json;
use tests::{ClusterProcess, Ctl, NodeProcess, wait_until};

use crate::backup::{restore_with, with_key};
use crate::cluster_world::{accept_in_time, client_of, ctl_of};
use crate::identities::said;
use crate::world::{counts, event, programs, publish, send};

const SHARED: &str = "
context: { sale: { type: bool, default: false } }
---
journey: shared
entry: [ { event: joined } ]
steps: { rest: { delay: 30d } }
";
const OF_SHOP: &str = "
journey: welcome
workspace: shop
entry: [ { event: joined } ]
policy: { purpose: service }
steps: { greet: { message: { content: greeting, channels: [email] } } }
---
content: greeting
workspace: shop
variants: [ { channel: email, subject: Hello, body: Welcome } ]
---
segment: members
workspace: shop
when: history.count('joined') > 0
";

fn event_in(workspace: &str, customer: &str, name: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        workspace: workspace.to_owned(),
        ..event(customer, name, name)
    }
}

/// Creates a customer with an address, who enters the journeys.
async fn join(client: &Client, workspace: &str, customer: &str) -> anyhow::Result<()> {
    let identify = wire::CustomerEvent {
        properties_json: json!({ "email": format!("{customer}@example.org") }).to_string(),
        ..event_in(workspace, customer, "identify")
    };
    for event in [identify, event_in(workspace, customer, "joined")] {
        accept_in_time(client, event).await?;
    }
    Ok(())
}

/// Runs a command in the workspace `shop` until it succeeds, and returns its output.
async fn in_shop(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<String> {
    said(ctl, &[arguments, &["--workspace", "shop"]].concat()).await
}

async fn fill_shop(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    publish(client, &format!("{SHARED}---{OF_SHOP}")).await?;
    for customer in ["ann", "bob", "cy", "old"] {
        join(client, "shop", customer).await?;
    }
    join(client, "other", "ann").await?;
    accept_in_time(client, event_in("shop", "ann", "secret_page_viewed")).await?;
    in_shop(ctl, &["customer", "merge", "bob", "old"]).await?;
    in_shop(ctl, &["customer", "erase", "cy", "--yes"]).await?;
    in_shop(ctl, &["customer", "consent", "ann", "--deny", "service"]).await?;
    in_shop(ctl, &["suppression", "add", "ann@example.org"]).await?;
    said(
        ctl,
        &[
            "suppression",
            "add",
            "ann@example.org",
            "--workspace",
            "other",
        ],
    )
    .await?;
    said(ctl, &["journey", "pause", "welcome"]).await?;
    said(ctl, &["workspace", "quota", "shop", "--customers", "100"]).await?;
    let request = wire::SetContextRequest {
        name: "sale".to_owned(),
        workspace: "shop".to_owned(),
        value_json: "true".to_owned(),
        ..Default::default()
    };
    client.set_context(request).await?;
    for workspaces in [vec!["shop"], vec!["shop", "other"]] {
        let request = wire::CreateTokenRequest {
            name: workspaces.join(" and "),
            roles: vec![wire::Role::Ingest.into()],
            workspaces: workspaces.into_iter().map(str::to_owned).collect(),
            expires_at: None,
        };
        client.create_token(request).await?;
    }
    for workspace in ["shop", "other"] {
        let create = ["write-key", "create", "backend", "--scope", "server"];
        said(ctl, &[&create[..], &["--workspace", workspace]].concat()).await?;
    }
    Ok(())
}

async fn expect_only_other_workspaces(client: &Client, ctl: &Ctl) -> anyhow::Result<()> {
    let documents = said(ctl, &["document", "list"]).await?;
    let is_listed = |id| documents.contains(id);
    assert!(
        is_listed("shared")
            && !["welcome", "greeting", "members"]
                .into_iter()
                .any(is_listed),
        "{documents}"
    );
    let shown = ctl.run(&["document", "show", "journey", "welcome"])?;
    assert!(shown.stderr.contains("there is no journey"), "{shown:?}");
    let tokens = client.list_tokens(wire::ListTokensRequest {}).await?.tokens;
    let scopes: Vec<_> = tokens.into_iter().map(|it| it.workspaces).collect();
    assert_eq!(scopes, [["other"]]);
    let keys = said(ctl, &["write-key", "list"]).await?;
    assert!(keys.contains("other") && !keys.contains("shop"), "{keys}");
    wait_until("the usage to list only the other workspace", || async {
        let listed = ctl.json(&["workspace", "list"]).ok()?;
        let names: Vec<_> = listed["workspaces"]
            .as_array()?
            .iter()
            .map(|it| it["name"].clone())
            .collect();
        (names == ["other"]).then_some(())
    })
    .await?;
    for command in [
        ["event", "export"].as_slice(),
        &["suppression", "list"],
        &["customer", "list", "--journey", "shared"],
    ] {
        let of_shop = in_shop(ctl, command).await?;
        assert!(!of_shop.contains("ann"), "{of_shop}");
        let of_other = said(ctl, &[command, &["--workspace", "other"]].concat()).await?;
        assert!(of_other.contains("ann"), "{of_other}");
    }
    let request = wire::ListContextRequest {
        workspace: "shop".to_owned(),
    };
    let variables = format!("{:?}", client.list_context(request).await?);
    assert!(!variables.contains("\"true\""), "{variables}");
    said(ctl, &["op", "list"]).await?;
    assert_eq!(counts(client, "shared").await?.active, 1);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deleted_workspace_leaves_nothing_behind_for_its_successor() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let data = directory.path().join("data");
    let mut node = NodeProcess::start(&programs, &data, &["--partitions", "2"])?;
    let (client, ctl) = (
        Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    fill_shop(&client, &ctl).await?;
    ctl.json(&["backup", "create"])?;

    let unconfirmed = ctl.run(&["workspace", "delete", "shop"])?;
    assert!(unconfirmed.stderr.contains("add --yes"), "{unconfirmed:?}");
    let deleted = ctl.run(&["workspace", "delete", "shop", "--yes"])?;
    assert_eq!(deleted.stdout, "workspace shop is deleted\n", "{deleted:?}");
    assert!(
        deleted.stderr.contains("of 2 partitions done"),
        "{deleted:?}"
    );
    expect_only_other_workspaces(&client, &ctl).await?;
    said(&ctl, &["customer", "erasures", "--wait"]).await?;

    // The same events are no duplicates, and no opt-out, suppression, erasure or pause applies.
    publish(&client, OF_SHOP).await?;
    for customer in ["ann", "cy"] {
        join(&client, "shop", customer).await?;
    }
    let sent = in_shop(&ctl, &["worker", "--limit", "2", "--wait", "100s"]).await?;
    assert!(
        sent.contains("ann@example.org") && sent.contains("cy@example.org"),
        "{sent}"
    );
    in_shop(&ctl, &["suppression", "add", "bob@example.org"]).await?;
    node.kill()?;
    node.restart()?;
    let client = Client::connect(node.address()).await?;
    assert!(
        !in_shop(&ctl, &["customer", "timeline", "ann"])
            .await?
            .contains("secret")
    );
    assert_eq!(counts(&client, "welcome").await?.entered, 2);
    assert!(
        in_shop(&ctl, &["suppression", "list"])
            .await?
            .contains("bob@example.org")
    );
    // A new segment still visits the existing customers.
    publish(&client, "segment: known\nwhen: has(customer.traits.email)").await?;
    wait_until("the segment to have its member", || async {
        let listed = ctl
            .run(&["segment", "members", "known", "--workspace", "other"])
            .ok()?;
        listed.stdout.contains("ann").then_some(())
    })
    .await?;
    node.kill()?;

    // The earlier backup has lost the customers, and a held cluster can repeat the deletion.
    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &[])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let (client, ctl) = (
        Client::connect(node.address()).await?,
        Ctl::new(&programs, node.address()),
    );
    assert!(
        !in_shop(&ctl, &["customer", "list", "--journey", "shared"])
            .await?
            .contains("ann")
    );
    assert!(
        !in_shop(&ctl, &["suppression", "list"])
            .await?
            .contains("ann")
    );
    said(&ctl, &["workspace", "delete", "shop", "--yes"]).await?;
    assert!(!said(&ctl, &["document", "list"]).await?.contains("welcome"));
    join(&client, "shop", "ann").await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deletion_rejects_input_and_survives_a_failover() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let (client, ctl) = (client_of(&cluster, 0).await?, ctl_of(&cluster));
    fill_shop(&client, &ctl).await?;
    let victim = cluster.busiest()?;
    let client = client_of(&cluster, (victim + 1) % 3).await?;

    // The node dies at the first rejection, so the call may fail although the deletion has started.
    let request = wire::DeleteWorkspaceRequest {
        workspace: "shop".to_owned(),
    };
    let kill = async {
        wait_until("an event to be rejected", || async {
            let result = send(&client, event_in("shop", "new", "seen")).await.ok()?;
            (result.reason == "WORKSPACE_DELETING").then_some(())
        })
        .await?;
        cluster.node(victim).kill()
    };
    tokio::join!(client.delete_workspace(request), kill).1?;

    let request = wire::GetWorkspaceDeletionRequest {
        workspace: "shop".to_owned(),
    };
    wait_until("the deletion to finish", || async {
        client
            .get_workspace_deletion(request.clone())
            .await
            .ok()?
            .finished_at
    })
    .await?;
    cluster.restart(&[victim])?;
    said(&ctl, &["customer", "erasures", "--wait"]).await?;
    expect_only_other_workspaces(&client, &ctl).await?;
    join(&client, "shop", "cy").await
}

/// Every partition journals every revision, so one revision per partition has a quadratic cost.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_deletion_records_its_partitions_in_batches() -> anyhow::Result<()> {
    let (directory, programs) = (tempfile::tempdir()?, programs());
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs, &data, &["--partitions", "64"])?;
    let client = Client::connect(node.address()).await?;
    let ctl = Ctl::new(&programs, node.address());
    let before = publish(&client, OF_SHOP).await?.revision;
    join(&client, "shop", "ann").await?;

    said(&ctl, &["workspace", "delete", "shop", "--yes"]).await?;

    let n_revisions = publish(&client, SHARED).await?.revision - before;
    assert!(n_revisions < 48, "{n_revisions} revisions");
    Ok(())
}
