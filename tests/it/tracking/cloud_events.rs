//! CloudEvents over HTTP.

use std::path::Path;

use serde_json::{Value, json};
use tests::{has_tool, http_request, tool};

use super::{Shop, basic, parsed, post, verdict};

const PATH: &str = "/v1/cloudevents";

/// A valid event with these attributes replaced.
fn event_with(attributes: &Value) -> Value {
    let mut event = json!({ "specversion": "1.0", "id": "1", "source": "/a", "type": "seen", "subject": "ann" });
    for (name, value) in attributes.as_object().unwrap() {
        event[name] = value.clone();
    }
    event
}

#[tokio::test]
async fn the_sdk_delivers_in_every_content_mode() -> anyhow::Result<()> {
    let probe = "import cloudevents.core";
    if !has_tool("the CloudEvents SDK", "python3", &["-c", probe]) {
        return Ok(());
    }
    let shop = Shop::start(&[]).await?;
    let output = tool("python3")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/tracking/cloud_events.py"))
        .args([&format!("http://{}{PATH}", shop.public), &shop.server])
        .output()?;
    assert!(output.status.success(), "{output:?}");
    let result = |n: u64| json!({ "success": true, "accepted": 1, "duplicates": n });
    let responses: Value = serde_json::from_slice(&output.stdout)?;
    assert_eq!(responses, json!([0, 0, 1, 0].map(result)));

    let ids = ["structured", "binary ü", "batch", "100% binary"];
    let properties =
        json!({ "order": 1_795_292_668_348_461_057_i64, "city": "Köln", "region": "north" });
    for (event, id) in shop.events(ids.len()).await?.iter().zip(ids) {
        assert_eq!(event["id"], format!("https://shop.example/orders#{id}"));
        assert_eq!(event["source"], "backend");
        assert_eq!(event["customer_id"], "ann");
        assert_eq!(event["name"], "order placed");
        assert_eq!(event["properties"], properties);
    }
    shop.world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn the_write_key_decides_the_scope_the_workspace_and_the_source() -> anyhow::Result<()> {
    let shop = Shop::start(&[]).await?;
    let (server, browser) = (&shop.server, &shop.browser.text);
    let long = format!("/{}", "a".repeat(1_000));
    for (key, attributes, expected) in [
        (browser, json!({}), "403 server_key_required"),
        (
            server,
            json!({ "workspace": "other" }),
            "403 workspace_not_allowed",
        ),
        (server, json!({ "id": null }), "400 missing_field"),
        (server, json!({ "source": null }), "400 missing_field"),
        (server, json!({ "subject": null }), "400 missing_field"),
        (
            server,
            json!({ "specversion": null, "userId": "ann" }),
            "400 missing_field",
        ),
        (server, json!({ "specversion": "0.3" }), "400 not_supported"),
        (server, json!({ "workspace": "default" }), "200"),
        (server, json!({ "source": "crm" }), "200"),
        (server, json!({ "source": long }), "200"),
    ] {
        let answered = shop.post(key, PATH, &event_with(&attributes))?;
        assert_eq!(verdict(&answered), expected, "{attributes}");
    }
    // The same id from three sources is three events, and none has a source of its own choice.
    let events = shop.events(3).await?;
    assert!(events.iter().all(|it| it["source"] == "backend"));
    let again = event_with(&json!({ "source": long }));
    assert_eq!(shop.post(server, PATH, &again)?.1["duplicates"], 1);

    let without_key = post(&shop.public, PATH, &[], &again)?;
    assert_eq!(verdict(&without_key), "401 write_key_missing");
    let login = basic(server);
    let avro = ("Content-Type", "application/cloudevents+avro");
    let answered = post(
        &shop.public,
        PATH,
        &[("Authorization", &login), avro],
        &again,
    )?;
    assert_eq!(verdict(&answered), "415 unsupported_media_type");
    let binary = [
        ("ce-specversion", "1.0"),
        ("ce-id", "2"),
        ("ce-source", "/a"),
        ("ce-type", "\"unsubscribed\""),
        ("ce-subject", "ann"),
    ];
    for (key, expected) in [(browser, "403 server_key_required"), (server, "200")] {
        let line = format!("POST {PATH}?writeKey={key}");
        let answered = parsed(&http_request(&shop.public, &line, &binary, b"")?)?;
        assert_eq!(verdict(&answered), expected);
    }
    assert_eq!(shop.events(4).await?[3]["name"], "unsubscribed");
    Ok(())
}
