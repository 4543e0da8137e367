//! Runs `journeyd demo` on free loopback ports, and queries it with `journeyctl`.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::Context as _;
use serde_json::Value;

/// The demo stops itself after this time. This bounds the wait for traffic, and ends the demo if
/// this process is killed.
const RUN_TIME_MAX: &str = "5m";
/// Interval between polls of the journey's counts.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// Cart reminders to wait for, so that the steps after the first delay show customers.
const REMINDERS_MIN: u64 = 50;

/// A running demo. Dropping it stops the process.
pub(super) struct Demo {
    process: Child,
    journeyctl: PathBuf,
    api: SocketAddr,
    http: SocketAddr,
}

impl Demo {
    pub(super) fn start(binaries: &Path, scratch: &Path) -> anyhow::Result<Self> {
        let (api, http) = free_addresses()?;
        let journeyd = binaries.join("journeyd");
        let process = Command::new(&journeyd)
            .args(["demo", "--for", RUN_TIME_MAX])
            .args(["--listen", &api.to_string()])
            .args(["--http-listen", &http.to_string()])
            .arg("--data-dir")
            .arg(scratch.join("data"))
            .stdout(Stdio::null())
            .spawn()
            .with_context(|| format!("starting {}", journeyd.display()))?;
        Ok(Self {
            process,
            journeyctl: binaries.join("journeyctl"),
            api,
            http,
        })
    }

    pub(super) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.http)
    }

    /// Waits until the sample journeys have enough customers to be worth showing.
    pub(super) fn wait_for_traffic(&mut self) -> anyhow::Result<()> {
        eprintln!("waiting for the demo to send {REMINDERS_MIN} cart reminders");
        loop {
            // The query fails until the node has started and published its journeys.
            let n_sent = self.count_reminders();
            if n_sent.as_ref().is_ok_and(|n_sent| *n_sent >= REMINDERS_MIN) {
                return Ok(());
            }
            if let Some(status) = self.process.try_wait()? {
                anyhow::bail!("the demo ended early ({status}); last count: {n_sent:?}");
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns the path of the privacy page of a customer in the welcome journey.
    pub(super) fn privacy_page(&self) -> anyhow::Result<String> {
        let list = self.query(&["customer", "list", "--journey", "welcome", "--limit", "1"])?;
        let customer = list["customers"][0]["customerId"].as_str();
        let customer = customer.context("the welcome journey has no customer")?;
        let link = self.query(&["customer", "link", customer])?;
        let path = link["path"].as_str().context("the link has no path")?;
        Ok(path.to_owned())
    }

    /// Returns the path of the newest cart reminder in the inbox.
    pub(super) fn email_page(&self) -> anyhow::Result<String> {
        let mut stream = TcpStream::connect(self.http)?;
        let request = "GET /console/inbox?search=waiting HTTP/1.0\r\nHost: localhost\r\n\r\n";
        stream.write_all(request.as_bytes())?;
        let mut page = String::new();
        stream.read_to_string(&mut page)?;
        let path = page.split('"').find(|it| it.starts_with("/console/inbox/"));
        Ok(path.context("the inbox has no cart reminder")?.to_owned())
    }

    fn count_reminders(&self) -> anyhow::Result<u64> {
        let counts = self.query(&["journey", "counts", "abandoned_cart"])?;
        // Protobuf's JSON mapping writes 64-bit integers as strings.
        let n_sent = counts["messages"]["cart_reminder"].as_str();
        Ok(n_sent.unwrap_or("0").parse()?)
    }

    fn query(&self, arguments: &[&str]) -> anyhow::Result<Value> {
        let output = Command::new(&self.journeyctl)
            .args(["--address", &format!("http://{}", self.api)])
            .args(["--workspace", "default", "-o", "json"])
            .args(arguments)
            .output()
            .with_context(|| format!("starting {}", self.journeyctl.display()))?;
        anyhow::ensure!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        Ok(serde_json::from_slice(&output.stdout)?)
    }
}

impl Drop for Demo {
    fn drop(&mut self) {
        drop(self.process.kill());
        drop(self.process.wait());
    }
}

/// Returns two different loopback addresses that were free a moment ago.
fn free_addresses() -> std::io::Result<(SocketAddr, SocketAddr)> {
    let first = TcpListener::bind("127.0.0.1:0")?;
    let second = TcpListener::bind("127.0.0.1:0")?;
    Ok((first.local_addr()?, second.local_addr()?))
}
