//! Customer.io's Track API, and its real clients.

use base64::Engine as _;
use journey_client::wire;
use journey_client::wire::contact_decision::Reason;
use journey_transport::Authority;
use serde_json::{Value, json};
use tests::{has_tool, http_request, tool, wait_until};

use super::{Shop, VERIFIED, parsed, verdict};
use crate::denials::{POLICY, denial};
use crate::world::{publish, write_file};

const ERASURE: &str = "[public]\nallow-erasure = true\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_clients_identify_track_and_delete() -> anyhow::Result<()> {
    if !has_tool("customerio", "python3", &["-c", "import customerio"])
        || !has_tool(
            "customerio-node",
            "node",
            &["-e", "require('customerio-node')"],
        )
    {
        return Ok(());
    }
    // Both clients speak only HTTPS.
    let (directory, now) = (tempfile::tempdir()?, jiff::Timestamp::now().try_into()?);
    let (authority, root) = Authority::new(now, 1)?;
    let issued = authority.issue(&["127.0.0.1".to_owned()], now, 1)?;
    let file = |name, text: &str| write_file(directory.path(), name, text);
    let (certificate, key) = (
        file("tls.crt", &issued.certificate)?,
        file("tls.key", &issued.key)?,
    );
    let config = format!("{ERASURE}cert-file = '{certificate}'\nkey-file = '{key}'\n");
    let shop = Shop::start(&["--config", &file("node.toml", &config)?]).await?;
    let (client, root) = (&shop.world.client, file("ca.crt", &root.certificate)?);
    publish(client, VERIFIED).await?;
    let port = shop.public.strip_prefix("127.0.0.1:").unwrap();

    for (program, extension) in [("python3", "py"), ("node", "js")] {
        let id = format!("zoë/{extension}");
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/it/tracking/customer_io");
        let output = tool(program)
            .args([&format!("{script}.{extension}"), port, &shop.server, &id])
            .envs([
                ("REQUESTS_CA_BUNDLE", &root),
                ("NODE_EXTRA_CA_CERTS", &root),
            ])
            .env("no_proxy", "127.0.0.1")
            .output()?;
        assert!(output.status.success(), "{output:?}");
        assert_eq!(shop.traits(&id).await?, json!({ "name": "Zoë" }));
        let gone = denial(client, &format!("gone {id}"), "email", "service").await?;
        assert_eq!(gone, Reason::Erased);
        let events = wait_until("the page view", || async {
            let mut events = shop.events(1).await.ok()?;
            events.retain(|it| it["customer_id"] == id && it["name"] != "identify");
            let has_page = events.iter().any(|it| it["name"] == "page_viewed");
            has_page.then_some(events)
        })
        .await?;
        assert_eq!(events.len(), 2, "{events:?}");
        let purchase = events.iter().find(|it| it["name"] == "purchase").unwrap();
        assert_eq!(purchase["properties"], json!({ "total": 12.5 }));
        assert_eq!(purchase["occurred_at"], "2026-01-01T09:00:00Z");
    }
    Ok(())
}

#[tokio::test]
async fn a_deletion_needs_a_verified_key_and_keeps_the_opt_out() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let config = write_file(directory.path(), "node.toml", ERASURE)?;
    let shop = Shop::start(&["--config", &config]).await?;
    let client = &shop.world.client;
    publish(client, POLICY).await?;
    let send_to = |address: &str, key: &str, method: &str, id: &str, body: &Value| {
        let login = base64::engine::general_purpose::STANDARD.encode(format!("site:{key}"));
        let (login, body) = (format!("Basic {login}"), body.to_string());
        let line = format!("{method} /api/v1/customers/{id}");
        let answer = http_request(
            address,
            &line,
            &[("Authorization", &login)],
            body.as_bytes(),
        )?;
        anyhow::Ok(verdict(&parsed(&answer)?))
    };
    let put = |id, body: Value| send_to(&shop.public, &shop.server, "PUT", id, &body);
    let delete = |address, key, id| send_to(address, key, "DELETE", id, &json!({}));
    let (public, server) = (shop.public.as_str(), shop.server.as_str());
    // The address arrives after the opt-out, so only the deletion can link the two.
    shop.accept(
        "/v1/track",
        &json!({ "userId": "ann", "event": "unsubscribed" }),
    )?;
    assert_eq!(put("ann", json!({ "email": "ann@example.org" }))?, "200");
    assert_eq!(put("ann", json!([]))?, "400 not_json");
    assert_eq!(delete(public, server, "ann")?, "403 verified_key_required");

    publish(client, "identity: house\nverified: [backend, default]").await?;
    for (address, key, id, expected) in [
        (public, "", "ann", "401 write_key_unknown"),
        (public, &shop.browser.text, "ann", "403 server_key_required"),
        (
            shop.world.node.http(),
            "",
            "ann",
            "403 verified_key_required",
        ),
        (public, server, "ann%40example.org", "404 not_found"),
        (public, server, "nobody", "200"),
    ] {
        assert_eq!(delete(address, key, id)?, expected);
    }
    assert_eq!(shop.traits("ann").await?["email"], "ann@example.org");
    for _ in 0..2 {
        assert_eq!(delete(public, server, "ann")?, "200");
    }
    assert_eq!(put("ann", json!({}))?, "400 ERASED");
    assert_eq!(put("ann%40example.org", json!({}))?, "400 ERASED");
    assert_eq!(put("ann2", json!({ "email": "ann@example.org" }))?, "200");
    wait_until("the opt-out of the address", || async {
        let found = denial(client, "ann2", "email", "marketing").await;
        (found.ok()? == Reason::NoConsent).then_some(())
    })
    .await?;
    let audit = client.list_audit(wire::ListAuditRequest::default()).await?;
    let is_erasure = |it: &wire::AuditEntry| {
        it.call == "Erase" && it.caller == "write key backend" && it.outcome == "OK"
    };
    assert!(audit.entries.iter().any(is_erasure), "{audit:?}");
    Ok(())
}

#[tokio::test]
async fn no_key_deletes_by_default() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    publish(&shop.world.client, VERIFIED).await?;
    let login = base64::engine::general_purpose::STANDARD.encode(format!("site:{}", shop.server));
    let headers = [("Authorization", &*format!("Basic {login}"))];
    let answer = http_request(&shop.public, "DELETE /api/v1/customers/ann", &headers, b"")?;
    assert_eq!(verdict(&parsed(&answer)?), "403 erasure_disabled");
    Ok(())
}

#[tokio::test]
async fn a_call_by_address_reaches_the_person() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    let login = base64::engine::general_purpose::STANDARD.encode(format!("site:{}", shop.server));
    let login = format!("Basic {login}");
    let put = |id: &str, body: Value| {
        let (line, body) = (format!("PUT /api/v1/customers/{id}"), body.to_string());
        let headers = [("Authorization", login.as_str())];
        let answer = http_request(&shop.public, &line, &headers, body.as_bytes())?;
        anyhow::Ok(verdict(&parsed(&answer)?))
    };
    let has_trait = async |id: &str, name: &str| {
        wait_until(name, || async {
            shop.traits(id).await.ok()?.get(name).map(drop)
        })
        .await
    };
    assert_eq!(put("cio_a3000001", json!({}))?, "400 bad_id");
    let update = json!({ "_update": true, "seats": 2 });
    assert_eq!(put("lee%40corp.example", update.clone())?, "200");
    let shown = ["customer", "show", "email:lee@corp.example"];
    assert_ne!(shop.world.ctl.run(&shown)?.code, 0);

    assert_eq!(put("Lee%40Corp.example", json!({ "lead": true }))?, "200");
    assert_eq!(put("lee%40corp.example", json!({ "id": 43 }))?, "200");
    has_trait("43", "lead").await?;
    assert_eq!(put("LEE%40corp.example", update)?, "200");
    has_trait("43", "seats").await
}
