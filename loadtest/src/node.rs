//! The process under test: an external node, a node started for the run, or the baseline server.

mod metrics;
mod scrape;

use std::ffi::OsString;
use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::Context as _;

use crate::limits::START_LINES_MAX;
use crate::scenario::Ending;

pub(crate) use metrics::{ProcessMetrics, disk_bytes, own_cpu_seconds};
pub(crate) use scrape::{Scrape, scrape_all};

/// A server that receives the traffic.
#[derive(Debug)]
pub(crate) struct NodeUnderTest {
    /// `http://127.0.0.1:<port>`.
    address: String,
    /// `127.0.0.1:<port>` of the health and metrics endpoint, if known.
    http: Option<String>,
    /// `127.0.0.1:<port>` of the public listener, if the run has opened one.
    public: Option<String>,
    process: Option<Process>,
}

#[derive(Debug)]
struct Process {
    child: Child,
    data_dir: PathBuf,
    launch: Launch,
    /// Removes a temporary data directory on drop.
    _directory: Option<tempfile::TempDir>,
}

/// The settings for starting a server process.
#[derive(Debug, Clone)]
pub(crate) struct Launch {
    /// Arguments that make the running executable behave as `loadtest`.
    pub(crate) program_prefix: Vec<OsString>,
    pub(crate) what: ServerKind,
    /// The contents of the node's configuration file.
    pub(crate) config: toml::Table,
    pub(crate) data_dir: Option<PathBuf>,
    /// Extra arguments for the node, such as the cluster to create or join.
    pub(crate) more: Vec<String>,
    pub(crate) has_public_listener: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ServerKind {
    Node,
    Baseline,
}

/// A started process and the listen addresses that it logged.
struct ServerProcess {
    child: Child,
    address: String,
    http: Option<String>,
}

impl NodeUnderTest {
    /// Refers to a node that is already running.
    pub(crate) fn at(address: &str, http: Option<&str>) -> Self {
        let address = if address.contains("://") {
            address.to_owned()
        } else {
            format!("http://{address}")
        };
        Self {
            address,
            http: http.map(str::to_owned),
            public: None,
            process: None,
        }
    }

    /// Starts a process on free ports and waits until it serves.
    pub(crate) fn start(mut launch: Launch) -> anyhow::Result<Self> {
        let public = launch.has_public_listener.then(free_address).transpose()?;
        if let Some(address) = &public {
            let flag = ["--public-listen".to_owned(), address.clone()];
            launch.more.extend(flag);
        }
        let (data_dir, directory) = match &launch.data_dir {
            Some(data_dir) => (data_dir.clone(), None),
            None => {
                let directory =
                    tempfile::tempdir().context("creating a temporary data directory")?;
                (directory.path().join("data"), Some(directory))
            }
        };
        let served = spawn(&launch, &data_dir, "127.0.0.1:0", "127.0.0.1:0")?;
        let process = Process {
            child: served.child,
            data_dir,
            launch,
            _directory: directory,
        };
        Ok(Self {
            address: format!("http://{}", served.address),
            http: served.http,
            public,
            process: Some(process),
        })
    }

    /// Stops or kills the process, and waits for it to exit.
    pub(crate) fn end(&mut self, how: Ending) -> anyhow::Result<()> {
        let process = self
            .process
            .as_mut()
            .context("only a node that the run started can be stopped; omit --address")?;
        match how {
            Ending::Kill => process.child.kill().context("killing the node")?,
            Ending::Stop => {
                let id = process.child.id().to_string();
                let status = Command::new("kill").args(["-TERM", &id]).status();
                let is_sent = status.context("sending SIGTERM")?.success();
                anyhow::ensure!(is_sent, "the stop signal could not be sent to the node");
            }
        }
        process
            .child
            .wait()
            .context("waiting for the node to exit")?;
        Ok(())
    }

    /// Restarts a stopped process with the same directory and ports.
    pub(crate) fn start_again(&mut self) -> anyhow::Result<()> {
        let listen = self.address.trim_start_matches("http://").to_owned();
        let http = self
            .http
            .clone()
            .unwrap_or_else(|| "127.0.0.1:0".to_owned());
        let process = self.process.as_mut().context("no process of this run")?;
        let served = spawn(&process.launch, &process.data_dir, &listen, &http)?;
        process.child = served.child;
        Ok(())
    }

    pub(crate) fn address(&self) -> &str {
        &self.address
    }

    pub(crate) fn http(&self) -> Option<&str> {
        self.http.as_deref()
    }

    pub(crate) fn public(&self) -> Option<&str> {
        self.public.as_deref()
    }

    /// The process ID, if the harness started the process.
    pub(crate) fn id(&self) -> Option<u32> {
        self.process.as_ref().map(|process| process.child.id())
    }

    /// The data directory, if the harness started the process.
    pub(crate) fn data_dir(&self) -> Option<&Path> {
        self.process
            .as_ref()
            .map(|process| process.data_dir.as_path())
    }
}

impl Drop for NodeUnderTest {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process
            && process.child.kill().is_ok()
        {
            drop(process.child.wait());
        }
    }
}

/// This executable, or for a node the `journeyd` that `LOADTEST_JOURNEYD` names.
fn program(launch: &Launch) -> anyhow::Result<Command> {
    let is_node = launch.what == ServerKind::Node;
    if let Some(path) = std::env::var_os("LOADTEST_JOURNEYD").filter(|_| is_node) {
        return Ok(Command::new(path));
    }
    let mut command = Command::new(std::env::current_exe().context("locating this executable")?);
    command.args(&launch.program_prefix);
    if is_node {
        command.args(["node", "--"]);
    }
    Ok(command)
}

fn spawn(
    launch: &Launch,
    data_dir: &Path,
    listen: &str,
    http: &str,
) -> anyhow::Result<ServerProcess> {
    let mut command = program(launch)?;
    match launch.what {
        ServerKind::Baseline => {
            command.args(["floor-server", "--data-dir"]).arg(data_dir);
        }
        ServerKind::Node => {
            command.args(["start", "--listen", listen]);
            command
                .args(["--http-listen", http, "--data-dir"])
                .arg(data_dir);
            command.args(&launch.more);
            if !launch.config.is_empty() {
                let path = data_dir.with_extension("toml");
                std::fs::write(&path, toml::to_string(&launch.config)?)
                    .with_context(|| format!("writing {}", path.display()))?;
                command.arg("--config").arg(path);
            }
        }
    }
    let mut child = command
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()
        .context("starting the process under test")?;
    let log = child.stderr.take().context("its log is not piped")?;
    let mut lines = BufReader::new(log).lines();
    let (mut address, mut http) = (None, None);
    for line in lines.by_ref().take(START_LINES_MAX) {
        let line = line.context("reading the log of the process under test")?;
        if let Some(found) = word_after(&line, " address=") {
            address = Some(found);
            http = word_after(&line, " http=");
            break;
        }
        if !line.contains(" INFO ") {
            eprintln!("node: {line}");
        }
    }
    // Drain the log so that the pipe never fills. Forward all lines except `INFO` to stderr.
    std::thread::spawn(move || {
        for line in lines.map_while(Result::ok) {
            if !line.contains(" INFO ") {
                eprintln!("node: {line}");
            }
        }
    });
    let Some(address) = address else {
        drop(child.kill());
        drop(child.wait());
        anyhow::bail!("the process under test ended before it served; its log is above");
    };
    Ok(ServerProcess {
        child,
        address,
        http: http.filter(|http| http != "off"),
    })
}

fn word_after(line: &str, mark: &str) -> Option<String> {
    let (_, rest) = line.split_once(mark)?;
    let word = rest.split_whitespace().next()?;
    Some(word.trim_matches('"').to_owned())
}

/// Returns a loopback address that was free a moment ago. A node needs its advertised address
/// before it starts.
pub(crate) fn free_address() -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").context("finding a free port")?;
    Ok(listener.local_addr()?.to_string())
}
