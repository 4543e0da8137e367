//! Recognizes errors, payments, support contacts and exits by the words of an event name.
//!
//! Case and separators do not matter: `Payment Failed`, `paymentFailed` and `payment.failed` have the
//! same words. Only whole words match, so `debug_opened` does not contain `bug`.

/// Words that name a failure of anything.
const FAILURES: &[&str] = &[
    "failed",
    "fail",
    "failure",
    "error",
    "errors",
    "errored",
    "exception",
    "crashed",
    "unsuccessful",
];

/// Failures only at the end of a name: `app_crash`, but not `crash_course_started`.
const FINAL_FAILURES: &[&str] = &["bug", "crash"];

/// Failures only for a payment: `card_declined`, but not `cookies_declined` or `session_timeout`.
const PAYMENT_FAILURES: &[&str] = &[
    "declined", "decline", "rejected", "denied", "refused", "timeout",
];

/// Before a failure, these words negate it or name a reaction to it: `dismiss_payment_error`.
const REACTION_PREFIXES: &[&str] = &[
    "no",
    "without",
    "dismiss",
    "dismissed",
    "close",
    "clear",
    "resolve",
    "resolved",
    "opened",
    "clicked",
    "sent",
];

/// After a failure, these words name a reaction to it or a message about it: `payment_failed_email`.
const REACTION_SUFFIXES: &[&str] = &[
    "email",
    "mail",
    "sms",
    "push",
    "notification",
    "reminder",
    "sent",
    "open",
    "click",
    "tap",
    "close",
    "dismiss",
    "retry",
    "recovery",
    "hidden",
    "report",
    "reporting",
    "survey",
    "faq",
    "help",
    "article",
    "rate",
    "count",
    "settings",
    "free",
];

/// The past participles that may follow a failure. Any other names a later action: `error_dismissed`.
const OCCURRENCES: &[&str] = &[
    "occurred",
    "displayed",
    "viewed",
    "received",
    "encountered",
    "raised",
    "triggered",
    "detected",
    "logged",
    "expired",
    "exceeded",
    "blocked",
    "required",
    "unexpected",
    "unauthorized",
    "unhandled",
];

const PAYMENTS: &[&str] = &[
    "payment",
    "payments",
    "pay",
    "paypal",
    "checkout",
    "charge",
    "card",
    "billing",
    "purchase",
    "order",
    "transaction",
    "3ds",
];

/// Words that give a following payment word another meaning: `sim_card_error`.
const OTHER_SUBJECTS: &[&str] = &[
    "product", "sim", "sd", "memory", "battery", "db", "database", "sort", "work", "refund",
];

/// Words that may separate a payment from its result: `payment_intent.succeeded`.
const PAYMENT_OBJECTS: &[&str] = &["intent", "session", "attempt", "attempts", "pal"];

/// Further words that may separate a payment from its failure: `checkout_step_failed`.
const PAYMENT_STAGES: &[&str] = &[
    "method",
    "step",
    "page",
    "form",
    "submit",
    "submission",
    "process",
    "processing",
    "authorization",
    "authentication",
    "auth",
    "capture",
    "gateway",
    "provider",
    "server",
    "api",
    "network",
    "request",
    "create",
    "creation",
    "placement",
    "retry",
    "transactions",
    "was",
    "has",
    "at",
    "to",
    "on",
    "in",
    "during",
];

const SUCCESSES: &[&str] = &[
    "succeeded",
    "success",
    "successful",
    "completed",
    "complete",
    "paid",
    "captured",
    "placed",
];

/// Words that name a support contact by themselves.
const SUPPORT: &[&str] = &["support", "helpdesk", "complaint"];

/// Words that name a support contact only with a word of [`CONTACTS`] after them.
const SUPPORT_CHANNELS: &[&str] = &["chat", "ticket", "conversation", "help", "callback"];

/// The words that may follow a support word. Others name something else: `support_article_viewed`.
const CONTACTS: &[&str] = &[
    "chat",
    "call",
    "ticket",
    "case",
    "conversation",
    "message",
    "form",
    "request",
    "requested",
    "contact",
    "contacted",
    "called",
    "start",
    "started",
    "open",
    "opened",
    "create",
    "created",
    "submit",
    "submitted",
    "sent",
];

/// The last words of the events that apps send when the customer leaves.
const EXITS: &[&[&str]] = &[
    &["session", "end"],
    &["session", "ended"],
    &["backgrounded"],
    &["app", "background"],
    &["app", "closed"],
    &["signed", "out"],
    &["logged", "out"],
    &["logout"],
    &["abandoned"],
    &["pageleave"],
    &["user", "engagement"],
];

/// Splits a name at separators and at changes of case, without allocating.
fn words(name: &str) -> impl Iterator<Item = &str> {
    let is_separator = |it: char| it.is_ascii() && !it.is_ascii_alphanumeric();
    name.split(is_separator).flat_map(|mut rest| {
        std::iter::from_fn(move || {
            let bytes = rest.as_bytes();
            // `paymentFailed` has a word at `F`, and `HTTPError` at `E`.
            let starts_word = |at: &usize| {
                bytes[*at].is_ascii_uppercase()
                    && (bytes[at - 1].is_ascii_lowercase()
                        || bytes.get(at + 1).is_some_and(u8::is_ascii_lowercase))
            };
            let end = (1..bytes.len()).find(starts_word).unwrap_or(bytes.len());
            let word;
            (word, rest) = rest.split_at(end);
            (!word.is_empty()).then_some(word)
        })
    })
}

fn is_in(word: &str, lists: &[&[&str]]) -> bool {
    let mut known = lists.iter().copied().flatten();
    known.any(|it| it.eq_ignore_ascii_case(word))
}

fn ends_with(words: &[&str], end: &[&str]) -> bool {
    let mut pairs = words.iter().rev().zip(end.iter().rev());
    words.len() >= end.len() && pairs.all(|(word, it)| it.eq_ignore_ascii_case(word))
}

/// Whether the words end with a payment, apart from words of the `skipped` lists.
fn ends_with_payment(words: &[&str], skipped: &[&[&str]]) -> bool {
    let subject = words.iter().rposition(|it| !is_in(it, skipped));
    subject.is_some_and(|at| {
        is_in(words[at], &[PAYMENTS]) && !words[..at].iter().any(|it| is_in(it, &[OTHER_SUBJECTS]))
    })
}

/// The kind of failure that an event name reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    /// A failed payment or checkout.
    Payment,
    /// Any other error.
    Other,
    /// A reaction to a failure, or a message about one. It is not a new failure.
    Mention,
}

impl Failure {
    /// Classifies an event by its name and its `status` property. Returns `None` if neither has a failure.
    #[must_use]
    pub fn of(name: &str, status: Option<&str>) -> Option<Self> {
        let all = [FAILURES, FINAL_FAILURES, PAYMENT_FAILURES];
        // This runs for every event, and most names end here.
        let Some(at) = words(name).position(|it| is_in(it, &all)) else {
            return Self::of_status(name, status?);
        };
        let words: Vec<&str> = words(name).collect();
        let (before, failure, after) = (&words[..at], words[at], &words[at + 1..]);
        let is_reaction = |word: &&str| {
            let is_participle = word.to_ascii_lowercase().ends_with("ed");
            is_in(word, &[REACTION_SUFFIXES])
                || (is_participle && !is_in(word, &[FAILURES, PAYMENT_FAILURES, OCCURRENCES]))
        };
        if before.iter().any(|it| is_in(it, &[REACTION_PREFIXES])) || after.iter().any(is_reaction)
        {
            return Some(Self::Mention);
        }
        if is_in(failure, &[FINAL_FAILURES]) && !after.is_empty() {
            return None;
        }
        let skipped = [PAYMENT_OBJECTS, PAYMENT_STAGES];
        // `failed_payment`, but not `failed_order_export`.
        let is_payment_after = ends_with_payment(after, &skipped)
            && after
                .iter()
                .all(|it| is_in(it, &[PAYMENTS, PAYMENT_OBJECTS, PAYMENT_STAGES]));
        if is_payment_after || ends_with_payment(before, &skipped) {
            return Some(Self::Payment);
        }
        let is_error = words
            .iter()
            .any(|it| is_in(it, &[FAILURES, FINAL_FAILURES]));
        is_error.then_some(Self::Other)
    }

    /// Shopify reports a failed payment as `order_transactions/create` with the status `failure`.
    fn of_status(name: &str, status: &str) -> Option<Self> {
        if !is_in(status, &[FAILURES, PAYMENT_FAILURES]) {
            return None;
        }
        let words: Vec<&str> = words(name).collect();
        if ends_with_payment(&words, &[PAYMENT_OBJECTS, PAYMENT_STAGES, SUCCESSES]) {
            return Some(Self::Payment);
        }
        is_in(status, &[FAILURES]).then_some(Self::Other)
    }
}

/// Whether the name reports a successful payment or a completed order.
pub(super) fn is_successful_payment(name: &str) -> bool {
    let words: Vec<&str> = words(name).collect();
    match words.split_last() {
        Some((last, before)) if is_in(last, &[SUCCESSES]) => {
            ends_with_payment(before, &[PAYMENT_OBJECTS, &["capture"]])
                || before
                    .last()
                    .is_some_and(|it| is_in(it, &[&["invoice", "orders"]]))
        }
        Some((last, before)) if is_in(last, &[&["purchase", "purchased"]]) => before
            .last()
            .is_none_or(|it| is_in(it, &[&["app", "ecommerce"]])),
        Some(_) | None => false,
    }
}

/// Whether the name reports that the customer contacted support.
pub(super) fn is_support_contact(name: &str) -> bool {
    let words: Vec<&str> = words(name).collect();
    let Some(at) = words
        .iter()
        .position(|it| is_in(it, &[SUPPORT, SUPPORT_CHANNELS]))
    else {
        let forms: [&[&str]; 2] = [
            &["contact", "form", "submitted"],
            &["contact", "form", "submit"],
        ];
        return forms.iter().any(|it| ends_with(&words, it));
    };
    let after = &words[at + 1..];
    after.iter().all(|it| is_in(it, &[CONTACTS]))
        && (is_in(words[at], &[SUPPORT]) || !after.is_empty())
}

/// Whether the name reports that the customer left.
pub(super) fn is_exit(name: &str) -> bool {
    let words: Vec<&str> = words(name).collect();
    EXITS.iter().any(|it| ends_with(&words, it))
}

#[cfg(test)]
mod tests;
