//! `journeyd demo`: a durable node with sample journeys, a generated shop and a worker, shown as it
//! runs.
//!
//! Everything but the node itself goes over the public API, as a backend would.

mod screen;
mod shop;
mod traffic;
mod worker;

use std::io::IsTerminal as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::{Client, ClientError, wire};
use journey_delivery::AttemptClass;
use journey_node::clock::monotonic_now;
use journey_types::TimeSpan;

use self::screen::Screen;
use self::traffic::Traffic;
use crate::arguments::DemoArguments;
use crate::config::{Config, Listen};
use crate::logging;
use crate::node::{self, RunningNode};
use crate::signals::StopSignals;

/// The sample journeys and their policy, from `cluster/journeys`.
const SAMPLES: [(&str, &str); 13] = [
    ("house.yaml", include_str!("../journeys/house.yaml")),
    (
        "abandoned_cart.yaml",
        include_str!("../journeys/abandoned_cart.yaml"),
    ),
    (
        "appointment.yaml",
        include_str!("../journeys/appointment.yaml"),
    ),
    (
        "back_in_stock.yaml",
        include_str!("../journeys/back_in_stock.yaml"),
    ),
    ("birthday.yaml", include_str!("../journeys/birthday.yaml")),
    ("dunning.yaml", include_str!("../journeys/dunning.yaml")),
    ("languages.yaml", include_str!("../journeys/languages.yaml")),
    (
        "meter_reading.yaml",
        include_str!("../journeys/meter_reading.yaml"),
    ),
    (
        "service_recovery.yaml",
        include_str!("../journeys/service_recovery.yaml"),
    ),
    ("survey.yaml", include_str!("../journeys/survey.yaml")),
    ("trial_end.yaml", include_str!("../journeys/trial_end.yaml")),
    ("welcome.yaml", include_str!("../journeys/welcome.yaml")),
    ("win_back.yaml", include_str!("../journeys/win_back.yaml")),
];
/// Those that the made-up customers set off.
const SHOWN: [&str; 3] = ["welcome", "abandoned_cart", "win_back"];

/// Turns the inbox on unless emails have another destination, and makes their links work.
pub(crate) fn configure(config: &mut Config) {
    if config.email_connector().is_none() && config.dev_inbox.address().is_none() {
        config.dev_inbox = Listen::at(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    }
    if let Some(console) = config.http_listen.address().filter(|it| it.port() != 0) {
        config.default_public_url(console);
    }
}

/// Runs the demo until Ctrl-C, SIGTERM or the end of `--for`.
pub(crate) async fn run(arguments: &DemoArguments, config: &Config) -> anyhow::Result<()> {
    let run_for = arguments
        .run_for
        .as_deref()
        .map(TimeSpan::parse)
        .transpose();
    let run_for = run_for.map_err(|reason| anyhow::anyhow!("--for: {reason}"))?;
    let catcher = arguments.mail.as_ref();
    if let Some(catcher) = catcher {
        catcher.expect_listening().await?;
    }
    let mut signals = StopSignals::listen().context("listening to signals")?;
    let node = RunningNode::start(config).await?;
    let address = format!("http://{}", node.address());
    let client = Client::connect(&address).await?;
    if let Err(error) = publish(&client).await {
        // Data from an earlier release has that release's samples, and may not accept newer ones.
        let listed = client.list_journeys(wire::ListJourneysRequest::default());
        anyhow::ensure!(!listed.await?.journeys.is_empty(), error);
        tracing::warn!("{error:#}; continuing with the published journeys");
    }
    announce(
        &node,
        console_url(&client).await.as_deref(),
        arguments,
        config,
    );

    let traffic = Arc::new(Traffic::default());
    let (rate, known) = (arguments.rate, (client.clone(), Arc::clone(&traffic)));
    let shop = keep_on(async move || shop::run(&known.0, rate, &known.1).await);
    let shop = tokio::spawn(shop);
    // The node itself sends the emails.
    let channels = ["push", "sms"].map(str::to_owned);
    let known = (client.clone(), Arc::clone(&traffic));
    let worker = keep_on(async move || worker::run(&known.0, &channels, &known.1).await);
    let worker = tokio::spawn(worker);
    let ended = tokio::select! {
        biased;
        () = signals.next() => Ok(()),
        () = pause(run_for) => Ok(()),
        failed = node.failed() => Err(failed.into()),
        result = show(&node, &client, &traffic) => result,
        result = shop => result.context("the shop stopped")?.map_err(Into::into),
        result = worker => result.context("the worker stopped")?.map_err(Into::into),
    };
    let mut summary = traffic.summary();
    let (n_mails, destination) = (n_mails(&node), mail_destination(&node, arguments, config));
    summary.push_str(&format!(", {n_mails} mails sent to {destination}"));
    node.stop().await?;
    logging::say(&format!(
        "{summary}\nstopped; all acknowledged data is in {}; run the demo again to continue",
        config.data_dir.display()
    ));
    ended
}

/// Pause before a connection that broke is made again.
const CONNECT_PAUSE: Duration = Duration::from_secs(1);

/// Begins again when a connection breaks, as on a machine that has too much to do.
async fn keep_on(work: impl AsyncFn() -> Result<(), ClientError>) -> Result<(), ClientError> {
    loop {
        match work().await {
            Err(error) if error.is_retryable() => {
                tracing::info!(%error, "demo reconnecting");
                tokio::time::sleep(CONNECT_PAUSE).await;
            }
            ended => return ended,
        }
    }
}

/// Publishes the sample journeys.
pub(crate) async fn publish(client: &Client) -> anyhow::Result<()> {
    let files = SAMPLES
        .iter()
        .map(|(name, text)| wire::SourceFile {
            name: (*name).to_owned(),
            text: (*text).to_owned(),
        })
        .collect();
    client
        .publish_journeys(wire::PublishJourneysRequest { files })
        .await
        .context("publishing the sample journeys")?;
    Ok(())
}

/// Mails that the catcher has taken.
fn n_mails(node: &RunningNode) -> u64 {
    let connectors = node.connectors();
    let taken = connectors
        .iter()
        .filter_map(|connector| connector.n_attempts.get(&AttemptClass::Delivered));
    taken.sum()
}

/// An address of the console at which changes are allowed; `None` where the node has no console.
pub(crate) async fn console_url(client: &Client) -> Option<String> {
    let opened = client.open_console(wire::OpenConsoleRequest {}).await;
    opened.ok().map(|opened| opened.url)
}

/// Describes where the emails go.
fn mail_destination(node: &RunningNode, arguments: &DemoArguments, config: &Config) -> String {
    let has_tls = config.tls.cert_file.is_some();
    let console = node.http_address().map(|it| node::console_url(it, has_tls));
    match (&arguments.mail, config.email_connector(), console) {
        (Some(catcher), _, _) => catcher.to_string(),
        (None, Some(name), _) => format!("the connector {name}"),
        (None, None, Some(console)) => format!("the inbox at {console}/inbox"),
        (None, None, None) => "the inbox".to_owned(),
    }
}

fn announce(node: &RunningNode, console: Option<&str>, arguments: &DemoArguments, config: &Config) {
    let data_dir = config.data_dir.display();
    let rate = arguments.rate;
    let address = format!("http://{}", node.address());
    let destination = mail_destination(node, arguments, config);
    let console = console.unwrap_or("off, because --http-listen is off");
    logging::say(&format!(
        "journeyd demo: one durable node at {address}, data in {data_dir}
  journeys  welcome, abandoned_cart, win_back; their waits are 15 to 45 seconds so that you can watch them;
            nine more samples and the sample policy are also published
  shop      {rate} events per second from simulated customers; every ack is after an fsync
  worker    accepts and acknowledges every push message and SMS
  mail      emails go to {destination}
  try       journeyctl --address {address} journey counts abandoned_cart
  console   {console}
  stop      Ctrl-C; a restart resumes where it stopped\n"
    ));
}

async fn pause(run_for: Option<TimeSpan>) {
    match run_for.and_then(|span| u64::try_from(span.ms()).ok()) {
        Some(ms) => tokio::time::sleep(Duration::from_millis(ms)).await,
        None => std::future::pending().await,
    }
}

/// Draws once a second: a table on a terminal, a line elsewhere. Ends when nobody looks any more
/// (`| head`).
async fn show(node: &RunningNode, client: &Client, traffic: &Traffic) -> anyhow::Result<()> {
    let mut screen = Screen::new(std::io::stdout().is_terminal());
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    let mut last = monotonic_now();
    ticks.tick().await;
    while !screen.is_closed() {
        ticks.tick().await;
        let now = monotonic_now();
        let mut window = traffic.take_window(now.duration_since(last));
        window.n_delivered += n_mails(node);
        last = now;
        let mut journeys = Vec::new();
        for id in SHOWN {
            let request = wire::GetJourneyCountsRequest {
                id: id.to_owned(),
                version: 0,
                allow_partial: false,
            };
            match client.get_journey_counts(request).await {
                Ok(answer) => journeys.push((id.to_owned(), answer.counts.unwrap_or_default())),
                Err(error) if error.is_retryable() => {}
                Err(error) => return Err(error.into()),
            }
        }
        screen.draw(&window, &node.stats(), &journeys);
    }
    Ok(())
}
