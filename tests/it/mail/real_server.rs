//! Email delivery to a third-party SMTP server, `aiosmtpd`.

use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

use anyhow::Context as _;
use serde_json::Value;
use tests::{has_tool, tool, wait_until};

use super::{sign_up, wait_shown, world};
use crate::world::write_file;

/// The server as a process of its own. Dropping it ends it.
pub(crate) struct RealServer {
    child: Child,
    pub(crate) port: u16,
    received: PathBuf,
}

impl RealServer {
    /// `None` where the package is missing; with a certificate it takes mail only after STARTTLS.
    pub(crate) fn start(directory: &Path, certificate: &[&str]) -> anyhow::Result<Option<Self>> {
        if !has_tool("aiosmtpd", "python3", &["-c", "import aiosmtpd"]) {
            return Ok(None);
        }
        let received = directory.join("received.jsonl");
        std::fs::write(&received, "")?;
        let mut child = tool("python3")
            .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("it/mail/server.py"))
            .arg(&received)
            .args(certificate)
            .stdout(Stdio::piped())
            .spawn()?;
        let output = child.stdout.take().context("no output")?;
        let mut port = String::new();
        BufReader::new(output).read_line(&mut port)?;
        let port = port.trim().parse().context("the server's port")?;
        Ok(Some(Self {
            child,
            port,
            received,
        }))
    }

    pub(crate) async fn received(&self, n: usize) -> anyhow::Result<Vec<Value>> {
        let look = || async {
            let text = std::fs::read_to_string(&self.received).ok()?;
            let mails = text
                .split_inclusive('\n')
                .filter(|line| line.ends_with('\n'));
            let mails: Result<Vec<Value>, _> = mails.map(serde_json::from_str).collect();
            mails.ok().filter(|mails| mails.len() >= n)
        };
        wait_until(&format!("{n} mails at the server"), look).await
    }
}

impl Drop for RealServer {
    fn drop(&mut self) {
        drop(self.child.kill());
        drop(self.child.wait());
    }
}

#[tokio::test]
async fn a_real_server_takes_defers_and_refuses() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let Some(server) = RealServer::start(directory.path(), &[])? else {
        return Ok(());
    };
    let world = world(&format!("localhost:{}", server.port), "tls = \"none\"").await?;
    let addresses = ["ann", "busy", "gone", "用户"];
    for name in addresses {
        sign_up(&world, name, "李小龙", &format!("{name}@mail.example")).await?;
    }
    for name in ["ann", "busy", "用户"] {
        wait_shown(&world, name, "to deliver  0").await?;
    }
    let mails = server.received(3).await?;
    let mut recipients: Vec<&str> = mails
        .iter()
        .filter_map(|mail| mail["recipient"].as_str())
        .collect();
    recipients.sort_unstable();
    assert_eq!(
        recipients,
        ["ann@mail.example", "busy@mail.example", "用户@mail.example"]
    );
    let timeline = world.ctl.run(&["customer", "timeline", "gone"])?.stdout;
    assert!(timeline.contains("550 5.1.1 no such user"), "{timeline}");
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test]
async fn a_real_server_is_trusted_by_its_certificate() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let made = rcgen::generate_simple_self_signed(["localhost".to_owned()])?;
    let certificate = write_file(directory.path(), "certificate.pem", &made.cert.pem())?;
    let key = write_file(
        directory.path(),
        "key.pem",
        &made.signing_key.serialize_pem(),
    )?;
    let Some(server) = RealServer::start(directory.path(), &[&certificate, &key])? else {
        return Ok(());
    };
    let trusting = format!("ca-file = \"{certificate}\"");
    let world = world(&format!("localhost:{}", server.port), &trusting).await?;
    sign_up(&world, "ann", "Ann", "ann@mail.example").await?;
    let mails = server.received(1).await?;
    assert_eq!(mails[0]["is_encrypted"], true);
    world.expect_no_warnings();
    Ok(())
}
