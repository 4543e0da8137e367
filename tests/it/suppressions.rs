//! Suppression by address on real nodes: imports, and propagation in a cluster.

mod erasure;
mod receipts;
mod tokens;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::time::Duration;

use journey_client::wire::contact_decision::Reason;
use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{ClusterProcess, Ctl, groups_at_rest, wait_until};
use tokio::time::Instant;

use crate::cluster_world::{client_of, customers_of};
use crate::denials::{POLICY, denial};
use crate::identities::{said, tell};
use crate::world::{World, programs, publish};

/// A message falls back to `push` if the e-mail address is suppressed.
const NEWS: &str = "
policy: house
channels:
  email: { address: customer.traits.email, suppress_on: [bounced, complained] }
---
journey: news
entry: [ { event: news_due } ]
policy: { purpose: service }
steps:
  send: { message: { content: news, channels: [email, push] }, next: end }
---
content: news
variants:
  - { channel: email, subject: News, body: This week }
  - { channel: push, body: This week }
";
/// The time within which a suppression must reach the other customers of the address.
const PROPAGATION_MAX: Duration = Duration::from_secs(2);

async fn identify(client: &Client, customer: &str, email: &str) -> anyhow::Result<()> {
    let traits = json!({ "email": email }).to_string();
    tell(client, customer, "identify", &traits).await.map(drop)
}

/// Triggers a message, and returns the effect that a worker receives.
async fn send_news(client: &Client, ctl: &Ctl, customer: &str) -> anyhow::Result<Value> {
    tell(client, customer, "news_due", "").await?;
    ctl.json(&["worker", "--limit", "1", "--wait", "100s"])
}

async fn wait_suppressed(client: &Client, customer: &str, expected: bool) -> anyhow::Result<()> {
    wait_until(&format!("{customer} suppressed: {expected}"), || async {
        let request = wire::GetCustomerRequest {
            customer_id: customer.to_owned(),
            ..Default::default()
        };
        let customer = client.get_customer(request).await.ok()?.customer?;
        (customer.suppressed.is_empty() != expected).then_some(())
    })
    .await
}

/// The entries that `suppression list` prints with these arguments.
fn list(ctl: &Ctl, arguments: &[&str]) -> anyhow::Result<Vec<Value>> {
    let listed = ctl.json(&[&["suppression", "list"], arguments].concat())?;
    Ok(listed["entries"].as_array().unwrap().clone())
}

/// Waits until the lookup of an address returns exactly these customers.
async fn wait_holders(ctl: &Ctl, address: &str, customers: &[&str]) -> anyhow::Result<Value> {
    wait_until(&format!("{customers:?} to have {address}"), || async {
        let entry = list(ctl, &[address]).ok()?.pop()?;
        (entry["customerIds"] == json!(customers)).then_some(entry)
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_complaint_reaches_a_customer_on_another_node_and_survives_a_failover()
-> anyhow::Result<()> {
    const PARTITIONS: u32 = 4;
    let mut cluster = ClusterProcess::start(&programs(), 3, PARTITIONS).await?;
    let client = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    publish(&client, NEWS).await?;
    let customers = customers_of(&client, PARTITIONS).await?;
    let (first, second, leader) = wait_until("two nodes to lead partitions", || async {
        let groups = groups_at_rest(&cluster).await.ok()?;
        let leader_of = |partition: u32| groups[&(partition + 1)].leader;
        let other = (1..PARTITIONS).find(|it| leader_of(*it) != leader_of(0))?;
        Some((&customers[&0], &customers[&other], leader_of(other)?))
    })
    .await?;
    identify(&client, first, "home@mail.example").await?;
    identify(&client, second, "Home <HOME@Mail.Example>").await?;
    let mut both = [first.as_str(), second.as_str()];
    both.sort_unstable();
    wait_holders(&ctl, "home@mail.example", &both).await?;
    assert_eq!(send_news(&client, &ctl, second).await?["channel"], "email");

    tell(
        &client,
        first,
        "message_complained",
        r#"{"channel": "email"}"#,
    )
    .await?;
    let complained = Instant::now();
    wait_suppressed(&client, second, true).await?;
    let took = complained.elapsed();
    eprintln!("the suppression reached the second customer in {took:?}");
    assert!(took < PROPAGATION_MAX, "{took:?}");

    cluster.node(leader).kill()?;
    let survivor = (leader + 1) % 3;
    let client = client_of(&cluster, survivor).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[survivor].address());
    identify(&client, "newcomer", "home@MAIL.example").await?;
    for customer in [second.as_str(), "newcomer"] {
        let effect = send_news(&client, &ctl, customer).await?;
        assert_eq!(effect["customerId"], customer);
        assert_eq!(effect["channel"], "push");
    }
    let listed = said(&ctl, &["suppression", "list"]).await?;
    assert!(
        listed.contains("home@mail.example  email    complained"),
        "{listed}"
    );
    Ok(())
}

/// Lists in small pages through one node, which forwards to the leaders of other partitions.
async fn list_in_pages(client: &Client) -> anyhow::Result<Vec<String>> {
    let mut request = wire::ListSuppressionsRequest {
        page_size: 70,
        ..Default::default()
    };
    let mut addresses = Vec::new();
    loop {
        let page = client.list_suppressions(request.clone()).await?;
        assert!(page.entries.len() <= 70);
        addresses.extend(page.entries.into_iter().map(|it| it.address));
        if page.next_page_token.is_empty() {
            return Ok(addresses);
        }
        request.page_token = page.next_page_token;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_is_listed_in_pages_and_its_bounces_are_removed_in_bulk() -> anyhow::Result<()> {
    const BOUNCES: usize = 1_100;
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let cluster = ClusterProcess::start(&programs(), 2, 4).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());
    let mut csv = "Email Address,Reason,Created At\n".to_owned();
    for n in 0..BOUNCES {
        writeln!(csv, "u{n}@mail.example,HardBounce,2024-03-01 10:00:00")?;
    }
    csv.push_str(
        "no address,bounce,\nold@mail.example,bounce,2023-01-01\nU7@mail.example,spam,2024-03-01 11:00\n",
    );
    let directory = tempfile::tempdir()?;
    let file = crate::world::write_file(directory.path(), "export.csv", &csv)?;
    let imported = ctl.run(&["suppression", "import", &file, "--channel", "email"])?;
    assert_eq!(imported.stdout, "Suppressed 1102 addresses; rejected 1.\n");
    assert!(
        imported.stderr.contains("export.csv:1102: `no address`"),
        "{imported:?}"
    );
    assert_eq!(imported.code, 1);

    for node in 0..2 {
        let addresses = list_in_pages(&client_of(&cluster, node).await?).await?;
        assert_eq!(addresses.len(), BOUNCES + 1);
        assert_eq!(BTreeSet::from_iter(addresses).len(), BOUNCES + 1);
    }

    let period = ["--since", "2024-03-01", "--until", "2024-03-02"];
    assert_eq!(list(&ctl, &period)?.len(), BOUNCES);
    let remove = [
        &["suppression", "remove", "--reason", "bounced"][..],
        &period,
    ]
    .concat();
    let unconfirmed = ctl.run(&remove)?;
    assert!(
        unconfirmed.stderr.contains("1099 addresses; add --yes"),
        "{unconfirmed:?}"
    );
    assert_eq!(ctl.run(&["suppression", "remove", "--yes"])?.code, 2);
    assert_eq!(list(&ctl, &[])?.len(), BOUNCES + 1);
    ctl.json(&[&remove[..], &["--yes"]].concat())?;
    let left = list(&ctl, &[])?;
    let left: Vec<&Value> = left.iter().map(|it| &it["address"]).collect();
    assert_eq!(left, ["old@mail.example", "u7@mail.example"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_import_continues_on_another_node_when_its_node_is_killed() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 2).await?;
    let addresses: Vec<_> = cluster.nodes().iter().map(|it| it.address()).collect();
    let ctl = Ctl::new(&programs(), &addresses.join(","));
    let directory = tempfile::tempdir()?;
    let pipe = directory.path().join("list").display().to_string();
    let made = std::process::Command::new("mkfifo").arg(&pipe).status()?;
    assert!(made.success());
    let import = tokio::task::spawn_blocking({
        let (ctl, pipe) = (ctl.clone(), pipe.clone());
        move || ctl.run(&["suppression", "import", &pipe])
    });
    // The command opens the pipe after it has connected to the first node.
    let mut list_file = std::fs::OpenOptions::new().write(true).open(&pipe)?;
    cluster.node(0).kill()?;
    std::io::Write::write_all(&mut list_file, b"ann@home.example\n")?;
    drop(list_file);
    let imported = import.await??;
    assert_eq!(imported.code, 0, "{imported:?}");
    assert_eq!(list(&ctl, &[])?[0]["address"], "ann@home.example");
    Ok(())
}

#[tokio::test]
async fn an_imported_unsubscribe_does_not_block_transactional_messages() -> anyhow::Result<()> {
    let world = World::with_journeys(POLICY).await?;
    let (client, ctl) = (&world.client, &world.ctl);
    identify(client, "ann", "ann@mail.example").await?;
    let list_file = "Email,Reason
ann@mail.example,Unsubscribed\nben@mail.example,Bounced\ncy@mail.example,opt-out\n";
    let list_file = world.file("export.csv", list_file)?;
    let imported = ctl.run(&["suppression", "import", &list_file])?;
    assert_eq!(imported.stdout, "Suppressed 1 address; unsubscribed 2.\n");
    // This customer gets the address after the import.
    identify(client, "cy", "cy@mail.example").await?;
    for id in ["ann", "cy"] {
        wait_until(&format!("{id} to be opted out"), || async {
            let reason = denial(client, id, "email", "marketing").await.ok()?;
            (reason == Reason::NoConsent).then_some(())
        })
        .await?;
        let reason = denial(client, id, "email", "service").await?;
        assert_eq!(reason, Reason::Unspecified);
    }
    assert_eq!(list(ctl, &[])?.len(), 1);
    Ok(())
}

#[tokio::test]
async fn address_records_are_not_customers() -> anyhow::Result<()> {
    let world = World::with_journeys(NEWS).await?;
    let (client, ctl) = (&world.client, &world.ctl);
    ctl.json(&["workspace", "quota", "default", "--customers", "2"])?;
    ctl.json(&[
        "suppression",
        "add",
        "a@x.example",
        "b@x.example",
        "c@x.example",
    ])?;
    for customer in ["ann", "ben"] {
        let address = format!("{customer}@mail.example");
        identify(client, customer, &address).await?;
        wait_holders(ctl, &address, &[customer]).await?;
    }
    let workspaces = wait_until("both customers to be counted", || async {
        let listed = client.list_workspaces(Default::default()).await.ok()?;
        let has_both = listed.workspaces.iter().any(|it| it.customers >= 2);
        (has_both && listed.partitions_counting == 0).then_some(listed.workspaces)
    });
    let workspaces = workspaces.await?;
    let counts: Vec<_> = workspaces
        .iter()
        .map(|it| (&*it.name, it.customers))
        .collect();
    assert_eq!(counts, [("default", 2)]);
    // A full workspace still accepts suppressions.
    ctl.json(&["suppression", "add", "d@x.example"])?;

    let id = list(ctl, &["a@x.example"])?[0]["addressId"].clone();
    for (workspace, n_customers) in [("default", 2), ("journeyd:addresses", 0)] {
        let request = wire::ListCustomersRequest {
            workspace: workspace.to_owned(),
            ..Default::default()
        };
        let listed = client.list_customers(request).await?;
        assert_eq!(listed.customers.len(), n_customers);
        let shown = ctl.run(&[
            "customer",
            "show",
            id.as_str().unwrap(),
            "--workspace",
            workspace,
        ])?;
        assert_eq!(shown.code, 1, "{shown:?}");
    }
    world.expect_no_warnings();
    Ok(())
}
