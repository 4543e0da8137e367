//! Classifies why a mail was rejected. SMTP replies and bounce reports share this classifier.
//!
//! Servers often send a generic or wrong status code, so the diagnostic text is read first. Doubt
//! is resolved in favor of the address: a missed dead address costs one more bounce, while a
//! wrongly suppressed address silently loses all future mail.

use crate::mail::phrases;
use crate::mail::status::MailStatus;
use crate::mail::words::Words;

/// The reply code for "exceeded storage allocation" (RFC 5321, 4.2.2).
const STORAGE_EXCEEDED: u16 = 552;

/// Why a mail was not delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BounceCause {
    /// The mailbox or its domain does not exist. This is the only permanent cause.
    DeadAddress,
    /// The mailbox is over its quota.
    MailboxFull,
    /// Our sending account has a problem: login, sender address, relay permission or quota.
    SenderAccount,
    /// The receiver distrusts us: block list, reputation, rate limit, SPF, DKIM or DMARC.
    SenderBlocked,
    /// The receiver rejected this mail because of its content, its size or a policy.
    Rejected,
    /// A failure that may pass: a timeout, an expired queue, a suspended mailbox.
    Temporary,
    /// The server gave no recognizable reason.
    Unknown,
}

/// The point at which a mail was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FailureStage {
    /// The greeting, the login or `MAIL FROM`: the server does not know the recipient yet.
    Sender,
    /// `RCPT TO`: the server has not seen the content yet.
    Recipient,
    /// `DATA`: the server has accepted the recipient.
    Content,
    /// A bounce report that does not name the command.
    Unknown,
}

/// The evidence that a server gives about a failure.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Failure<'t> {
    pub(crate) stage: FailureStage,
    /// The SMTP reply code, such as 550.
    pub(crate) code: Option<u16>,
    /// The enhanced status code, such as 5.1.1.
    pub(crate) status: Option<MailStatus>,
    /// The diagnostic text.
    pub(crate) text: &'t str,
}

impl BounceCause {
    /// The value of the property `cause` of `message_bounced`.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::DeadAddress => "dead_address",
            Self::MailboxFull => "mailbox_full",
            Self::SenderAccount => "sender_account",
            Self::SenderBlocked => "sender_blocked",
            Self::Rejected => "rejected",
            Self::Temporary => "temporary",
            Self::Unknown => "unknown",
        }
    }

    /// Whether the address will never accept mail, so that a policy may suppress it.
    #[must_use]
    pub const fn is_permanent(self) -> bool {
        matches!(self, Self::DeadAddress)
    }
}

impl FailureStage {
    /// The stage that a bounce report names in its notice or its SMTP transcript.
    pub(super) fn named_in(text: &str) -> Self {
        let words = Words::of(text);
        let is_data_command = |line: &str| line.trim_matches(['>', ' ', '\t']) == "DATA";
        // A reply after `DATA` has no current recipient, so `550 <address>: text` lacks the address.
        let lacks_recipient = text.contains("550 : ") || text.contains("550: : ");
        if words.match_any(phrases::AT_RECIPIENT) {
            Self::Recipient
        } else if words.match_any(phrases::AT_SENDER) {
            Self::Sender
        } else if words.match_any(phrases::AT_CONTENT)
            || text.lines().any(is_data_command)
            || lacks_recipient
        {
            Self::Content
        } else {
            Self::Unknown
        }
    }
}

impl Failure<'_> {
    /// Classifies the failure.
    pub(crate) fn cause(&self) -> BounceCause {
        let words = Words::of(self.text);
        if words.match_any(phrases::SENDER_ACCOUNT) {
            return BounceCause::SenderAccount;
        }
        if self.stage == FailureStage::Sender {
            // `MAIL FROM` announces the size, which is all that the server knows of this mail.
            return match self.code {
                Some(STORAGE_EXCEEDED) => BounceCause::Rejected,
                _ if words.match_any(phrases::SENDER_BLOCKED) => BounceCause::SenderBlocked,
                Some(_) | None => BounceCause::SenderAccount,
            };
        }
        let cause = self.stated_cause(&words);
        let is_transient = self.code.is_some_and(|code| code < 500)
            || self.status.is_some_and(MailStatus::is_transient);
        let is_policy = self.status.is_some_and(MailStatus::is_about_policy);
        match cause {
            BounceCause::DeadAddress | BounceCause::Rejected | BounceCause::Unknown
                if is_transient =>
            {
                BounceCause::Temporary
            }
            // Before `DATA`, a policy that does not blame the address can only be about us.
            BounceCause::Rejected
                if self.stage == FailureStage::Recipient
                    && (is_policy || words.match_any(phrases::SPAM))
                    && !words.match_any(phrases::DEAD_ADDRESS) =>
            {
                BounceCause::SenderBlocked
            }
            BounceCause::Unknown if self.code == Some(STORAGE_EXCEEDED) => BounceCause::MailboxFull,
            BounceCause::DeadAddress
            | BounceCause::MailboxFull
            | BounceCause::SenderAccount
            | BounceCause::SenderBlocked
            | BounceCause::Rejected
            | BounceCause::Temporary
            | BounceCause::Unknown => cause,
        }
    }

    /// The cause that the text and the status state.
    fn stated_cause(&self, words: &Words) -> BounceCause {
        let text = self.text.to_ascii_lowercase();
        let is_named = |list: &str| text.contains(list);
        if phrases::BLOCK_LIST_NAMES.into_iter().any(is_named) {
            return BounceCause::SenderBlocked;
        }
        if words.match_any(phrases::DNS_FAILURE) {
            return BounceCause::Temporary;
        }
        let by_status = self.status.and_then(MailStatus::cause);
        if by_status == Some(BounceCause::SenderBlocked) {
            return BounceCause::SenderBlocked;
        }
        let is_dead_by_text =
            words.match_any(phrases::DEAD_ADDRESS) || words.match_any(phrases::NO_ACCOUNT);
        // Where both agree, other phrases come from the generic advice around the diagnostic.
        if is_dead_by_text && by_status == Some(BounceCause::DeadAddress) {
            return BounceCause::DeadAddress;
        }
        let rules = [
            (phrases::MAILBOX_FULL, BounceCause::MailboxFull),
            (phrases::SENDER_BLOCKED, BounceCause::SenderBlocked),
            (phrases::SPAM, BounceCause::Rejected),
            (phrases::REJECTED, BounceCause::Rejected),
            (phrases::TEMPORARY, BounceCause::Temporary),
        ];
        let by_text = rules
            .into_iter()
            .find_map(|(phrases, cause)| words.match_any(phrases).then_some(cause));
        let is_unlisted = self.status == Some(MailStatus::NOT_IN_DIRECTORY)
            && words.match_any(phrases::NOT_IN_DIRECTORY);
        match by_text.or(by_status) {
            Some(cause) => cause,
            None if is_dead_by_text && self.may_be_filter(words) => BounceCause::Rejected,
            None if is_dead_by_text || is_unlisted => BounceCause::DeadAddress,
            None if words.match_any(phrases::GAVE_UP) => BounceCause::Temporary,
            None => BounceCause::Unknown,
        }
    }

    /// Whether "user unknown" may hide a filter of the recipient, as it does at mobile carriers.
    /// The server contradicts itself: it accepted the recipient, or reports on an existing mailbox.
    fn may_be_filter(&self, words: &Words) -> bool {
        let mailbox_exists = self.stage == FailureStage::Content
            || self
                .status
                .is_some_and(MailStatus::is_about_existing_mailbox);
        mailbox_exists && !words.match_any(phrases::NO_ACCOUNT)
    }
}

#[cfg(test)]
mod tests;
