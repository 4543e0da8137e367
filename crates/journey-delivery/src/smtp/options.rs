//! What a mail server is reached with, and what may be wrong with it.

use std::fmt;
use std::time::Duration;

use http::uri::Authority;

use crate::address::AddressGuard;
use crate::dialer::Dialer;
use crate::error::EndpointError;
use crate::mail::{MailWriter, NamedAddress, ReturnPath, UnsubscribeLink};
use crate::signature::Secret;
use crate::tls::client_config;

/// A mail server, as the operator describes it.
#[derive(Debug, Clone)]
pub struct SmtpOptions {
    /// `host` or `host:port`.
    pub server: String,
    /// How the connection is encrypted.
    pub tls: SmtpTls,
    /// Who we are for the server, if it asks.
    pub login: Option<Login>,
    /// Whom readers see as the sender: an address, with or without a name.
    pub sender: String,
    /// Where reports go, with `{effect}` where the effect is named; to the sender unless set.
    pub return_path: Option<String>,
    /// Where readers unsubscribe from everything but `service`.
    pub unsubscribe: Option<String>,
    /// From the connection until the server answers for the mail.
    pub timeout: Duration,
    /// Connections that are kept open.
    pub connections_max: usize,
    /// Certificates in PEM that are trusted beside the public ones.
    pub extra_roots: Option<Vec<u8>>,
}

/// When TLS begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SmtpTls {
    /// At once; port 465.
    Implicit,
    /// After a few words, or nothing is sent; port 587.
    Starttls,
    /// Never, and only in one's own network; port 25.
    None,
}

/// A user with a password.
#[derive(Debug, Clone)]
pub struct Login {
    /// The name.
    pub user: String,
    /// What nobody else knows.
    pub password: Secret,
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

/// What becomes of options that hold together.
pub(super) struct CheckedOptions {
    pub(super) server: ServerAddress,
    pub(super) dialer: Dialer,
    pub(super) writer: MailWriter,
}

impl SmtpOptions {
    /// Everything that is wrong, not the first only.
    #[must_use]
    pub fn problems(&self) -> Vec<EndpointError> {
        self.check().err().unwrap_or_default()
    }

    /// The parts, or at least one problem.
    pub(super) fn check(&self) -> Result<CheckedOptions, Vec<EndpointError>> {
        let of_key = |key| move |reason| EndpointError::Mail { key, reason };
        let server = server_address(&self.server, self.tls).map_err(of_key("server"));
        let sender = NamedAddress::parse(&self.sender)
            .map_err(|reason| format!("`{}` {reason}", self.sender.escape_debug()))
            .and_then(only_ascii)
            .map_err(of_key("from"));
        let return_path = self.return_path.as_deref().map(ReturnPath::parse);
        let return_path = return_path.transpose().map_err(of_key("return-path"));
        let unsubscribe = self.unsubscribe.as_deref().map(UnsubscribeLink::parse);
        let unsubscribe = unsubscribe.transpose().map_err(of_key("unsubscribe"));
        let tls = client_config(self.extra_roots.as_deref(), &[]);
        let mut problems = Vec::new();
        let server = noted(server, &mut problems);
        let sender = noted(sender, &mut problems);
        let return_path = noted(return_path, &mut problems);
        let unsubscribe = noted(unsubscribe, &mut problems);
        let tls = noted(tls, &mut problems);
        let parts = (server, sender, return_path, unsubscribe, tls);
        let (Some(server), Some(sender), Some(return_path), Some(unsubscribe), Some(tls)) = parts
        else {
            return Err(problems);
        };
        // Mail servers lie in one's own network as often as not.
        let guard = match self.tls {
            SmtpTls::Implicit | SmtpTls::Starttls => AddressGuard::new(true),
            SmtpTls::None => AddressGuard::own_network(),
        };
        Ok(CheckedOptions {
            server,
            dialer: Dialer::new(guard, tls),
            writer: MailWriter::new(sender, return_path, unsubscribe),
        })
    }
}

fn noted<T>(checked: Result<T, EndpointError>, problems: &mut Vec<EndpointError>) -> Option<T> {
    checked.map_err(|problem| problems.push(problem)).ok()
}

/// Every server must be able to take the sender.
fn only_ascii(sender: NamedAddress) -> Result<NamedAddress, String> {
    if sender.address.is_ascii() {
        Ok(sender)
    } else {
        Err("the sender's address has non-ASCII characters before the @".to_owned())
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
