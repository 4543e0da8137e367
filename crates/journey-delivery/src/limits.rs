//! Bounds of a delivery, each with its reason.

use std::time::Duration;

use journey_types::TimeSpan;

/// Bytes of an answer that are read. A result lies in `vars` (16 KiB an instance); what is larger
/// is no answer to a call.
pub const ANSWER_SIZE_BYTES_MAX: usize = 64 * 1024;
/// Characters of a refusing answer that are kept as the reason: enough for a sentence, the core
/// keeps 512 bytes.
pub const REASON_ANSWER_CHARS_MAX: usize = 200;
/// Characters of an `Idempotency-Key` at most: receivers keep them in columns of 255.
pub const IDEMPOTENCY_KEY_CHARS_MAX: usize = 254;
/// Addresses of one host that are tried: a name with many addresses must not use up the time of an
/// attempt.
pub const ADDRESSES_TRIED_MAX: usize = 4;
/// Time for one address to accept a connection: an address that drops packets leaves time for the
/// next one.
pub const CONNECT_SPAN_MAX: Duration = Duration::from_secs(3);
/// How long an unused connection is kept: shorter than what common receivers and balancers keep (60
/// s and more).
pub const IDLE_CONNECTION_SPAN_MAX: Duration = Duration::from_secs(30);
/// The longest `Retry-After` that is believed: a receiver's mistake must not hold an effect for a
/// year.
pub const RETRY_AFTER_MAX: TimeSpan = TimeSpan::from_hours(24);
/// Bytes of a signing secret at least: 128 bits, what HMAC-SHA256 is worth at all.
pub const SECRET_SIZE_BYTES_MIN: usize = 16;
/// Bytes of a secret at most: a file that is larger is not a secret.
pub const SECRET_SIZE_BYTES_MAX: usize = 4 * 1024;
/// Attempts in a rate limit's shortest burst window: a tenth of a second's worth goes out at once,
/// so that no second sees more than a tenth above the rate.
pub const BURST_SHARE: u64 = 10;
/// Parts of the breaker's window: results leave it in steps of a tenth.
pub const BREAKER_WINDOW_PARTS: u32 = 10;
/// Bytes of an e-mail address at most: what a path of SMTP holds between its brackets.
pub const EMAIL_ADDRESS_SIZE_BYTES_MAX: usize = 254;
/// Bytes before the `@` at most (RFC 5321, 4.5.3.1.1).
pub const MAILBOX_SIZE_BYTES_MAX: usize = 64;
/// Bytes of a subject: a line of a mail has at most 998 (RFC 5322), and nobody reads half of that.
pub const SUBJECT_SIZE_BYTES_MAX: usize = 900;
/// Bytes of a `Message-ID` without its signs, which stands on one line too.
pub const MESSAGE_ID_SIZE_BYTES_MAX: usize = 900;
/// Bytes of one reply of a mail server: the longest, to `EHLO`, has some hundred.
pub const REPLY_SIZE_BYTES_MAX: usize = 64 * 1024;
/// Bytes of a mail that are read for a report: it stands before the mail that it brings back, whose
/// headers take some KiB.
pub const REPORT_SIZE_BYTES_MAX: usize = 1024 * 1024;
/// Words of a diagnostic that are classified. The cause appears in the first paragraphs, and the
/// limit bounds the work for a long text.
pub const DIAGNOSTIC_WORDS_MAX: usize = 1_000;
/// Words that a gap in a phrase skips: enough for "mailbox (of this user is) full", and few enough
/// to stay within one clause.
pub const PHRASE_GAP_WORDS_MAX: usize = 3;
/// Recipient domains that a connector remembers as blocking us. Large providers have about a
/// hundred domains each; beyond this number the block is general and every attempt counts.
pub const BLOCKING_DOMAINS_MAX: usize = 1_024;
