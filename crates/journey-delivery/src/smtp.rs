//! SMTP client: submits each email in one attempt and classifies the server's reply.
//!
//! The protocol is implemented here because the meaning of a rejection depends on the command, and
//! because connections must go only to validated addresses.
//!
//! ```text
//!   connect ─ TLS ─ EHLO ─ (STARTTLS ─ EHLO) ─ AUTH ─┬─► MAIL ─ RCPT ─ DATA ─ mail ──► 250 OK
//!                                                    └────────── reused ◄────────────────┘
//! ```

mod blocking_domains;
mod check;
mod judgement;
mod login;
mod options;
mod reply;
mod session;

use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use journey_types::Timestamp;
use tokio::time::{Instant, timeout};

pub use login::{Credential, Login};
pub use options::{SmtpOptions, SmtpTls};

use self::blocking_domains::BlockingDomains;
use self::judgement::{attempt_after, attempt_without_end};
use self::login::Authenticator;
use self::options::ServerAddress;
use self::session::{Session, Stage};
use crate::connection::OpenConnection;
use crate::delivery::Delivery;
use crate::dialer::{ConnectFault, Dialer};
use crate::error::EndpointError;
use crate::http_client::HttpFault;
use crate::limits::IDLE_CONNECTION_SPAN_MAX;
use crate::mail::{Mail, MailWriter};
use crate::provider::ProviderOptions;
use crate::smtp::reply::Reply;
use crate::verdict::{Attempt, AttemptClass, Verdict};

/// A client for an SMTP relay, with a connection pool.
pub struct Smtp {
    server: ServerAddress,
    tls: SmtpTls,
    login: Option<Authenticator>,
    provider: Option<ProviderOptions>,
    dialer: Dialer,
    writer: MailWriter,
    timeout: Duration,
    connections_max: usize,
    /// Idle connections and the time of their last use.
    idle: Mutex<Vec<(Session, Instant)>>,
    blocking_domains: Mutex<BlockingDomains>,
}

/// Why a mail was not submitted.
#[derive(Debug)]
enum SmtpFault {
    /// There is no OAuth access token.
    Token(HttpFault),
    /// There is no connection.
    Connect(ConnectFault),
    /// The connection ended.
    Broken(String),
    /// The server replied with 4xx or 5xx.
    Refused(Reply),
    /// The server lacks a required feature or does not follow the protocol.
    Unfit(String),
    /// The server does not support this address.
    Unaddressable(String),
}

impl fmt::Debug for Smtp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "Smtp({})", self.server)
    }
}

impl Smtp {
    /// Creates the client without connecting.
    ///
    /// # Errors
    /// [`EndpointError`]: the first problem that [`SmtpOptions::problems`] reports.
    pub fn new(options: SmtpOptions) -> Result<Self, EndpointError> {
        let checked = options.check();
        let parts = checked.map_err(|mut problems| problems.swap_remove(0))?;
        Ok(Self {
            server: parts.server,
            tls: options.tls,
            login: parts.login,
            provider: options.provider,
            dialer: parts.dialer,
            writer: parts.writer,
            timeout: options.timeout,
            connections_max: options.connections_max,
            idle: Mutex::new(Vec::new()),
            blocking_domains: Mutex::default(),
        })
    }

    /// Builds and submits the email in one attempt. Nothing is sent if the delivery is late or has
    /// no usable address.
    ///
    /// # Cancel safety
    /// Not safe: the server may have taken the mail.
    pub async fn deliver(&self, delivery: &Delivery, now: Timestamp) -> Attempt {
        if delivery.is_late(now) {
            return Attempt::late();
        }
        let mail = match self.write(delivery, now) {
            Ok(mail) => mail,
            Err(reason) => return Attempt::failed_for_good(AttemptClass::Unaddressed, reason),
        };
        let mut stage = Stage::Connecting;
        let ended = timeout(self.timeout, self.submit(&mail, &mut stage)).await;
        let attempt = match ended {
            Ok(Ok(())) => Attempt::new(AttemptClass::Delivered, Verdict::Sent),
            Ok(Err(fault)) => attempt_after(fault, stage, &mail.given_address),
            Err(_) => attempt_without_end(self.timeout, stage, self.tls),
        };
        let domains = self.blocking_domains.lock();
        let mut domains = domains.unwrap_or_else(PoisonError::into_inner);
        let health = domains.record(mail.recipient.domain(), attempt.class);
        Attempt { health, ..attempt }
    }

    /// The email, with the provider's headers at the top.
    fn write(&self, delivery: &Delivery, now: Timestamp) -> Result<Mail, String> {
        let mut mail = self.writer.write(delivery, now)?;
        if let Some(provider) = &self.provider {
            mail.content = [provider.headers(delivery).into_bytes(), mail.content].concat();
        }
        Ok(mail)
    }

    async fn submit(&self, mail: &Mail, stage: &mut Stage) -> Result<(), SmtpFault> {
        if let Some(mut session) = self.take_idle() {
            match session.submit(mail, stage).await {
                Ok(()) => {
                    self.keep(session);
                    return Ok(());
                }
                // The server closed the idle connection. No content was sent, so reconnect.
                Err(fault) if *stage == Stage::Sender && fault.is_hang_up() => {}
                Err(fault) => {
                    session.quit().await;
                    return Err(fault);
                }
            }
        }
        let mut session = self.open(stage).await?;
        let submitted = session.submit(mail, stage).await;
        match &submitted {
            Ok(()) => self.keep(session),
            Err(_) => session.quit().await,
        }
        submitted
    }

    /// A connection on which mails can be submitted.
    async fn open(&self, stage: &mut Stage) -> Result<Session, SmtpFault> {
        *stage = Stage::Token;
        let login = match &self.login {
            Some(login) => Some((login, login.secret().await?)),
            None => None,
        };
        *stage = Stage::Connecting;
        let ServerAddress { host, port } = &self.server;
        let stream = self.dialer.connect(host, *port).await?;
        let own_name = own_name(&stream);
        let connection = match self.tls {
            SmtpTls::Implicit => {
                *stage = Stage::Securing;
                self.dialer.secure(host, stream).await?
            }
            SmtpTls::Starttls | SmtpTls::None => OpenConnection::Plain(stream),
        };
        *stage = Stage::Greeting;
        let mut session = Session::greeted(connection).await?;
        *stage = Stage::Hello;
        session.hello(&own_name).await?;
        if self.tls == SmtpTls::Starttls {
            *stage = Stage::Securing;
            let stream = session.leave_for_tls().await?;
            session = Session::new(self.dialer.secure(host, stream).await?);
            session.hello(&own_name).await?;
        }
        if let Some((login, secret)) = login {
            *stage = Stage::Login;
            login.log_in(&mut session, &secret).await?;
        }
        Ok(session)
    }

    fn take_idle(&self) -> Option<Session> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        idle.retain(|(_, since)| since.elapsed() < IDLE_CONNECTION_SPAN_MAX);
        idle.pop().map(|(session, _)| session)
    }

    fn keep(&self, session: Session) {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        if idle.len() < self.connections_max {
            idle.push((session, Instant::now()));
        }
    }
}

/// The `EHLO` name of a client without a hostname: its address literal.
fn own_name(stream: &tokio::net::TcpStream) -> String {
    match stream.local_addr().map(|address| address.ip()) {
        Ok(std::net::IpAddr::V6(address)) => format!("[IPv6:{address}]"),
        Ok(std::net::IpAddr::V4(address)) => format!("[{address}]"),
        Err(_) => "[127.0.0.1]".to_owned(),
    }
}

impl From<ConnectFault> for SmtpFault {
    fn from(fault: ConnectFault) -> Self {
        Self::Connect(fault)
    }
}

impl SmtpFault {
    /// Whether the server closed the connection, with or without a 421 reply.
    fn is_hang_up(&self) -> bool {
        match self {
            Self::Broken(_) => true,
            Self::Refused(reply) => reply.code == 421,
            Self::Token(_) | Self::Connect(_) | Self::Unfit(_) | Self::Unaddressable(_) => false,
        }
    }
}

#[cfg(test)]
mod tests;
