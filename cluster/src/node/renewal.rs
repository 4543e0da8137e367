//! Loads renewed certificates while the node runs.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next};
use journey_transport::NodeTls;
use tokio_util::sync::CancellationToken;

/// Interval between reloads. The files are small, and are renewed days before they expire.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

/// Loads renewed TLS certificates. If they are invalid, it logs once and keeps the old certificate.
#[derive(Clone)]
pub(crate) struct CertificateReload {
    /// The job's name.
    pub(super) name: &'static str,
    pub(super) tls: Arc<NodeTls>,
    pub(super) last_error: Option<String>,
}

impl Job for CertificateReload {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: RELOAD_INTERVAL,
            ..JobSpec::new(self.name)
        }
    }

    async fn step(&mut self, _: &CancellationToken) -> Next {
        let tls = Arc::clone(&self.tls);
        let reloaded = tokio::task::spawn_blocking(move || tls.reload()).await;
        let reloaded = reloaded.map_err(|error| error.to_string());
        match reloaded.and_then(|reloaded| reloaded.map_err(|error| error.to_string())) {
            Ok(is_new) => {
                self.last_error = None;
                if is_new {
                    tracing::info!("new certificates are in effect for new connections");
                }
            }
            Err(error) => {
                if self.last_error.as_ref() != Some(&error) {
                    tracing::error!(%error, "failed to load new certificates; keeping the old ones");
                }
                self.last_error = Some(error);
            }
        }
        Next::After(RELOAD_INTERVAL)
    }
}
