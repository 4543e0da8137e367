//! Recognizes consent columns by their names, and reads their cells.

use super::role::{ImportRole, ImportScope, words};
use super::values;
use crate::table::Refusal;

/// Each channel with the words that name it. Word lists in this file are separated by commas.
const CHANNELS: [(&str, &str); 4] = [
    ("sms", "sms,text,texts"),
    ("whatsapp", "whatsapp,whats"),
    ("push", "push"),
    ("email", "email,emails,mail,newsletter"),
];
/// Words that do not change the meaning of a column's name.
const FILLERS: &str = "all,app,contact,e,flag,for,from,global,globally,has,is,marketing,member,of,\
    state,status,subscriber,subscription,subscriptions,to,user";
/// Words that make a column the time of an answer.
const TIME_WORDS: &str = "at,date,on,time,timestamp";
/// Names without their fillers, channels and spaces. `do_not_email` leaves `donot`.
const OPT_OUT_NAMES: &str = "complained,dnc,donot,donotsend,dont,markedasspam,markedspam,optedout,\
    optout,optouts,reportedspam,spamcomplaint,spamreport,spamreported,suppressionreason";
const BOUNCE_NAMES: &str =
    "bounce,bounced,cleaned,hardbounce,hardbounced,hardbouncereason,undeliverable";
const OPT_IN_NAMES: &str = "contactable,emailable,mailable,marketable,optedin,optin,subscribe,\
    subscribed";
/// These names can be about anything, so they count only beside a channel or `marketing`.
const VAGUE_OPT_IN_NAMES: &str = ",accept,accepts,allow,allowed,can,canreceive,consent,enabled,ok,\
    permission,receive,receives,wants";
const VAGUE_OPT_OUT_NAMES: &str = "bad,block,blocked,declined,disable,disabled,exclude,excluded,\
    invalid,muted,off,refused,stop,stopped";

/// The values that mean the same in any column, in lower case and with spaces between their words.
const SILENT_VALUES: &str = "never subscribed,[],{}";
const OPT_IN_VALUES: &str = "granted,opt in,opted in,subscribe,subscribed";
/// Further values of a column in which yes is an opt-in.
const ACTIVE_VALUES: &str = "active,aktiv,angemeldet,confirmed,enabled";
const DELIVERY_VALUES: &str =
    "clicked,deliverable,delivered,ok,opened,sent,soft bounce,soft bounced,valid,verified";
/// Opt-outs in a consent column. In a status column, they can also describe an account.
const VAGUE_OPT_OUT_VALUES: &str = "archived,banned,blocked,canceled,cancelled,deactivated,\
    declined,deleted,denied,disabled,inactive,non marketing contact,removed,revoked,withdrawn";
/// Refusals that can also describe an order or a payment.
const VAGUE_REFUSAL_VALUES: &str = "invalid,pending,unconfirmed,unverified";
/// Values that show that a status column describes an account.
const ACCOUNT_VALUES: &str = "churned,expired,free,paid,past due,premium,trial,trialing,unpaid";

/// What a cell of a consent column records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Answer {
    /// Nothing.
    Silent,
    OptIn,
    OptOut,
    /// An opt-out, and a report of a hard bounce.
    Bounce,
    /// An opt-out, and a report of a spam complaint.
    Complaint,
}

impl Answer {
    pub(super) const fn is_opt_out(self) -> bool {
        matches!(self, Self::OptOut | Self::Bounce | Self::Complaint)
    }
}

impl From<Refusal> for Answer {
    fn from(refusal: Refusal) -> Self {
        match refusal {
            Refusal::Unconfirmed | Refusal::OptOut => Self::OptOut,
            Refusal::Bounce => Self::Bounce,
            Refusal::Complaint => Self::Complaint,
        }
    }
}

/// The values of a status column, which decide whether a value such as `cancelled` opts out.
#[derive(Debug, Clone, Default)]
pub(super) struct Statuses {
    is_about_messages: bool,
    is_about_accounts: bool,
    first_vague: Option<String>,
}

impl Statuses {
    pub(super) fn add(&mut self, text: &str) {
        let value = spaced(text);
        self.is_about_messages |= is_message_status(text);
        self.is_about_accounts |= lists(ACCOUNT_VALUES, &value);
        if self.first_vague.is_none() && lists(VAGUE_OPT_OUT_VALUES, &value) {
            self.first_vague = Some(text.to_owned());
        }
    }

    /// Whether the value is an opt-out because of the other values of its column.
    pub(super) fn opts_out(&self, text: &str) -> bool {
        self.is_about_messages
            && !self.is_about_accounts
            && lists(VAGUE_OPT_OUT_VALUES, &spaced(text))
    }

    /// A value that may be an opt-out, if the other values do not decide that.
    pub(super) fn undecided(&self) -> Option<&str> {
        let is_decided = self.is_about_messages || self.is_about_accounts;
        self.first_vague.as_deref().filter(|_| !is_decided)
    }
}

pub(super) fn lists(list: &str, word: &str) -> bool {
    list.split(',').any(|it| it == word)
}

fn spaced(text: &str) -> String {
    text.to_lowercase().replace(['_', '-'], " ")
}

/// Whether a status is a refusal that can only be about messages, such as `unsubscribed`.
pub(super) fn is_message_status(text: &str) -> bool {
    Refusal::of_status(text).is_some() && !lists(VAGUE_REFUSAL_VALUES, &spaced(text))
}

/// The channel that a column's name mentions, unless it mentions several.
pub(super) fn channel_of(header: &str) -> Option<&'static str> {
    let mut words = words(header);
    // `sms_newsletter` is not about email.
    if words
        .iter()
        .any(|it| lists("sms,text,whatsapp,whats,push", it))
    {
        words.retain(|it| it != "newsletter");
    }
    let channels = CHANNELS.into_iter();
    let mut named = channels.filter(|(_, names)| words.iter().any(|it| lists(names, it)));
    let (channel, _) = named.next()?;
    named.next().is_none().then_some(channel)
}

/// The role of a column whose name is about consent, such as `Opted out of email` or `sms_opt_in`.
/// Such a column never opts in, because its name has no purpose.
pub(super) fn role_of(header: &str) -> Option<ImportRole> {
    // As in `Opted out of email: Product news`.
    let name = header.split(':').next().unwrap_or_default();
    let (words, channel) = (words(name), channel_of(name));
    let has = |list: &str| words.iter().any(|it| lists(list, it));
    let is_filler = |word: &&str| {
        let names_channel = CHANNELS.iter().any(|(_, names)| lists(names, word));
        names_channel || lists(FILLERS, word) || lists(TIME_WORDS, word)
    };
    let rest = words.iter().map(String::as_str);
    let rest: Vec<&str> = rest.filter(|it| !is_filler(it)).collect();
    // `unsubscribe_url` has a second word, and is no answer.
    let is_refusal =
        matches!(rest[..], [word] if Refusal::of_status(word) == Some(Refusal::OptOut));
    let rest = rest.concat();
    let scope = ImportScope::on(channel);
    let is_about_messages = if rest.is_empty() {
        let is_list = has("marketing,newsletter") || (channel.is_some() && has("subscription"));
        is_list && !has("state,status")
    } else {
        has("marketing") || channel.is_some()
    };
    // `no_email` is an opt-out, but `WhatsApp No` is a number.
    let is_negated = matches!(&words[..], [first, _] if first == "no");
    let is_switched_off = is_about_messages && (is_negated || lists(VAGUE_OPT_OUT_NAMES, &rest));
    let is_status = lists(",consent", &rest) && has("consent,state,status,subscription");
    if is_refusal || is_switched_off || lists(OPT_OUT_NAMES, &rest) {
        Some(ImportRole::Unsubscribed(scope))
    } else if lists(BOUNCE_NAMES, &rest) {
        Some(ImportRole::Bounced(scope))
    } else if has(TIME_WORDS) {
        None
    } else if lists(OPT_IN_NAMES, &rest)
        || (is_about_messages && lists(VAGUE_OPT_IN_NAMES, &rest))
        || (is_status && (channel.is_some() || has("consent,marketing")))
    {
        Some(ImportRole::Subscription(scope))
    } else {
        is_status.then_some(ImportRole::Status(scope))
    }
}

/// The answer of a value that means the same in any column.
fn of_status(text: &str) -> Option<Answer> {
    let value = spaced(text);
    if lists(SILENT_VALUES, &value) {
        Some(Answer::Silent)
    } else if lists(OPT_IN_VALUES, &value) {
        Some(Answer::OptIn)
    } else if lists(VAGUE_REFUSAL_VALUES, &value) {
        // A bounce would also block transactional messages.
        Some(Answer::OptOut)
    } else if text.starts_with(['[', '{']) {
        None
    } else {
        Refusal::of_status(text).map(Answer::from)
    }
}

/// Reads a cell that is not empty. Returns `None` if its meaning is unknown.
pub(super) fn read(role: &ImportRole, text: &str) -> Option<Answer> {
    let (value, status) = (spaced(text), of_status(text));
    let listed = |list, answer| lists(list, &value).then_some(answer);
    let answer = status.or_else(|| listed(VAGUE_OPT_OUT_VALUES, Answer::OptOut));
    // MySQL exports a missing date as zeros.
    let flag = || {
        if text.starts_with("0000-00-00") {
            Some(false)
        } else {
            (values::read_bool(text).ok()).or_else(|| values::is_time(text).then_some(true))
        }
    };
    let by_flag = |yes, no| flag().map(|is_yes| if is_yes { yes } else { no });
    let without_opt_in = |it: Answer| if it.is_opt_out() { it } else { Answer::Silent };
    match role {
        ImportRole::Consent(_) | ImportRole::Subscription(_) => answer
            .or_else(|| by_flag(Answer::OptIn, Answer::OptOut))
            .or_else(|| listed(ACTIVE_VALUES, Answer::OptIn))
            .or_else(|| listed(DELIVERY_VALUES, Answer::Silent)),
        ImportRole::Unsubscribed(_) => answer
            .map(without_opt_in)
            .or_else(|| by_flag(Answer::OptOut, Answer::Silent))
            .or_else(|| of_reasons(text)),
        ImportRole::Bounced(_) => status
            .filter(|_| !lists(VAGUE_REFUSAL_VALUES, &value))
            .map(without_opt_in)
            .or_else(|| by_flag(Answer::Bounce, Answer::Silent))
            .or(Some(Answer::Bounce)),
        ImportRole::Status(_) => Some(status.map_or(Answer::Silent, without_opt_in)),
        ImportRole::Id
        | ImportRole::Trait(..)
        | ImportRole::OptedInAt
        | ImportRole::ChangedAt
        | ImportRole::Summaries(_)
        | ImportRole::Ignored => None,
    }
}

/// Reads a JSON list of suppressions, such as `[{"reason":"hard bounce"}]`, by its strongest reason.
fn of_reasons(text: &str) -> Option<Answer> {
    let strongest = text.split('"').filter_map(Refusal::of_status).max();
    text.starts_with('[')
        .then(|| strongest.map_or(Answer::OptOut, Answer::from))
}
