//! The demo with its generated history: every page has data, and a marketer can answer questions.

mod numbers;

use std::io::{BufRead as _, BufReader};
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::mpsc::{Receiver, sync_channel};
use std::time::Duration;

use anyhow::Context as _;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ToSpan as _};
use journey_client::{Client, wire};
use tests::{Browser, Tab, free_address, http_get, wait_until};

use crate::world::programs;

/// The longest silence of the demo: a quarter of the history on a busy machine.
const LINE_MAX: Duration = Duration::from_secs(240);
const SCHEDULED_BROADCAST: &str = "broadcast/weekend_picks";

/// Pages below `/console`, each with a text that only data puts there.
const PAGES: [(&str, &str); 26] = [
    ("home", "generated"),
    ("journeys", "Bring back abandoned carts"),
    ("journeys/welcome", "is better than"),
    ("broadcasts", "Weekend picks"),
    ("broadcasts", "sale"),
    ("inbox", "Welcome, "),
    ("drafts", "Thank you for your order"),
    ("customers", "@example."),
    ("customers/default/maria", "struggle"),
    ("queues?queue=care", "Maria Lopez"),
    ("atlas", "shares about"),
    ("reports", "Caused revenue, all time"),
    ("reports", "Unsubscribed</th>"),
    ("atlas/maps/first_order", "who entered"),
    ("forecast?days=7", "After a delivery"),
    ("home", "payment_failed"),
    ("discovery", "checkout_started"),
    ("events/rejected", "occurred_in_future"),
    ("operations", "New terms for Germany and France"),
    ("policies", "marketing_weekly"),
    ("delivery", "sms"),
    ("dead-letters", "priya"),
    ("sources", "store-exports"),
    ("backups", "demo/backups"),
    ("keys", "Marketing team"),
    ("audit", "Offer help earlier"),
];

/// A running demo, which is killed when it is dropped.
struct Demo {
    child: Child,
    lines: Receiver<String>,
    api: String,
    http: String,
}

impl Demo {
    fn start(data_dir: &Path) -> anyhow::Result<Self> {
        let (api, http) = (free_address()?, free_address()?);
        let mut child = programs()
            .command("journeyd")
            .args(["demo", "--history", "8d", "--daily-visits", "120"])
            .args(["--for", "20m", "--listen", &api, "--http-listen", &http])
            .arg("--data-dir")
            .arg(data_dir)
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .spawn()?;
        let stderr = BufReader::new(child.stderr.take().context("no standard error")?);
        let (sender, lines) = sync_channel(10_000);
        let mut printed = stderr.lines().map_while(Result::ok);
        std::thread::spawn(move || printed.try_for_each(|line| sender.send(line).ok()));
        Ok(Self {
            child,
            lines,
            api,
            http,
        })
    }

    /// Waits until the demo serves, and returns what it has printed.
    fn wait_until_live(&self) -> anyhow::Result<String> {
        let mut printed = String::new();
        while !printed.contains("/console/open") {
            let line = self.lines.recv_timeout(LINE_MAX);
            let line = line.with_context(|| format!("the demo printed only: {printed}"))?;
            printed.extend([line.as_str(), "\n"]);
        }
        Ok(printed)
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_history_fills_every_page_and_survives_a_restart() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let data_dir = directory.path().join("data");
    let interrupted = Demo::start(&data_dir)?;
    let has_begun = async || data_dir.join("generating/FORMAT").exists().then_some(());
    wait_until("the generation to begin", has_begun).await?;
    drop(interrupted);

    let demo = Demo::start(&data_dir)?;
    let printed = demo.wait_until_live()?;
    assert!(
        printed.contains("100%") && !printed.contains("WARN"),
        "{printed}"
    );
    let client = Client::connect(&demo.api).await?;
    let entries = every_journey_has_results(&client).await?;
    let empty_pages = pages_without_data(&demo, &client).await?;
    numbers::are_equal_everywhere(&demo, &client).await?;
    if let Some(browser) = Browser::start() {
        let sign_in = async || client.open_console(wire::OpenConsoleRequest {}).await;
        let tab = browser.tab(&sign_in().await?.url).await?;
        read_the_funnel_of_last_week(&tab, &client).await?;
        see_why_no_mail_came(&tab).await?;
        drop(tab);
        super::accessibility::crawl(&browser, &sign_in().await?.url).await?;
    }
    assert!(empty_pages.is_empty(), "{}", empty_pages.join("\n\n"));
    drop(demo);

    let demo = Demo::start(&data_dir)?;
    let printed = demo.wait_until_live()?;
    assert!(!printed.contains("generating"), "{printed}");
    let client = Client::connect(&demo.api).await?;
    let has_grown = async || (count_sign_ups(&client).await.ok()? > entries).then_some(());
    wait_until("a new sign-up", has_grown).await?;
    match Browser::start() {
        Some(browser) => super::roles::visit_every_route(&browser, &demo.api, &demo.http).await,
        None => Ok(()),
    }
}

async fn count_sign_ups(client: &Client) -> anyhow::Result<u64> {
    let listed = client.list_journeys(wire::ListJourneysRequest::default());
    let mut journeys = listed.await?.journeys.into_iter();
    let welcome = journeys.find(|journey| journey.id == "welcome");
    Ok(welcome.context("no welcome journey")?.entered)
}

/// Returns the number of sign-ups.
async fn every_journey_has_results(client: &Client) -> anyhow::Result<u64> {
    let listed = client.list_journeys(wire::ListJourneysRequest::default());
    let journeys = listed.await?.journeys;
    let empty = journeys.iter().filter(|journey| journey.entered == 0);
    let empty: Vec<&str> = empty.map(|journey| journey.id.as_str()).collect();
    assert_eq!((journeys.len(), empty), (15, vec![SCHEDULED_BROADCAST]));

    let segments = client.list_segments(wire::ListSegmentsRequest::default());
    let segments = segments.await?.segments;
    let with_members = segments.iter().filter(|segment| segment.members > 0);
    assert_eq!(with_members.count(), 4, "{segments:?}");

    let request = wire::GetReportRequest {
        journey: "*".to_owned(),
        range: Some(wire::ReportRange {
            from: "8d".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let series = client.get_report(request).await?.series;
    let days_with = |metric: &str| {
        let found = series.iter().find(|series| series.metric == metric);
        found.map_or(0, |it| it.values.iter().filter(|n| **n > 0).count())
    };
    // Today may have just begun.
    for metric in [
        "entered",
        "delivered",
        "opened",
        "clicked",
        "goals",
        "revenue",
    ] {
        assert!(days_with(metric) >= 7, "{metric}: {series:?}");
    }
    for metric in ["bounced", "suppressed", "failed"] {
        assert!(days_with(metric) >= 1, "{metric}: {series:?}");
    }
    count_sign_ups(client).await
}

async fn pages_without_data(demo: &Demo, client: &Client) -> anyhow::Result<Vec<String>> {
    let is_outage =
        |it: &wire::Change| it.step == "checkout_started" && it.next == "payment_failed";
    wait_until("the payment outage to be detected", async || {
        let listed = client.list_changes(wire::ListChangesRequest::default());
        listed.await.ok()?.changes.into_iter().find(is_outage)
    })
    .await?;
    wait_until("an email in the inbox", async || {
        let search = "Welcome, ".to_owned();
        let listed = client.list_inbox_emails(wire::ListInboxEmailsRequest { search });
        listed.await.ok()?.emails.pop()
    })
    .await?;
    let mut problems = Vec::new();
    // The receipts of the emails that are sent at the start are no anomaly.
    let listed = client.list_changes(wire::ListChangesRequest::default());
    let receipts = listed.await?.changes.into_iter();
    let receipts = receipts.filter(|it| it.next.starts_with("message_"));
    problems.extend(receipts.map(|it| it.text));
    for (path, text) in PAGES {
        let page = http_get(&demo.http, &format!("/console/{path}"))?;
        if page.code != 200 || !page.body.contains(text) {
            let main = page.body.split("<main").last().unwrap_or_default();
            let main: String = main.chars().take(3_000).collect();
            problems.push(format!("{path} ({}) lacks {text:?}: {main}", page.code));
        }
    }
    Ok(problems)
}

async fn read_the_funnel_of_last_week(tab: &Tab<'_>, client: &Client) -> anyhow::Result<()> {
    for link in [
        "Journeys",
        "Bring back abandoned carts",
        "Report",
        "Last week",
    ] {
        tab.click(link).await?;
    }
    tab.wait_for("location.search.includes('to=')").await?;
    tab.wait_for_text("Funnel").await?;
    let field = |name: &str| -> anyhow::Result<String> {
        let value = tab.evaluate(&format!("document.querySelector('[name={name}]').value"))?;
        Ok(serde_json::from_value(value)?)
    };
    let range = wire::ReportRange {
        from: field("from")?,
        to: field("to")?,
        time_zone: field("time_zone")?,
    };
    let sunday: jiff::civil::Date = range.to.parse()?;
    let today = Timestamp::now().to_zoned_datetime(TimeZone::UTC).date();
    assert_eq!(sunday.weekday(), jiff::civil::Weekday::Sunday);
    assert_eq!(range.from, (sunday - 6.days()).to_string());
    assert!(today - 8.days() <= sunday && sunday <= today, "{sunday}");

    let request = wire::GetFunnelRequest {
        journey: "abandoned_cart".to_owned(),
        range: Some(range),
        ..Default::default()
    };
    let funnel = client.funnel(request).await?;
    let (carts, reminded) = (funnel.steps[0].entered, funnel.steps[1].entered);
    assert!(carts > reminded && reminded > 0, "{funnel:?}");
    let entered = "[...document.querySelectorAll('.funnel tbody tr')].slice(0, 2)
        .map((row) => row.querySelector('td.n').innerText.replace(/\\D/g, '')).join()";
    assert_eq!(tab.evaluate(entered)?, format!("{carts},{reminded}"));
    Ok(())
}

async fn see_why_no_mail_came(tab: &Tab<'_>) -> anyhow::Result<()> {
    super::find(tab, "tom.becker@example.com").await?;
    assert_eq!(tab.text("h1").await?, "Tom Becker");
    let rows = "[...document.querySelectorAll('main tr')].map((row) => row.innerText)
        .find((text) => text.includes('Your cart is waiting'))";
    let row: String = serde_json::from_value(tab.evaluate(rows)?)?;
    for part in ["Bring back abandoned carts", "skipped", "no consent"] {
        assert!(row.contains(part), "{row}");
    }
    Ok(())
}
