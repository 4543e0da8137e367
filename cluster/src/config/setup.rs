//! The summary of the configuration that `journeyctl doctor` checks.

use std::path::Path;

use journey_proto::v1::NodeSettings;
use journey_proto::v1::node_settings::Enforcement;

use super::Config;
use super::security::SecurityMode;

impl Config {
    /// The summary. It contains no secrets, because a valid public URL has no login.
    pub(crate) fn setup(&self) -> NodeSettings {
        let addresses = [
            Some(self.listen),
            self.http_listen.address(),
            self.cluster.peer_listen.address(),
        ];
        NodeSettings {
            tls: enforcement(self.tls.cert_file.as_deref(), self.tls.mode).into(),
            auth: enforcement(self.auth.admin_token_file.as_deref(), self.auth.mode).into(),
            is_loopback_only: addresses.iter().flatten().all(|it| it.ip().is_loopback()),
            has_public_listener: self.public.listen.address().is_some(),
            public_url: self.public.parsed_url().map(|url| url.to_string()),
            has_dev_inbox: self.dev_inbox.address().is_some(),
            has_backup_schedule: self.backup.every.is_some(),
        }
    }
}

const fn enforcement(file: Option<&Path>, mode: SecurityMode) -> Enforcement {
    match (file, mode) {
        (None, _) => Enforcement::Off,
        (Some(_), SecurityMode::Allow) => Enforcement::Allow,
        (Some(_), SecurityMode::Require) => Enforcement::Require,
    }
}
