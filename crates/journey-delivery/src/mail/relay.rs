//! Classifies the replies of a relay that speaks for our account, not for the recipient's mailbox.
//!
//! A provider answers first and delivers later, so it knows nothing about the mailbox yet. Its
//! permanent rejection is therefore about the account, unless it names a part of this email.

use super::words::Words;
use super::writer::Mail;
use crate::fault::Fault;

/// The phrases that have the same meaning on every server. The first match wins.
const ANY_RELAY: &[(Fault, &[&str])] = &[
    (
        Fault::Account,
        &[
            "daily|monthly .. quota|limit",
            "not authorized to perform",
            "configuration set",
            "sender throttled",
            "outboundspamexception|mapiexceptionshutoffquotaexceeded",
        ],
    ),
    (
        Fault::Speed,
        &[
            "maximum sending rate",
            "submission rate",
            "too many .. connections|requests",
            "concurrent connections",
            "sender thread limit",
        ],
    ),
];

/// The further phrases of providers. Other servers use them for other causes.
const PROVIDERS: &[(Fault, &[&str])] = &[
    (
        Fault::Recipient,
        &["authorized recipients", "only send testing emails"],
    ),
    (
        Fault::Speed,
        &["throttling|throttled", "rate limit|limited|exceeded"],
    ),
    (
        Fault::Message,
        &[
            "too long|large|big",
            "size .. exceeded|exceeds|limit|limits",
            "virus|malware",
            "transaction failed",
            "invalid|illegal .. recipient|recipients|to|header|headers|attachment|content|mime",
            "invalidrecipientsexception|messagesubmissionexceededexception",
            "message content|contains|presents",
            "security issue",
        ],
    ),
];

/// The fault that a reply states, if any. `text` is also the message of an error of the SES API.
pub(crate) fn stated_fault(text: &str, mail: &Mail, is_provider: bool) -> Option<Fault> {
    let words = Words::of(text);
    // In its sandbox, SES lists the recipient among the identities that are not verified.
    if words.match_any(&["identities failed"]) {
        let names = |address: &str| text.to_lowercase().contains(&address.to_lowercase());
        let is_recipient = names(mail.recipient.as_str()) && !names(mail.sender.as_str());
        return Some(if is_recipient {
            Fault::Recipient
        } else {
            Fault::Account
        });
    }
    let of_providers = PROVIDERS.iter().filter(|_| is_provider);
    let mut rows = ANY_RELAY.iter().chain(of_providers);
    let row = rows.find(|(_, phrases)| words.match_any(phrases));
    row.map(|(fault, _)| *fault)
}
