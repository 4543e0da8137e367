//! Takes new certificates over while the node runs.

use std::sync::Arc;
use std::time::Duration;

use journey_node::job::{Job, JobSpec, Next};
use journey_transport::NodeTls;
use tokio_util::sync::CancellationToken;

/// How often the files are read: they are small, and a new certificate is there days before the old
/// one ends.
const LOOK_INTERVAL: Duration = Duration::from_secs(60);

/// The job. It logs an error in the files once, and keeps the old certificate.
#[derive(Clone)]
pub(crate) struct CertificateReload {
    pub(super) tls: Arc<NodeTls>,
    pub(super) last_error: Option<String>,
}

impl Job for CertificateReload {
    fn spec(&self) -> JobSpec {
        JobSpec {
            start_delay: LOOK_INTERVAL,
            ..JobSpec::new("certificate-reload")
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
        Next::After(LOOK_INTERVAL)
    }
}
