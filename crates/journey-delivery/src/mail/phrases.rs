//! The phrases with which mail servers describe failures. `words.rs` defines the syntax.

/// Our login, sender address, relay permission or sending quota.
pub(super) const SENDER_ACCOUNT: &[&str] = &[
    "relay|relaying .. denied|prohibited|disallowed|forbidden",
    "relay|relaying .. not permitted|allowed|authorized",
    "not|unable|cannot|dont|wont|no .. relay|relaying",
    "allowed rcpthosts",
    "authentication|auth|authorization|login|starttls .. required|needed",
    "must|please .. authenticate|starttls",
    "client|session .. not authenticated",
    "credentials",
    "sender verify|verification|callout",
    "sender|senders address|domain .. rejected|invalid|unknown|refused|denied|not",
    "sender rejected|refused|denied|unknown|invalid",
    "sender is not",
    "sender not",
    "invalid|unknown|unverified|bad|unroutable|unrouteable sender|from",
    "domain of sender",
    "from address .. not|invalid|rejected",
    "address|domain|identity .. not verified",
    "permissions|permission|allowed to send as",
    "sending|submission|relay|daily|hourly|monthly .. quota|limit|limits",
    "sender|senders .. quota",
    "submissionquotaexceededexception|sendasdenied",
    "sending .. paused|suspended|disabled",
    "credits exceeded",
];

/// A block list, our reputation, a rate limit or failed sender authentication.
pub(super) const SENDER_BLOCKED: &[&str] = &[
    "blacklist|blacklisted|blocklist|blocklisted|denylist|dnsbl|rbl|reputation",
    "block|black|spam|deny list|listed",
    "ip|host|client|network|server|sender .. blocked|banned|listed",
    "blocked|banned using|ip|sending|sender",
    "client host .. rejected",
    "spf|dkim|dmarc|ptr|rdns|unauthenticated",
    "reverse dns|hostname|lookup",
    "dynamic|residential|dialup ip|address|addresses",
    "helo|ehlo .. rejected|invalid",
    "rate limit|limited|limits",
    "too many connections|messages|mails|emails|recipients",
    "not accept|accepting|accepted .. from your|this ip|server|host|domain",
];

/// Block lists, which a reply may name only in a link.
pub(super) const BLOCK_LIST_NAMES: [&str; 2] = ["spamhaus", "spamcop"];

/// The mailbox has no room.
pub(super) const MAILBOX_FULL: &[&str] = &[
    "mailbox|mailfolder|inbox|maildir|box|folder|disk|account .. full",
    "quota|overquota|mailboxfull",
    "out|insufficient|enough .. storage|space",
    "exceeded|exceeds .. storage",
    "mailbox size limit",
    "postfach .. voll",
    "boîte|boite .. pleine",
    "buzón|buzon .. lleno",
];

/// The receiver takes the mail for spam.
pub(super) const SPAM: &[&str] = &["spam|spammy|junk|unsolicited|ube|uce|phishing"];

/// The content, the size or a rule of the receiver.
pub(super) const REJECTED: &[&str] = &[
    "virus|malware|infected",
    "message|mail|email|size .. too large|big|long",
    "size|length .. exceeds|exceeded|limit",
    "content|attachment|header|headers .. rejected|denied|invalid|blocked|error|prohibited",
    "policy reasons|reason|violation|restrictions|rejection",
    "message|mail|email .. blocked|filtered",
    "not .. allowed|permitted|authorized|permission to post|send",
    "not a member|subscriber",
    "recipient|user preferences|settings",
];

/// A receiver's rule, of which nothing else is known. Providers report it as a hard bounce.
pub(super) const POLICY: &[&str] = &["policy|policies|security|blocked|block|banned|denied"];

/// A provider has dropped an email because of our quota, domain or sender.
pub(super) const DROPPED_FOR_ACCOUNT: &[&str] = &[
    "quota|credits|unverified",
    "not verified|confirmed",
    "sender signature",
    "api key",
    "account .. approval|suspended|disabled",
];

/// A failure that may pass, even if the text also says that the mailbox is unavailable.
pub(super) const TEMPORARY: &[&str] = &[
    "greylisted|greylisting|graylisted",
    "temporarily|suspended|disabled|inactive|frozen|locked",
    "try .. later",
    "loop|loops|looping",
    "too many hops",
    "hop count",
];

/// The DNS lookup failed, which servers report like a domain that does not exist.
pub(super) const DNS_FAILURE: &[&str] = &[
    "not found try again",
    "name server reply|failure",
    "servfail",
];

/// The server stopped retrying, or could not reach the receiver.
pub(super) const GAVE_UP: &[&str] = &[
    "timeout|expired|unreachable|temporary",
    "timed out",
    "connection refused|reset|lost",
    "queue too long",
    "unable|failed|not .. connect",
    "for|after|within .. hours|days",
];

/// The mailbox or its domain does not exist.
pub(super) const DEAD_ADDRESS: &[&str] = &[
    "unknown|invalid|nonexistent|illegal|bad .. user|userid|username|recipient|recipients|mailbox|address|account|alias",
    "user|username|recipient|mailbox|address|addressee|account|alias .. unknown|invalid|nonexistent",
    "user|recipient|mailbox|address|account|domain|host .. not|wasnt|couldnt|cannot .. found|known|exist|exists|recognized",
    "does|do not exist",
    "doesnt exist",
    "no such .. user|recipient|mailbox|address|account|person|domain|host",
    "no mailbox|account",
    "no valid recipient|recipients",
    "not a valid|known user|recipient|mailbox|address",
    "not our user|customer",
    "not listed in .. directory|book",
    "mailbox unavailable",
    "no longer .. exists|active|valid|available|use|here",
    "user|mailbox|account|address .. deleted|discontinued|closed|moved",
    "unknown local part",
    "recipientnotfound|recipnotfound|nxdomain",
    "unrouteable|unroutable .. address|domain",
    "host|domain unknown",
    "unknown host|domain",
    "couldnt|cannot|unable .. find .. host|domain|user|recipient",
    "no|null mx",
    "empfänger|benutzer|adresse .. unbekannt",
    "utilisateur|destinataire|adresse .. inconnu|inconnue",
    "usuario|destinatario .. desconocido|sconosciuto",
];

/// Yahoo and AOL report a missing account only after `DATA`.
pub(super) const NO_ACCOUNT: &[&str] = &["doesnt|not have a|an .. account|mailbox"];

/// The text that goes with `MailStatus::NOT_IN_DIRECTORY`.
pub(super) const NOT_IN_DIRECTORY: &[&str] = &["recipient address rejected"];

/// The failure was the reply to `MAIL FROM`.
pub(super) const AT_SENDER: &[&str] = &[
    "after mail from",
    "after pipelined mail from",
    "mail from command",
];

/// The failure was the reply to `RCPT TO`. With pipelining, a transcript shows it after `DATA`,
/// followed by a second error because the mail has no recipient.
pub(super) const AT_RECIPIENT: &[&str] = &["rcpt", "503", "no valid recipients"];

/// The failure was the reply to `DATA` or to the content.
pub(super) const AT_CONTENT: &[&str] = &["end of data", "after|to data"];

/// The name or the address from which servers send bounces.
pub(super) const MAIL_SYSTEM: &[&str] = &[
    "mailer|mail daemon",
    "mailerdaemon|postmaster",
    "post master",
    "mail delivery system|subsystem|service",
];

/// How the subject of a bounce starts.
pub(super) const BOUNCE_SUBJECT: &[&str] = &[
    "undeliverable|undelivered|unzustellbar",
    "returned mail",
    "failure notice",
    "non delivery|remis",
    "delivery failure|status|notification|report",
    "mail|message|email delivery|failure|system|error",
    "message|mail not delivered",
];

/// How the subject of a reply or of an automatic reply starts.
pub(super) const REPLY_SUBJECT: &[&str] = &[
    "re|aw|autoreply|abwesenheitsnotiz|vacation",
    "automatic|auto|automated reply|response",
    "out of .. office",
    "automatische antwort",
    "réponse automatique",
];

/// The server is still retrying.
pub(super) const STILL_TRYING: &[&str] = &[
    "warning message only",
    "only a warning",
    "not need to resend",
    "will continue|keep .. trying|try|attempts|retry",
    "attempts will continue",
    "will retry",
    "will be retried",
    "not yet been delivered",
];

/// The line that introduces the copy of the original mail.
pub(super) const COPY_FOLLOWS: &[&str] = &[
    "copy of the|your .. message|headers|header|mail",
    "original|unsent|returned message|mail follows|headers",
    "message headers|header|text follow|follows",
];

/// A notice is about a failure, although it gives no cause.
pub(super) const FAILURE: &[&str] = &[
    "failed|failure|error|errors|undeliverable|undelivered|returned|rejected",
    "not|unable|couldnt|cannot|wasnt .. deliver|delivered|reach",
];
