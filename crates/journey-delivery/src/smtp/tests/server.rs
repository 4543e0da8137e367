//! A mock SMTP server on a free port that sends scripted replies and records commands.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

/// The default reply to `EHLO`.
pub(super) const ABILITIES: &str =
    "250-test\r\n250-SIZE 1000000\r\n250-AUTH PLAIN LOGIN\r\n250 8BITMIME";

/// Selects the reply to `greeting` (a new connection), a command, or `.` (the end of an email).
/// `None` sends the default reply, `hang` sends nothing and `close` disconnects.
type Answers = dyn Fn(&str) -> Option<&'static str> + Send + Sync;

/// The server; it ends with the test's runtime.
#[derive(Clone)]
pub(super) struct Server {
    address: SocketAddr,
    /// The lines received on all connections.
    heard: Arc<Mutex<Vec<String>>>,
    answers: Arc<Answers>,
    tls: Option<Arc<ServerConfig>>,
}

trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}
impl<S: AsyncRead + AsyncWrite + Unpin + Send> Stream for S {}

impl Server {
    /// Speaks TLS from `STARTTLS` on, if it has a certificate.
    pub(super) async fn start(
        tls: Option<ServerConfig>,
        answers: impl Fn(&str) -> Option<&'static str> + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = Self {
            address: listener.local_addr().unwrap(),
            heard: Arc::default(),
            answers: Arc::new(answers),
            tls: tls.map(Arc::new),
        };
        let running = server.clone();
        tokio::spawn(async move {
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                let server = running.clone();
                tokio::spawn(async move { server.serve(Box::new(stream)).await });
            }
        });
        server
    }

    pub(super) fn address(&self) -> String {
        self.address.to_string()
    }

    /// The received commands, without email content.
    pub(super) fn heard(&self) -> Vec<String> {
        self.heard.lock().unwrap().clone()
    }

    pub(super) fn n_heard(&self, beginning: &str) -> usize {
        let heard = self.heard();
        heard
            .iter()
            .filter(|line| line.starts_with(beginning))
            .count()
    }

    /// Waits for a command.
    pub(super) async fn hears(&self, beginning: &str) {
        while self.n_heard(beginning) == 0 {
            tokio::time::sleep(std::time::Duration::from_millis(1)).await;
        }
    }

    fn note(&self, line: &str) {
        self.heard.lock().unwrap().push(line.to_owned());
    }

    async fn serve(&self, stream: Box<dyn Stream>) {
        let mut stream = BufReader::new(stream);
        self.note("greeting");
        if !self.answer(&mut stream, "greeting", "220 test").await {
            return;
        }
        let mut is_in_mail = false;
        loop {
            let mut line = String::new();
            if stream.read_line(&mut line).await.unwrap_or(0) == 0 {
                return;
            }
            let line = line.trim_end();
            if is_in_mail && line != "." {
                continue;
            }
            self.note(line);
            let usual = match line.split(' ').next().unwrap_or_default() {
                "EHLO" => ABILITIES,
                "DATA" => "354 go on",
                "AUTH" => "235 welcome",
                _ => "250 ok",
            };
            if !self.answer(&mut stream, line, usual).await {
                return;
            }
            is_in_mail = line == "DATA" && (self.answers)(line).is_none();
            if let (Some(config), "STARTTLS") = (&self.tls, line) {
                let acceptor = TlsAcceptor::from(Arc::clone(config));
                let Ok(secured) = acceptor.accept(stream.into_inner()).await else {
                    return self.note("TLS failed");
                };
                stream = BufReader::new(Box::new(secured));
            }
        }
    }

    /// Replies to a line. Returns whether the session continues.
    async fn answer(
        &self,
        stream: &mut BufReader<Box<dyn Stream>>,
        line: &str,
        usual: &str,
    ) -> bool {
        let answer = (self.answers)(line).unwrap_or(usual);
        match answer {
            "hang" => std::future::pending().await,
            "close" => false,
            answer => stream
                .write_all(format!("{answer}\r\n").as_bytes())
                .await
                .is_ok(),
        }
    }
}
