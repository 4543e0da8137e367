//! The stop button: journeys paused, resumed, stopped and retried, with processes that are killed
//! on the way.

use std::collections::BTreeSet;
use std::future::Future;

use journey_client::wire::outcome::Result as Outcome;
use journey_client::{Client, ClientError, WorkerMessage, WorkerSession, wire};
use tests::{ClusterProcess, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, accept, counts, event, programs, publish};

const JOURNEYS: &str = "\
journey: offers
entry: [ { event: asked } ]
exit: [ { event: moved, reason: moved } ]
steps:
  tell: { message: { content: offer, channels: [push] }, next: wait }
  wait: { wait_until: [ { event: bought, next: end }, { after: 30d, next: end } ] }
---
journey: service
entry: [ { event: called } ]
steps: { tell: { message: { content: answer, channels: [push] } } }
---
journey: score
entry: [ { event: rated } ]
steps: { add: { update: { traits.score: 'customer.traits.points + 1' } } }
---
content: offer
variants: [ { channel: push, body: Offer } ]
---
content: answer
variants: [ { channel: push, body: Answer } ]
";

async fn control(client: &Client, id: &str) -> Result<wire::JourneyControl, ClientError> {
    let id = id.to_owned();
    let request = wire::GetJourneyControlRequest {
        id,
        allow_partial: false,
    };
    client.get_journey_control(request).await
}

/// Takes effects and settles them, until `is_last` says that this was the last one; gives (journey,
/// customer) of each.
async fn take(
    session: &mut WorkerSession,
    mut is_last: impl FnMut(&BTreeSet<(String, String)>) -> bool,
) -> anyhow::Result<BTreeSet<(String, String)>> {
    let mut taken = BTreeSet::new();
    while !is_last(&taken) {
        if let WorkerMessage::Effect(effect) = session.next().await? {
            let outcome = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: Outcome::Sent.into(),
                ..Default::default()
            };
            session.settle(vec![outcome]).await?;
            taken.insert((effect.journey.clone(), effect.customer_id.clone()));
        }
    }
    Ok(taken)
}

#[tokio::test]
async fn a_journey_is_paused_and_goes_on_where_it_was() -> anyhow::Result<()> {
    let mut world = World::with_journeys(JOURNEYS).await?;
    for customer in ["ann", "bob"] {
        accept(&world.client, event(customer, "1", "asked")).await?;
    }
    let dry = world
        .ctl
        .run(&["journey", "pause", "offers", "--dry-run"])?;
    assert_eq!(
        dry.stdout,
        "would pause journey offers with 2 customers in it\n"
    );
    let pause = ["journey", "pause", "offers", "--by", "Ann of care"];
    let paused = world.ctl.run(&pause)?;
    assert_eq!(paused.code, 0, "{paused:?}");
    assert!(
        paused.stderr.contains("with 2 customers in it"),
        "{paused:?}"
    );
    let again = world.ctl.run(&pause)?;
    assert!(
        again.stdout.contains("was already paused, since"),
        "{again:?}"
    );
    // It outlives the process.
    world.crash().await?;
    accept(&world.client, event("cid", "1", "asked")).await?;
    assert_eq!(counts(&world.client, "offers").await?.refused["paused"], 1);
    accept(&world.client, event("ann", "2", "called")).await?;
    let mut session = world.client.work(wire::Subscribe::default()).await?;
    let taken = take(&mut session, |taken| !taken.is_empty()).await?;
    assert_eq!(
        taken,
        BTreeSet::from([("service".to_owned(), "ann".to_owned())])
    );
    accept(&world.client, event("ann", "3", "bought")).await?;
    accept(&world.client, event("bob", "3", "moved")).await?;
    let shown = world.ctl.run(&["customer", "show", "ann"])?;
    assert!(shown.stdout.contains("by Ann of care"), "{}", shown.stdout);
    for words in [
        vec!["journey", "list"],
        vec!["journey", "show", "offers"],
        vec!["journey", "counts", "offers"],
    ] {
        let told = world.ctl.run(&words)?;
        assert!(told.stdout.contains("paused"), "{words:?}: {}", told.stdout);
    }
    let resumed = world.ctl.json(&["journey", "resume", "offers"])?;
    assert_eq!(resumed["changed"], true);
    // The event that came meanwhile ends the wait of the one who stayed.
    wait_until("the kept event to be taken in", async || {
        let counts = counts(&world.client, "offers").await.ok()?;
        (counts.completed == 1 && counts.exited["moved"] == 1).then_some(())
    })
    .await?;
    let resumed = world.ctl.run(&["journey", "resume", "offers"])?;
    assert!(
        resumed.stdout.contains("was already running"),
        "{resumed:?}"
    );
    let unknown = world.ctl.run(&["journey", "pause", "ofers"])?;
    assert!(
        unknown.stderr.contains("did you mean `offers`?"),
        "{unknown:?}"
    );
    Ok(())
}

/// Kills the node, other than the first, that leads most, while `call` is under way, and repeats
/// that until it is answered.
async fn with_a_kill<T, F>(
    cluster: &mut ClusterProcess,
    call: impl Fn() -> F + Send + Sync + 'static,
) -> anyhow::Result<T>
where
    T: Send + 'static,
    F: Future<Output = Result<T, ClientError>> + Send,
{
    let led = (1..3).map(|at| {
        let node = &cluster.nodes()[at];
        let n_led = tests::metric(node, "raft_leader_partitions").unwrap_or(0.0);
        (at, n_led)
    });
    let victim = led
        .max_by(|one, other| one.1.total_cmp(&other.1))
        .unwrap()
        .0;
    let said = tokio::spawn(async move {
        wait_until("what was said to be in force", async || call().await.ok()).await
    });
    cluster.node(victim).kill()?;
    let answer = said.await??;
    cluster.node(victim).restart()?;
    cluster.wait_whole().await?;
    Ok(answer)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_verb_is_exact_though_a_leader_is_killed_in_the_middle_of_it() -> anyhow::Result<()> {
    const N_CUSTOMERS: usize = 40;
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    publish(&client, JOURNEYS).await?;
    let customers: Vec<String> = (0..N_CUSTOMERS).map(|n| format!("c{n}")).collect();
    for customer in &customers {
        accept_in_time(&client, event(customer, "1", "asked")).await?;
    }
    let said = || wire::ControlJourneyRequest {
        id: "offers".to_owned(),
        by: "test".to_owned(),
        ..Default::default()
    };
    let (calling, request) = (client.clone(), said());
    let paused = with_a_kill(&mut cluster, move || {
        let (client, request) = (calling.clone(), request.clone());
        async move { client.pause_journey(request).await }
    })
    .await?;
    let paused = paused.control.unwrap_or_default();
    assert_eq!((paused.people, paused.unanswered), (40, 0));

    // Messages of the other journey pass those that lie on the same channel since before.
    for customer in &customers {
        accept_in_time(&client, event(customer, "2", "called")).await?;
    }
    let mut session = client.work(wire::Subscribe::default()).await?;
    let taken = take(&mut session, |taken| taken.len() == N_CUSTOMERS).await?;
    assert!(taken.iter().all(|(journey, _)| journey == "service"));

    let (calling, request) = (client.clone(), said());
    with_a_kill(&mut cluster, move || {
        let (client, request) = (calling.clone(), request.clone());
        async move { client.resume_journey(request).await }
    })
    .await?;
    let offers = |taken: &BTreeSet<(String, String)>| {
        taken
            .iter()
            .filter(|(journey, _)| journey == "offers")
            .count()
    };
    take(&mut session, |taken| offers(taken) == N_CUSTOMERS).await?;

    let calling = client.clone();
    with_a_kill(&mut cluster, move || {
        let client = calling.clone();
        let request = wire::StopJourneyRequest {
            id: "offers".to_owned(),
            by: "test".to_owned(),
            reason: String::new(),
            end_running: true,
        };
        async move { client.stop_journey(request).await }
    })
    .await?;
    let told = wait_until("everybody to be visited", async || {
        let control = control(&client, "offers").await.ok()?;
        let is_done = control.partitions_behind == 0 && control.instances == 0;
        if is_done {
            counts(&client, "offers").await.ok()
        } else {
            None
        }
    })
    .await?;
    assert_eq!((told.entered, told.exited["stopped"]), (40, 40));
    Ok(())
}
