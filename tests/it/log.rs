//! Whoever reads what a program says may be gone, full or asleep: that is no reason to end or to
//! hang.

use std::fs::OpenOptions;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Child, ExitStatus, Stdio};

use journey_client::Client;
use journey_client::wire::event_result::Status;
use tests::{free_address, http_get, wait_until};

use crate::world::{World, event, programs, send};

/// A node whose standard output and error are the test's, and where it answers.
struct Speaking {
    child: Child,
    api: String,
    http: String,
}

impl Speaking {
    fn start(directory: &tempfile::TempDir, log: impl Into<Stdio>) -> anyhow::Result<Self> {
        let (api, http) = (free_address()?, free_address()?);
        let child = programs()
            .command("journeyd")
            .args(["start", "--partitions", "2", "--log-level", "debug"])
            .args(["--listen", &api, "--http-listen", &http, "--data-dir"])
            .arg(directory.path().join("data"))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(log)
            .spawn()?;
        Ok(Self { child, api, http })
    }

    /// Sends events until as much was said as a pipe holds many times over.
    async fn work(&self) -> anyhow::Result<()> {
        let client = wait_until("the node to serve", || async {
            let ready = http_get(&self.http, "/readyz").ok()?;
            (ready.code == 200).then_some(())?;
            Client::connect(&self.api).await.ok()
        })
        .await?;
        for n in 0..1_000 {
            let result = send(&client, event("ann", &n.to_string(), "seen")).await?;
            assert_eq!(result.status(), Status::Accepted, "{result:?}");
        }
        Ok(())
    }

    fn n_lines_lost(&self) -> Option<u64> {
        let metrics = http_get(&self.http, "/metrics").ok()?.body;
        let mut lines = metrics.lines();
        lines.find_map(|line| {
            line.strip_prefix("journey_log_lines_lost_total ")?
                .parse()
                .ok()
        })
    }

    fn stop(mut self) -> anyhow::Result<ExitStatus> {
        let id = self.child.id().to_string();
        let told = std::process::Command::new("kill")
            .args(["-TERM", &id])
            .status()?;
        anyhow::ensure!(told.success(), "kill -TERM failed");
        Ok(self.child.wait()?)
    }
}

impl Drop for Speaking {
    fn drop(&mut self) {
        if self.child.kill().is_ok() {
            drop(self.child.wait());
        }
    }
}

#[tokio::test]
async fn a_full_log_volume_costs_lines_and_nothing_else() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let full = OpenOptions::new().write(true).open("/dev/full")?;
    let node = Speaking::start(&directory, full)?;
    node.work().await?;
    assert!(node.n_lines_lost() > Some(1_000));
    assert_eq!(node.stop()?.code(), Some(0));
    Ok(())
}

#[tokio::test]
async fn a_log_collector_that_is_gone_costs_lines_and_nothing_else() -> anyhow::Result<()> {
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let (reader, writer) = std::io::pipe()?;
    let node = Speaking::start(&directory, writer)?;
    drop(reader);
    node.work().await?;
    assert!(node.n_lines_lost() > Some(1_000));
    assert_eq!(node.stop()?.code(), Some(0));
    Ok(())
}

#[tokio::test]
async fn a_log_collector_that_stands_still_holds_up_neither_work_nor_the_end() -> anyhow::Result<()>
{
    if !tests::long_tests_wanted() {
        return Ok(());
    }
    let directory = tempfile::tempdir()?;
    let (reader, writer) = std::io::pipe()?;
    let node = Speaking::start(&directory, writer)?;
    node.work().await?;
    assert_eq!(node.stop()?.code(), Some(0));
    drop(reader);
    Ok(())
}

#[test]
fn a_node_that_cannot_start_ends_though_nobody_reads_why() -> anyhow::Result<()> {
    let (_reader, mut writer) = std::io::pipe()?;
    // More than a pipe holds is in nobody's way, either.
    let filler = vec![b'x'; 64 * 1024];
    std::io::Write::write_all(&mut writer, &filler)?;
    let mut node = programs()
        .command("journeyd")
        .args(["start", "--listen", "nowhere"])
        .stderr(writer)
        .spawn()?;
    let ended = node.wait()?;
    assert!(ended.code().is_some_and(|code| code != 0), "{ended:?}");
    Ok(())
}

#[tokio::test]
async fn journeyctl_ends_quietly_when_nobody_reads_on() -> anyhow::Result<()> {
    let world = World::start().await?;
    let address = world.node.address();
    let commands: [&[&str]; 4] = [
        &["journey", "list"],
        &["-o", "json", "journey", "list"],
        &["partition", "list"],
        &["--help"],
    ];
    for command in commands {
        let (reader, writer) = std::io::pipe()?;
        drop(reader);
        let run = programs()
            .command("journeyctl")
            .args(["--address", address])
            .args(command)
            .stdout(writer)
            .stderr(Stdio::piped())
            .spawn()?
            .wait_with_output()?;
        let said = String::from_utf8_lossy(&run.stderr);
        assert_eq!((run.status.code(), &*said), (Some(0), ""), "{command:?}");
    }
    // Remarks that nobody reads change nothing either.
    let (reader, writer) = std::io::pipe()?;
    drop(reader);
    let mut refused = programs()
        .command("journeyctl")
        .args(["--address", address, "journey", "show", "none"])
        .stderr(writer)
        .spawn()?;
    let ended = refused.wait()?;
    assert_eq!((ended.code(), ended.signal()), (Some(1), None));
    Ok(())
}
