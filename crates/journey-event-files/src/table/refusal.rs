//! The status words by which other tools mark a person who must not be contacted.

/// Why a person must not be contacted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Refusal {
    /// The person has never confirmed the sign-up.
    Unconfirmed,
    /// The person has opted out, or staff have opted the person out.
    OptOut,
    /// The address has bounced permanently.
    Bounce,
    /// The person has reported a message as spam.
    Complaint,
}

/// Each refusal with the starts of the words that name it. A start of several words is written
/// without spaces. Words that are also the status of an account, such as `cancelled`, are left out.
const STEMS: [(Refusal, &str); 4] = [
    (
        Refusal::Unconfirmed,
        "awaitingconfirm awaitingoptin confirmationpending confirmationsent needsconfirm \
         nichtbestätigt nonconfirm notconfirmed notverified notyetconfirmed pendingconfirm \
         pendingdoubleopt pendingoptin pendingverif unbestätigt unconfirm unverified",
    ),
    (
        Refusal::OptOut,
        "abgemeldet afgemeld ausgetragen blacklist blocklist dadodebaja denylist descadastr \
         desabonn desinscri desuscri disiscritt donotcontact donotemail donotmail donotsend \
         désabonn désinscri gesperrt nonsubscribed notsubscribed optedout optout suppress \
         uitgeschreven unsub",
    ),
    (
        Refusal::Bounce,
        "bademail bounce cleaned hardbounce invalidaddress invalidemail permanentbounce rebond \
         rebot undeliver unzustellbar",
    ),
    (Refusal::Complaint, "abuse beschwerde complain junk spam"),
];
/// Statuses that are refusals only as a whole. `pending payment` is none.
const WHOLE_STATUSES: [(Refusal, &str); 3] = [
    (Refusal::Unconfirmed, "pending"),
    (Refusal::OptOut, "dnc"),
    (Refusal::Bounce, "invalid"),
];
/// A word that cancels the next one, as in `not bounced` or `soft bounce`.
const NEGATIONS: [&str; 7] = [
    "never",
    "no",
    "non",
    "not",
    "soft",
    "temporary",
    "transient",
];
/// A status is a short label. A longer text is a note, whose words prove nothing.
const STATUS_WORDS_MAX: usize = 6;

impl Refusal {
    /// Classifies a status such as `Unsubscribed`, `HARD_BOUNCE` or `marked as spam`. Returns the
    /// strongest refusal that it names, and `None` for a status such as `active` or `trial`.
    #[must_use]
    pub fn of_status(status: &str) -> Option<Self> {
        let words = super::import::words(status);
        if words.len() > STATUS_WORDS_MAX {
            return None;
        }
        let is_negated = |idx: usize| idx > 0 && NEGATIONS.contains(&words[idx - 1].as_str());
        let starts = (0..words.len()).filter(|idx| !is_negated(*idx));
        let phrases = starts.map(|idx| words[idx..].concat());
        let named = phrases.filter_map(|phrase| {
            let starts_phrase = |stems: &str| stems.split(' ').any(|stem| phrase.starts_with(stem));
            STEMS.into_iter().find(|(_, stems)| starts_phrase(stems))
        });
        let whole = WHOLE_STATUSES
            .into_iter()
            .filter(|(_, word)| words == [*word]);
        named.chain(whole).map(|(refusal, _)| refusal).max()
    }
}

#[cfg(test)]
mod tests {
    use super::Refusal;

    #[test]
    fn a_status_is_classified_by_its_meaning() {
        for (expected, statuses) in [
            (
                Some(Refusal::OptOut),
                "Unsubscribed,UNSUBSCRIBE,opted-out,OptOut,Do Not Contact,user_suppressed,\
                 Désabonné,not subscribed,globally unsubscribed",
            ),
            (
                Some(Refusal::Bounce),
                "bounced,HardBounce,hard_bounced,cleaned,Undeliverable,invalid,\
                 suppressed (hard bounce)",
            ),
            (
                Some(Refusal::Complaint),
                "complained,Marked as spam,spamreport,junk,abuse",
            ),
            (
                Some(Refusal::Unconfirmed),
                "pending,Unconfirmed,not_confirmed,awaiting confirmation",
            ),
            (
                None,
                ",active,trial,subscribed,confirmed,cancelled,past_due,pending payment,\
                 soft_bounce,SoftBounced,not bounced,never unsubscribed",
            ),
        ] {
            for status in statuses.split(',') {
                assert_eq!(Refusal::of_status(status), expected, "{status}");
            }
        }
    }
}
