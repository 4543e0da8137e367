//! Logs that a provider rejects our account rather than a recipient. Retries do not fix this, and with
//! little traffic the breaker never opens, so the operator needs a warning of its own.

use std::collections::BTreeMap;
use std::time::Duration;

use journey_delivery::{Attempt, AttemptClass, ConnectorEndpoint, Verdict};

/// Minimum interval between warnings of one class: a broadcast must not log one line per mail.
const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// A rejection of our login, sender address, quota or reputation.
#[derive(Debug)]
pub(super) struct SenderProblem {
    class: AttemptClass,
    /// The server's reply without e-mail addresses, which must not appear in the log.
    reply: String,
}

impl SenderProblem {
    /// The problem that ended an attempt, if any.
    pub(super) fn of(endpoint: &ConnectorEndpoint, attempt: &Attempt) -> Option<Self> {
        use AttemptClass::{Blocked, Forbidden, Unauthorized};
        let (Unauthorized | Forbidden | Blocked, Verdict::FailedForNow { reason, .. }) =
            (attempt.class, &attempt.verdict)
        else {
            return None;
        };
        // Other providers can quote a phone number or a part of the message.
        let reply = if endpoint.kind.is_mail {
            reason.as_str()
        } else {
            ""
        };
        let words = reply.split(' ');
        let masked = words.map(|word| {
            if word.contains('@') {
                "<address>"
            } else {
                word
            }
        });
        Some(Self {
            class: attempt.class,
            reply: masked.collect::<Vec<_>>().join(" "),
        })
    }
}

/// The time of a connector's last warning for each class.
#[derive(Debug, Default)]
pub(super) struct SenderProblemLog(BTreeMap<AttemptClass, Duration>);

impl SenderProblemLog {
    /// Logs the problem unless one of its class was logged within [`WARNING_INTERVAL`].
    pub(super) fn warn(&mut self, connector: &str, problem: &SenderProblem, now: Duration) {
        let last = self.0.get(&problem.class);
        if last.is_some_and(|last| now < *last + WARNING_INTERVAL) {
            return;
        }
        self.0.insert(problem.class, now);
        tracing::warn!(
            connector,
            class = problem.class.name(),
            reply = problem.reply,
            "the provider rejects the sender; effects are kept and retried"
        );
    }
}
