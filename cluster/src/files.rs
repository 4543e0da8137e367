//! The file descriptor budget. The open file limit is raised to its maximum, and each port gets a
//! share, so that the clients of one port cannot starve storage, the log or peer connections.

use std::sync::Arc;

use journey_server::Connections;
use journey_transport::{Acceptor, NodeTls, Port};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// Caps API connections regardless of the file limit, because even an idle one uses tens of KiB.
const API_CONNECTIONS_MAX: u64 = 16_384;
/// Allows several connections from each of 256 nodes.
const PEER_CONNECTIONS_MAX: u64 = 1_024;
/// Health probes and metrics scrapers connect only briefly.
const HTTP_CONNECTIONS_MAX: u64 = 64;
/// Connections of the public listener. Each can hold a read buffer of 32 KiB.
const PUBLIC_CONNECTIONS_MAX: u64 = 4_096;
/// A lower limit leaves few descriptors beyond those for data, the log, threads and peers.
const FILES_LOW: u64 = 1_024;
/// The soft limit if there is no hard limit, as on macOS. This is its `OPEN_MAX`: `setrlimit` can
/// reject a higher value there, which would leave the default of 256.
const FILES_WITHOUT_HARD_LIMIT: u64 = 10_240;

/// The connections of each port.
#[derive(Debug, Clone)]
pub(crate) struct Ports {
    pub(crate) api: Arc<Connections>,
    pub(crate) peers: Arc<Connections>,
    pub(crate) http: Arc<Connections>,
    /// `None` without a public listener.
    pub(crate) public: Option<Arc<Connections>>,
    pub(crate) tls: Option<Arc<NodeTls>>,
}

impl Ports {
    /// Divides the file limit: half for the API, an eighth for peers and a sixteenth for HTTP. The
    /// node keeps the rest. If `public` is set, the public listener gets half of the API's share.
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

    pub(crate) fn all(&self) -> Vec<&Connections> {
        let all = [&self.api, &self.http, &self.peers].into_iter();
        all.chain(&self.public).map(Arc::as_ref).collect()
    }
}

/// Raises the soft open file limit to the hard limit, and returns the limit in effect. Only
/// programs that use `select` need a lower limit.
pub(crate) fn raise_limit() -> u64 {
    let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
    let n_wanted = maximum.unwrap_or(FILES_WITHOUT_HARD_LIMIT);
    if current.is_some_and(|n_files| n_files < n_wanted) {
        let raised = Rlimit {
            current: Some(n_wanted),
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

/// The soft limit on open files.
pub(crate) fn limit() -> u64 {
    getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX)
}

/// The number of open files. `None` outside Linux, or if no descriptor is free to read `/proc`.
pub(crate) fn n_open() -> Option<u64> {
    let files = std::fs::read_dir("/proc/self/fd").ok()?;
    // Exclude the descriptor that reads this directory.
    Some((files.count() as u64).saturating_sub(1))
}

#[cfg(test)]
mod tests;
