//! What a person sees and does by her link, and takes to another cluster.

use tests::{http_get, http_post};

use super::{SHOP, expect_person, said, tell};
use crate::world::{World, publish};

const ANN: &str = r#"{"name": "<b>Ann</b>", "tier": "gold", "order": 9007199254740993, "share": 0.1, "timezone": "Europe/Berlin"}"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_person_sees_switches_pauses_corrects_exports_and_erases() -> anyhow::Result<()> {
    // A customer's pause does not hold service messages, so the reminder needs another purpose.
    let shop = SHOP
        .replace(
            "{ marketing:",
            "{ reminders: { default: granted }, marketing:",
        )
        .replace(
            "journey: cart\n",
            "journey: cart\npolicy: { purpose: reminders }\n",
        );
    let world = World::with_journeys(&shop).await?;
    let (client, http) = (&world.client, world.node.http());
    tell(client, "anonymous:1", "cart", "").await?;
    let of_visitor = said(&world.ctl, &["customer", "link", "anonymous:1"]).await?;
    for (name, properties) in [
        ("identify", ANN),
        ("seen", ""),
        ("login", r#"{"anonymous_id": "1"}"#),
    ] {
        tell(client, "ann", name, properties).await?;
    }
    expect_person(client, "anonymous:1", "ann", 1).await?;
    assert_eq!(
        http_get(http, of_visitor.trim())?.code,
        404,
        "it must not show who logged in"
    );
    let path = said(&world.ctl, &["customer", "link", "ann", "--for", "1d"])
        .await?
        .trim()
        .to_owned();
    assert_eq!(http_get(http, &path[..path.len() - 4])?.code, 404);
    let expect = |form: &str, code, texts: &[&str]| {
        let page = http_post(http, &path, form).unwrap();
        assert!(
            page.code == code && texts.iter().all(|it| page.body.contains(it)),
            "{form}: {page:?}"
        );
    };
    expect(
        "",
        200,
        &[
            "Your cart",
            "Next, we may send you a message",
            "Expected: ",
            " CE",
            "&lt;b&gt;Ann",
            "From app",
            "marketing: not subscribed",
        ],
    );
    expect("wish=grant&name=marketing", 200, &["marketing: subscribed"]);
    expect(
        "wish=correct&name=tier&value=platinum",
        400,
        &["could not be saved", "gold"],
    );
    expect(
        "wish=correct&name=name&value=Anna",
        200,
        &["Anna", "From you"],
    );
    expect(
        "wish=pause",
        200,
        &["You have paused messages", "Currently paused"],
    );
    tell(client, "ann", "left", "").await?;
    expect("", 200, &["Message history</h2><p>Nothing"]);
    expect("wish=resume", 200, &["Message history</h2><p>Nothing"]);
    // The journey begins otherwise by now, which is not why she was written to.
    publish(client, &shop.replace("{ event: cart }", "{ event: wish }")).await?;
    said(&world.ctl, &["worker", "--limit", "1"]).await?;
    let reason = "This message is part of “Your cart”.";
    expect("", 200, &["Cart reminder (push)", reason]);
    let accept = [("Accept", "application/json")];
    let view = tests::http_request(http, &format!("GET {path}"), &accept, b"")?.body;
    assert!(view.contains(r#""event":"cart""#), "{view}");
    expect(
        "wish=correct&name=locale&value=de-AT",
        200,
        &["lang=\"de\"", "Gespeichert"],
    );
    expect(
        "wish=export",
        200,
        &[
            "9007199254740993",
            "\"events_complete\":true",
            "\"name\":\"cart\"",
        ],
    );
    expect("wish=erase", 400, &["Anna"]);
    expect(
        "wish=erase&value=yes&lang=de",
        200,
        &["Ihre Daten wurden gelöscht"],
    );
    said(&world.ctl, &["customer", "readmit", "ann"]).await?;
    expect("", 404, &["no longer valid"]);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_export_is_imported_elsewhere_once_and_only_unchanged() -> anyhow::Result<()> {
    let (here, there) = (
        World::with_journeys(SHOP).await?,
        World::with_journeys(SHOP).await?,
    );
    for (name, properties) in [
        ("identify", ANN),
        ("seen", ""),
        ("seen", ""),
        ("consent", r#"{"purpose": "marketing", "granted": true}"#),
    ] {
        tell(&here.client, "ann", name, properties).await?;
    }
    tell(&there.client, "7", "seen", "").await?;
    let export: serde_json::Value =
        serde_json::from_str(&said(&here.ctl, &["customer", "export", "ann"]).await?)?;
    let (pretty, key) = (
        format!("\u{feff}{export:#}").replace('\n', "\r\n"),
        export["public_key"].as_str().unwrap(),
    );
    let (file, forged) = (
        there.file("ann.json", &pretty)?,
        there.file("forged.json", &pretty.replace("gold", "platinum"))?,
    );
    assert!(
        there
            .ctl
            .run(&["customer", "import", &file])?
            .stderr
            .contains("is signed by another cluster")
    );
    assert!(
        there
            .ctl
            .run(&["customer", "import", &forged, "--trust", key])?
            .stderr
            .contains("was changed after it was signed")
    );
    for _ in 0..2 {
        said(
            &there.ctl,
            &["customer", "import", &file, "--trust", key, "--as", "7"],
        )
        .await?;
    }
    let (was, is) = (
        expect_person(&here.client, "ann", "ann", 2).await?,
        expect_person(&there.client, "7", "7", 3).await?,
    );
    assert_eq!(
        (is.traits_json, is.consents, is.segments),
        (was.traits_json, was.consents, vec!["regular".to_owned()])
    );
    Ok(())
}
