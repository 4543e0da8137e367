//! Takes new certificates over while the node runs.

use std::sync::Arc;
use std::time::Duration;

use journey_transport::NodeTls;

/// How often the files are read: they are small, and a new certificate is there days before the old
/// one ends.
const LOOK_INTERVAL: Duration = Duration::from_secs(60);

/// Looks for as long as the runtime lives. What is wrong with new files is told once, and the old
/// certificate stays.
pub(super) fn spawn(tls: Arc<NodeTls>) {
    tokio::spawn(async move {
        let mut told = None;
        loop {
            tokio::time::sleep(LOOK_INTERVAL).await;
            let read = Arc::clone(&tls);
            let Ok(reloaded) = tokio::task::spawn_blocking(move || read.reload()).await else {
                return;
            };
            match reloaded {
                Ok(is_new) => {
                    told = None;
                    if is_new {
                        tracing::info!("new certificates are in effect for new connections");
                    }
                }
                Err(error) => {
                    let reason = error.to_string();
                    if told.as_ref() != Some(&reason) {
                        tracing::error!(%error, "failed to load new certificates; keeping the old ones");
                    }
                    told = Some(reason);
                }
            }
        }
    });
}
