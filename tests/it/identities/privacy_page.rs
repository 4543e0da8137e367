//! What a person sees and does by her link.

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
