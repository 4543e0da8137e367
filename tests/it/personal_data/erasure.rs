//! After an erasure, no RPC, console page or restored backup has a value of the customer.

use anyhow::ensure;
use serde_json::{Value, json};
use tests::{Ctl, NodeProcess, wait_until};

use super::search::{Findings, ID, Search, call};
use super::{CUSTOMER, MARK, Marked};
use crate::backup::{restore_with, with_key};
use crate::identities::said;
use crate::world::{programs, publish};

/// Each journey fails with an error that quotes the customer.
const FAILING: &str = r#"
journey: birthday
entry: [ { event: signed_up } ]
steps: { greet: { message: { content: birthday, channels: [email] } } }
---
content: birthday
variants: [ { channel: email, subject: Hi, body: "{{ customer.traits.birthday | date }}" } ]
---
journey: keyed
key: int(event.properties.street)
entry: [ { event: signed_up } ]
steps: { rest: { delay: 1d } }
---
journey: filtered
entry: [ { event: signed_up, where: "int(event.properties.street) > 0" } ]
steps: { rest: { delay: 1d } }
---
journey: guarded
entry: [ { event: signed_up } ]
goals: [ { id: paid, event: paid, value: "double(event.properties.street)" } ]
steps:
  choose: { decide: { placement: offer, arms: [one, two], guard: "int(customer.traits.birthday) > 0", else: one } }
  one: { delay: 1d }
  two: { delay: 1d }
---
content: receipt
variants: [ { channel: email, subject: "{{ input.note }}", body: "{{ input.note }}" } ]
"#;

/// The RPCs that must find a planted value before the erasure, or the search proves nothing.
const FOUND_BEFORE: [&str; 10] = [
    "GetCustomer",
    "GetDeadLetter",
    "GetJourney",
    "GetJourneyCounts",
    "GetQuarantined",
    "GetRejectedEvent",
    "ListFields",
    "ListObstacles",
    "ListOperations",
    "ReadStream",
];

fn planted(field: &str) -> String {
    format!("{field}-{MARK}")
}

fn plant(node: &NodeProcess) -> anyhow::Result<()> {
    let send = |rpc: &str, request: Value| {
        let (code, body) = call(node, &format!("/journey.v1.{rpc}"), &request)?;
        ensure!(code == 200, "{rpc}: {body}");
        Ok(body)
    };
    let event = |name: &str, properties: Value| {
        json!({
            "customerId": ID, "source": planted("source"),
            "id": planted(name), "name": name, "channel": planted("channel"),
            "device": planted("device"), "properties": properties,
        })
    };
    let properties = json!({ "street": planted("street"), planted("key"): [planted("item")] });
    let traits = json!({
        "email": CUSTOMER, "first_name": planted("name"), "birthday": planted("birthday"),
        "phone": planted("phone"), "locale": planted("locale"), "timezone": planted("zone"),
        planted("trait"): true,
    });
    let mut identify = event("identify", traits);
    identify["anonymousId"] = json!(planted("visitor"));
    let events = [
        identify,
        event(
            "consent",
            json!({ "purpose": planted("purpose"), "granted": true }),
        ),
        event("signed_up", properties.clone()),
        event("paid", properties.clone()),
        event(&planted("event"), properties.clone()),
    ];
    let results = send("IngestService/Ingest", json!({ "events": events }))?;
    ensure!(!results.contains("REJECTED"), "{results}");
    let customers = json!([{ "customerId": ID, "id": planted("enrollment"), "input": properties }]);
    send(
        "JourneyService/Enroll",
        json!({ "journey": "called", "customers": customers }),
    )?;
    let address = |field: &str| format!("{}@mail.example", planted(field));
    let message = json!({
        "customerId": ID, "content": "receipt", "idempotencyKey": planted("message"),
        "data": { "note": planted("note") }, "allowMessageLog": true,
        "to": address("to"), "cc": [address("cc")], "bcc": [address("bcc")],
        "headers": { "X-Note": planted("header") },
        "attachments": [{ "filename": planted("file"), "contentType": "text/plain", "content": "emFuemliYXI=" }],
    });
    send("MessageService/SendMessage", message)?;
    let filter = format!("customer.id == '{ID}' || customer.traits.email == '{CUSTOMER}'");
    let directives = json!([{ "journey": "keyed", "where": filter, "pause": {} }]);
    send(
        "OperationService/StartOperation",
        json!({ "directives": directives }),
    )?;
    // A visitor whose `identify` is rejected is never merged.
    let unmerged = json!({
        "anonymousId": "stranger", "timestamp": "2999-01-01T00:00:00Z",
        "traits": { "email": CUSTOMER.to_uppercase() },
    });
    call(node, "/v1/identify", &unmerged)?;
    // The node fails at `boom`.
    let poisoned = json!({ "events": [event("boom", properties)] });
    send("IngestService/Ingest", poisoned).map(drop)
}

/// The audited RPCs come last, because they change the cluster.
fn expect_nothing(search: &mut Search, node: &NodeProcess) -> anyhow::Result<()> {
    let mut findings = search.rpcs(node, false)?;
    findings.extend(search.console(node)?);
    findings.extend(search.rpcs(node, true)?);
    assert_eq!(findings, Findings::new());
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_response_page_or_restored_backup_has_a_value_of_an_erased_customer()
-> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (configured, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let configured = configured
        .with_environment("JOURNEY__BACKUP__TO", &place)
        .with_environment("JOURNEY__STREAM__RETENTION", "1d");
    let marked = Marked::start(configured).await?;
    let (node, ctl) = (&marked.node, &marked.ctl);
    publish(&marked.client, FAILING).await?;
    plant(node)?;
    wait_until("a dead letter and a rejected event", || async {
        let letters = ctl.run(&["deadletter", "list"]).ok()?.stdout;
        let rejected = ctl.run(&["event", "rejected", "list"]).ok()?.stdout;
        (letters.contains(ID) && rejected.contains("stranger")).then_some(())
    })
    .await?;

    // The first round collects the ids that the second needs.
    let mut search = Search::default();
    search.rpcs(node, false)?;
    let found = search.rpcs(node, false)?;
    for rpc in FOUND_BEFORE {
        assert!(
            found.contains_key(rpc),
            "{rpc} is not in {:?}",
            found.keys()
        );
    }
    let found = search.console(node)?;
    assert!(found.len() >= 5, "{:?}", found.keys());
    ctl.json(&["backup", "create"])?;

    said(ctl, &["customer", "erase", ID, "--yes"]).await?;
    said(ctl, &["customer", "erasures", "--wait"]).await?;
    let operations = said(ctl, &["op", "list"]).await?;
    assert!(
        operations.contains("customer.id == '(erased)'"),
        "{operations}"
    );
    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &["--no-hold"])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    expect_nothing(&mut search, node)?;

    let node = NodeProcess::start(&programs(), &data, &[])?;
    let ctl = Ctl::new(&programs(), node.address());
    said(&ctl, &["customer", "erasures", "--wait"]).await?;
    expect_nothing(&mut search, &node)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_filter_keeps_an_address_that_another_customer_has() -> anyhow::Result<()> {
    let world = crate::world::World::with_journeys(FAILING).await?;
    let ctl = &world.ctl;
    let traits = format!(r#"{{"email": "{CUSTOMER}", "name": "\u001b[2J"}}"#);
    for customer in ["ann", "bob"] {
        crate::identities::tell(&world.client, customer, "identify", &traits).await?;
    }
    for command in ["show", "timeline"] {
        let text = said(ctl, &["customer", command, "ann"]).await?;
        assert!(!text.contains('\u{1b}'), "{text}");
    }
    let filter = format!("customer.traits.email == '{CUSTOMER}' && customer.traits.name != 'ann'");
    said(ctl, &["journey", "pause", "keyed", "--where", &filter]).await?;
    for (customer, expected) in [
        ("ann", filter.clone()),
        ("bob", filter.replace(CUSTOMER, "(erased)")),
    ] {
        said(ctl, &["customer", "erase", customer, "--yes"]).await?;
        said(ctl, &["customer", "erasures", "--wait"]).await?;
        let operations = said(ctl, &["op", "list"]).await?;
        assert!(operations.contains(&expected), "{operations}");
    }
    Ok(())
}
