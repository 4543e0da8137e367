//! `dev-inbox`, and the defaults that development nodes derive from it.

use std::net::{Ipv4Addr, SocketAddr};

use super::Config;

impl Config {
    /// The name of a configured connector for the `email` channel.
    pub(crate) fn email_connector(&self) -> Option<&str> {
        let mut connectors = self.connectors.iter();
        let found = connectors.find(|(_, connector)| connector.channels.contains("email"));
        found.map(|(name, _)| name.as_str())
    }

    /// Makes the links in messages lead to the console's port, unless `public.url` is set.
    pub(crate) fn default_public_url(&mut self, mut console: SocketAddr) {
        if console.ip().is_unspecified() {
            console.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        let has_tls = self.tls.cert_file.is_some();
        let scheme = if has_tls { "https" } else { "http" };
        let url = || format!("{scheme}://{console}");
        self.public.url.get_or_insert_with(url);
    }
}

/// The problems of `dev-inbox`.
pub(super) fn problems(config: &Config) -> Vec<String> {
    let Some(address) = config.dev_inbox.address() else {
        return Vec::new();
    };
    let mut problems = Vec::new();
    if !address.ip().is_loopback() {
        problems.push(format!(
            "dev-inbox = {address} is not a loopback address; use one such as 127.0.0.1:1025"
        ));
    }
    if let Some(name) = config.email_connector() {
        problems.push(format!(
            "dev-inbox cannot catch emails while connectors.{name} delivers them; remove one of the two"
        ));
    }
    problems
}
