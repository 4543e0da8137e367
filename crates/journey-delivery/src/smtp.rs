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
mod pool;
mod reply;
mod session;

use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use data_encoding::HEXLOWER;
use journey_transport::{ConnectFault, NetStream, OutboundDialer};
use journey_types::Timestamp;
use ring::digest::{SHA256, digest};
use tokio::time::timeout;

pub use login::{Credential, Login};
pub use options::{SmtpOptions, SmtpTls};

use self::blocking_domains::BlockingDomains;
use self::judgement::{attempt_after, attempt_without_end};
use self::login::Authenticator;
use self::options::ServerAddress;
use self::pool::Pool;
use self::session::{Session, Stage};
use crate::delivery::Delivery;
use crate::error::EndpointError;
use crate::http_client::HttpFault;
use crate::mail::{Mail, MailWriter};
use crate::provider::{Provider, ProviderOptions};
use crate::smtp::reply::Reply;
use crate::verdict::{Attempt, AttemptClass, Health, Verdict};

/// The relay of Google Workspace, which is also used without a login.
const GOOGLE_RELAY: &str = "smtp-relay.gmail.com";

/// A client for an SMTP relay, with a connection pool.
pub struct Smtp {
    pool: Pool,
    /// The connections to Postmark's server for broadcasts.
    broadcast_pool: Option<Pool>,
    tls: SmtpTls,
    login: Option<Authenticator>,
    provider: Option<ProviderOptions>,
    dialer: OutboundDialer,
    writer: MailWriter,
    timeout: Duration,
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
        write!(formatter, "Smtp({})", self.pool.server)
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
        let provider = options.provider.as_ref().map(|it| it.provider);
        let broadcast_host = provider.and_then(|it| it.broadcast_host(&parts.server.host));
        let broadcast_server = broadcast_host.map(|host| ServerAddress {
            host: host.to_owned(),
            port: parts.server.port,
        });
        let pool = |server| Pool::new(server, options.connections_max);
        Ok(Self {
            pool: pool(parts.server),
            broadcast_pool: broadcast_server.map(pool),
            tls: options.tls,
            login: parts.login,
            provider: options.provider,
            dialer: parts.dialer,
            writer: parts.writer,
            timeout: options.timeout,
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
        let submit = self.submit(self.pool_for(delivery), &mail, &mut stage);
        let attempt = timeout(self.timeout, submit).await;
        let attempt =
            attempt.unwrap_or_else(|_| attempt_without_end(self.timeout, stage, self.tls));
        let domains = self.blocking_domains.lock();
        let mut domains = domains.unwrap_or_else(PoisonError::into_inner);
        let health = domains.record(mail.recipient.domain(), &attempt);
        Attempt { health, ..attempt }
    }

    fn pool_for(&self, delivery: &Delivery) -> &Pool {
        let is_broadcast = (self.provider.as_ref()).is_some_and(|it| it.is_broadcast(delivery));
        let pool = self.broadcast_pool.as_ref().filter(|_| is_broadcast);
        pool.unwrap_or(&self.pool)
    }

    /// The email, with the provider's headers at the top.
    fn write(&self, delivery: &Delivery, now: Timestamp) -> Result<Mail, String> {
        let Some(provider) = &self.provider else {
            return self.writer.write(delivery, now);
        };
        // Resend rejects a key that returns with other bytes, so a retry must keep its `Date`.
        let has_key = provider.provider == Provider::Resend;
        let date = delivery.first_attempt_at.filter(|_| has_key).unwrap_or(now);
        let mut mail = self.writer.write(delivery, date)?;
        let mut headers = provider.headers(delivery);
        if has_key {
            let key = HEXLOWER.encode(digest(&SHA256, &mail.content).as_ref());
            headers.push_str(&format!("Resend-Idempotency-Key: {key}\r\n"));
        }
        mail.content = [headers.into_bytes(), mail.content].concat();
        Ok(mail)
    }

    async fn submit(&self, pool: &Pool, mail: &Mail, stage: &mut Stage) -> Attempt {
        if let Some(session) = pool.take() {
            let attempt = self.submit_on(session, pool, mail, stage).await;
            // A server that has closed an idle connection has left any reply or none. No content was
            // sent, so a new connection decides.
            if *stage != Stage::Sender || attempt.health != Health::Failing {
                return attempt;
            }
        }
        match self.open(&pool.server, stage).await {
            Ok(session) => self.submit_on(session, pool, mail, stage).await,
            Err(fault) => attempt_after(fault, *stage, mail, self.provider.is_some()),
        }
    }

    /// Submits the email, and returns the connection to its pool if it is still usable.
    async fn submit_on(
        &self,
        mut session: Session,
        pool: &Pool,
        mail: &Mail,
        stage: &mut Stage,
    ) -> Attempt {
        let attempt = match session.submit(mail, stage).await {
            Ok(events) => Attempt {
                events,
                ..Attempt::sent()
            },
            Err(fault) => attempt_after(fault, *stage, mail, self.provider.is_some()),
        };
        // Providers also limit logins, so throttling must not cause more of them.
        let is_usable = attempt.verdict == Verdict::Sent
            || (attempt.health == Health::Throttled && session.reset().await);
        if is_usable {
            pool.keep(session);
        } else {
            session.quit().await;
        }
        attempt
    }

    /// A connection on which mails can be submitted.
    async fn open(&self, server: &ServerAddress, stage: &mut Stage) -> Result<Session, SmtpFault> {
        *stage = Stage::Token;
        let login = match &self.login {
            Some(login) => Some((login, login.secret().await?)),
            None => None,
        };
        *stage = Stage::Connecting;
        let ServerAddress { host, port } = server;
        let stream = self.dialer.connect(host, *port).await?;
        // Google rejects address literals, and some other servers reject their own domain.
        let own_name = if self.provider.is_some() || host == GOOGLE_RELAY {
            self.writer.domain().to_owned()
        } else {
            address_literal(&stream)
        };
        let connection = match self.tls {
            SmtpTls::Implicit => {
                *stage = Stage::Securing;
                self.dialer.secure(host, stream).await?
            }
            SmtpTls::Starttls | SmtpTls::None => NetStream::Plain(stream),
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
}

/// The `EHLO` name of a client without a hostname.
fn address_literal(stream: &tokio::net::TcpStream) -> String {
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

#[cfg(test)]
mod tests;
