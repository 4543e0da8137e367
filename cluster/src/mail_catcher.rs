//! `--mail HOST:PORT` of `journeyd demo` and `dev`: sends emails to a mail catcher, which displays
//! them without relaying them.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::Context as _;
use tokio::net::TcpStream;
use toml::{Table, Value};

/// The connect timeout. It is short because the catcher runs on this machine.
const ANSWER_MAX: Duration = Duration::from_secs(3);

/// The address of a mail catcher.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct MailCatcher(String);

impl MailCatcher {
    /// Parses `host:port`.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        let port = text.rsplit_once(':').filter(|(host, _)| !host.is_empty());
        let port = port.and_then(|(_, port)| port.parse::<u16>().ok());
        match port {
            Some(1..) => Ok(Self(text.to_owned())),
            Some(0) | None => {
                Err("expected the address of a mail catcher, such as 127.0.0.1:1025".to_owned())
            }
        }
    }

    /// Checks before startup that the catcher accepts connections.
    pub(crate) async fn expect_listening(&self) -> anyhow::Result<()> {
        let address = &self.0;
        let connected = tokio::time::timeout(ANSWER_MAX, TcpStream::connect(address)).await;
        let connected = connected.map_err(anyhow::Error::from);
        let connected = connected.and_then(|connected| connected.map_err(anyhow::Error::from));
        connected.map(drop).with_context(|| {
            format!(
                "--mail {address}: no mail server is listening there; start a catcher first, \
                 such as `python3 -m aiosmtpd -n -l {address}` (pip install aiosmtpd)"
            )
        })
    }

    /// The `[connectors.mail]` table for this catcher.
    pub(crate) fn connector(&self) -> Table {
        let keys = [
            ("kind", "smtp"),
            ("server", &self.0),
            ("tls", "none"),
            ("from", "Sample shop <hello@shop.example>"),
        ];
        let keys = keys.map(|(key, value)| (key.to_owned(), Value::from(value)));
        keys.into_iter().collect()
    }

    /// A configuration file that declares the catcher's connector under `name`.
    pub(crate) fn config_file(&self, name: &str) -> String {
        format!("[connectors.{name}]\n{}", self.connector())
    }
}

impl From<SocketAddr> for MailCatcher {
    fn from(address: SocketAddr) -> Self {
        Self(address.to_string())
    }
}

impl std::fmt::Display for MailCatcher {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests;
