//! With the default Raft timings, clients of the other nodes see no failure when a node stops.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use journey_client::wire::event_result::Status;
use journey_client::{Client, wire};
use tests::{ClusterPlan, ClusterProcess, wait_until, wait_while_it_moves};
use tokio::task::JoinSet;

use crate::cluster_world::{client_of, customers_of};
use crate::world::{event, programs, publish};

const N_PARTITIONS: u32 = 6;
/// Number of calls of each kind before and after a node stops.
const N_CALLS: u64 = 8;

/// Clients that never retry, and their failures.
struct SingleTries {
    is_over: Arc<AtomicBool>,
    n_rounds: Vec<Arc<AtomicU64>>,
    failures: Arc<Mutex<Vec<String>>>,
    running: JoinSet<()>,
}

/// One client that makes one kind of call.
#[derive(Clone)]
struct Caller {
    client: Client,
    customers: Arc<BTreeMap<u32, String>>,
    /// The prefix of its event ids.
    name: String,
    is_over: Arc<AtomicBool>,
    n_rounds: Arc<AtomicU64>,
    failures: Arc<Mutex<Vec<String>>>,
}

impl SingleTries {
    fn begin(clients: &[Client], customers: &Arc<BTreeMap<u32, String>>, name: &str) -> Self {
        let mut tries = Self {
            is_over: Arc::default(),
            n_rounds: Vec::new(),
            failures: Arc::default(),
            running: JoinSet::new(),
        };
        for (at, client) in clients.iter().enumerate() {
            let mut caller = |kind: &str| {
                let n_rounds = Arc::new(AtomicU64::new(0));
                tries.n_rounds.push(Arc::clone(&n_rounds));
                Caller {
                    client: client.clone(),
                    customers: Arc::clone(customers),
                    name: format!("{name}-{at}-{kind}"),
                    is_over: Arc::clone(&tries.is_over),
                    n_rounds,
                    failures: Arc::clone(&tries.failures),
                }
            };
            let (events, stream) = (caller("events"), caller("stream"));
            let reads = caller("reads");
            // Two that publish at once would be in each other's way.
            let publishes = (at == 0).then(|| caller("publishes"));
            tries.running.spawn(events.send_events());
            tries.running.spawn(stream.stream_events());
            tries.running.spawn(reads.read());
            if let Some(publishes) = publishes {
                tries.running.spawn(publishes.publish());
            }
        }
        tries
    }

    /// Waits until each client has made [`N_CALLS`] more calls.
    async fn go_on(&self) -> anyhow::Result<()> {
        let begun: Vec<u64> = self
            .n_rounds
            .iter()
            .map(|n| n.load(Ordering::Relaxed))
            .collect();
        wait_while_it_moves("more calls to be made", || async {
            let rounds = self.n_rounds.iter().zip(&begun);
            let made = rounds.map(|(n, begun)| n.load(Ordering::Relaxed) - begun);
            Some(made.map(|n_made| N_CALLS.saturating_sub(n_made)).sum())
        })
        .await
    }

    async fn end(mut self) -> Vec<String> {
        self.is_over.store(true, Ordering::Relaxed);
        while let Some(ended) = self.running.join_next().await {
            ended.unwrap();
        }
        std::mem::take(&mut *self.failures.lock().unwrap())
    }
}

impl Caller {
    fn goes_on(&self) -> bool {
        !self.is_over.load(Ordering::Relaxed)
    }

    fn next_id(&self) -> String {
        let round = self.n_rounds.fetch_add(1, Ordering::Relaxed);
        format!("{}-{round}", self.name)
    }

    fn fail(&self, what: String) {
        let what = format!("{} {what}", jiff::Timestamp::now());
        self.failures
            .lock()
            .unwrap()
            .push(format!("{}: {what}", self.name));
    }

    fn events(&self, id: &str) -> Vec<wire::CustomerEvent> {
        let customers = self.customers.values();
        customers
            .map(|customer| event(customer, id, "seen"))
            .collect()
    }

    fn check(&self, results: &[wire::EventResult]) {
        for result in results
            .iter()
            .filter(|result| result.status() != Status::Accepted)
        {
            self.fail(format!("{result:?}"));
        }
    }

    async fn send_events(self) {
        while self.goes_on() {
            let events = self.events(&self.next_id());
            let request = wire::IngestRequest { events, mode: 0 };
            match self.client.ingest(request).await {
                Ok(answer) => self.check(&answer.results),
                Err(error) => self.fail(error.to_string()),
            }
        }
    }

    async fn stream_events(self) {
        let mut session = self.client.ingest_stream().await.unwrap();
        while self.goes_on() {
            let events = self.events(&self.next_id());
            let sent = session.send(events, wire::IngestMode::Live).await;
            match (sent, session.next_ack().await) {
                (Ok(_), Ok(ack)) => self.check(&ack.results),
                (sent, ack) => return self.fail(format!("{sent:?}, {ack:?}")),
            }
        }
    }

    async fn read(self) {
        while self.goes_on() {
            self.next_id();
            for customer in self.customers.values() {
                let request = wire::GetCustomerRequest {
                    customer_id: customer.clone(),
                    ..Default::default()
                };
                if let Err(error) = self.client.get_customer(request).await {
                    self.fail(error.to_string());
                }
            }
        }
    }

    async fn publish(self) {
        while self.goes_on() {
            let id = self.next_id();
            let yaml = format!("content: greeting\nvariants: [ {{ channel: push, body: {id} }} ]");
            if let Err(error) = publish(&self.client, &yaml).await {
                self.fail(error.to_string());
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_of_the_others_notice_nothing_when_each_node_in_turn_is_stopped()
-> anyhow::Result<()> {
    stop_each_node(3).await
}

/// With four nodes, each node lacks a replica of some partitions and learns their leaders late.
#[tokio::test(flavor = "multi_thread")]
async fn clients_of_a_node_without_a_replica_notice_nothing() -> anyhow::Result<()> {
    stop_each_node(4).await
}

async fn stop_each_node(n_nodes: usize) -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let _alone = crate::MACHINE.lock().await;
    let plan = ClusterPlan {
        with_own_timings: true,
        ..ClusterPlan::of(n_nodes, N_PARTITIONS)
    };
    // After a failure, the logs show where each leadership went.
    let level =
        "info,journey_membership=debug,journey_node::router=debug,journey_node::journal=debug";
    let programs = programs().with_environment("JOURNEY__LOG__LEVEL", level);
    let mut cluster = ClusterProcess::start_as(&programs, plan).await?;
    let customers = customers_of(&client_of(&cluster, 0).await?, N_PARTITIONS).await?;
    let customers = Arc::new(customers);
    let n_stops = if tests::slow_tests_wanted() {
        60
    } else {
        n_nodes
    };
    for stop_idx in 0..n_stops {
        let (at, name) = (stop_idx % n_nodes, format!("r{stop_idx}"));
        stop_under_calls(&mut cluster, at, &customers, &name).await?;
    }
    Ok(())
}

/// Stops a node while the other nodes serve clients, and starts it again.
async fn stop_under_calls(
    cluster: &mut ClusterProcess,
    at: usize,
    customers: &Arc<BTreeMap<u32, String>>,
    name: &str,
) -> anyhow::Result<()> {
    let mut others = Vec::new();
    for other in (0..cluster.nodes().len()).filter(|other| *other != at) {
        others.push(client_of(cluster, other).await?);
    }
    let tries = SingleTries::begin(&others, customers, name);
    tries.go_on().await?;
    let ended = cluster.node(at).terminate()?;
    tries.go_on().await?;
    let failures = tries.end().await;
    assert!(failures.is_empty(), "{failures:#?}\n{}", cluster.logs());
    assert_eq!(ended.code(), Some(0));
    let errors = cluster.nodes()[at].errors();
    assert!(errors.is_empty(), "{errors:#?}");
    cluster.node(at).restart()?;
    cluster.wait_whole().await?;
    let whole = || async { (cluster.sum("raft_leaderless_partitions") < 1.0).then_some(()) };
    wait_until("every partition to have a leader everywhere", whole).await
}
