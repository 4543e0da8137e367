//! An SMTP server on loopback that checks and counts emails, and then discards them.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::ensure;
use futures::future::try_join_all;
use parking_lot::Mutex;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::Instant;

const END_OF_DATA: &[u8] = b"\r\n.\r\n";

/// Read buffer for one email, so that a typical one needs a single read.
const CONTENT_SIZE_BYTES: usize = 64 * 1024;

/// Decides from the recipient and the content whether an email is complete.
type Check = fn(&str, &str) -> bool;

/// One email as it arrived.
#[derive(Debug, Clone)]
pub(super) struct Email {
    recipient: String,
    /// Includes the line that ends the data.
    pub(super) content: Arc<str>,
}

#[derive(Debug, Default)]
pub(super) struct Received {
    pub(super) n_emails: u64,
    pub(super) n_complete: u64,
    pub(super) recipients: HashSet<String>,
    pub(super) sample: Option<Email>,
}

/// A running sink. Its tasks end with the runtime.
pub(super) struct SmtpSink {
    pub(super) address: SocketAddr,
    received: Arc<Mutex<Received>>,
}

impl SmtpSink {
    pub(super) async fn start(check: Check) -> anyhow::Result<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let sink = Self {
            address: listener.local_addr()?,
            received: Arc::default(),
        };
        let received = Arc::clone(&sink.received);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, check, Arc::clone(&received)));
            }
        });
        Ok(sink)
    }

    /// Returns the emails so far, and resets the counts.
    pub(super) fn take(&self) -> Received {
        std::mem::take(&mut self.received.lock())
    }

    /// Measures the emails per second for a client that does nothing but resend one email.
    pub(super) async fn ceiling(
        &self,
        email: &Email,
        n_emails: u64,
        connections: u32,
    ) -> anyhow::Result<f64> {
        let n_each = n_emails.div_ceil(connections.into());
        let began = Instant::now();
        let clients =
            (0..connections).map(|_| tokio::spawn(resend(self.address, email.clone(), n_each)));
        for result in try_join_all(clients).await? {
            result?;
        }
        Ok(self.take().n_emails as f64 / began.elapsed().as_secs_f64())
    }
}

async fn serve(
    stream: TcpStream,
    check: Check,
    received: Arc<Mutex<Received>>,
) -> anyhow::Result<()> {
    stream.set_nodelay(true)?;
    let mut stream = BufReader::new(stream);
    let (mut line, mut recipient) = (String::new(), String::new());
    let mut content = Vec::with_capacity(CONTENT_SIZE_BYTES);
    let mut replies = "220 sink\r\n".to_owned();
    loop {
        // The replies to pipelined commands are sent together.
        if stream.buffer().is_empty() {
            stream.write_all(replies.as_bytes()).await?;
            replies.clear();
        }
        line.clear();
        if stream.read_line(&mut line).await? == 0 || line.starts_with("QUIT") {
            return Ok(());
        }
        if line.starts_with("EHLO") {
            replies.push_str("250-sink\r\n250-PIPELINING\r\n");
        } else if let Some(address) = line.strip_prefix("RCPT TO:") {
            address.trim_end().clone_into(&mut recipient);
        } else if line.starts_with("DATA") {
            replies.push_str("354 go on\r\n");
            stream.write_all(replies.as_bytes()).await?;
            replies.clear();
            content.clear();
            while !content.ends_with(END_OF_DATA) {
                ensure!(stream.read_buf(&mut content).await? > 0, "incomplete email");
            }
            let content = str::from_utf8(&content)?;
            let is_complete = check(&recipient, content);
            received.lock().add(&recipient, content, is_complete);
        }
        replies.push_str("250 OK\r\n");
    }
}

impl Received {
    fn add(&mut self, recipient: &str, content: &str, is_complete: bool) {
        self.n_emails += 1;
        self.n_complete += u64::from(is_complete);
        self.recipients.insert(recipient.to_owned());
        // An email with an attachment is not typical.
        if self.sample.is_none() && content.len() <= CONTENT_SIZE_BYTES {
            self.sample = Some(Email {
                recipient: recipient.to_owned(),
                content: content.into(),
            });
        }
    }
}

/// Sends the same email repeatedly, with pipelining.
async fn resend(address: SocketAddr, email: Email, n_times: u64) -> anyhow::Result<()> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let (mut stream, mut reply) = (BufReader::new(stream), String::new());
    stream.read_line(&mut reply).await?;
    let envelope = format!("MAIL FROM:<>\r\nRCPT TO:{}\r\nDATA\r\n", email.recipient);
    for _ in 0..n_times {
        for (text, n_replies) in [(envelope.as_str(), 3), (&*email.content, 1)] {
            stream.write_all(text.as_bytes()).await?;
            for _ in 0..n_replies {
                reply.clear();
                ensure!(stream.read_line(&mut reply).await? > 0, "the sink hung up");
            }
        }
    }
    Ok(())
}
