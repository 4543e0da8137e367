//! SMTP options and their validation.

use std::fmt;
use std::time::Duration;

use http::uri::Authority;
use journey_transport::{AddressGuard, OutboundDialer};
use serde::Deserialize;

use super::login::{Authenticator, Login};
use crate::error::{EndpointError, noted};
use crate::mail::{MailOptions, MailWriter};
use crate::provider::ProviderOptions;
use crate::tls::client_config;

/// The configuration of an SMTP server.
#[derive(Debug, Clone)]
pub struct SmtpOptions {
    /// `host` or `host:port`.
    pub server: String,
    /// How the connection is encrypted.
    pub tls: SmtpTls,
    /// Credentials, if the server requires authentication.
    pub login: Option<Login>,
    /// The sender and the headers that the operator sets.
    pub mail: MailOptions,
    /// The provider behind the server, if it is a known one.
    pub provider: Option<ProviderOptions>,
    /// Timeout of a whole attempt, until the server accepts the email.
    pub timeout: Duration,
    /// Connections that are kept open.
    pub connections_max: usize,
    /// PEM certificates to trust in addition to the public roots.
    pub extra_roots: Option<Vec<u8>>,
}

/// When TLS begins.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SmtpTls {
    /// TLS from the start; port 465.
    Implicit,
    /// Mandatory upgrade with `STARTTLS`; port 587.
    #[default]
    Starttls,
    /// No TLS, allowed only in private networks; port 25.
    None,
}

/// Where a server listens.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct ServerAddress {
    /// Without the brackets of an IPv6 address.
    pub(super) host: String,
    pub(super) port: u16,
}

impl fmt::Display for ServerAddress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}:{}", self.host, self.port)
    }
}

/// The components built from valid options.
pub(super) struct CheckedOptions {
    pub(super) server: ServerAddress,
    pub(super) dialer: OutboundDialer,
    pub(super) writer: MailWriter,
    pub(super) login: Option<Authenticator>,
}

impl SmtpOptions {
    /// Returns all validation errors.
    #[must_use]
    pub fn problems(&self) -> Vec<EndpointError> {
        self.check().err().unwrap_or_default()
    }

    /// The parts, or at least one problem.
    pub(super) fn check(&self) -> Result<CheckedOptions, Vec<EndpointError>> {
        let server = server_address(&self.server, self.tls);
        let server = server.map_err(|reason| EndpointError::setting("server", reason));
        let login = self.login.clone().map(Authenticator::new).transpose();
        let tls = client_config(self.extra_roots.as_deref());
        let mut problems = Vec::new();
        let server = noted(server, &mut problems);
        let writer = self.mail.writer(&mut problems);
        let tls = noted(tls, &mut problems);
        let login = noted(login, &mut problems);
        problems.extend(self.provider.iter().filter_map(|it| it.check().err()));
        // The token endpoint has the same `ca-file`.
        problems.dedup();
        let parts = (server, writer, tls, login, problems.is_empty());
        let (Some(server), Some(writer), Some(tls), Some(login), true) = parts else {
            return Err(problems);
        };
        // Mail servers are often in a private network.
        let guard = match self.tls {
            SmtpTls::Implicit | SmtpTls::Starttls => AddressGuard::new(true),
            SmtpTls::None => AddressGuard::own_network(),
        };
        Ok(CheckedOptions {
            server,
            dialer: OutboundDialer::new(Some(guard), tls),
            writer,
            login,
        })
    }
}

/// Reads `host` or `host:port`.
pub(super) fn server_address(text: &str, tls: SmtpTls) -> Result<ServerAddress, String> {
    let forms = "write a host, or host:port, such as `smtp.example.com:587`";
    let authority = text.parse::<Authority>().ok();
    let authority = authority.filter(|authority| !authority.as_str().contains('@'));
    let authority =
        authority.ok_or_else(|| format!("`{text}` is not a server address; {forms}"))?;
    let is_port_wrong =
        authority.port_u16().is_none_or(|port| port == 0) && authority.as_str() != authority.host();
    if authority.host().is_empty() || is_port_wrong {
        return Err(format!("`{text}` is not a server address; {forms}"));
    }
    let host = authority.host().trim_matches(['[', ']']).to_owned();
    let port = authority.port_u16().unwrap_or(match tls {
        SmtpTls::Implicit => 465,
        SmtpTls::Starttls => 587,
        SmtpTls::None => 25,
    });
    Ok(ServerAddress { host, port })
}
