//! The reference model of the messages that each customer may receive. It keeps every input and
//! shares no code with the engine.

use std::collections::BTreeSet;

use journey_types::{TimeSpan, Timestamp};

pub(super) const N_REQUESTS: usize = 12;
pub(super) const PURPOSES: [&str; 3] = ["news", "offers", "service"];
pub(super) const CHANNELS: [&str; 2] = ["email", "sms"];
const ANONYMOUS: &str = "anonymous:1";

type Name = &'static str;

pub(super) fn purpose_of(request: usize) -> Name {
    ["news", "offers", "news", "service"][request % 4]
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Answer {
    pub(super) id: Name,
    pub(super) purpose: Option<Name>,
    pub(super) channel: Option<Name>,
    pub(super) is_granted: bool,
    pub(super) is_implicit: bool,
    pub(super) at: Timestamp,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Attempt {
    pub(super) to: Name,
    pub(super) channel: Name,
    pub(super) address: usize,
    pub(super) requests: Vec<usize>,
    pub(super) at: Timestamp,
}

/// A broken property.
#[derive(Debug)]
pub(super) struct Violation {
    pub(super) rule: Name,
    pub(super) detail: String,
}

impl Violation {
    fn of(rule: Name, request: usize) -> Self {
        let detail = format!("request {request}");
        Self { rule, detail }
    }
}

#[derive(Debug, Default)]
struct Request {
    id: Name,
    asked_at: Timestamp,
    is_paused: bool,
    is_cancelled: bool,
    is_sent: bool,
    failed_channels: BTreeSet<Name>,
    /// Whether the engine has ever had a reason to skip the message.
    was_obstructed: bool,
    /// Whether that reason is on record by construction: a worker's answer, a bounce or a split.
    is_explained: bool,
}

#[derive(Debug, Default)]
pub(super) struct Model {
    pub(super) now: Timestamp,
    pub(super) merged_into: Option<Name>,
    has_split: bool,
    answers: Vec<Answer>,
    /// Explicit opt-outs, with each address that the customer had then.
    opt_outs: Vec<(Name, usize, Answer)>,
    /// Opt-outs that need not cover the address: the customer may have changed to it, and another
    /// customer had it too.
    contested_opt_outs: Vec<(Name, usize, Answer)>,
    addresses: Vec<(Name, Name, usize)>,
    suppressed: BTreeSet<(Name, usize)>,
    purchases: Vec<(Name, Timestamp)>,
    requests: Vec<Request>,
    sent: Vec<Attempt>,
}

impl Model {
    fn person(&self, id: Name) -> Name {
        self.merged_into.filter(|_| id == ANONYMOUS).unwrap_or(id)
    }

    fn address(&self, person: Name, channel: Name) -> usize {
        let mut own = self
            .addresses
            .iter()
            .filter(|it| self.person(it.0) == person);
        own.rfind(|it| it.1 == channel).unwrap().2
    }

    /// `is_strict` also applies the contested opt-outs.
    fn has_consent(&self, person: Name, purpose: Name, channel: Name, is_strict: bool) -> bool {
        let covers = |it: &Answer| {
            it.purpose.map_or(purpose != "service", |it| it == purpose)
                && it.channel.is_none_or(|it| it == channel)
        };
        let own = self
            .answers
            .iter()
            .filter(|it| self.person(it.id) == person && covers(it));
        let (implicit, explicit): (Vec<&Answer>, Vec<&Answer>) = own.partition(|it| it.is_implicit);
        // Only a later, explicit opt-in overrides an opt-out. An opt-out from one channel needs an
        // opt-in for that channel.
        let is_overridden = |no: &Answer, needs_channel: bool| {
            let mut later = explicit.iter().filter(|it| it.is_granted && it.at > no.at);
            later.any(|yes| !needs_channel || yes.channel.is_some())
        };
        let address = (channel, self.address(person, channel));
        let mut of_address = self
            .opt_outs
            .iter()
            .chain(self.contested_opt_outs.iter().filter(|_| is_strict))
            .filter(|it| (it.0, it.1) == address && covers(&it.2));
        let banner = implicit.last();
        explicit
            .iter()
            .all(|it| it.is_granted || is_overridden(it, it.channel.is_some()))
            && of_address.all(|it| is_overridden(&it.2, false))
            && banner.is_none_or(|it| it.is_granted || is_overridden(it, false))
            && (purpose != "offers" || explicit.iter().chain(banner).any(|it| it.is_granted))
    }

    fn is_reachable(&self, person: Name, channel: Name) -> bool {
        !self
            .suppressed
            .contains(&(channel, self.address(person, channel)))
    }

    /// Returns the rule that a dispatch breaks.
    pub(super) fn check(&self, attempt: &Attempt) -> Result<(), Violation> {
        let &Attempt { to, channel, .. } = attempt;
        let cap_of = |it: &Attempt| match (purpose_of(it.requests[0]), it.channel) {
            ("service", "sms") => Some(TimeSpan::from_secs(30 * 60)),
            ("service", _) => None,
            _ => Some(TimeSpan::from_hours(1)),
        };
        let fills_cap = |it: &Attempt| {
            let per = cap_of(it).filter(|_| it.to == to && cap_of(it) == cap_of(attempt));
            per.is_some_and(|per| self.now < it.at.plus(per))
        };
        for &number in &attempt.requests {
            let request = &self.requests[number];
            let is_digest = attempt.requests.len() > 1;
            let lacks_consent = !self.has_consent(to, purpose_of(number), channel, false);
            let mut answers = self.answers.iter().filter(|it| self.person(it.id) == to);
            let newest = answers.rfind(|it| it.purpose.is_none_or(|it| it == purpose_of(number)));
            let follows_banner = newest.is_some_and(|it| it.is_implicit && it.is_granted);
            let rules = [
                ("wrong person", self.person(request.id) != to),
                (
                    "stale address",
                    self.address(to, channel) != attempt.address,
                ),
                ("suppressed address", !self.is_reachable(to, channel)),
                (
                    "no consent after a banner's yes",
                    lacks_consent && follows_banner,
                ),
                ("no consent", lacks_consent),
                ("paused item of a digest", request.is_paused && is_digest),
                ("paused", request.is_paused),
                ("after an exit", request.is_cancelled),
                ("sent twice", request.is_sent),
                ("over the cap", self.sent.iter().any(fills_cap)),
            ];
            if let Some((rule, _)) = rules.iter().find(|(_, is_broken)| *is_broken) {
                return Err(Violation::of(rule, number));
            }
        }
        Ok(())
    }

    /// Checks that every request was sent, or was skipped for a valid, recorded reason.
    pub(super) fn check_end(&self, has_reason: impl Fn(usize) -> bool) -> Result<(), Violation> {
        for (number, request) in self
            .requests
            .iter()
            .enumerate()
            .filter(|(_, it)| !it.is_sent)
        {
            if !request.was_obstructed {
                return Err(Violation::of("lost", number));
            }
            if !(request.is_cancelled || request.is_explained || has_reason(number)) {
                return Err(Violation::of("no reason recorded", number));
            }
        }
        Ok(())
    }

    /// A request is obstructed if a channel lacks consent, or if its last channel is unusable.
    pub(super) fn note_skip_reasons(&mut self) {
        for number in 0..self.requests.len() {
            let request = &self.requests[number];
            let person = self.person(request.id);
            let lacks_consent = |it: &Name| !self.has_consent(person, purpose_of(number), it, true);
            let is_unusable =
                |it| !self.is_reachable(person, it) || request.failed_channels.contains(it);
            let is_obstructed =
                request.is_cancelled || CHANNELS.iter().any(lacks_consent) || is_unusable("sms");
            self.requests[number].was_obstructed |= is_obstructed;
        }
    }

    pub(super) fn ask(&mut self, id: Name) -> Option<usize> {
        let (number, asked_at) = (self.requests.len(), self.now);
        (number < N_REQUESTS).then(|| {
            self.requests.push(Request {
                id,
                asked_at,
                ..Request::default()
            });
            number
        })
    }

    pub(super) fn answer(&mut self, answer: Answer) {
        self.answers.push(answer);
        for channel in CHANNELS
            .into_iter()
            .filter(|_| !answer.is_granted && !answer.is_implicit)
        {
            let person = self.person(answer.id);
            let address = self.address(person, channel);
            let people = || self.addresses.iter().map(|it| self.person(it.0));
            let has_changed =
                self.has_split || people().filter(|it| *it == person).count() > CHANNELS.len();
            let is_shared = people().any(|it| it != person && self.address(it, channel) == address);
            if has_changed && is_shared {
                self.contested_opt_outs.push((channel, address, answer));
            } else {
                self.opt_outs.push((channel, address, answer));
            }
        }
    }

    pub(super) fn set_address(&mut self, id: Name, channel: Name, address: usize) {
        self.addresses.push((id, channel, address));
    }

    pub(super) fn suppress(&mut self, channel: Name, address: usize) {
        self.suppressed.insert((channel, address));
    }

    pub(super) fn buy(&mut self, id: Name) {
        self.purchases.push((id, self.now));
        for number in self.ended_by(id, self.now) {
            self.requests[number].is_cancelled = true;
        }
    }

    fn ended_by(&self, buyer: Name, at: Timestamp) -> Vec<usize> {
        let requests = self.requests.iter().enumerate();
        let ended = requests.filter(|(number, it)| {
            purpose_of(*number) != "service"
                && self.person(it.id) == self.person(buyer)
                && it.asked_at < at
        });
        ended.map(|(number, _)| number).collect()
    }

    /// Returns false if the request was not made yet: a paused journey would not let it enter.
    pub(super) fn toggle_pause(&mut self, request: usize) -> bool {
        let request = self.requests.get_mut(request);
        request.map(|it| it.is_paused ^= true).is_some()
    }

    pub(super) fn paused(&self) -> Vec<usize> {
        (0..self.requests.len())
            .filter(|it| self.requests[*it].is_paused)
            .collect()
    }

    /// A purchase of either half counts for both. After a split, the engine may have forgotten it.
    pub(super) fn merge(&mut self, person: Name) {
        self.merged_into = Some(person);
        for (buyer, at) in self.purchases.clone() {
            for number in self.ended_by(buyer, at) {
                let request = &mut self.requests[number];
                request.is_cancelled |= !self.has_split;
                (request.was_obstructed, request.is_explained) = (true, true);
            }
        }
    }

    /// A split withdraws a digest that a worker holds.
    pub(super) fn split(&mut self) {
        let person = self.merged_into.take().unwrap();
        self.has_split = true;
        let requests = self.requests.iter_mut().enumerate();
        for (_, request) in requests
            .filter(|(n, it)| purpose_of(*n) != "service" && [person, ANONYMOUS].contains(&it.id))
        {
            (request.was_obstructed, request.is_explained) = (true, true);
        }
    }

    pub(super) fn send(&mut self, attempt: &Attempt) {
        self.sent.push(attempt.clone());
        attempt
            .requests
            .iter()
            .for_each(|it| self.requests[*it].is_sent = true);
    }

    pub(super) fn fail(&mut self, attempt: &Attempt) {
        for number in &attempt.requests {
            self.requests[*number]
                .failed_channels
                .insert(attempt.channel);
            self.requests[*number].is_explained = true;
        }
    }

    /// A late bounce may start a fallback, but need not.
    pub(super) fn bounce_late(&mut self, attempt: &Attempt) {
        self.sent.retain(|it| it != attempt);
        self.fail(attempt);
        for number in &attempt.requests {
            let request = &mut self.requests[*number];
            (request.is_sent, request.was_obstructed) = (false, true);
        }
    }
}
