//! Proofreads a broadcast, sends it to a local SMTP sink, and compares the counts.

use std::ffi::OsString;

use journey_client::wire::directive::Verb;
use journey_client::{Pages, broadcast, wire};
use tokio::time::Instant;

use super::estate::directive;
use super::mail::{start, wait_until_sent};
use super::smtp_sink::SmtpSink;
use super::{holds, pace, say};
use crate::arguments::MailArguments;

const JOURNEY: &str = "broadcast/spring";
const DOCUMENTS: &str = include_str!("proofread.yaml");
/// SMTP connections: enough to keep the node busy.
const CONNECTIONS: u32 = 16;

pub(crate) async fn run(prefix: &[OsString], n_recipients: u64) -> anyhow::Result<()> {
    let sink = SmtpSink::start(has_no_problem).await?;
    let mail = MailArguments {
        emails: n_recipients,
        connections: CONNECTIONS,
        nodes: 1,
        designed: false,
        backup: false,
        images: 0,
        attachments: 0,
        memory_mib: None,
    };
    let estate = start(prefix, &sink, &mail, "").await?;
    let (client, began) = (&estate.client, Instant::now());
    let request = broadcast::proofread_request("", JOURNEY, DOCUMENTS);
    let result = Pages::new(request, |it| client.proofread(it)).all().await?;
    say(&format!("proofread: {}", pace(n_recipients, began)))?;
    holds("copies", result.copies, n_recipients)?;
    let count = |problem: &str| {
        let groups = result.groups.iter().filter(|it| it.problem == problem);
        groups.map(|it| it.count).sum::<u64>()
    };
    for (problem, digit) in [("render_failed", 1), ("blank_value", 2), ("empty_link", 3)] {
        say(&format!("{problem}: {}", count(problem)))?;
        holds(problem, count(problem), (n_recipients + 9 - digit) / 10)?;
    }

    let files = broadcast::files(DOCUMENTS);
    let request = wire::PublishJourneysRequest { files };
    client.publish_journeys(request).await?;
    let launch = directive(JOURNEY, Verb::Launch(Default::default()));
    estate.wait(estate.start(&launch).await?).await?;
    let n_sent = result.copies - result.unsent;
    let counts = wait_until_sent(&estate, JOURNEY, n_sent).await?;
    drop(estate);
    let (received, n_skipped) = (sink.take(), counts.refused.values().sum());
    holds("skipped copies", n_skipped, count("render_failed"))?;
    holds("emails at the sink", received.n_emails, n_sent)?;
    let n_flawed = count("blank_value") + count("empty_link");
    holds("flawed emails", n_sent - received.n_complete, n_flawed)?;
    say("all consistency checks passed")
}

fn has_no_problem(_: &str, content: &str) -> bool {
    // Quoted-printable breaks long lines anywhere, and encodes `=`.
    let content = content.replace("=\r\n", "").replace("=3D", "=");
    !content.contains("Hello ,") && !content.contains("href=\"\"")
}
