//! Enhanced status codes (RFC 3463), such as `5.1.1`, in SMTP replies and bounce reports.

use std::fmt;
use std::str::FromStr;

use crate::mail::cause::BounceCause;

/// An enhanced status code: `class.subject.detail`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct MailStatus {
    class: u16,
    subject: u16,
    detail: u16,
}

impl MailStatus {
    /// Exchange Online's status for a recipient that is not in its directory. The RFC assigns it to
    /// "no answer from host", so the text has to confirm it.
    pub(super) const NOT_IN_DIRECTORY: Self = Self {
        class: 5,
        subject: 4,
        detail: 1,
    };

    /// The first failure status in a text, preferring one that states a cause.
    pub(super) fn find(text: &str) -> Option<Self> {
        let numbers = text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '.');
        let statuses = numbers.filter_map(|number| number.trim_matches('.').parse::<Self>().ok());
        statuses
            .filter(|status| status.class != 2)
            .min_by_key(|status| status.cause().is_none())
    }

    /// The cause according to the IANA registry of enhanced status codes; `None` for codes that
    /// servers use for many causes, such as 5.0.0.
    pub(super) const fn cause(self) -> Option<BounceCause> {
        Some(match (self.class, self.subject, self.detail) {
            (2, _, _) => return None,
            // Bad mailbox, bad domain, bad syntax, moved, null MX; no route to the domain.
            (5, 1, 1..=3 | 6 | 10) | (5, 4, 4) => BounceCause::DeadAddress,
            // Bad sender address; Exchange Online's recipient limit; failed login.
            (_, 1, 7 | 8 | 90) | (_, 7, 8 | 9 | 11 | 13 | 14) => BounceCause::SenderAccount,
            (_, 2, 2) => BounceCause::MailboxFull,
            // DKIM, SPF, reverse DNS, DMARC, sender's null MX, mail flood (RFC 7372, RFC 7505), Gmail's
            // sender requirements, and Microsoft's authentication rules and block lists.
            (_, 7, 20..=32 | 40 | 509 | 511 | 515 | 606..=649 | 708) => BounceCause::SenderBlocked,
            // Too large for the mailbox or the system; content; policy.
            (5, 2, 3) | (5, 3, 4) | (5, 6 | 7, _) => BounceCause::Rejected,
            // Mail system full; congestion, routing loop, delivery time expired.
            (_, 3, 1) | (_, 4, 5..=7) => BounceCause::Temporary,
            _ => return None,
        })
    }

    /// Whether the server expects a later attempt to succeed.
    pub(super) const fn is_transient(self) -> bool {
        self.class == 4
    }

    /// Whether this is X.2.0, for which RFC 3463 says that the mailbox exists.
    pub(super) const fn is_about_existing_mailbox(self) -> bool {
        self.subject == 2 && self.detail == 0
    }

    /// Whether the status is about security or policy.
    pub(super) const fn is_about_policy(self) -> bool {
        self.subject == 7
    }
}

/// The first SMTP failure code in a text, such as 550.
pub(super) fn reply_code_in(text: &str) -> Option<u16> {
    text.split_whitespace().find_map(reply_code)
}

/// The receiver's SMTP reply in a report's text: the rest of the text from the first failure code.
/// Exchange Online starts with a reply of its own and quotes the receiver's after an arrow.
/// In an SMTP transcript, the reply ends with its last line.
pub(super) fn quoted_reply(text: &str) -> Option<String> {
    let from_code = |text: &str| {
        let words: Vec<&str> = text.split_whitespace().collect();
        let start = words.iter().position(|word| reply_code(word).is_some())?;
        Some(words[start..].join(" "))
    };
    let reply = from_code(&first_transcript_reply(text)).or_else(|| from_code(text))?;
    let inner = reply.split_once(" -> ").and_then(|(_, it)| from_code(it));
    inner.or(Some(reply))
}

/// The first permanent failure reply in an SMTP transcript, which marks received lines with `<<<`.
/// The lines after it hold the reporting server's guess and the replies for other recipients.
fn first_transcript_reply(text: &str) -> String {
    let received = text
        .lines()
        .filter_map(|line| line.trim_start().strip_prefix("<<<"))
        .map(str::trim_start);
    let mut reply = String::new();
    for line in received.skip_while(|line| !line.starts_with('5')) {
        reply.extend([line, " "]);
        // A hyphen after the code continues the reply on the next line (RFC 5321, 4.2.1).
        if line.as_bytes().get(3) != Some(&b'-') {
            break;
        }
    }
    reply
}

/// The SMTP failure code at the start of a word, without the punctuation that reports add.
fn reply_code(word: &str) -> Option<u16> {
    let word = word.trim_matches([':', ',', '\'']);
    let code = word.split(['-', ':']).next()?.parse().ok()?;
    matches!(code, 421 | 450..=455 | 500..=504 | 521 | 530..=535 | 550..=556).then_some(code)
}

impl FromStr for MailStatus {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parts: Vec<&str> = text.split('.').collect();
        let [class, subject, detail] = parts.as_slice() else {
            return Err(());
        };
        let number = |part: &str| {
            let is_number =
                (1..=3).contains(&part.len()) && part.bytes().all(|b| b.is_ascii_digit());
            is_number.then(|| part.parse().ok()).flatten().ok_or(())
        };
        let class = number(class)?;
        if !matches!(class, 2 | 4 | 5) {
            return Err(());
        }
        Ok(Self {
            class,
            subject: number(subject)?,
            detail: number(detail)?,
        })
    }
}

impl fmt::Display for MailStatus {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}.{}.{}", self.class, self.subject, self.detail)
    }
}

#[cfg(test)]
mod tests;
