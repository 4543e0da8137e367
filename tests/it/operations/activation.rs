//! Once a pause is active nothing that it covers is dispatched, whatever becomes of the leaders.

use std::collections::BTreeSet;

use journey_client::wire::directive::Verb;
use journey_client::wire::start_operation_response::State;
use journey_client::{Client, ClusterClient, WorkerMessage, wire};
use tests::{
    ClusterPlan, ClusterProcess, Ctl, Cut, Fault, Way, groups_at_rest, slow_tests_wanted,
    wait_until,
};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{event, programs, publish};

const N_CUSTOMERS: usize = 12;
const JOURNEYS: &str = "
journey: offers
entry: [ { event: asked } ]
steps: { tell: { message: { content: hi, channels: [push] } } }
---
journey: service
entry: [ { event: asked } ]
policy: { priority: 1 }
steps: { tell: { message: { content: hi, channels: [push] } } }
---
content: hi
variants: [ { channel: push, body: Hey } ]
";

async fn activate(client: &Client, verb: Verb, condition: &str) -> anyhow::Result<()> {
    let directive = wire::Directive {
        journey: "offers".to_owned(),
        r#where: condition.to_owned(),
        verb: Some(verb),
        ..Default::default()
    };
    let request = wire::StartOperationRequest {
        directives: vec![directive],
        id: format!("for {condition}"),
        ..Default::default()
    };
    wait_until("the operation to be in force", async || {
        let started = client.start_operation(request.clone()).await.ok()?;
        (started.state() == State::InForce).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn nothing_paused_is_dispatched_by_a_leader_that_was_cut_off_frozen_or_killed()
-> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let plan = ClusterPlan {
        with_faults: true,
        ..ClusterPlan::of(3, 3)
    };
    let mut cluster = ClusterProcess::start_as(&programs(), plan).await?;
    publish(&client_of(&cluster, 0).await?, JOURNEYS).await?;
    let faults = [
        Fault::CutOff(Way::Both, Cut::Silent),
        Fault::Freeze,
        Fault::Kill,
    ];
    for (round, fault) in faults.into_iter().enumerate() {
        let leader = cluster.busiest()?;
        let client = client_of(&cluster, (leader + 1) % 3).await?;
        for n in 0..N_CUSTOMERS {
            accept_in_time(&client, event(&format!("c{round}-{n}"), "1", "asked")).await?;
        }
        let open = fault.begin(&mut cluster, leader).await?;
        let condition = format!("customer.id.startsWith('c{round}')");
        activate(&client, Verb::Pause(Default::default()), &condition).await?;
        // The worker goes to the node that has not heard of the pause. Each offer lies before a message of
        // the other journey, which would have to wait for it.
        let address = cluster.addresses().swap_remove(leader);
        let taken = tokio::spawn(take(address, "service", format!("c{round}"), N_CUSTOMERS));
        open.end(&mut cluster, None)?;
        assert_eq!(
            taken.await??,
            BTreeSet::from(["service".to_owned()]),
            "{fault}"
        );
        cluster.wait_whole().await?;
    }
    activate(&client_of(&cluster, 0).await?, Verb::Resume(true), "").await?;
    let address = cluster.addresses().swap_remove(0);
    take(address, "offers", String::new(), faults.len() * N_CUSTOMERS)
        .await
        .map(drop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pause_is_taken_without_some_partitions_and_names_them() -> anyhow::Result<()> {
    // It waits twice for as long as partitions get to answer.
    if !slow_tests_wanted() {
        return Ok(());
    }
    let mut cluster = ClusterProcess::start(&programs(), 4, 4).await?;
    publish(&client_of(&cluster, 0).await?, JOURNEYS).await?;
    // Each node lacks one of the four partitions.
    let groups = groups_at_rest(&cluster).await?;
    // The metadata keep two of their three.
    let voters = &groups[&0].voters;
    let lost = [voters[0], (0..4).find(|at| !voters.contains(at)).unwrap()];
    let is_dead = |partition: &u32| {
        lost.iter()
            .all(|at| groups[&(partition + 1)].voters.contains(at))
    };
    let dead: Vec<String> = (0..4).filter(is_dead).map(|it| it.to_string()).collect();
    let ctl = Ctl::new(&programs(), &cluster.addresses()[voters[1]]);
    for at in lost {
        cluster.node(at).kill()?;
    }
    let told = format!("not yet in effect in partitions {}, which", dead.join(", "));
    for words in [&["offers"][..], &["service", "--step", "tell"]] {
        wait_until("the pause to name those that are missing", async || {
            let paused = ctl.run(&[&["journey", "pause"][..], words].concat()).ok()?;
            (paused.code == 1 && paused.stderr.contains(&told)).then_some(())
        })
        .await?;
    }
    for at in lost {
        cluster.node(at).restart()?;
    }
    wait_until("both pauses to be listed", async || {
        let listed = ctl.run(&["journey", "list"]).ok()?.stdout;
        (listed.contains("paused") && listed.contains("running in part")).then_some(())
    })
    .await
}

/// Works until so many customers whose ids begin so have had the message of that journey; answers every
/// journey of which it got one.
async fn take(
    address: String,
    journey: &str,
    prefix: String,
    n_customers: usize,
) -> anyhow::Result<BTreeSet<String>> {
    let mut session = ClusterClient::new([address])?.work(wire::Subscribe::default());
    let (mut journeys, mut served, mut n_unanswered) = (BTreeSet::new(), BTreeSet::new(), 0_usize);
    while served.len() < n_customers || n_unanswered > 0 {
        match session.next().await? {
            WorkerMessage::Effect(effect) => {
                let outcome = wire::Outcome {
                    effect_id: effect.effect_id.clone(),
                    attempt: effect.attempt,
                    result: wire::outcome::Result::Sent.into(),
                    ..Default::default()
                };
                session.settle(vec![outcome]).await;
                n_unanswered += 1;
                if effect.journey == journey && effect.customer_id.starts_with(&prefix) {
                    served.insert(effect.customer_id.clone());
                }
                journeys.insert(effect.journey.clone());
            }
            WorkerMessage::Results(results) => {
                n_unanswered = n_unanswered.saturating_sub(results.len())
            }
        }
    }
    session.close().await;
    Ok(journeys)
}
