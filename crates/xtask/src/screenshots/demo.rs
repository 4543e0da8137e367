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
/// Interval between polls of the starting demo.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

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

    /// Waits until the history is generated and the live shop has received an email.
    pub(super) fn wait_for_traffic(&mut self) -> anyhow::Result<()> {
        loop {
            // The request fails until the node has started.
            let email = self.email_page();
            if email.is_ok() && self.has_detected_a_change() {
                return Ok(());
            }
            if let Some(status) = self.process.try_wait()? {
                anyhow::bail!("the demo ended early ({status}); last request: {email:?}");
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn has_detected_a_change(&self) -> bool {
        let listed = self.query(&["discover", "changes"]);
        listed.is_ok_and(|listed| listed["changes"][0].is_object())
    }

    /// Returns a link that lets a browser make changes.
    pub(super) fn sign_in_url(&self) -> anyhow::Result<String> {
        let opened = self.query(&["console"])?;
        let url = opened["url"].as_str().context("the console has no link")?;
        Ok(url.to_owned())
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

    /// Returns the path of the newest welcome email in the inbox.
    pub(super) fn email_page(&self) -> anyhow::Result<String> {
        self.first_link("/console/inbox?search=welcome", "/console/inbox/")
    }

    /// Returns the path of the demo's draft, without that of an editor.
    pub(super) fn draft_path(&self) -> anyhow::Result<String> {
        let link = self.first_link("/console/drafts", "/console/drafts/")?;
        let segments: Vec<&str> = link.split('/').take(4).collect();
        Ok(segments.join("/"))
    }

    fn first_link(&self, path: &str, prefix: &str) -> anyhow::Result<String> {
        let mut stream = TcpStream::connect(self.http)?;
        write!(stream, "GET {path} HTTP/1.0\r\nHost: localhost\r\n\r\n")?;
        let mut page = String::new();
        stream.read_to_string(&mut page)?;
        let link = page.split('"').find(|it| it.starts_with(prefix));
        let link = link.with_context(|| format!("{path} has no link to {prefix}"))?;
        Ok(link.to_owned())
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
