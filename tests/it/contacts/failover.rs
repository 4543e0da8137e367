//! Tools and journeys compete for the same caps on three nodes while the leader is killed.
//!
//! The ledger records what the tools and the worker were allowed to do, as they learn of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

use anyhow::Context as _;
use futures::future::try_join_all;
use journey_client::{Client, ClientError, ClusterClient, WorkerMessage, wire};
use tests::{ClusterProcess, groups_at_rest, wait_until};
use tokio::sync::Mutex;

use crate::cluster_world::client_of;
use crate::world::{event, programs, publish, send};

const CAP: usize = 3;
/// The customers that are contested at the same time.
const N_LANES: usize = 6;
/// The customers that are finished before the kill, and again after it.
const N_CUSTOMERS_EACH: usize = 24;

const SHOP: &str = "
policy: house
channels: { phone_call: {} }
caps: { weekly: { max: 3, per: 7d } }
---
journey: offer
entry: [{ event: browsed }]
reentry: { concurrent: 9 }
steps: { say: { message: { content: note, channels: [push] } } }
---
content: note
variants: [{ channel: push, body: Hi }]
";

/// The reservations and messages that take a place, by customer.
#[derive(Debug, Default)]
struct Ledger {
    places: BTreeMap<String, BTreeSet<String>>,
    violations: Vec<String>,
    /// How often each result occurred.
    counts: BTreeMap<&'static str, usize>,
}

impl Ledger {
    fn take(&mut self, customer: &str, id: &str) {
        let places = self.places.entry(customer.to_owned()).or_default();
        places.insert(id.to_owned());
        if places.len() > CAP {
            self.violations.push(format!("{customer}: {places:?}"));
        }
    }

    fn count(&mut self, result: &'static str) {
        *self.counts.entry(result).or_default() += 1;
    }
}

struct Contest {
    nodes: Vec<Client>,
    ledger: Arc<Mutex<Ledger>>,
    n_calls: AtomicUsize,
    n_started: AtomicUsize,
    n_finished: AtomicUsize,
    is_over: AtomicBool,
}

impl Contest {
    /// Repeats a call on one node after another until it has an answer.
    async fn call<R>(
        &self,
        call: impl AsyncFn(&Client) -> Result<R, ClientError>,
    ) -> anyhow::Result<R> {
        let attempt = || async {
            let node = &self.nodes[self.n_calls.fetch_add(1, Relaxed) % self.nodes.len()];
            match call(node).await {
                Err(error) if error.is_retryable() => {
                    self.ledger.lock().await.count("retried");
                    None
                }
                answered => Some(answered),
            }
        };
        Ok(wait_until("an answer", attempt).await??)
    }

    async fn ingest(&self, customer: &str, id: usize, name: &str) -> anyhow::Result<()> {
        wait_until("the event to be accepted", || async {
            let node = &self.nodes[self.n_calls.fetch_add(1, Relaxed) % self.nodes.len()];
            let result = send(node, event(customer, &id.to_string(), name)).await;
            (!result.ok()?.retry).then_some(())
        })
        .await
    }

    /// Tools with an even number confirm their reservation, and the others release it.
    async fn tool(&self, customer: &str, number: usize) -> anyhow::Result<()> {
        let request = wire::ReserveContactRequest {
            customer_id: customer.to_owned(),
            channels: vec!["phone_call".to_owned()],
            purpose: "service".to_owned(),
            idempotency_key: number.to_string(),
            ..Default::default()
        };
        let reserving = self.call(async |node| node.reserve_contact(request.clone()).await);
        let response = reserving.await?;
        let decision = response.decision.context("no decision")?;
        if !decision.allowed {
            anyhow::ensure!(decision.cap == "weekly", "{customer}: {decision:?}");
            self.ledger.lock().await.count("denied");
            return Ok(());
        }
        let id = response.reservation.context("no id")?.reservation_id;
        self.ledger.lock().await.take(customer, &id);
        // The tool holds the place for as long as another call takes.
        self.ingest(customer, 100 + number, "dialed").await?;
        if number.is_multiple_of(2) {
            let request = wire::ConfirmContactRequest {
                customer_id: customer.to_owned(),
                reservation_id: id,
                ..Default::default()
            };
            let confirming = self.call(async |node| node.confirm_contact(request.clone()).await);
            let confirmed = confirming.await?.reservation.context("no reservation")?;
            anyhow::ensure!(!confirmed.late, "{customer}: {confirmed:?}");
            self.ledger.lock().await.count("confirmed");
            return Ok(());
        }
        let mut ledger = self.ledger.lock().await;
        ledger.count("released");
        let places = ledger.places.entry(customer.to_owned()).or_default();
        places.remove(&id);
        drop(ledger);
        let request = wire::ReleaseContactRequest {
            customer_id: customer.to_owned(),
            reservation_id: id,
            ..Default::default()
        };
        let releasing = self.call(async |node| node.release_contact(request.clone()).await);
        releasing.await.map(drop)
    }

    /// Lets four tools and three messages compete for one customer after another.
    async fn lane(&self) -> anyhow::Result<()> {
        while !self.is_over.load(Relaxed) {
            let customer = format!("c{}", self.n_started.fetch_add(1, Relaxed));
            self.ingest(&customer, 0, "seen").await?;
            let tools = try_join_all((0..4).map(|it| self.tool(&customer, it)));
            let messages = try_join_all((1..=CAP).map(|it| self.ingest(&customer, it, "browsed")));
            tokio::try_join!(messages, tools)?;
            self.n_finished.fetch_add(1, Relaxed);
        }
        Ok(())
    }

    /// Every released place goes to a waiting message, so a customer ends exactly at the cap. A
    /// message that was claimed on the killed node is still in the outbox.
    async fn expect_full_cap(&self, id: &str) -> anyhow::Result<()> {
        let request = wire::GetCustomerRequest {
            customer_id: id.to_owned(),
            ..Default::default()
        };
        let usage = wait_until("the ledger to show a full cap", || async {
            let reading = self.call(async |node| node.get_customer(request.clone()).await);
            let customer = reading.await.ok()?.customer?;
            let n_places = self
                .ledger
                .lock()
                .await
                .places
                .get(id)
                .map_or(0, BTreeSet::len);
            let usage = (customer.caps[0].used as usize, customer.caps[0].reserved);
            (n_places + customer.open_effects as usize == CAP).then_some(usage)
        });
        assert_eq!(usage.await?, (CAP, 0), "{id}");
        Ok(())
    }

    async fn wait_for_more_customers(&self) -> anyhow::Result<()> {
        let target = self.n_finished.load(Relaxed) + N_CUSTOMERS_EACH;
        wait_until("more customers to be finished", || async {
            (self.n_finished.load(Relaxed) >= target).then_some(())
        })
        .await
    }
}

async fn work(cluster: ClusterClient, ledger: Arc<Mutex<Ledger>>) -> Result<(), ClientError> {
    let mut worker = cluster.work(wire::Subscribe::default());
    loop {
        if let WorkerMessage::Effect(effect) = worker.next().await? {
            (ledger.lock().await).take(&effect.customer_id, &effect.effect_id);
            let sent = wire::Outcome {
                effect_id: effect.effect_id.clone(),
                attempt: effect.attempt,
                result: wire::outcome::Result::Sent.into(),
                ..Default::default()
            };
            worker.settle(vec![sent]).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn reservations_and_journeys_never_exceed_a_cap_through_a_failover() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    let nodes = try_join_all((0..3).map(|at| client_of(&cluster, at))).await?;
    publish(&nodes[0], SHOP).await?;
    let leader = groups_at_rest(&cluster).await?[&1].leader;
    let leader = leader.context("the partition has no leader")?;
    let contest = Contest {
        nodes,
        ledger: Arc::default(),
        n_calls: AtomicUsize::new(0),
        n_started: AtomicUsize::new(0),
        n_finished: AtomicUsize::new(0),
        is_over: AtomicBool::new(false),
    };
    let all_nodes = ClusterClient::new(cluster.addresses())?;
    let working = tokio::spawn(work(all_nodes, Arc::clone(&contest.ledger)));
    let killing = async {
        contest.wait_for_more_customers().await?;
        cluster.node(leader).kill()?;
        contest.wait_for_more_customers().await?;
        contest.is_over.store(true, Relaxed);
        anyhow::Ok(())
    };
    tokio::try_join!(try_join_all((0..N_LANES).map(|_| contest.lane())), killing)?;

    let n_customers = contest.n_started.load(Relaxed);
    for number in 0..n_customers {
        let checked = contest.expect_full_cap(&format!("c{number}")).await;
        checked.with_context(|| format!("c{number}: {:?}", contest.ledger))?;
    }
    working.abort();
    let ledger = contest.ledger.lock().await;
    eprintln!("{n_customers} customers, {:?}", ledger.counts);
    assert!(ledger.violations.is_empty(), "{:#?}", ledger.violations);
    let results: Vec<&str> = ledger.counts.keys().copied().collect();
    assert_eq!(results, ["confirmed", "denied", "released", "retried"]);
    Ok(())
}
