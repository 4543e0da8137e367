//! A small shop moves from Customer.io: people, opt-outs and a campaign, a parallel run, and the
//! switch.

use jiff::{SignedDuration, Timestamp};
use journey_client::{timestamp_to_wire, wire};
use serde_json::{Value as Json, json};
use tests::{Browser, wait_until};

use crate::broadcasts::skip_three_hours;
use crate::world::{World, accept, counts, event, publish};

const JOURNEY: &str = "welcome_7";

const PEOPLE: &str = "id,cio_id,email,created_at,unsubscribed,first_name
ann,a1,ann@example.org,1767225600,false,Ann
bob,b1,bob@example.org,1767225600,true,Bob
cy,c1,cy@example.org,1767225600,false,
dee,d1,dee@example.org,1767225600,false,Dee
eve,e1,eve@example.org,1767225600,false,Eve
fay,f1,fay@example.org,1767225600,false,Fay
";

fn campaign() -> Json {
    let email = |id: u32, name: &str| json!({ "id": id, "type": "email_action", "name": name, "template_id": id });
    let delay = |id: u32, hours: u32| json!({ "id": id, "type": "delay_seconds_action", "delay": hours * 3600 });
    let template = |id: u32, subject: &str| {
        let subject = format!("{subject}, {{{{ customer.first_name | default: 'you' }}}}");
        json!({ "id": id, "subject": subject, "body": "<a href=\"{% unsubscribe_url %}\">Unsubscribe</a>" })
    };
    let edges = [1, 2, 3, 4].map(|it| json!({ "from": it, "to": it + 1 }));
    json!({
        "campaign": { "id": 7, "name": "Welcome", "type": "transactional", "event": "signed_up", "edges": edges },
        "actions": [email(1, "Hello"), delay(2, 2), email(3, "Tips"), delay(4, 48), email(5, "Offer")],
        "templates": [template(1, "Hello"), template(3, "Tips"), template(5, "Offer")],
    })
}

/// The recipients and subjects in the development inbox.
async fn inbox(world: &World) -> anyhow::Result<Vec<String>> {
    let emails = world
        .client
        .list_inbox_emails(Default::default())
        .await?
        .emails;
    let mut lines = Vec::from_iter(
        emails
            .iter()
            .map(|it| format!("{}: {}", it.recipient, it.subject)),
    );
    lines.sort();
    Ok(lines)
}

async fn go_live_in_the_console(browser: &Browser, world: &World) -> anyhow::Result<()> {
    let opened = world.client.open_console(wire::OpenConsoleRequest {});
    let tab = browser.tab(&opened.await?.url).await?;
    tab.wait_for_text("Needs attention").await?;
    tab.click("Journeys").await?;
    tab.wait_for_text("sends nothing").await?;
    tab.click("Welcome").await?;
    tab.wait_for_text("After opt-out: 1").await?;
    tab.click("After opt-out: 1").await?;
    tab.wait_for_text("has no consent for this purpose").await?;
    tab.check_accessibility().await?;
    for name in [
        "Edit",
        "Journey settings",
        "Go live",
        "Review and publish",
        "Publish",
    ] {
        tab.click(name).await?;
    }
    tab.wait_for_text("This journey is live.").await
}

#[tokio::test]
async fn a_shop_moves_with_a_parallel_run_and_no_message_is_doubled() -> anyhow::Result<()> {
    let mut world = World::start_in(tempfile::tempdir()?, &["--dev-inbox"]).await?;
    let started = Timestamp::now();
    let ago = |hours: i64| started - SignedDuration::from_hours(hours);
    let [from, to] = [9, 7].map(|it| ago(it).strftime("%H:%M").to_string());
    let policy = format!(
        "policy: shop
purposes: {{ marketing: {{ default: granted }} }}
caps: {{ daily: {{ max: 2, per: 1d }} }}
quiet_hours: {{ from: '{from}', to: '{to}' }}"
    );
    publish(&world.client, &policy).await?;
    let (people, as_of) = (world.file("people.csv", PEOPLE)?, ago(48).to_string());
    world
        .ctl
        .json(&["customer", "import-list", &people, "--as-of", &as_of])?;
    let export = world.file("campaign.json", &campaign().to_string())?;
    let draft = world
        .ctl
        .run(&["migrate", "campaign", &export, "--dry-run"])?;
    assert_eq!(draft.code, 0, "{draft:?}");
    publish(&world.client, &draft.stdout).await?;

    for id in ["ann", "bob", "cy", "eve"] {
        accept(&world.client, event(id, "1", "signed_up")).await?;
    }
    let occurred_at = journey_types::Timestamp::from_unix_ms(ago(8).as_millisecond());
    let late = wire::CustomerEvent {
        occurred_at: Some(timestamp_to_wire(occurred_at)),
        ..event("dee", "1", "signed_up")
    };
    accept(&world.client, late).await?;
    let unloaded = world.ctl.json(&["migrate", "report", JOURNEY])?;
    assert_eq!(
        unloaded["counts"],
        json!({ "outside_log": 4 }),
        "{unloaded}"
    );
    assert!(
        world
            .ctl
            .run(&["journey", "list"])?
            .stdout
            .contains("sends nothing")
    );

    // The old tool missed Cy, sent to Bob and Fay, and sent Eve the whole campaign at once.
    let sent_at = Timestamp::now();
    let [now, second, third] = [0, 1, 2].map(|it| sent_at + SignedDuration::from_millis(it));
    // The repeated rows fill more than one chunk of the loader.
    let repeated = format!("7,1,fay,,{now}\n").repeat(7_000);
    let log = format!(
        "campaign_id,action_id,customer_id,recipient,sent
7,1,,Ann@example.org,{now}\n7,1,bob,,{now}\n7,1,dee,,{}\n7,1,fay,,{now}
{repeated}7,1,eve,,{now}\n7,3,eve,,{second}\n7,5,eve,,{third}
7,1,nobody,,{now}\n7,1,cy,,yesterday\n7,1,cy,,\n8,1,cy,,{now}\n",
        ago(8).as_second()
    );
    let log = world.file("deliveries.csv", &log)?;
    for result in [
        "7 rows accepted, 7000 duplicate",
        "0 rows accepted, 7007 duplicate",
    ] {
        let loaded = world.ctl.run(&["migrate", "send-log", &log])?;
        let expected = format!("{result}, 2 rejected, 1 not sent, 1 of other campaigns\n");
        assert_eq!((loaded.code, &loaded.stdout), (1, &expected), "{loaded:?}");
        assert!(
            loaded.stderr.contains("`nobody` matches no customer"),
            "{loaded:?}"
        );
    }
    let until = ago(-1).to_string();
    let report = world
        .ctl
        .json(&["migrate", "report", JOURNEY, "--until", &until])?;
    assert_eq!(
        report["verdict"], "25% the same; 6 of 8 messages differ.",
        "{report}"
    );
    let findings = report["findings"].as_array().unwrap().iter();
    let findings =
        findings.map(|it| json!([it["kind"], it["customer_id"], it["step"]]).to_string());
    let mut findings: Vec<String> = findings.map(|it| it.replace('"', "")).collect();
    findings.sort();
    let planted = [
        "[after_opt_out,bob,hello]",
        "[in_quiet_hours,dee,hello]",
        "[only_here,cy,hello]",
        "[only_there,bob,hello]",
        "[only_there,eve,offer]",
        "[only_there,eve,tips]",
        "[only_there,fay,hello]",
        "[other_time,dee,hello]",
        "[over_cap,eve,offer]",
    ];
    assert_eq!(findings, planted, "{report}");
    assert_eq!(inbox(&world).await?, [""; 0]);

    let pause = [
        "journey",
        "pause",
        JOURNEY,
        "--queue-events",
        "--timers",
        "run",
    ];
    world.ctl.json(&pause)?;
    let final_log = format!(
        "campaign_id,action_id,customer_id,sent\n7,3,fay,{}\n",
        Timestamp::now()
    );
    let final_log = world.file("final.csv", &final_log)?;
    world.ctl.json(&["migrate", "send-log", &final_log])?;
    if let Some(browser) = Browser::start() {
        go_live_in_the_console(&browser, &world).await?;
    } else {
        publish(
            &world.client,
            &draft.stdout.replace("live: false", "live: true"),
        )
        .await?;
    }
    world.ctl.json(&["journey", "resume", JOURNEY])?;
    skip_three_hours(&mut world).await?;
    wait_until("the second message of every customer", async || {
        let steps = counts(&world.client, JOURNEY).await.ok()?.steps;
        (steps.get("tips")?.left == 5 && inbox(&world).await.ok()?.len() >= 3).then_some(())
    })
    .await?;
    let expected = [
        "ann@example.org: Tips, Ann",
        "cy@example.org: Tips, you",
        "dee@example.org: Tips, Dee",
    ];
    assert_eq!(inbox(&world).await?, expected);
    let timeline = world.ctl.run(&["customer", "timeline", "eve"])?.stdout;
    for text in ["nothing was sent", "already_sent"] {
        assert!(timeline.contains(text), "{timeline}");
    }
    Ok(())
}

const TRIAL: &str = r#"
journey: trial
entry: [ { event: signed_up } ]
policy: { purpose: service }
parallel_run: { campaigns: ["7"], live: false }
steps: { hello: { message: { content: hello, channels: [email] } } }
---
content: hello
variants: [ { channel: email, subject: Hello, body: Welcome } ]
"#;

#[tokio::test]
async fn going_live_needs_a_send_log_that_covers_the_pause() -> anyhow::Result<()> {
    let world = World::with_journeys(TRIAL).await?;
    let pause = [
        "journey",
        "pause",
        "trial",
        "--queue-events",
        "--timers",
        "run",
    ];
    world.ctl.json(&pause)?;
    accept(&world.client, event("ann", "1", "signed_up")).await?;
    let live = world.file("live.yaml", &TRIAL.replace("live: false", "live: true"))?;
    let now = Timestamp::now();
    let earlier = now - SignedDuration::from_hours(1);
    for (rows, load_code, publish_code, problem) in [
        (String::new(), 1, 1, "its send log has no rows"),
        (format!("ann,8,{now}"), 1, 1, "its send log has no rows"),
        (format!("ann,7,{earlier}"), 0, 1, "before the pause"),
        (format!("ann,7,{now}"), 0, 0, ""),
    ] {
        let log = world.file("log.csv", &format!("customer_id,campaign_id,sent\n{rows}"))?;
        let loaded = world.ctl.run(&["migrate", "send-log", &log])?;
        assert_eq!(loaded.code, load_code, "{loaded:?}");
        let published = world.ctl.run(&["journey", "publish", &live])?;
        assert_eq!(published.code, publish_code, "{published:?}");
        assert!(published.stderr.contains(problem), "{published:?}");
        assert_eq!(published.stderr.contains("send log"), publish_code == 1);
    }
    Ok(())
}
