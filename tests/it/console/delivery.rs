//! The page of workers and connectors, on a cluster.

use journey_client::wire;
use journey_client::wire::delivery_destination::Kind;
use tests::{Browser, ClusterPlan, ClusterProcess, ReceiverProcess, wait_until};

use crate::cluster_world::{accept_in_time, client_of, id_of};
use crate::world::{event, programs, publish, write_file};

const JOURNEYS: &str = "\
journey: hello
entry: [ { event: signed_up } ]
steps:
  greet: { message: { content: hi, channels: [push] }, next: text }
  text: { message: { content: hi, channels: [sms] }, next: score }
  score: { call: { worker: scoring }, next: end }
---
content: hi
variants: [ { channel: push, body: Hello }, { channel: sms, body: Hello } ]
";
const N_CUSTOMERS: i64 = 6;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_page_shows_who_delivers_on_every_node() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let directory = tempfile::tempdir()?;
    let receiver = ReceiverProcess::start(&programs(), directory.path(), "503")?;
    let secret = write_file(
        directory.path(),
        "secret",
        "whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=",
    )?;
    let config = format!(
        "[connectors.texts]\nkind = 'webhook'\nurl = '{}/hook'\nsecret-file = '{secret}'\n\
         channels = ['sms']\nallow-private = true\n",
        receiver.address()
    );
    let plan = ClusterPlan::of(3, 3);
    let mut cluster = ClusterProcess::start_with(&programs(), plan, Some(&config)).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, JOURNEYS).await?;
    for n in 0..N_CUSTOMERS {
        accept_in_time(&client, event(&format!("c{n}"), "1", "signed_up")).await?;
    }
    let status = || client.get_delivery_status(wire::GetDeliveryStatusRequest {});
    wait_until("the backlog of all partitions", || async {
        let destinations = status().await.ok()?.destinations;
        let backlog = |kind: Kind, name: &str| {
            let found = destinations
                .iter()
                .find(|it| it.kind() == kind && it.name == name);
            found.map(|it| it.backlog)
        };
        let backlogs = [
            backlog(Kind::Channel, "push"),
            backlog(Kind::Queue, "scoring"),
        ];
        (backlogs == [Some(N_CUSTOMERS); 2]).then_some(())
    })
    .await?;

    let url = client.open_console(wire::OpenConsoleRequest {}).await?.url;
    let tab = browser.tab(&url).await?;
    tab.wait_for_text("takes the channel “push”").await?;
    super::unfold_tools(&tab).await?;
    tab.click("Delivery").await?;
    tab.wait_for_text("No worker takes the queue “scoring”")
        .await?;
    tab.wait_for_text("“texts” is failing: server error")
        .await?;

    let subscribe = wire::Subscribe {
        worker: "pusher".to_owned(),
        channels: vec!["push".to_owned()],
        ..Default::default()
    };
    let session = client_of(&cluster, 1).await?.work(subscribe).await?;
    let other = id_of(&cluster, 1).await?;
    tab.wait_for_text(&format!("pusher on node {other}"))
        .await?;
    let now = status().await?;
    assert_eq!((now.workers.len(), now.connectors.len()), (1, 3), "{now:?}");
    let unserved = now
        .destinations
        .iter()
        .filter(|it| !it.unserved_journeys.is_empty());
    assert_eq!(Vec::from_iter(unserved.map(|it| &*it.name)), ["scoring"]);
    tab.check_accessibility().await?;

    let request = wire::TestConnectorRequest {
        name: "texts".to_owned(),
        node: other,
        ..Default::default()
    };
    assert_eq!(client.test_connector(request).await?.node, other);
    tab.click(&format!("Test texts on node {other}")).await?;
    tab.wait_for_text("connector “texts” passed").await?;

    drop(session);
    tab.wait_for_text("No workers are connected").await?;
    cluster.node(1).kill()?;
    tab.wait_for_text(&format!("are unreachable: {other}."))
        .await
}
