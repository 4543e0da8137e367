//! An SMTP reply: a code and human-readable lines.

use tokio::io::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _};

use super::SmtpFault;
use crate::limits::REPLY_SIZE_BYTES_MAX;
use crate::mail::{BounceCause, Failure, FailureStage, MailStatus};
use crate::said::shortened;

/// A whole reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reply {
    pub(super) code: u16,
    /// Its lines without the code.
    pub(super) lines: Vec<String>,
}

impl Reply {
    /// Reads up to the end of a reply; what follows stays unread.
    pub(super) async fn read(stream: &mut (impl AsyncBufRead + Unpin)) -> Result<Self, SmtpFault> {
        let mut lines = Vec::new();
        let mut n_left = REPLY_SIZE_BYTES_MAX;
        loop {
            let mut line = Vec::new();
            let mut bounded = (&mut *stream).take(n_left as u64);
            let n_bytes = bounded.read_until(b'\n', &mut line).await;
            n_left -= n_bytes.map_err(|error| SmtpFault::Broken(error.to_string()))?;
            if !line.ends_with(b"\n") {
                return Err(if n_left == 0 {
                    let reason = format!("its reply exceeds {REPLY_SIZE_BYTES_MAX} bytes");
                    SmtpFault::Unfit(reason)
                } else {
                    SmtpFault::Broken("the server closed it".to_owned())
                });
            }
            let line = String::from_utf8_lossy(&line);
            let line = line.trim_end();
            let code = line.get(..3).and_then(|code| code.parse::<u16>().ok());
            let (Some(code @ 200..=599), Some(rest)) = (code, line.get(3..)) else {
                let said = shortened(line.as_bytes());
                let reason = format!("it is not an SMTP server: it sent `{said}`");
                return Err(SmtpFault::Unfit(reason));
            };
            let goes_on = rest.starts_with('-');
            lines.push(rest.get(1..).unwrap_or_default().to_owned());
            if !goes_on {
                return Ok(Self { code, lines });
            }
        }
    }

    /// The enhanced status code that many servers put before the text.
    pub(super) fn status(&self) -> Option<MailStatus> {
        let first = self.lines.first()?.split_whitespace().next()?;
        first.parse().ok()
    }

    /// Classifies a 4xx or 5xx reply.
    pub(super) fn cause(&self, stage: FailureStage) -> BounceCause {
        let failure = Failure {
            stage,
            code: Some(self.code),
            status: self.status(),
            text: &self.lines.join(" "),
        };
        failure.cause()
    }

    /// The code and text, shortened to one line.
    pub(super) fn said(&self) -> String {
        let said = format!("{} {}", self.code, self.lines.join(" "));
        shortened(said.as_bytes())
    }
}
