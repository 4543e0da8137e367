//! Assigns a data directory, ports and a log file to each node of a local cluster.

use std::ffi::OsString;
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use journey_node::connectors::DEV_INBOX;

use crate::arguments::DevArguments;
use crate::mail_catcher::MailCatcher;

/// The port offset between consecutive nodes: 7701, 7711, 7721.
const PORTS_PER_NODE: u16 = 10;
/// The number of log lines to show if a node exits during startup.
const LOG_LINES_SHOWN: usize = 15;

/// The inbox's distance from the first port. The port before it is the public listener's by convention.
const INBOX_PORT_OFFSET: u16 = 4;
/// The file that configures the nodes' email connector and the base URL of links.
const CONFIG_FILE: &str = "mail.toml";

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct NodePlan {
    /// `n1`, `n2` …
    pub(super) name: String,
    pub(super) data_dir: PathBuf,
    pub(super) log: PathBuf,
    pub(super) api: SocketAddr,
    pub(super) http: SocketAddr,
    pub(super) peers: SocketAddr,
    /// The SMTP address of the inbox, if this node has it.
    pub(super) inbox: Option<SocketAddr>,
    /// The arguments for `journeyd start`.
    pub(super) arguments: Vec<OsString>,
}

impl NodePlan {
    /// The shell command that starts this node manually.
    pub(super) fn command(&self) -> String {
        let words = self.arguments.iter().map(|word| {
            let word = word.to_string_lossy();
            let is_plain =
                |letter: char| letter.is_ascii_alphanumeric() || "-_./:=,".contains(letter);
            if word.chars().all(is_plain) && !word.is_empty() {
                word.into_owned()
            } else {
                format!("'{}'", word.replace('\'', "'\\''"))
            }
        });
        format!("journeyd {}", words.collect::<Vec<_>>().join(" "))
    }

    /// The last lines of its log.
    pub(super) fn end_of_log(&self) -> String {
        let text = std::fs::read(&self.log).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(LOG_LINES_SHOWN)..].join("\n")
    }
}

/// The plans of all nodes; the others join the first one.
pub(super) fn plans(arguments: &DevArguments, directory: &Path) -> anyhow::Result<Vec<NodePlan>> {
    let n_nodes = u16::from(arguments.nodes);
    let (ports, inbox_port) = if arguments.port == 0 {
        let mut ports = free_ports(n_nodes + 1)?;
        let spare = ports.pop().map(|spare| spare[0]);
        (ports, spare)
    } else {
        let ports = fixed_ports(arguments.port, n_nodes)?;
        (ports, arguments.port.checked_add(INBOX_PORT_OFFSET))
    };
    let address = |port: &u16| SocketAddr::from((Ipv4Addr::LOCALHOST, *port));
    let has_inbox = arguments.mail.is_none() && !arguments.no_inbox;
    let inbox = has_inbox.then(|| inbox_port.context("--port leaves no room for the inbox"));
    let inbox = inbox.transpose()?.as_ref().map(address);
    let connector = match (&arguments.mail, inbox) {
        (Some(catcher), _) => catcher.config_file("mail"),
        (None, Some(inbox)) => MailCatcher::from(inbox).config_file(DEV_INBOX),
        (None, None) => String::new(),
    };
    let config = write_config(directory, &connector, address(&ports[0][1]))?;
    let seed = address(&ports[0][2]);
    let plan = |(at, [api, http, peers]): (usize, &[u16; 3])| {
        let name = format!("n{}", at + 1);
        let mut plan = NodePlan {
            data_dir: directory.join(&name),
            log: directory.join(format!("{name}.log")),
            api: address(api),
            http: address(http),
            peers: address(peers),
            inbox: inbox.filter(|_| at == 0),
            arguments: Vec::new(),
            name,
        };
        plan.arguments = words(&plan, arguments, (at > 0).then_some(seed));
        plan.arguments.extend(match plan.inbox {
            Some(inbox) => ["--dev-inbox".into(), inbox.to_string().into()],
            None => ["--config".into(), config.clone().into_os_string()],
        });
        plan
    };
    Ok(ports.iter().enumerate().map(plan).collect())
}

/// Writes the configuration of the nodes that have no inbox. Links lead to `console`.
fn write_config(directory: &Path, connector: &str, console: SocketAddr) -> anyhow::Result<PathBuf> {
    let text = format!("[public]\nurl = \"http://{console}\"\n\n{connector}");
    let path = directory.join(CONFIG_FILE);
    std::fs::write(&path, text).with_context(|| format!("writing {}", path.display()))?;
    Ok(path)
}

fn words(plan: &NodePlan, arguments: &DevArguments, seed: Option<SocketAddr>) -> Vec<OsString> {
    let mut words: Vec<OsString> = vec!["start".into(), "--data-dir".into()];
    words.push(plan.data_dir.clone().into_os_string());
    let mut flag = |name: &str, value: String| words.extend([name.into(), value.into()]);
    flag("--listen", plan.api.to_string());
    flag("--http-listen", plan.http.to_string());
    flag("--peer-listen", plan.peers.to_string());
    match seed {
        Some(seed) => flag("--join", seed.to_string()),
        None => {
            if let Some(partitions) = arguments.partitions {
                flag("--partitions", partitions.to_string());
            }
        }
    }
    if let Some(level) = &arguments.log_level {
        flag("--log-level", level.clone());
    }
    words
}

/// Assigns each node's API, HTTP and peer ports, starting at `first`.
fn fixed_ports(first: u16, n_nodes: u16) -> anyhow::Result<Vec<[u16; 3]>> {
    let of = |at: u16| {
        let base = first.checked_add(PORTS_PER_NODE.checked_mul(at)?)?;
        Some([base, base.checked_add(1)?, base.checked_add(2)?])
    };
    let ports: Option<Vec<_>> = (0..n_nodes).map(of).collect();
    ports.with_context(|| {
        format!("--port {first} leaves no room for {n_nodes} nodes: each takes {PORTS_PER_NODE} ports, up to 65535")
    })
}

fn free_ports(n_nodes: u16) -> anyhow::Result<Vec<[u16; 3]>> {
    let mut held = Vec::new();
    let mut ports = vec![[0; 3]; n_nodes.into()];
    for port in ports.iter_mut().flatten() {
        let listener = reserve_port().context("reserving a free port")?;
        *port = listener.local_addr().context("reading a free port")?.port();
        held.push(listener);
    }
    Ok(ports)
}

/// Binds a free port and leaves a connection in `TIME_WAIT` on it. For about a minute, the kernel
/// then assigns the port to no other program, but a node can bind it with `SO_REUSEADDR`.
fn reserve_port() -> std::io::Result<TcpListener> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let _client = TcpStream::connect(listener.local_addr()?)?;
    // The side that closes first enters `TIME_WAIT`.
    listener.accept()?.0.shutdown(Shutdown::Write)?;
    Ok(listener)
}

#[cfg(test)]
mod tests;
