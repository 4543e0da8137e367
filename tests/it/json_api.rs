//! The JSON API on the console's port, and its OpenAPI description.

mod fuzzer;

use anyhow::Context as _;
use journey_client::wire::Role;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use serde_json::{Value, json};
use tests::{HttpAnswer, NodeProcess, free_address, http_get, http_request};

use crate::security::{ADMIN, ClosedNode};
use crate::world::{World, programs, write_file};

type Header<'h> = (&'h str, &'h str);

const JSON: Header<'_> = ("Content-Type", "application/json");
const LIST: &str = "POST /journey.v1.JourneyService/ListJourneys";
const JOURNEY: &str =
    "journey: hello\nentry: [ { event: signed_up } ]\nsteps: { rest: { delay: 1d } }\n";

/// Calls an RPC such as `IngestService/Ingest`.
fn call(
    node: &NodeProcess,
    token: Option<&str>,
    rpc: &str,
    body: &Value,
) -> anyhow::Result<(u16, Value)> {
    let bearer = token.map(|it| format!("Bearer {it}"));
    let mut headers = vec![JSON];
    headers.extend(bearer.as_deref().map(|it| ("Authorization", it)));
    let (line, body) = (format!("POST /journey.v1.{rpc}"), body.to_string());
    let answer = http_request(node.http(), &line, &headers, body.as_bytes())?;
    Ok((answer.code, body_of(&answer)?))
}

fn body_of(answer: &HttpAnswer) -> anyhow::Result<Value> {
    serde_json::from_str(&answer.body).with_context(|| format!("{answer:?}"))
}

/// The status with the reason code, if there is one, such as `404 NOT_FOUND`.
fn verdict(answer: &HttpAnswer) -> anyhow::Result<String> {
    let body = body_of(answer)?;
    let reason = body["reason"].as_str().unwrap_or_default();
    Ok(format!("{} {reason}", answer.code).trim_end().to_owned())
}

#[tokio::test]
async fn every_unary_rpc_is_reachable_described_and_authorized() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let address = closed.node.http();
    let document = body_of(&http_get(address, "/openapi.json")?)?;
    let bearer = format!("Bearer {ADMIN}");
    let admin = [JSON, ("Authorization", &bearer), ("X-Request-Id", "mine")];
    let mut n_unary = 0;
    let files = FileDescriptorSet::decode(journey_proto::DESCRIPTORS)?.file;
    for service in files.iter().flat_map(|file| &file.service) {
        for method in &service.method {
            let path = format!("/journey.v1.{}/{}", service.name(), method.name());
            let line = format!("POST {path}");
            let answer = http_request(address, &line, &admin, b"{}")?;
            let is_described = document["paths"][&path]["post"].is_object();
            if method.client_streaming() || method.server_streaming() {
                assert_eq!(verdict(&answer)?, "404 UNKNOWN_RPC", "{path}");
                assert!(!is_described, "{path}");
                continue;
            }
            n_unary += 1;
            assert!(is_described, "{path} is not described");
            // Only the gRPC layers return the request id, and a missing service has status 501.
            let is_reached = answer.head.contains("x-request-id: mine") && answer.code < 500;
            assert!(is_reached, "{path}: {answer:?}");
            let is_public =
                ["SignIn", "RequestPasswordReset", "SetPassword"].contains(&method.name());
            if service.name() != "OwnViewService" && !is_public {
                // The token is checked before the body is parsed.
                let answer = http_request(address, &line, &[JSON], b"not JSON")?;
                assert_eq!(verdict(&answer)?, "401 UNAUTHENTICATED", "{path}");
            }
        }
    }
    assert!(n_unary > 100, "{n_unary}");
    Ok(())
}

#[tokio::test]
async fn roles_workspaces_and_the_audit_log_apply() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let (_, care) = closed.caller(&[Role::Care], &["shop"]).await?;
    let (_, author) = closed.caller(&[Role::Author], &[]).await?;
    let call_as = |token: &str, rpc: &str, body: Value| call(&closed.node, Some(token), rpc, &body);
    let event = |workspace| json!({ "workspace": workspace, "customerId": "ann", "id": "1", "name": "seen" });
    let events = json!({ "events": [event("shop"), event("other")] });
    assert_eq!(call_as(ADMIN, "IngestService/Ingest", events)?.0, 200);
    let ann = |workspace| json!({ "workspace": workspace, "customerId": "ann" });
    let get = "CustomerService/GetCustomer";
    assert_eq!(call_as(&care.text, get, ann("shop"))?.0, 200);
    assert_eq!(call_as(&care.text, get, ann("other"))?.0, 403);

    let publish = "JourneyService/PublishJourneys";
    let files = json!({ "files": [{ "name": "hello.yaml", "text": JOURNEY }] });
    let (status, error) = call_as(&care.text, publish, files.clone())?;
    assert_eq!((status, &error["code"]), (403, &json!("permission_denied")));
    assert_eq!(call_as(&author.text, publish, files)?.0, 200);

    // With this header, a gRPC call with the admin token counts as forwarded and is not audited.
    let bearer = format!("Bearer {ADMIN}");
    let as_node = [JSON, ("Authorization", &bearer), ("journey-hop", "1")];
    let send =
        |line: &str, body: &[u8]| verdict(&http_request(closed.node.http(), line, &as_node, body)?);
    let pause = "POST /journey.v1.JourneyService/PauseJourney";
    assert_eq!(send(pause, br#"{"id":"hello"}"#)?, "200");
    let internal = "POST /journey.internal.v1.NodeService/GetSums";
    assert_eq!(send(internal, b"{}")?, "404 UNKNOWN_RPC");

    let (_, audit) = call_as(ADMIN, "AuditService/ListAudit", json!({}))?;
    let [.., published, paused] = &audit["entries"].as_array().unwrap()[..] else {
        anyhow::bail!("{audit}");
    };
    assert_eq!(published["call"], "PublishJourneys");
    assert_eq!(published["caller"], "a caller");
    assert_eq!(paused["call"], "PauseJourney");
    Ok(())
}

#[tokio::test]
async fn user_data_is_exact_and_errors_are_structured() -> anyhow::Result<()> {
    let world = World::start().await?;
    let call = |rpc: &str, body: Value| call(&world.node, None, rpc, &body);
    let traits = json!({ "order": 1_795_292_668_348_461_057_i64, "share": 0.1, "name": "Zoë" });
    let event =
        json!({ "customer_id": "ann", "id": "1", "name": "identify", "properties": traits });
    let (_, response) = call("IngestService/Ingest", json!({ "events": [event] }))?;
    assert_eq!(response["results"][0]["status"], "STATUS_ACCEPTED");
    assert_eq!(response["results"][0]["retry"], false);
    let get = "CustomerService/GetCustomer";
    let (_, response) = call(get, json!({ "customerId": "ann" }))?;
    assert_eq!(response["customer"]["traits"], traits);

    let (status, error) = call(get, json!({ "customerId": "bob" }))?;
    assert_eq!((status, &error["code"]), (404, &json!("not_found")));
    assert_eq!(error["retry"], false);
    assert!(error["message"].as_str().unwrap().contains("`bob`"));
    let (status, error) = call(get, json!({ "read": { "minIndex": -1 } }))?;
    assert_eq!((status, &error["code"]), (400, &json!("invalid_argument")));
    assert_eq!(error["violations"][0]["field"], "read.minIndex");
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_web_page_cannot_make_calls() -> anyhow::Result<()> {
    let public = free_address()?;
    let world = World::start_in(tempfile::tempdir()?, &["--public-listen", &public]).await?;
    let address = world.node.http();
    let own = format!("http://{address}");
    let foreign = ("Origin", "https://shop.example");
    let preflight = LIST.replace("POST", "OPTIONS");
    let get = LIST.replace("POST", "GET");
    let cases: [(&str, &[Header<'_>], &str); 11] = [
        (LIST, &[JSON], "200"),
        (LIST, &[JSON, ("Origin", &own)], "200"),
        (
            LIST,
            &[("Content-Type", "Application/JSON; charset=utf-8")],
            "200",
        ),
        (LIST, &[], "415 UNSUPPORTED_MEDIA_TYPE"),
        (
            LIST,
            &[("Content-Type", "text/plain; application/json")],
            "415 UNSUPPORTED_MEDIA_TYPE",
        ),
        (LIST, &[JSON, foreign], "403 ORIGIN_NOT_ALLOWED"),
        (LIST, &[JSON, ("Origin", "null")], "403 ORIGIN_NOT_ALLOWED"),
        (
            LIST,
            &[JSON, ("Host", "rebound.example")],
            "403 HOST_NOT_ALLOWED",
        ),
        (&preflight, &[foreign], "403 ORIGIN_NOT_ALLOWED"),
        (&get, &[JSON], "405 METHOD_NOT_ALLOWED"),
        ("GET /openapi.json", &[foreign], "403 ORIGIN_NOT_ALLOWED"),
    ];
    for (line, headers, expected) in cases {
        let answer = http_request(address, line, headers, b"")?;
        assert_eq!(verdict(&answer)?, expected, "{line} {headers:?}");
        assert!(!answer.head.contains("access-control"), "{answer:?}");
    }
    for line in [LIST, "GET /openapi.json"] {
        assert_eq!(http_request(&public, line, &[JSON], b"")?.code, 404);
    }

    // A rebound page has no token, so a node that requires one accepts every host name.
    let closed = ClosedNode::start().await?;
    let bearer = format!("Bearer {ADMIN}");
    let headers = [JSON, ("Host", "node1.example"), ("Authorization", &bearer)];
    let answer = http_request(closed.node.http(), LIST, &headers, b"")?;
    assert_eq!(verdict(&answer)?, "200");
    Ok(())
}

#[tokio::test]
async fn a_node_that_does_not_require_tokens_checks_the_host() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let token = write_file(directory.path(), "admin.token", ADMIN)?;
    let programs = programs()
        .with_environment("JOURNEY__AUTH__ADMIN_TOKEN_FILE", &token)
        .with_environment("JOURNEY__AUTH__MODE", "allow");
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs, &data, &["--partitions", "1"])?;
    let answer = http_request(node.http(), LIST, &[JSON, ("Host", "rebound.example")], b"")?;
    assert_eq!(verdict(&answer)?, "403 HOST_NOT_ALLOWED");
    Ok(())
}

#[tokio::test]
async fn bad_bodies_are_rejected_within_limits() -> anyhow::Result<()> {
    let world = World::start().await?;
    let line = "POST /journey.v1.IngestService/Ingest";
    let many = format!(r#"{{"events":[{}{{}}]}}"#, "{},".repeat(500_000));
    for (body, expected) in [
        ("{".to_owned(), "400 NOT_JSON"),
        ("[".repeat(100_000), "400 NOT_JSON"),
        (r#"{"evnets":[]}"#.to_owned(), "400 INVALID_ARGUMENT"),
        (" ".repeat(5 << 20), "413 REQUEST_TOO_LARGE"),
        (many, "413 REQUEST_TOO_LARGE"),
    ] {
        let answer = http_request(world.node.http(), line, &[JSON], body.as_bytes())?;
        assert_eq!(verdict(&answer)?, expected, "{}", answer.body);
    }
    let metrics = http_get(world.node.http(), "/metrics")?.body;
    let is_counted = |it: &str| it.contains(r#"op="Ingest""#) && it.ends_with(" 5");
    assert!(metrics.lines().any(is_counted), "{metrics}");
    world.expect_no_warnings();
    Ok(())
}
