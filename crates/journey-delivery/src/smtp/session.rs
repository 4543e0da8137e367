//! The dialogue with a mail server over one connection.

use tokio::io::{AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;

use super::SmtpFault;
use super::reply::Reply;
use crate::connection::OpenConnection;
use crate::mail::Mail;

/// How far an attempt came: what a refusal or a silence means hangs on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// The OAuth access token is being fetched.
    Token,
    /// No connection yet.
    Connecting,
    /// It is to say that it is there.
    Greeting,
    /// It is to say what it can do.
    Hello,
    /// TLS is being negotiated.
    Securing,
    /// It is to believe us.
    Login,
    /// It is to take a mail from our return path.
    Sender,
    /// It is to take it for the recipient.
    Recipient,
    /// It is taking the mail.
    Content,
    /// It has the whole mail and has not said yet what becomes of it.
    Accepting,
}

/// A connection with what its server can do.
pub(super) struct Session {
    stream: BufReader<OpenConnection>,
    /// The lines of the answer to `EHLO`, in upper case.
    abilities: Vec<String>,
}

impl Session {
    pub(super) fn new(connection: OpenConnection) -> Self {
        Self {
            stream: BufReader::new(connection),
            abilities: Vec::new(),
        }
    }

    /// Waits for the server's greeting.
    pub(super) async fn greeted(connection: OpenConnection) -> Result<Self, SmtpFault> {
        let mut session = Self::new(connection);
        let greeting = Reply::read(&mut session.stream).await?;
        expect(greeting, 2)?;
        Ok(session)
    }

    /// Introduces the client and hears what the server can do.
    pub(super) async fn hello(&mut self, own_name: &str) -> Result<(), SmtpFault> {
        let reply = self.command(&format!("EHLO {own_name}"), 2).await?;
        let lines = reply.lines.iter().skip(1);
        self.abilities = lines.map(|line| line.to_ascii_uppercase()).collect();
        Ok(())
    }

    /// Asks for TLS; the plain connection is what it begins on.
    pub(super) async fn leave_for_tls(mut self) -> Result<TcpStream, SmtpFault> {
        if self.ability("STARTTLS").is_none() {
            let reason = "it offers no STARTTLS, and the connector requires encryption";
            return Err(SmtpFault::Unfit(reason.to_owned()));
        }
        self.command("STARTTLS", 2).await?;
        // Whoever sits between could put answers here that would be taken for the server's.
        if !self.stream.buffer().is_empty() {
            let reason = "it sent unexpected data before TLS began";
            return Err(SmtpFault::Unfit(reason.to_owned()));
        }
        match self.stream.into_inner() {
            OpenConnection::Plain(stream) => Ok(stream),
            OpenConnection::Tls(_) => {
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

    /// Hands one mail over; when it returns without a fault, the server answers for the mail.
    pub(super) async fn submit(&mut self, mail: &Mail, stage: &mut Stage) -> Result<(), SmtpFault> {
        *stage = Stage::Sender;
        let mut parameters = String::new();
        if self.ability("SIZE").is_some() {
            parameters = format!(" SIZE={}", mail.content.len());
        }
        if !mail.recipient.is_ascii() {
            if self.ability("SMTPUTF8").is_none() {
                let reason = "the mail server does not support non-ASCII addresses";
                return Err(SmtpFault::Unaddressable(reason.to_owned()));
            }
            parameters.push_str(" BODY=8BITMIME SMTPUTF8");
        }
        let sender = format!("MAIL FROM:<{}>{parameters}", mail.return_path);
        let recipient = format!("RCPT TO:<{}>", mail.recipient.as_str());
        // Pipelining (RFC 2920) saves two of the four round trips of each email.
        let pipelines = self.ability("PIPELINING").is_some();
        if pipelines {
            self.write_lines(&[&sender, &recipient, "DATA"]).await?;
        }
        for (next, command, class) in [
            (Stage::Sender, sender.as_str(), 2),
            (Stage::Recipient, recipient.as_str(), 2),
            (Stage::Content, "DATA", 3),
        ] {
            *stage = next;
            if !pipelines {
                self.write_lines(&[command]).await?;
            }
            expect(Reply::read(&mut self.stream).await?, class)?;
        }
        let mut content = with_stuffed_dots(&mail.content);
        content.extend(b".\r\n");
        self.write(&content).await?;
        *stage = Stage::Accepting;
        expect(Reply::read(&mut self.stream).await?, 2).map(drop)
    }

    /// Says good-bye; whether it is heard does not matter any more.
    pub(super) async fn quit(mut self) {
        drop(self.write(b"QUIT\r\n").await);
    }

    /// What follows the name of an ability; `None` where the server lacks it.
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
        Reply::read(&mut self.stream).await
    }

    async fn write_lines(&mut self, commands: &[&str]) -> Result<(), SmtpFault> {
        assert!(
            !commands.iter().any(|it| it.contains(['\r', '\n'])),
            "what a command is made of was checked: it is one line"
        );
        self.write((commands.join("\r\n") + "\r\n").as_bytes())
            .await
    }

    async fn write(&mut self, bytes: &[u8]) -> Result<(), SmtpFault> {
        let broken = |error: std::io::Error| SmtpFault::Broken(error.to_string());
        self.stream.write_all(bytes).await.map_err(broken)?;
        self.stream.flush().await.map_err(broken)
    }
}

/// A reply of that class: 2 it is done, 3 go on.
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

/// The lines of a mail, each ended by CR LF; a dot at the beginning of one is doubled, for a single
/// one on a line ends the mail.
fn with_stuffed_dots(content: &[u8]) -> Vec<u8> {
    // The spare room is for added dots and the end marker, so that the mail is copied only once.
    let mut stuffed = Vec::with_capacity(content.len() + content.len() / 64 + ".\r\n\r\n".len());
    let content = content.strip_suffix(b"\r\n").unwrap_or(content);
    for line in content.split(|byte| *byte == b'\n') {
        if line.iter().find(|byte| **byte != b'\r') == Some(&b'.') {
            stuffed.push(b'.');
        }
        let line = line.strip_suffix(b"\r").unwrap_or(line);
        // A mail must not contain a CR without an LF.
        match line.contains(&b'\r') {
            true => stuffed.extend(line.iter().filter(|byte| **byte != b'\r')),
            false => stuffed.extend_from_slice(line),
        }
        stuffed.extend(b"\r\n");
    }
    stuffed
}

#[cfg(test)]
mod tests;
