//! Recognizes consent columns by their names, and reads their cells.

use super::role::{ImportRole, ImportScope, words};
use super::values;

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
const OPT_OUT_NAMES: &str = "abgemeldet,blacklisted,blocklisted,complained,dnc,donot,markedasspam,\
    optedout,optout,optouts,spamcomplaint,suppressed,suppression,suppressions,suppressionreason,\
    unsub,unsubscribe,unsubscribed";
const BOUNCE_NAMES: &str = "bounce,bounced,cleaned,hardbounce,hardbounced,hardbouncereason";
const OPT_IN_NAMES: &str = "optedin,optin,subscribe,subscribed";
/// These names can be about anything, so they count only beside a channel or `marketing`.
const VAGUE_NAMES: &str = ",accept,accepts,allow,allowed,can,consent,permission";

/// The values that mean the same in any column, in lower case and with spaces between their words.
const STATUSES: [(Answer, &str); 5] = [
    (Answer::Silent, "never subscribed,[],{}"),
    (
        Answer::OptIn,
        "granted,opt in,opted in,subscribe,subscribed",
    ),
    (
        Answer::OptOut,
        "abgemeldet,blacklisted,blocklisted,do not contact,do not email,opt out,opted out,optout,\
         suppressed,unsub,unsubscribe,unsubscribed,user suppressed",
    ),
    (
        Answer::Bounce,
        "bounce,bounced,cleaned,hard bounce,hard bounced,invalid email",
    ),
    (Answer::Complaint, "complained,complaint,spam complaint"),
];
/// Further values of a consent column for a customer who must not be contacted.
const OTHER_OPT_OUTS: &str = "denied,disabled,invalid,non marketing contact,non subscribed,\
    nonsubscribed,not subscribed,pending,unconfirmed";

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

fn lists(list: &str, word: &str) -> bool {
    list.split(',').any(|it| it == word)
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
    let rest: String = rest.filter(|it| !is_filler(it)).collect();
    let scope = ImportScope::on(channel);
    let is_about_messages = if rest.is_empty() {
        let is_list = has("marketing,newsletter") || (channel.is_some() && has("subscription"));
        is_list && !has("state,status")
    } else {
        has("marketing") || channel.is_some()
    };
    if lists(OPT_OUT_NAMES, &rest) {
        Some(ImportRole::Unsubscribed(scope))
    } else if lists(BOUNCE_NAMES, &rest) {
        Some(ImportRole::Bounced(scope))
    } else if has(TIME_WORDS) {
        None
    } else if lists(OPT_IN_NAMES, &rest) || (lists(VAGUE_NAMES, &rest) && is_about_messages) {
        Some(ImportRole::Subscription(scope))
    } else {
        let is_status = lists(",consent", &rest) && has("consent,state,status,subscription");
        is_status.then_some(ImportRole::Status(scope))
    }
}

/// Reads a cell that is not empty. Returns `None` if its meaning is unknown.
pub(super) fn read(role: &ImportRole, text: &str) -> Option<Answer> {
    let word = text.to_lowercase().replace(['_', '-'], " ");
    let status = STATUSES.iter().find(|(_, names)| lists(names, &word));
    let status = status.map(|(answer, _)| *answer);
    let answer = status.or_else(|| lists(OTHER_OPT_OUTS, &word).then_some(Answer::OptOut));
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
        ImportRole::Consent(_) | ImportRole::Subscription(_) => {
            answer.or_else(|| by_flag(Answer::OptIn, Answer::OptOut))
        }
        ImportRole::Unsubscribed(_) => answer
            .map(without_opt_in)
            .or_else(|| by_flag(Answer::OptOut, Answer::Silent))
            .or_else(|| of_reasons(&word)),
        ImportRole::Bounced(_) => status
            .map(without_opt_in)
            .or_else(|| by_flag(Answer::Bounce, Answer::Silent))
            .or(Some(Answer::Bounce)),
        ImportRole::Status(_) => Some(status.map_or(Answer::Silent, without_opt_in)),
        ImportRole::Id
        | ImportRole::Trait(..)
        | ImportRole::OptedInAt
        | ImportRole::Summaries(_)
        | ImportRole::Ignored => None,
    }
}

/// Reads a JSON list of suppressions, such as `[{"reason":"hard bounce"}]`, by its strongest reason.
fn of_reasons(text: &str) -> Option<Answer> {
    let mentions = |list: &str| list.split(',').any(|it| text.contains(it));
    let mut statuses = STATUSES.iter().rev();
    let found = statuses.find(|(answer, names)| answer.is_opt_out() && mentions(names));
    text.starts_with('[')
        .then(|| found.map_or(Answer::OptOut, |(answer, _)| *answer))
}
