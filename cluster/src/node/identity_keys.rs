//! Keeps the keys of the identity provider as it publishes them.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use journey_node::access::identity_provider::IdentityProvider;
use journey_transport::fetch;

use crate::config::JwtConfig;

/// How often they are read: providers publish a new key days before they use it.
const READ_INTERVAL: Duration = Duration::from_secs(600);
/// The shortest pause: tokens with made-up keys make nobody ask the provider more often.
const READ_PAUSE_MIN: Duration = Duration::from_secs(60);
/// The first pause while there are none.
const RETRY_PAUSE: Duration = Duration::from_secs(2);

/// Reads them for as long as the runtime lives.
pub(super) fn spawn(config: JwtConfig, provider: Arc<IdentityProvider>) {
    tokio::spawn(async move {
        let mut has_keys = false;
        loop {
            match read(&config)
                .await
                .and_then(|text| provider.set_keys(&text))
            {
                Ok(n_keys) => {
                    if !has_keys {
                        tracing::info!(n_keys, "identity provider keys loaded");
                    }
                    has_keys = true;
                }
                Err(reason) => {
                    let keys = &config.keys;
                    tracing::warn!(keys, reason, "failed to load identity provider keys");
                }
            }
            let pause = if has_keys {
                READ_PAUSE_MIN
            } else {
                RETRY_PAUSE
            };
            tokio::time::sleep(pause).await;
            if has_keys {
                let until = READ_INTERVAL - READ_PAUSE_MIN;
                // Either way they are read again.
                drop(tokio::time::timeout(until, provider.lacks_key()).await);
            }
        }
    });
}

async fn read(config: &JwtConfig) -> Result<String, String> {
    if config.keys.starts_with("https://") {
        return fetch(&config.keys, config.ca_file.as_deref()).await;
    }
    let read = tokio::fs::read_to_string(Path::new(&config.keys)).await;
    read.map_err(|error| error.to_string())
}
