//! `journeyd demo`: a durable node with sample journeys, a simulated shop and a worker.
//!
//! ```text
//!   empty directory ─► history: the shop visits a node whose clock runs fast ─► the process restarts
//!   directory with data ─► live: the same shop visits an ordinary node over the public API
//! ```

mod directory;
mod history;
mod inbox;
mod live;
mod samples;
mod screen;
mod shop;
mod traffic;
mod worker;

use std::io::IsTerminal as _;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use journey_client::{Client, ClientError, Dialer, wire};
use journey_delivery::AttemptClass;
use journey_node::clock::monotonic_now;
use journey_types::TimeSpan;
use parking_lot::Mutex;

use self::directory::DemoDirectory;
pub(crate) use self::samples::publish_samples;
use self::screen::Screen;
use self::shop::Shop;
use self::traffic::Traffic;
use crate::arguments::DemoArguments;
use crate::config::{ArchiveConfig, Config, Listen, Millis};
use crate::node::{self, RunningNode};
use crate::signals::StopSignals;
use crate::test_hooks::TestHooks;
use crate::{logging, start};

/// The journeys that the terminal shows.
const SHOWN: [&str; 3] = ["welcome", "abandoned_cart", "win_back"];
/// The default size of the shop. A debug build is several times slower, so it gets a smaller one.
const DAILY_VISITS: u32 = if cfg!(debug_assertions) { 120 } else { 500 };
/// Interval of anomaly detection: the first check is over before the user has opened the console.
const WATCH_EVERY: Millis = Millis::new(5_000);

/// Runs the demo until Ctrl-C, SIGTERM or the end of `--for`.
pub(crate) async fn run(arguments: &DemoArguments, mut config: Config) -> anyhow::Result<()> {
    let run_for = arguments.run_for.as_deref().map(TimeSpan::parse);
    let run_for = (run_for.transpose()).map_err(|reason| anyhow::anyhow!("--for: {reason}"))?;
    if let Some(catcher) = &arguments.mail {
        catcher.expect_listening().await?;
    }
    let mut signals = StopSignals::listen().context("listening to signals")?;
    // A port that is in use is reported before anything is written.
    drop(journey_server::bind(config.listen).await?);
    let directory = DemoDirectory::open(&config.data_dir)?;
    if arguments.history > TimeSpan::ZERO && directory.is_empty()? {
        let (span, daily_visits) = (arguments.history, daily_visits(arguments));
        let generated = history::generate(&directory, &config, span, daily_visits);
        tokio::select! {
            biased;
            () = signals.next() => {
                logging::say("\nstopped; the next run generates the history again");
                return Ok(());
            }
            generated = Box::pin(generated) => generated.context("generating the history")?,
        }
        // Only a new process is sure to have closed the databases, which are about to be moved.
        return Err(start::restart()).context("restarting; run the demo again");
    }
    configure(&mut config);
    directory.configure(&mut config)?;
    let stopped = async {
        tokio::select! {
            biased;
            () = signals.next() => {}
            () = pause(run_for) => {}
        }
    };
    Box::pin(serve(arguments, &config, &directory, stopped)).await
}

fn daily_visits(arguments: &DemoArguments) -> u32 {
    arguments.daily_visits.unwrap_or(DAILY_VISITS)
}

/// Turns the inbox on unless emails have another destination, and makes their links work.
fn configure(config: &mut Config) {
    if config.email_connector().is_none() && config.dev_inbox.address().is_none() {
        config.dev_inbox = Listen::at(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)));
    }
    if let Some(console) = config.http_listen.address().filter(|it| it.port() != 0) {
        config.default_public_url(console);
    }
    if config.archive.watch_every == ArchiveConfig::default().watch_every {
        config.archive.watch_every = WATCH_EVERY;
    }
}

/// Runs the node and the shop in real time.
async fn serve(
    arguments: &DemoArguments,
    config: &Config,
    directory: &DemoDirectory,
    stopped: impl Future<Output = ()>,
) -> anyhow::Result<()> {
    let hooks = TestHooks {
        is_demo: true,
        ..TestHooks::default()
    };
    let node = Box::pin(RunningNode::start_with(config, &hooks)).await?;
    let client = local_client(node.address())?;
    let shop = Shop::new(node.inner().now(), daily_visits(arguments));
    let (shop, traffic) = (Arc::new(Mutex::new(shop)), Arc::new(Traffic::default()));
    let shared = || (client.clone(), Arc::clone(&shop), Arc::clone(&traffic));
    // Messages are queued already. The node warns if they find no worker during the slow steps below.
    let it = shared();
    let worker = keep_on(async move || worker::run(&it.0, &it.1, &it.2).await);
    let worker = tokio::spawn(worker);

    retry(async || publish_samples(&client).await).await?;
    live::open_shop(&client, directory, config, &shop).await?;
    let console = console_url(&client).await;
    announce(&node, console.as_deref(), arguments, config);

    let (it, rate) = (shared(), arguments.rate);
    let events = keep_on(async move || live::run(&it.0, &it.1, rate, &it.2).await);
    let it = shared();
    let readers = keep_on(async move || inbox::read(&it.0, &it.1).await);
    let tasks = [tokio::spawn(events), worker, tokio::spawn(readers)];
    let ended = tokio::select! {
        biased;
        () = stopped => Ok(()),
        failed = node.failed() => Err(failed.into()),
        never = keep_timers_running(&node), if directory.is_generated() => never,
        result = show(&node, &client, &traffic) => result,
        (result, ..) = futures::future::select_all(tasks) => {
            result.context("the shop stopped")?.map_err(Into::into)
        }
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

/// Delay before reconnecting.
const CONNECT_PAUSE: Duration = Duration::from_secs(1);

/// Restarts `work` after a connection failure, which can happen on an overloaded machine.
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

/// Repeats an idempotent call while it fails for a temporary cause, such as a timeout on a busy
/// machine.
async fn retry<T, E: Into<anyhow::Error>>(
    call: impl AsyncFn() -> Result<T, E>,
) -> anyhow::Result<T> {
    loop {
        match call().await.map_err(Into::<anyhow::Error>::into) {
            Err(error) if error.downcast_ref().is_some_and(ClientError::is_retryable) => {
                logging::say(&format!("waiting for the node: {error:#}"));
                tokio::time::sleep(CONNECT_PAUSE).await;
            }
            ended => return ended,
        }
    }
}

/// The number of emails that the mail catcher has accepted.
fn n_mails(node: &RunningNode) -> u64 {
    let connectors = node.connectors();
    let taken = connectors
        .iter()
        .filter_map(|connector| connector.n_attempts.get(&AttemptClass::Delivered));
    taken.sum()
}

/// A console URL that grants write access, or `None` if the node has no console.
pub(crate) async fn console_url(client: &Client) -> Option<String> {
    let opened = client.open_console(wire::OpenConsoleRequest {}).await;
    opened.ok().map(|opened| opened.url)
}

/// A client of a node on this machine, which keeps working once a user exists.
pub(crate) fn local_client(address: SocketAddr) -> Result<Client, ClientError> {
    let dialer = Dialer::default().with_local_credential();
    Client::lazy_by(&dialer, &address.to_string())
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
    let pace = match arguments.rate {
        Some(rate) => format!("{rate} events per second"),
        None => format!(
            "{} visits a day, and more just after the start",
            daily_visits(arguments)
        ),
    };
    let address = format!("http://{}", node.address());
    let destination = mail_destination(node, arguments, config);
    let console = console.unwrap_or("off, because --http-listen is off");
    logging::say(&format!(
        "journeyd demo: one durable node at {address}, data in {data_dir}
  data      all customers and their activity are generated
  shop      {pace}; every ack is after an fsync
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

/// Releases the timers that a node holds after more than a day of downtime. That protects real
/// customers from a wrong clock, so only a generated directory does without it.
async fn keep_timers_running(node: &RunningNode) -> ! {
    let mut ticks = tokio::time::interval(Duration::from_secs(1));
    loop {
        ticks.tick().await;
        for partition in node.inner().partitions().values() {
            partition.accept_clock();
        }
    }
}

/// Prints the status every second: a table on a terminal, otherwise one line. Returns when standard
/// output closes (`| head`).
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
                // The user may have archived the journey.
                Err(error) if error.is_retryable() || error.is_not_found() => {}
                Err(error) => return Err(error.into()),
            }
        }
        screen.draw(&window, &node.stats(), &journeys);
    }
    Ok(())
}
