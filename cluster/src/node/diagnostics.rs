//! This node's diagnostics, which operators can request through any node of the cluster.

use std::fmt;
use std::sync::{Arc, Weak};
use std::time::Duration;

use journey_node::diagnostics::Diagnostics;
use journey_proto::v1::NodeSettings;

use super::observed_node::ObserverState;
use super::{http, metrics};
use crate::config::{Config, without_logins};
use crate::{log_level, logging};

pub(crate) struct OwnDiagnostics {
    observed: Weak<ObserverState>,
    configuration: String,
    settings: NodeSettings,
}

impl OwnDiagnostics {
    pub(crate) fn new(observed: &Arc<ObserverState>, config: &Config) -> Self {
        Self {
            observed: Arc::downgrade(observed),
            configuration: config.redacted(),
            settings: config.setup(),
        }
    }

    fn of_observed(&self, text: impl Fn(&ObserverState) -> String) -> String {
        let observed = self.observed.upgrade();
        observed.map_or_else(String::new, |observed| text(&observed))
    }
}

impl fmt::Debug for OwnDiagnostics {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("OwnDiagnostics")
    }
}

impl Diagnostics for OwnDiagnostics {
    fn release(&self) -> String {
        env!("CARGO_PKG_VERSION").to_owned()
    }

    fn metrics(&self) -> String {
        self.of_observed(metrics::text)
    }

    fn health(&self) -> String {
        self.of_observed(|observed| http::health_text(observed).1)
    }

    fn configuration(&self) -> String {
        self.configuration.clone()
    }

    fn settings(&self) -> NodeSettings {
        self.settings.clone()
    }

    fn log(&self) -> String {
        // An error can quote a configured URL.
        let log = without_logins(&logging::recent());
        // The setup link would let an operator become an admin.
        let lines = log.split_inclusive('\n');
        lines.filter(|it| !it.contains("/console/setup?")).collect()
    }

    fn set_log_level(&self, level: &str, span: Option<Duration>) -> Result<String, String> {
        log_level::set(level, span)
    }
}
