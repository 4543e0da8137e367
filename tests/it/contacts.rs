//! Another tool asks before it contacts a customer, through `journeyctl` and the JSON API.

mod failover;

use journey_client::wire;
use serde_json::{Value, json};
use tests::{http_request, wait_until};

use crate::identities::tell;
use crate::world::{World, accept, event};

const SHOP: &str = "
policy: house
purposes: { marketing: { default: granted } }
channels: { phone_call: { address: customer.traits.phone } }
caps: { weekly: { max: 2, per: 7d, purposes: [marketing] } }
---
journey: offer
entry: [{ event: browsed }]
reentry: { concurrent: 9 }
policy: { purpose: marketing }
steps: { say: { message: { content: note, channels: [push] } } }
---
content: note
variants: [{ channel: push, body: Hi }]
";

const CALL: &str = "--channel phone_call --purpose marketing --sender sales";
const PHONE: &str = r#"{"phone": "+14155550100"}"#;

/// Runs `journeyctl`, checks its exit code and returns its output.
#[track_caller]
fn ctl(world: &World, line: &str, code: i32) -> String {
    let arguments: Vec<&str> = line.split(' ').collect();
    let output = world.ctl.run(&arguments).unwrap();
    assert_eq!(output.code, code, "{line}: {output:?}");
    output.stdout + &output.stderr
}

#[track_caller]
fn expect(world: &World, line: &str, code: i32, expected: &[&str]) {
    let output = ctl(world, line, code);
    let is_complete = expected.iter().all(|it| output.contains(it));
    assert!(is_complete, "{line}: {expected:?} in:\n{output}");
}

/// Reserves a phone call and returns the id.
#[track_caller]
fn reserve(world: &World, customer: &str, options: &str) -> String {
    let line = format!("contact reserve {customer} {CALL} {options} -o json");
    let response: Value = serde_json::from_str(&ctl(world, &line, 0)).unwrap();
    let id = response["reservation"]["reservationId"].as_str();
    id.unwrap().to_owned()
}

/// Calls the JSON API. The fields replace those of a valid reservation for `ann`.
fn post(world: &World, fields: &Value) -> anyhow::Result<(u16, Value)> {
    let mut body = json!({
        "customerId": "ann", "channels": ["email"], "purpose": "service", "idempotencyKey": "k"
    });
    for (name, value) in fields.as_object().into_iter().flatten() {
        body[name] = value.clone();
    }
    let line = "POST /journey.v1.ContactService/ReserveContact";
    let (headers, body) = ([("Content-Type", "application/json")], body.to_string());
    let answer = http_request(world.node.http(), line, &headers, body.as_bytes())?;
    Ok((answer.code, serde_json::from_str(&answer.body)?))
}

async fn wait_for_messages(world: &World, n_messages: u32) -> anyhow::Result<()> {
    wait_until("the waiting message to be granted", async || {
        let request = wire::GetCustomerRequest {
            customer_id: "ann".to_owned(),
            ..Default::default()
        };
        let customer = world.client.get_customer(request).await.ok()?.customer?;
        (customer.open_effects == n_messages).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tool_shares_consent_and_caps_with_journeys() -> anyhow::Result<()> {
    let mut world = World::with_journeys(SHOP).await?;
    let check = format!("contact check ann {CALL}");
    expect(&world, &check, 10, &["denied: the customer is unknown"]);
    accept(&world.client, event("ann", "1", "seen")).await?;
    expect(&world, &check, 10, &["has no address"]);

    // Two identifiers use the same key, and are merged afterwards.
    let mut ids = Vec::new();
    for customer in ["ann", "anonymous:1"] {
        tell(&world.client, customer, "identify", PHONE).await?;
        ids.push(reserve(&world, customer, "--idempotency-key spring"));
    }
    expect(&world, &check, 0, &["allowed on phone_call"]);
    let merge = wire::MergeRequest {
        customer_id: "ann".to_owned(),
        other_id: "anonymous:1".to_owned(),
        ..Default::default()
    };
    world.client.merge(merge).await?;
    let retried = reserve(&world, "anonymous:1", "--idempotency-key spring");
    assert_eq!(retried, ids[1]);
    let denied = ["frequency cap: weekly; ask again at 20"];
    expect(&world, &format!("contact reserve ann {CALL}"), 10, &denied);
    let usage = ["weekly: 2 of 2 messages in 7d (2 reserved)"];
    expect(&world, "customer show ann", 0, &usage);

    // The release gives the place to a message, and the expiry after a restart to the next one.
    accept(&world.client, event("ann", "2", "browsed")).await?;
    let release = |id: &str| format!("contact release anonymous:1 {id}");
    expect(&world, &release(&ids[1]), 0, &["is released"]);
    wait_for_messages(&world, 1).await?;
    expect(&world, &release(&ids[0]), 0, &["is released"]);
    let short = reserve(&world, "ann", "--ttl 2s");
    accept(&world.client, event("ann", "3", "browsed")).await?;
    world.crash().await?;
    wait_for_messages(&world, 2).await?;
    let confirm = format!("contact confirm ann {short}");
    expect(&world, &confirm, 0, &["is confirmed late"]);
    expect(&world, &release(&short), 1, &["was not released"]);
    let exported = [r#""reservations""#, r#""confirmed_late""#];
    expect(&world, "customer export ann", 0, &exported);
    let explanation = [
        "contacts by other tools:",
        &format!(
            "Contact `{}` by `sales` on phone_call for marketing was released",
            ids[1]
        ),
        "after its reservation had ended.",
        "A contact by `sales` on phone_call for marketing was denied on ",
    ];
    expect(&world, "customer explain ann", 0, &explanation);
    let unknown = format!("contact confirm bob {short}");
    expect(&world, &unknown, 1, &["there is no reservation"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_json_api_waits_for_the_suppression_list_and_rejects_bad_input() -> anyhow::Result<()> {
    let world = World::with_journeys(SHOP).await?;
    ctl(&world, "suppression add gone@shop.example", 0);
    for number in 0..10 {
        let (customer, email) = (format!("c{number}"), r#"{"email": "gone@shop.example"}"#);
        tell(&world.client, &customer, "identify", email).await?;
        let (status, body) = post(&world, &json!({ "customerId": customer }))?;
        let reason = &body["decision"]["reason"];
        assert_eq!(
            (status, reason),
            (200, &json!("REASON_SUPPRESSED")),
            "{body}"
        );
    }
    tell(
        &world.client,
        "ann",
        "identify",
        r#"{"email": "a@shop.example"}"#,
    )
    .await?;
    let (_, body) = post(&world, &json!({ "ttl": "600s" }))?;
    assert_eq!(body["decision"]["allowed"], true, "{body}");
    assert_eq!(body["reservation"]["sender"], "api", "{body}");
    let (_, body) = post(&world, &json!({ "workspace": "other" }))?;
    assert_eq!(body["decision"]["reason"], "REASON_UNKNOWN_CUSTOMER");

    for (fields, named) in [
        (
            json!({ "purpose": "Marketing" }),
            "one of: marketing, service",
        ),
        (json!({ "purpose": "" }), "purpose: "),
        (json!({ "channels": [] }), "channels: "),
        (json!({ "channels": ["Phone call"] }), "channels: "),
        (
            json!({ "channels": ["sms", "smss"] }),
            "`smss` is not a known channel; declare it under `channels` in a policy, or use one \
             of: email, phone_call, push, sms, whatsapp",
        ),
        (json!({ "sender": "My CRM" }), "sender: "),
        (json!({ "idempotencyKey": "" }), "idempotency_key: "),
        (json!({ "ttl": "-5s" }), "ttl: "),
        (json!({ "ttl": "86401s" }), "ttl: "),
    ] {
        let (status, body) = post(&world, &fields)?;
        let is_named = body.to_string().contains(named);
        assert!(status == 400 && is_named, "{fields}: {status} {body}");
    }
    expect(&world, "contact release ann spring", 1, &["reservation_id"]);
    world.expect_no_warnings();
    Ok(())
}
