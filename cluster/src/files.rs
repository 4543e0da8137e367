//! Files that the process may have open, connections among them: the limit is raised as far as it
//! goes, and each port has a share of it, so that whoever connects to one takes nothing from the
//! data, the log and the other nodes.

use std::sync::Arc;

use journey_server::Connections;
use journey_transport::{Acceptor, NodeTls, Port};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Connections of the API however many files there are: idle ones take some ten KiB each.
const API_CONNECTIONS_MAX: u64 = 16_384;
/// Connections of other nodes: some for each of 256.
const PEER_CONNECTIONS_MAX: u64 = 1_024;
/// Connections of those who ask for health and metrics: probes and scrapers, each for a moment.
const HTTP_CONNECTIONS_MAX: u64 = 64;
/// Connections of the public listener. Each can hold a read buffer of 32 KiB.
const PUBLIC_CONNECTIONS_MAX: u64 = 4_096;
/// Below it a node has little room beside its own files: data, log, threads, and connections to
/// other nodes.
const FILES_LOW: u64 = 1_024;

/// The connections of each port.
#[derive(Debug, Clone)]
pub(crate) struct Ports {
    pub(crate) api: Arc<Connections>,
    pub(crate) peers: Arc<Connections>,
    pub(crate) http: Arc<Connections>,
    /// `None` without a public listener.
    pub(crate) public: Option<Arc<Connections>>,
    /// What they are secured with.
    pub(crate) tls: Option<Arc<NodeTls>>,
}

impl Ports {
    /// Shares out the files that there may be: half to the API, an eighth to other nodes, a
    /// sixteenth to probes; what is left is the node's own. A public listener, given by its
    /// acceptor, gets half of the API's share.
    pub(crate) fn sharing(
        n_files: u64,
        tls: Option<&Arc<NodeTls>>,
        public: Option<Acceptor>,
    ) -> Self {
        let acceptor = |port| tls.map_or_else(Acceptor::default, |tls| tls.acceptor(port));
        let share = |part: u64, n_max: u64| {
            let n = (n_files / part).min(n_max);
            usize::try_from(n).unwrap_or(usize::MAX)
        };
        let n_api = share(if public.is_some() { 4 } else { 2 }, API_CONNECTIONS_MAX);
        let n_public = share(4, PUBLIC_CONNECTIONS_MAX);
        Self {
            api: Connections::new("api", n_api, acceptor(Port::Api)),
            public: public.map(|acceptor| Connections::new("public", n_public, acceptor)),
            peers: Connections::new(
                "peers",
                share(8, PEER_CONNECTIONS_MAX),
                acceptor(Port::Peers),
            ),
            tls: tls.cloned(),
            http: Connections::new(
                "http",
                share(16, HTTP_CONNECTIONS_MAX),
                acceptor(Port::Http),
            ),
        }
    }

    /// All of them.
    pub(crate) fn all(&self) -> Vec<&Connections> {
        let all = [&self.api, &self.http, &self.peers].into_iter();
        all.chain(&self.public).map(Arc::as_ref).collect()
    }
}

/// Raises the soft limit to the hard one, which nobody but an old `select` needs lower, and answers
/// how many files there may be now.
pub(crate) fn raise_limit() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    if current != maximum {
        let raised = Rlimit {
            current: maximum,
            maximum,
        };
        if let Err(error) = setrlimit(Resource::Nofile, raised) {
            tracing::warn!(%error, "failed to raise the open file limit");
        }
    }
    let n_files = limit();
    if n_files < FILES_LOW {
        tracing::warn!(
            n_files,
            "open file limit is low: raise the hard limit (`ulimit -Hn`, LimitNOFILE=)"
        );
    }
    n_files
}

/// How many files may be open.
pub(crate) fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// How many are, as Linux tells it; `None` elsewhere, and where there is none left to ask with.
pub(crate) fn n_open() -> Option<u64> {
    let files = std::fs::read_dir("/proc/self/fd").ok()?;
    // One of them is the directory itself.
    Some((files.count() as u64).saturating_sub(1))
}

#[cfg(test)]
mod tests;
