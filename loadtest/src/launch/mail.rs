//! A broadcast of personalized, tracked emails to a local SMTP sink.

use std::ffi::OsString;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use journey_client::wire::directive::Verb;
use journey_client::wire::{self, MessageStatus};
use tokio::time::{Instant, sleep};

use super::estate::{Estate, LOOK_PAUSE, backup_config, directive};
use super::smtp_sink::SmtpSink;
use super::{holds, large_requests, say};
use crate::arguments::{LaunchArguments, MailArguments};

const JOURNEY: &str = "broadcast/newsletter";

/// The run fails if no further email is sent for this long.
const STALL_MAX: Duration = Duration::from_secs(60);

/// What every email must contain besides its customer's name: the unsubscribe header, a redirect,
/// the pixel and the postal address.
const REQUIRED: [&str; 4] = ["List-Unsubscribe:", "/m/c/", "/m/o/", "1 Market Street"];

pub(crate) async fn run(prefix: &[OsString], mail: &MailArguments) -> anyhow::Result<()> {
    let (n_emails, connections) = (mail.emails, mail.connections);
    ensure!(
        mail.attachments <= n_emails,
        "each attachment needs a customer: raise --emails"
    );
    let backups = tempfile::tempdir().context("creating a temporary backup directory")?;
    let more_config = mail
        .backup
        .then(|| backup_config(backups.path()))
        .transpose()?;
    let sink = SmtpSink::start(is_complete).await?;
    let estate = start(prefix, &sink, mail, &more_config.unwrap_or_default()).await?;
    let before = work_of(&estate).await;
    let began = Instant::now();
    estate
        .start(&directive(JOURNEY, Verb::Launch(Default::default())))
        .await?;
    let backup = async {
        if mail.backup {
            estate.back_up().await?;
        }
        anyhow::Ok(())
    };
    tokio::try_join!(backup, Box::pin(large_requests::run(&estate, mail)))?;
    let counts = wait_until_sent(&estate, JOURNEY, n_emails).await?;
    let (seconds, resident) = (began.elapsed().as_secs_f64(), estate.resident());
    if let Some((before, after)) = before.zip(work_of(&estate).await) {
        let [cpu, bytes, turns, entries, fsyncs] =
            std::array::from_fn(|idx| (after[idx] - before[idx]) / n_emails as f64);
        say(&format!(
            "per email: {:.0} µs of CPU, {turns:.2} turns, {entries:.3} log entries, \
             {fsyncs:.3} fsyncs of the log, {bytes:.0} bytes written",
            cpu * 1e6
        ))?;
    }
    let peak_bytes = estate.peak_bytes();
    drop(estate);

    let received = sink.take();
    let sample = received.sample.context("the sink received no email")?;
    let rate = n_emails as f64 / seconds;
    say(&format!(
        "journeyd: {n_emails} emails of {} bytes in {seconds:.1} s ({rate:.0} a second), {resident}",
        sample.content.len()
    ))?;
    let ceiling = sink.ceiling(&sample, n_emails, connections).await?;
    say(&format!(
        "sink alone: {ceiling:.0} a second over {connections} connections; journeyd reaches {:.0}%",
        100.0 * rate / ceiling
    ))?;
    let n_total = n_emails + mail.attachments;
    holds("entries", counts.entered, n_emails)?;
    holds("emails at the sink", received.n_emails, n_total)?;
    holds("recipients", received.recipients.len() as u64, n_emails)?;
    holds("complete emails", received.n_complete, n_total)?;
    let n_counted = counts.email_cohorts.iter().map(|it| it.sent).sum();
    holds("emails that the safety brake counted", n_counted, n_emails)?;
    if let Some((peak_bytes, limit_mib)) = peak_bytes.zip(mail.memory_mib) {
        ensure!(peak_bytes >> 20 < limit_mib, "a node exceeded --memory-mib");
    }
    say("all consistency checks passed")
}

/// The CPU seconds, written bytes, turns, log entries and fsyncs of all nodes so far.
async fn work_of(estate: &Estate) -> Option<[f64; 5]> {
    let (process, scrape) = (estate.metrics().ok()?, estate.nodes.scrape().await?);
    Some([
        process.cpu_seconds,
        process.written_bytes as f64,
        scrape.value("journey_turns_total")?,
        scrape.value("raft_proposals_total")?,
        scrape.value("store_flush_duration_seconds_count")?,
    ])
}

/// Starts the nodes with their customers, and publishes the broadcast.
pub(super) async fn start(
    prefix: &[OsString],
    sink: &SmtpSink,
    mail: &MailArguments,
    more_config: &str,
) -> anyhow::Result<Estate> {
    let (customers, connections) = (mail.emails, mail.connections);
    let limit = mail
        .memory_mib
        .map(|mib| format!("limits.memory = '{mib}MiB'\n"));
    let limit = limit.unwrap_or_default();
    // The public URL only appears in the emails. Nothing requests it.
    let config = format!(
        "{limit}public.url = 'https://links.shop.example'\n\
         [connectors.mail]\nkind = 'smtp'\nserver = '{}'\ntls = 'none'\n\
         from = 'Corner shop <hello@shop.example>'\nconcurrency = {connections}\n{more_config}",
        sink.address
    );
    let arguments = LaunchArguments {
        customers,
        appointments: 0,
        events_per_second: 0,
        seconds: 0,
        kill: false,
        keep_filled: None,
    };
    let estate = Estate::cluster(prefix, &arguments, toml::from_str(&config)?, mail.nodes).await?;
    let content = if mail.designed {
        include_str!("mail_designed.yaml")
    } else {
        include_str!("mail_plain.yaml")
    };
    let files = vec![wire::SourceFile {
        name: "mail.yaml".to_owned(),
        text: [include_str!("mail.yaml"), content].join("---\n"),
    }];
    let request = wire::PublishJourneysRequest { files };
    estate.client.publish_journeys(request).await?;
    Ok(estate)
}

/// Waits until the node has durably recorded every email as sent.
pub(super) async fn wait_until_sent(
    estate: &Estate,
    journey: &str,
    n_emails: u64,
) -> anyhow::Result<wire::JourneyCounts> {
    let (mut n_before, mut progressed_at) = (0, Instant::now());
    loop {
        let counts = estate.counts(journey).await?;
        let statuses = &counts.message_statuses;
        let sent = statuses
            .iter()
            .filter(|it| it.status() == MessageStatus::Sent);
        let n_sent: u64 = sent.map(|it| it.count.unsigned_abs()).sum();
        if n_sent >= n_emails {
            holds("sent emails", n_sent, n_emails)?;
            return Ok(counts);
        }
        if n_sent > n_before {
            (n_before, progressed_at) = (n_sent, Instant::now());
        }
        let is_moving = progressed_at.elapsed() < STALL_MAX;
        ensure!(is_moving, "sending has stalled: {statuses:?}");
        sleep(LOOK_PAUSE).await;
    }
}

fn is_complete(recipient: &str, content: &str) -> bool {
    if large_requests::has_attachment(content) {
        return true;
    }
    // Quoted-printable breaks long lines anywhere.
    let content = content.replace("=\r\n", "");
    let number = recipient.trim_matches(|it: char| !it.is_ascii_digit());
    content.contains(&format!("Hello Name{number},"))
        && REQUIRED.iter().all(|it| content.contains(it))
}
