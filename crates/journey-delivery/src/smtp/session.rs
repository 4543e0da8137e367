//! An SMTP session on one connection.

use journey_transport::NetStream;
use journey_types::Value;
use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::SmtpFault;
use super::reply::Reply;
use crate::limits::POOLED_REPLY_TIMEOUT;
use crate::mail::{BounceCause, FailureStage, Mail};
use crate::message_event::MessageEvent;

const LACKS_UTF8: &str = "the mail server does not support non-ASCII addresses";

/// The stage of an attempt, which determines the meaning of a rejection or timeout.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// The OAuth access token is being fetched.
    Token,
    /// No connection yet.
    Connecting,
    /// Waiting for the server's greeting.
    Greeting,
    /// Waiting for the reply to `EHLO`.
    Hello,
    /// TLS is being negotiated.
    Securing,
    /// Authenticating.
    Login,
    /// Waiting for the reply to `MAIL FROM`.
    Sender,
    /// Waiting for the reply to `RCPT TO`.
    Recipient,
    /// Sending `DATA` and the content.
    Content,
    /// The content is sent, and the final reply is pending.
    Accepting,
}

/// A connection and the extensions that its server supports.
pub(super) struct Session {
    stream: BufReader<NetStream>,
    /// The lines of the answer to `EHLO`, in upper case.
    abilities: Vec<String>,
    /// Whether an email has been submitted before.
    is_reused: bool,
    /// The commands whose replies have not been read.
    n_unanswered: usize,
}

impl Session {
    pub(super) fn new(connection: NetStream) -> Self {
        Self {
            stream: BufReader::new(connection),
            abilities: Vec::new(),
            is_reused: false,
            n_unanswered: 0,
        }
    }

    /// Waits for the server's greeting.
    pub(super) async fn greeted(connection: NetStream) -> Result<Self, SmtpFault> {
        let mut session = Self::new(connection);
        let greeting = Reply::read(&mut session.stream).await?;
        expect(greeting, 2)?;
        Ok(session)
    }

    /// Sends `EHLO` and stores the server's extensions.
    pub(super) async fn hello(&mut self, own_name: &str) -> Result<(), SmtpFault> {
        let reply = self.command(&format!("EHLO {own_name}"), 2).await?;
        let lines = reply.lines.iter().skip(1);
        self.abilities = lines.map(|line| line.to_ascii_uppercase()).collect();
        Ok(())
    }

    /// Sends `STARTTLS` and returns the TCP stream for the handshake.
    pub(super) async fn leave_for_tls(mut self) -> Result<TcpStream, SmtpFault> {
        if self.ability("STARTTLS").is_none() {
            let reason = "it offers no STARTTLS, and the connector requires encryption";
            return Err(SmtpFault::Unfit(reason.to_owned()));
        }
        self.command("STARTTLS", 2).await?;
        // A man in the middle could inject replies here that would pass as the server's.
        if !self.stream.buffer().is_empty() {
            let reason = "it sent unexpected data before TLS began";
            return Err(SmtpFault::Unfit(reason.to_owned()));
        }
        match self.stream.into_inner() {
            NetStream::Plain(stream) => Ok(stream),
            NetStream::Tls(_) => {
                let reason = "it offers STARTTLS though the connection is encrypted";
                Err(SmtpFault::Unfit(reason.to_owned()))
            }
        }
    }

    /// Whether the server offers this SASL mechanism.
    pub(super) fn offers_login(&self, mechanism: &str) -> bool {
        let offered = self.ability("AUTH").unwrap_or_default();
        offered.split_whitespace().any(|it| it == mechanism)
    }

    /// Submits one email. On success, the server has taken responsibility for it, except for the
    /// copies whose bounces are returned.
    pub(super) async fn submit(
        &mut self,
        mail: &Mail,
        stage: &mut Stage,
    ) -> Result<Vec<MessageEvent>, SmtpFault> {
        *stage = Stage::Sender;
        let mut parameters = String::new();
        if self.ability("SIZE").is_some() {
            parameters = format!(" SIZE={}", mail.content.len());
        }
        let has_utf8 = self.ability("SMTPUTF8").is_some();
        if !mail.recipient.is_ascii() && !has_utf8 {
            return Err(SmtpFault::Unaddressable(LACKS_UTF8.to_owned()));
        }
        if has_utf8
            && mail
                .copies
                .iter()
                .chain([&mail.recipient])
                .any(|it| !it.is_ascii())
        {
            parameters.push_str(" BODY=8BITMIME SMTPUTF8");
        }
        let sender = format!("MAIL FROM:<{}>{parameters}", mail.return_path);
        let recipient = format!("RCPT TO:<{}>", mail.recipient.as_str());
        // Pipelining (RFC 2920) saves two of the four round trips of each email. With copies, the
        // replies decide whether `DATA` is sent at all.
        let pipelines = self.ability("PIPELINING").is_some() && mail.copies.is_empty();
        if pipelines {
            self.write_lines(&[&sender, &recipient, "DATA"]).await?;
        }
        let mut bounces = Vec::new();
        for (next, command, class) in [
            (Stage::Sender, sender.as_str(), 2),
            (Stage::Recipient, recipient.as_str(), 2),
            (Stage::Content, "DATA", 3),
        ] {
            *stage = next;
            if !pipelines {
                self.write_lines(&[command]).await?;
            }
            let reply = if next == Stage::Sender && std::mem::replace(&mut self.is_reused, true) {
                let reply = timeout(POOLED_REPLY_TIMEOUT, self.reply()).await;
                reply.map_err(|_| SmtpFault::Broken("the server is silent".to_owned()))?
            } else {
                self.reply().await
            };
            expect(reply?, class)?;
            if next == Stage::Recipient {
                bounces = self.add_copies(mail).await?;
            }
        }
        let mut content = with_stuffed_dots(&mail.content);
        content.extend(b".\r\n");
        self.write(&content).await?;
        *stage = Stage::Accepting;
        expect(Reply::read(&mut self.stream).await?, 2)?;
        Ok(bounces)
    }

    /// A copy that bounces does not keep the email from its other recipients.
    async fn add_copies(&mut self, mail: &Mail) -> Result<Vec<MessageEvent>, SmtpFault> {
        let mut bounces = Vec::new();
        for copy in &mail.copies {
            if !copy.is_ascii() && self.ability("SMTPUTF8").is_none() {
                let bounce = MessageEvent::undelivered("", LACKS_UTF8);
                bounces.push(bounce.with("address", Value::text(copy.as_str())));
                continue;
            }
            let reply = self
                .exchange(&format!("RCPT TO:<{}>", copy.as_str()))
                .await?;
            match bounce_of_copy(&reply, copy.as_str()) {
                Some(bounce) => bounces.push(bounce),
                None => drop(expect(reply, 2)?),
            }
        }
        Ok(bounces)
    }

    /// Ends a rejected transaction. Returns whether the connection can take another email.
    pub(super) async fn reset(&mut self) -> bool {
        let reset = async {
            while self.n_unanswered > 0 {
                // After 354, the server would read `RSET` as content.
                self.reply().await.ok().filter(|it| it.code / 100 != 3)?;
            }
            self.command("RSET", 2).await.ok()
        };
        matches!(timeout(POOLED_REPLY_TIMEOUT, reset).await, Ok(Some(_)))
    }

    /// Sends `QUIT` and ignores any failure.
    pub(super) async fn quit(mut self) {
        drop(self.write(b"QUIT\r\n").await);
    }

    /// The parameters of an extension, or `None` if the server does not support it.
    fn ability(&self, name: &str) -> Option<String> {
        let mut found = self.abilities.iter().filter_map(|line| {
            let rest = line.strip_prefix(name)?;
            // Old servers write `AUTH=PLAIN`.
            let is_whole = rest.is_empty() || rest.starts_with([' ', '=']);
            is_whole.then(|| rest.replace('=', " "))
        });
        found.next()
    }

    /// Sends a command and expects a reply of this class.
    pub(super) async fn command(&mut self, command: &str, class: u16) -> Result<Reply, SmtpFault> {
        expect(self.exchange(command).await?, class)
    }

    /// Sends a command and returns any reply.
    pub(super) async fn exchange(&mut self, command: &str) -> Result<Reply, SmtpFault> {
        self.write_lines(&[command]).await?;
        self.reply().await
    }

    async fn reply(&mut self) -> Result<Reply, SmtpFault> {
        self.n_unanswered = self.n_unanswered.saturating_sub(1);
        Reply::read(&mut self.stream).await
    }

    async fn write_lines(&mut self, commands: &[&str]) -> Result<(), SmtpFault> {
        assert!(
            !commands.iter().any(|it| it.contains(['\r', '\n'])),
            "what a command is made of was checked: it is one line"
        );
        self.n_unanswered += commands.len();
        self.write((commands.join("\r\n") + "\r\n").as_bytes())
            .await
    }

    async fn write(&mut self, bytes: &[u8]) -> Result<(), SmtpFault> {
        let broken = |error: std::io::Error| SmtpFault::Broken(error.to_string());
        self.stream.write_all(bytes).await.map_err(broken)?;
        self.stream.flush().await.map_err(broken)
    }
}

/// The bounce in a reply to a copy's `RCPT TO`. The server has accepted the sender and the main
/// recipient, so a permanent rejection is about the copy. After a temporary one, the email is
/// retried, but a full mailbox can stay full for days.
fn bounce_of_copy(reply: &Reply, address: &str) -> Option<MessageEvent> {
    let cause = (reply.code >= 400).then(|| reply.cause(FailureStage::Recipient))?;
    if reply.code < 500 && cause != BounceCause::MailboxFull {
        return None;
    }
    let status = reply.status().map(|it| it.to_string()).unwrap_or_default();
    let bounce = if cause.is_permanent() {
        MessageEvent::dead_address(&status, &reply.said())
    } else {
        MessageEvent::undelivered(&status, &reply.said())
    };
    Some(bounce.with("address", Value::text(address)))
}

/// Requires a reply of the given class: 2 for completion, 3 for an intermediate reply.
pub(super) fn expect(reply: Reply, class: u16) -> Result<Reply, SmtpFault> {
    match reply.code / 100 {
        found if found == class => Ok(reply),
        4 | 5 => Err(SmtpFault::Refused(reply)),
        _ => {
            let reason = format!("it sent an unexpected reply: {}", reply.said());
            Err(SmtpFault::Unfit(reason))
        }
    }
}

/// Ends each line with CRLF and doubles a leading dot, because a line with only a dot ends the
/// email.
fn with_stuffed_dots(content: &[u8]) -> Vec<u8> {
    // The spare room is for added dots and the end marker, so that the mail is copied only once.
    let mut stuffed = Vec::with_capacity(content.len() + content.len() / 64 + ".\r\n\r\n".len());
    let content = content.trim_suffix(b"\r\n");
    let mut start = 0;
    for end in memchr::memchr_iter(b'\n', content).chain([content.len()]) {
        let line = &content[start..end];
        start = end + 1;
        if line.iter().find(|byte| **byte != b'\r') == Some(&b'.') {
            stuffed.push(b'.');
        }
        let line = line.trim_suffix(b"\r");
        // A mail must not contain a CR without an LF.
        if memchr::memchr(b'\r', line).is_some() {
            stuffed.extend(line.iter().filter(|byte| **byte != b'\r'))
        } else {
            stuffed.extend_from_slice(line)
        }
        stuffed.extend(b"\r\n");
    }
    stuffed
}

#[cfg(test)]
mod tests;
