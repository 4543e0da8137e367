//! A cluster with the journeys of the test, and two webhook receivers.

use anyhow::{Context as _, ensure};
use journey_client::{Client, wire};
use serde_json::{Value, json};
use tests::{ClusterPlan, ClusterProcess, Ctl, ReceiverProcess, http_request, wait_until};

use crate::cluster_world::{client_of, ctl_of, wait_healthy};
use crate::world::{counts, programs, publish, write_file};

/// The number of customers.
pub(super) const N: u64 = 24;
pub(super) const PUBLIC_URL: &str = "https://events.shop.example";

pub(super) struct Shop {
    pub(super) cluster: ClusterProcess,
    pub(super) client: Client,
    pub(super) ctl: Ctl,
    /// Accepts all channels except `sms`.
    pub(super) healthy: ReceiverProcess,
    /// Responds with 503 at first. An SMS has one attempt, and a call has many.
    pub(super) failing: ReceiverProcess,
    pub(super) directory: tempfile::TempDir,
}

impl Shop {
    pub(super) async fn start() -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let path = directory.path();
        let healthy = ReceiverProcess::start(&programs(), &path.join("healthy"), "200")?;
        let failing = ReceiverProcess::start(&programs(), &path.join("failing"), "503")?;
        let secret = write_file(path, "secret", "whsec_0123456789abcdef")?;
        let mut config = format!("[public]\nurl = '{PUBLIC_URL}'\n");
        for (name, receiver, channels, n_attempts) in [
            ("good", &healthy, "'email', 'whatsapp', 'push'", 20),
            ("dead", &failing, "'sms'", 1),
            ("flaky", &failing, "", 1_000),
        ] {
            config.push_str(&format!(
                "[connectors.{name}]\nkind = 'webhook'\nurl = '{}'\nsecret-file = '{secret}'\n\
                 channels = [{channels}]\nallow-private = true\nbreaker.failures = 10000\n\
                 retry = {{ attempts-max = {n_attempts}, pause-first = '2s', pause-max = '2s' }}\n",
                receiver.address()
            ));
        }
        let poisoned = programs().with_environment("JOURNEY_TEST_POISON", "boom");
        let plan = ClusterPlan::of(3, 2);
        let cluster = ClusterProcess::start_with(&poisoned, plan, Some(&config)).await?;
        wait_healthy(&cluster).await?;
        let client = client_of(&cluster, 0).await?;
        publish(&client, include_str!("journeys.yaml")).await?;
        Ok(Self {
            ctl: ctl_of(&cluster),
            cluster,
            client,
            healthy,
            failing,
            directory,
        })
    }

    pub(super) fn http(&self) -> &str {
        self.cluster.nodes()[1].http()
    }

    /// Runs `journeyctl`, and expects success.
    pub(super) fn run(&self, line: &str) -> anyhow::Result<()> {
        let output = self.ctl.run(&line.split(' ').collect::<Vec<_>>())?;
        ensure!(output.code == 0, "{line}: {output:?}");
        Ok(())
    }

    /// Sends an event for each customer. Returns the numbers of accepted and duplicate events.
    pub(super) fn track(&self, name: &str, id: &str) -> anyhow::Result<(u64, u64)> {
        self.post_batch(id, &json!({ "type": "track", "event": name }))
    }

    pub(super) fn identify(&self, id: &str, traits: &str) -> anyhow::Result<()> {
        let traits: Value = serde_json::from_str(traits)?;
        let call = json!({ "type": "identify", "traits": traits });
        assert_eq!(self.post_batch(id, &call)?, (N, 0));
        Ok(())
    }

    /// Posts the call for each customer, with the customer's ID in place of `CUSTOMER`.
    fn post_batch(&self, id: &str, call: &Value) -> anyhow::Result<(u64, u64)> {
        let mut batch = Vec::new();
        for customer in customers() {
            let text = call.to_string().replace("CUSTOMER", &customer);
            let mut call: Value = serde_json::from_str(&text)?;
            call["messageId"] = json!(format!("{id}-{customer}"));
            call["userId"] = json!(customer);
            batch.push(call);
        }
        let body = json!({ "batch": batch }).to_string();
        let headers = [("Content-Type", "application/json")];
        let answer = http_request(self.http(), "POST /v1/batch", &headers, body.as_bytes())?;
        ensure!(answer.code == 200, "{answer:?}");
        let result: Value = serde_json::from_str(&answer.body)?;
        let number = |name: &str| result[name].as_u64().unwrap();
        Ok((number("accepted"), number("duplicates")))
    }

    /// Waits until the journey's counts meet the condition.
    pub(super) async fn wait_for(
        &self,
        journey: &str,
        condition: impl Fn(&wire::JourneyCounts) -> bool,
    ) -> anyhow::Result<()> {
        let met = wait_until(journey, || async {
            let found = counts(&self.client, journey).await.ok()?;
            condition(&found).then_some(())
        });
        let met = met.await;
        let last = counts(&self.client, journey).await?;
        met.with_context(|| format!("{last:?}"))
    }

    /// Waits until the journey has one message with this status for each customer.
    pub(super) async fn wait_for_status(
        &self,
        journey: &str,
        status: wire::MessageStatus,
    ) -> anyhow::Result<()> {
        let has_all = |all: &wire::JourneyCounts| {
            let mut statuses = all.message_statuses.iter();
            statuses.any(|it| it.status() == status && u64::try_from(it.count) == Ok(N))
        };
        self.wait_for(journey, has_all).await
    }
}

pub(super) fn customers() -> impl Iterator<Item = String> {
    (0..N).map(|n| format!("c{n}"))
}

/// The bodies of the requests whose journey starts with the prefix.
pub(super) fn received(receiver: &ReceiverProcess, prefix: &str) -> anyhow::Result<Vec<Value>> {
    let mut bodies = Vec::new();
    for request in receiver.received()? {
        let body = request.json()?;
        if body["journey"].as_str().unwrap().starts_with(prefix) {
            bodies.push(body);
        }
    }
    Ok(bodies)
}
