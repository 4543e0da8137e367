//! Nothing of a person stands in what a node logs from `info` up, exports, or hands to whoever
//! helps: values that are marked go every way through it, those that fail above all.

mod erasure;
mod search;

use journey_client::wire;
use journey_types::Value;
use tests::{Ctl, MailServer, NodeProcess, Programs, ReceiverProcess, http_get, wait_until};

use crate::health::metric;
use crate::monitoring::unpacked;
use crate::world::{event, event_with, programs, publish, send, write_file};

/// A word that nobody else uses: each value below holds it.
const MARK: &str = "zanzibar";
const CUSTOMER: &str = "zanzibar@mail.example";

const JOURNEYS: &str = "\
journey: welcome
entry: [ { event: signed_up } ]
steps:
  mail: { message: { content: hi, channels: [email], await: sent }, next: push, on_error: push }
  push: { message: { content: hi, channels: [push], await: sent }, next: end, on_error: end }
---
journey: counted
entry: [ { event: signed_up } ]
steps:
  count: { update: { traits.age: 'int(customer.traits.first_name)' }, next: end }
---
journey: called
entry: [ { api: enroll } ]
steps:
  say: { message: { content: hi, channels: [push] }, next: end }
---
content: hi
variants:
  - { channel: email, subject: 'Dear {{ customer.traits.first_name }}', body: 'Welcome, {{ customer.id }}' }
  - { channel: push, body: 'Dear {{ customer.traits.first_name }}' }
";

/// A node whose mails are refused and whose webhook fails, both with words about the person.
struct Marked {
    node: NodeProcess,
    client: journey_client::Client,
    ctl: Ctl,
    directory: tempfile::TempDir,
    _receiver: ReceiverProcess,
}

impl Marked {
    async fn start(configured: Programs) -> anyhow::Result<Self> {
        let directory = tempfile::tempdir()?;
        let mails = MailServer::start()?;
        let refusal = format!("550 5.1.1 <{CUSTOMER}> is not known here");
        mails.answer("RCPT", Some(&refusal));
        let answer = format!("500 {{\"error\": \"no {MARK}\"}}");
        let receiver =
            ReceiverProcess::start(&programs(), &directory.path().join("receiver"), &answer)?;
        let secret = write_file(directory.path(), "secret", "whsec_0123456789abcdef\n")?;
        let retry = "retry = { attempts-max = 2, pause-first = \"10ms\", pause-max = \"20ms\" }";
        let config = format!(
            "[connectors.mail]\nkind = \"smtp\"\nserver = \"{}\"\ntls = \"none\"\nfrom = \"hello@shop.example\"\n{retry}\n\
             [connectors.crm]\nkind = \"webhook\"\nurl = \"{}/{MARK}\"\nsecret-file = \"{secret}\"\nchannels = [\"push\"]\n\
             allow-private = true\n{retry}\nbreaker = {{ failures = 2, window = \"10s\", open-for = \"100ms\" }}\n",
            mails.address(),
            receiver.address()
        );
        let config = write_file(directory.path(), "node.toml", &config)?;
        let poisoned = configured.with_environment("JOURNEY_TEST_POISON", "boom");
        let arguments = ["--partitions", "2", "--config", &config];
        let node = NodeProcess::start(&poisoned, &directory.path().join("data"), &arguments)?;
        let client = journey_client::Client::connect(node.address()).await?;
        let ctl = Ctl::new(&programs(), node.address());
        publish(&client, JOURNEYS).await?;
        Ok(Self {
            node,
            client,
            ctl,
            directory,
            _receiver: receiver,
        })
    }

    /// Everything that somebody who watches or helps gets to see.
    fn seen(&self) -> anyhow::Result<Vec<(&'static str, String)>> {
        let file = self
            .directory
            .path()
            .join("bundle.tar.gz")
            .display()
            .to_string();
        let written = self.ctl.run(&["debug", "bundle", "--file", &file])?;
        anyhow::ensure!(written.code == 0, "{written:?}");
        Ok(vec![
            ("the log", self.node.log_lines().join("\n")),
            ("the metrics", http_get(self.node.http(), "/metrics")?.body),
            (
                "the health",
                http_get(self.node.http(), "/healthz?verbose")?.body,
            ),
            ("the bundle", unpacked(&file)?),
        ])
    }
}

#[tokio::test]
async fn nothing_of_a_person_is_logged_exported_or_bundled() -> anyhow::Result<()> {
    let marked = Marked::start(programs()).await?;
    let client = &marked.client;
    let text = |value: &str| Value::text(value);
    let traits = [("first_name", text(MARK)), ("email", text(CUSTOMER))];
    send(client, event_with(CUSTOMER, "1", "identify", &traits)).await?;
    let street = [("street", text("7 zanzibar road"))];
    send(client, event_with(CUSTOMER, MARK, "signed_up", &street)).await?;
    // What is refused.
    let mut faulty = event_with(CUSTOMER, "3", "not a name zanzibar", &street);
    faulty.properties_json = "{zanzibar".to_owned();
    send(client, faulty).await?;
    // What the node itself fails at, until the customer is parked.
    for id in ["zanzibar-4", "5", "6", "7"] {
        let poisoned = event_with("ben-zanzibar", id, "boom", &street);
        assert!(!send(client, poisoned).await?.reason.is_empty());
    }
    for arguments in [
        &[
            "journey",
            "enroll",
            "called",
            "--customer",
            CUSTOMER,
            "--input",
            "{\"note\":\"zanzibar\"}",
        ][..],
        &["journey", "enroll", "welcome", "--customer", CUSTOMER],
        &["customer", "show", CUSTOMER],
        &["customer", "show", "nobody-zanzibar"],
        &["customer", "explain", CUSTOMER],
        &["customer", "consent", CUSTOMER, "--deny", "marketing"],
        &["customer", "export"],
        &["quarantine", "release", "ben-zanzibar"],
    ] {
        marked.ctl.run(arguments)?;
    }
    let unheard = client.get_customer(wire::GetCustomerRequest {
        customer_id: "zanzibar\n".to_owned(),
        ..Default::default()
    });
    assert!(unheard.await.is_err());
    // Every way was taken to its end.
    let ended = || async {
        let told = |series: &str| metric(&marked.node, series).ok().flatten();
        let is_over = told("journey_quarantined_total")? >= 3.0
            && told("journey_parked_total")? >= 1.0
            && told("dlq_messages")? >= 1.0
            && told("journey_connector_attempts_total{connector=\"mail\",class=\"refused\"}")?
                >= 1.0;
        is_over.then_some(())
    };
    if let Err(error) = wait_until("everything to fail", ended).await {
        let metrics = http_get(marked.node.http(), "/metrics")?.body;
        anyhow::bail!("{error}\n{metrics}");
    }
    send(client, event("eve", "1", "seen")).await?;
    for (place, text) in marked.seen()? {
        assert!(text.len() > 20, "{place}: {text}");
        let told: Vec<&str> = text.lines().filter(|line| line.contains(MARK)).collect();
        assert!(told.is_empty(), "{place} tells of a person: {told:#?}");
    }
    Ok(())
}
