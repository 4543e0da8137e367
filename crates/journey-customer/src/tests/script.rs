//! Runs scripts over journeys in virtual time.
//!
//! A script consists of these lines: `09:00 event NAME key=value …` (also `history NAME …`),
//! `again` (repeats the last event), `advance 2h`, `day 2026-03-28`, `claim [DESTINATION]`
//! (`claim-next`: the second effect), `ack`, `deliver`, `done VALUE`, `fail`, `nack 5m`, `return`,
//! `budget 3`, `full`, `poison NAME`, `park NAME`, `release`, `replay [withdrawn]`, `discard` (both
//! for the oldest incident), `pause JOURNEY`, `resume JOURNEY`, `close JOURNEY`, `end JOURNEY`
//! (operator controls), `set FACT VALUE [2h]` (a global variable), `visit` (a sweep),
//! `retry JOURNEY [STEP]`, and the lines of `script/operations.rs`. A time of day advances the
//! clock, and timers fire 1 ms after they are due. The invariants are checked after every command.
//! Address lookups are answered immediately. The journal omits lookups and status changes, and
//! numbers effects by their line. Versions that the customer does not need are retired before every
//! command.

mod catalog;
mod operations;
pub(super) mod texts;

use std::fmt::Write as _;
use std::sync::Arc;

use journey_model::{Catalog, PublishedDocument};
use journey_types::{
    ClusterKey, CustomerEvent, CustomerId, CustomerKey, EffectKey, EnrollmentId, EventId,
    EventName, Generation, JourneyId, SourceName, StepId, StoredFormat, TimeSpan, Timestamp, Value,
    WorkspaceId,
};

use super::records::{Records, is_bookkeeping};
use crate::journeys::{Enrollment, InstanceFact};
use crate::kernel::{
    Command, CustomerState, DecideContext, Decision, ExpectedValues, Fact, FactBody,
    ParkedInstances, Rejection, Reply, apply, decide,
};
use crate::messaging::{DeliverySettings, IncidentRef, Outcome, UnsubscribeSource, cap_uses};
use crate::profile::IngestMode;
use crate::reporting::printer;

/// Runs a script and returns its journal, one line per fact. The journal must be the same if every
/// event is delivered twice, and if the state is rebuilt from its facts before every command.
pub(super) fn run(yaml: &str, script: &str) -> String {
    let journal = run_under(yaml, script, Trouble::None);
    let facts_of = |journal: &str| {
        let lines = journal.lines().filter(|line| !line.contains(" -- "));
        lines.collect::<Vec<_>>().join("\n")
    };
    for trouble in [Trouble::EveryEventTwice, Trouble::RestartBeforeEveryCommand] {
        let troubled = run_under(yaml, script, trouble);
        let (troubled, calm) = (facts_of(&troubled), facts_of(&journal));
        assert_eq!(troubled, calm, "{trouble:?} changes the journal");
    }
    journal
}

fn run_under(yaml: &str, script: &str, trouble: Trouble) -> String {
    let mut world = World::new(yaml);
    world.trouble = trouble;
    world.script(script);
    world.journal()
}

/// The fault that is injected around the commands of a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Trouble {
    None,
    EveryEventTwice,
    RestartBeforeEveryCommand,
}

/// One customer in virtual time.
pub(super) struct World {
    pub(super) catalog: Arc<Catalog>,
    documents: Vec<PublishedDocument>,
    pub(super) state: CustomerState,
    pub(super) facts: Vec<Fact>,
    pub(super) now: Timestamp,
    pub(super) learned: Arc<crate::insight::Learned>,
    lines: Vec<String>,
    last_taken_in: Option<Command>,
    pub(super) last_claim: Option<(EffectKey, u32)>,
    n_events: usize,
    trouble: Trouble,
    delivery: DeliverySettings,
    pub(super) unsubscribe_source: UnsubscribeSource,
    has_incident_room: bool,
    /// Something was published since the last turn.
    may_be_behind: bool,
    /// The last sweep that reached the customer.
    pub(super) n_sweeps: u64,
    records: Records,
    pub(super) restore: crate::kernel::RestoreState,
    pub(super) former_incarnations: Vec<journey_types::FormerIncarnation>,
}

impl World {
    /// An unknown customer, on Monday 2026-01-05 at 09:00 UTC.
    pub(super) fn new(yaml: &str) -> Self {
        let mut world = Self::of("anna");
        world.publish(yaml);
        world
    }

    /// Another customer under the same journeys.
    pub(super) fn beside(&self, customer: &str) -> Self {
        let mut world = Self::of(customer);
        world.adopt(self);
        world
    }

    /// Adopts the published documents and operations of `other`.
    pub(super) fn adopt(&mut self, other: &Self) {
        self.catalog = Arc::clone(&other.catalog);
    }

    fn of(customer: &str) -> Self {
        let key = CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: CustomerId::new(customer).unwrap(),
        };
        Self {
            catalog: Arc::default(),
            documents: Vec::new(),
            state: CustomerState::new(key),
            facts: Vec::new(),
            learned: Arc::default(),
            now: Timestamp::parse("2026-01-05T09:00:00Z").unwrap(),
            lines: Vec::new(),
            last_taken_in: None,
            last_claim: None,
            n_events: 0,
            trouble: Trouble::None,
            delivery: DeliverySettings::default(),
            unsubscribe_source: UnsubscribeSource::Worker,
            has_incident_room: true,
            may_be_behind: false,
            n_sweeps: 0,
            records: Records::default(),
            restore: crate::kernel::RestoreState::default(),
            former_incarnations: Vec::new(),
        }
    }

    /// The segments that the customer is in.
    pub(super) fn segments(&self) -> Vec<String> {
        let segments = self.state.segments(&self.catalog.conditions);
        let segments = segments.iter().filter_map(Value::as_text);
        segments.map(str::to_owned).collect()
    }

    /// The usage of each cap as a line: `cap scope used/max`, and when a full cap has room.
    pub(super) fn cap_uses(&self) -> String {
        let uses = cap_uses(&self.state, &self.catalog, self.now);
        let lines = uses.into_iter().map(|used| {
            let free_at = used
                .free_at
                .map_or_else(String::new, |at| format!(" free {at}"));
            let (cap, scope) = (used.cap, used.scope);
            format!("{cap} {scope} {}/{}{free_at}", used.n_used, used.max)
        });
        lines.collect::<Vec<_>>().join("\n")
    }

    pub(super) fn script(&mut self, script: &str) {
        for line in script
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
        {
            self.line(line);
        }
    }

    /// Reports a temporary failure: `nack DELAY [REASON]`.
    fn nack(&mut self, rest: &str) {
        let (delay, reason) = rest.split_once(' ').unwrap_or((rest, "busy"));
        let reason = reason.to_owned();
        let retry_at = self.now.plus(TimeSpan::parse(delay).unwrap());
        self.settle(Outcome::FailedForNow { reason, retry_at });
    }

    fn line(&mut self, line: &str) {
        let (first, rest) = line.split_once(' ').unwrap_or((line, ""));
        if first.contains(':') {
            let day = self.now.to_string()[..10].to_owned();
            self.go_to(Timestamp::parse(&format!("{day}T{first}:00Z")).unwrap());
            return self.line(rest);
        }
        match first {
            "event" => self.event(rest, IngestMode::Live),
            "history" => self.event(rest, IngestMode::History),
            "again" => {
                let again = self.last_taken_in.clone().unwrap();
                self.command(&again);
            }
            "enroll" => self.enroll(rest),
            "advance" => self.go_to(self.now.plus(TimeSpan::parse(rest).unwrap())),
            "day" => self.go_to(Timestamp::parse(&format!("{rest}T00:00:00Z")).unwrap()),
            "claim" => self.claim(Some(rest).filter(|to| !to.is_empty()), 0),
            "claim-next" => self.claim(Some(rest).filter(|to| !to.is_empty()), 1),
            "done" => self.settle(Outcome::Completed {
                result: read_value(rest),
            }),
            "ack" => self.settle(Outcome::Sent),
            "deliver" => self.settle(Outcome::Delivered),
            "fail" => {
                let reason = "no such address".to_owned();
                self.settle(Outcome::FailedForGood { reason });
            }
            "nack" => self.nack(rest),
            "return" => {
                let span = Some(rest).filter(|span| !span.is_empty());
                let retry_at = span.map(|span| self.now.plus(TimeSpan::parse(span).unwrap()));
                self.settle(Outcome::Returned { retry_at });
            }
            "budget" => self.delivery.default.attempts_max = rest.parse().unwrap(),
            "full" => self.has_incident_room = false,
            "set" => self.set(rest),
            "poison" | "park" => {
                let event = self.new_event(rest);
                let mode = IngestMode::Live;
                let command = Box::new(Command::ingest(event, mode));
                let reason = "no such thing".to_owned();
                let parks = first == "park";
                self.command(&Command::Quarantine {
                    command,
                    reason,
                    parks,
                });
            }
            "release" => self.command(&Command::Release),
            "pause" | "resume" | "close" | "end" => self.instruct(first, rest),
            "visit" => {
                self.command(&Command::ApplyControls);
                self.n_sweeps = self.catalog.n_sweeps();
            }
            "ask" | "revert" | "cancel" | "promote" => {
                self.operate(first, rest);
            }
            "retry" => self.retry(rest),
            "replay" => self.replay(rest == "withdrawn"),
            "discard" => {
                let generation = self.state.generation;
                let what = self.oldest_incident();
                self.command(&Command::Discard { generation, what });
            }
            _ => panic!("unknown line in a script: {line}"),
        }
    }

    /// `retry JOURNEY [STEP]`.
    fn retry(&mut self, words: &str) {
        let (journey, step) = words.split_once(' ').unwrap_or((words, ""));
        let step = (!step.is_empty()).then(|| StepId::new(step).unwrap());
        self.command(&Command::RetryParked(Arc::new(ParkedInstances {
            journey: JourneyId::new(journey).unwrap(),
            step,
            reason: String::new(),
        })));
    }

    fn event(&mut self, words: &str, mode: IngestMode) {
        let mut words = words.split_whitespace();
        let name = words.next().unwrap();
        let mut event = self.new_event(name);
        for word in words {
            let (property, value) = word.split_once('=').unwrap();
            match property {
                "@id" => event.id = EventId::new(value).unwrap(),
                "@occurred" => event.occurred_at = Timestamp::parse(value).unwrap(),
                _ => {
                    event
                        .properties
                        .insert(property.to_owned(), read_value(value));
                }
            }
        }
        self.apply_event(Command::ingest(event, mode));
    }

    fn apply_event(&mut self, command: Command) {
        self.command(&command);
        // A rejected enrollment is not deduplicated, so a repeat would be rejected again.
        let is_refused = |line: &String| line.contains("-- not enrolled");
        let was_refused = self.lines.last().is_some_and(is_refused);
        if self.trouble == Trouble::EveryEventTwice && !was_refused {
            self.command(&command);
        }
        self.last_taken_in = Some(command);
    }

    /// `enroll JOURNEY NAME=VALUE …`, with an id of its own unless `@id` names one.
    fn enroll(&mut self, words: &str) {
        let command = self.enrollment(words);
        self.apply_event(command);
    }

    pub(super) fn enrollment(&mut self, words: &str) -> Command {
        let mut words = words.split_whitespace();
        self.n_events += 1;
        let mut enrollment = Enrollment {
            journey: JourneyId::new(words.next().unwrap()).unwrap(),
            id: EnrollmentId::new(format!("c{}", self.n_events)).unwrap(),
            input: std::collections::BTreeMap::new(),
        };
        for word in words {
            let (name, value) = word.split_once('=').unwrap();
            if name == "@id" {
                enrollment.id = EnrollmentId::new(value).unwrap();
            } else {
                let value = read_value(value);
                enrollment.input.insert(name.to_owned(), value);
            }
        }
        Command::Enroll(Arc::new(enrollment))
    }

    /// An event of this customer that occurs now, with an id of its own.
    pub(super) fn new_event(&mut self, name: &str) -> CustomerEvent {
        self.n_events += 1;
        CustomerEvent {
            customer: self.state.key.clone(),
            source: SourceName::new("test").unwrap(),
            id: EventId::new(format!("e{}", self.n_events)).unwrap(),
            name: EventName::new(name).unwrap(),
            occurred_at: self.now,
            channel: None,
            device: None,
            properties: std::collections::BTreeMap::new(),
        }
    }

    /// Advances the clock. Timers that are due up to `target` fire 1 ms after their due time.
    pub(super) fn go_to(&mut self, target: Timestamp) {
        assert!(target >= self.now, "the clock does not go back");
        while let Some(due_at) = self.state.next_wake_at().filter(|due_at| *due_at <= target) {
            self.now = self.now.max(due_at.plus(TimeSpan::from_ms(1)));
            self.command(&Command::FireTimers);
            assert!(
                self.state.next_wake_at() > Some(due_at) || self.state.next_wake_at().is_none(),
                "a timer that was due is still armed"
            );
        }
        self.now = self.now.max(target);
    }

    fn claim(&mut self, destination: Option<&str>, n_before: usize) {
        let is_paused = |journey: &JourneyId| self.catalog.is_paused(journey);
        let offered = self.state.offerable_effects(is_paused);
        let offered = offered
            .filter(|(_, row)| destination.is_none_or(|to| row.destination.to_string() == to));
        let effect = offered.map(|(_, row)| row.effect).nth(n_before);
        let effect = effect.unwrap_or(EffectKey::own(999));
        let until = self.now.plus(TimeSpan::from_secs(60));
        let worker = "w1".to_owned();
        self.command(&Command::Claim {
            effect,
            until,
            worker,
        });
    }

    /// Whether an effect was claimed, so that an outcome can be reported.
    pub(super) const fn has_claimed(&self) -> bool {
        self.last_claim.is_some()
    }

    /// The oldest incident, or a nonexistent dead letter if there is none.
    fn oldest_incident(&self) -> IncidentRef {
        let letters = self.state.incidents.dead_letters.keys().copied();
        let commands = self.state.incidents.quarantined.keys().copied();
        let mut all = letters
            .map(IncidentRef::DeadLetter)
            .chain(commands.map(IncidentRef::Command));
        all.next()
            .unwrap_or(IncidentRef::DeadLetter(EffectKey::own(999)))
    }

    fn replay(&mut self, even_withdrawn: bool) {
        let generation = self.state.generation;
        self.command(&match self.oldest_incident() {
            IncidentRef::DeadLetter(effect) => Command::ReplayDeadLetter {
                generation,
                effect,
                even_withdrawn,
            },
            IncidentRef::Command(entry) => Command::ReplayQuarantined { generation, entry },
        });
    }

    fn settle(&mut self, outcome: Outcome) {
        let (effect, attempt) = self.last_claim.unwrap();
        self.command(&Command::Settle {
            generation: self.state.generation,
            effect,
            attempt,
            outcome,
        });
    }

    /// Decides a command, and continues its turn until it is complete.
    pub(super) fn command(&mut self, command: &Command) {
        self.retire();
        if self.trouble == Trouble::RestartBeforeEveryCommand {
            let mut read_back = CustomerState::new(self.state.key.clone());
            self.facts
                .iter()
                .for_each(|fact| apply(&mut read_back, fact));
            self.state = read_back;
        }
        match self.decide(command) {
            Ok(reply) => self.note_reply(&reply),
            Err(rejection) => self.note(&format!("rejected: {rejection}")),
        }
        while self.state.paused_turn.is_some() {
            self.decide(&Command::ContinueTurn).unwrap();
        }
        self.answer_lookups();
        // A repeated sweep must not change a customer who is up to date.
        self.may_be_behind = self.trouble == Trouble::RestartBeforeEveryCommand;
    }

    fn answer_lookups(&mut self) {
        while self.state.incidents.parked.is_none() {
            let mut records = std::mem::take(&mut self.records);
            let answers = self.in_context(|context| records.answer(&self.state, context));
            self.records = records;
            let Some(answer) = answers.into_iter().next() else {
                return;
            };
            self.decide(&answer.into()).unwrap();
        }
    }

    /// Decides a command, applies its facts and checks the invariants.
    pub(super) fn decide(&mut self, command: &Command) -> Result<Reply, Rejection> {
        let decision = self.decision(command)?;
        let mut replayed = self.state.clone();
        for fact in &decision.events {
            apply(&mut replayed, fact);
            self.facts.push(fact.clone());
            if !is_bookkeeping(&fact.body) {
                self.lines.push(self.print(fact));
            }
        }
        assert_eq!(
            replayed, decision.state,
            "replaying the facts makes the state"
        );
        assert!(decision.reply != Reply::Duplicate || decision.events.is_empty());
        if let Reply::Claimed { row, .. } = &decision.reply {
            self.last_claim = Some((row.effect, row.attempt));
        }
        self.state = decision.state;
        self.assert_people_are_counted();
        self.assert_positions_are_counted();
        Ok(decision.reply)
    }

    /// Asserts that the facts alone determine how many journeys this customer is in.
    fn assert_people_are_counted(&self) {
        let counted = self.facts.iter().map(|fact| match &fact.body {
            FactBody::Instance(InstanceFact::Entered(entered)) => i32::from(!entered.is_secondary),
            FactBody::Instance(
                InstanceFact::Ended { still_enrolled, .. }
                | InstanceFact::HoldoutEnded { still_enrolled, .. },
            ) => -i32::from(!still_enrolled),
            FactBody::Overrides(crate::journeys::OverrideFact::Restored(it)) => {
                i32::from(it.is_revived && !it.is_secondary)
            }
            _ => 0,
        });
        let instances = self.state.instances.values();
        let inside: std::collections::BTreeSet<_> =
            instances.map(|instance| &instance.journey).collect();
        assert_eq!(counted.sum::<i32>(), i32::try_from(inside.len()).unwrap());
    }

    fn decision(&self, command: &Command) -> Result<Decision, Rejection> {
        self.in_context(|context| decide(&self.state, command, context))
    }

    pub(super) fn in_context<R>(&self, act: impl FnOnce(&DecideContext<'_>) -> R) -> R {
        let context = DecideContext {
            stamp: self.now.max(self.state.stamp),
            catalog: self.catalog.within(&self.state.key.workspace),
            cluster_key: &ClusterKey::new([1; 16]),
            generation: Generation::new(7),
            workspace_zone: "UTC",
            delivery: &self.delivery,
            unsubscribe_source: self.unsubscribe_source,
            has_incident_room: self.has_incident_room,
            rows_of_ids: crate::profile::RowsOfIds::NotAsked,
            stored_messages: None,
            may_be_behind: self.may_be_behind,
            n_sweeps: self.n_sweeps,
            waves: &[],
            expected_values: &ExpectedValues::default(),
            canary_places: &crate::kernel::CanaryPlaces::default(),
            dwell_norms: &crate::insight::DwellTimes::default(),
            learned: &self.learned,
            stored_format: StoredFormat::NEWEST,
            restore: self.restore,
            former_incarnations: &self.former_incarnations,
        };
        act(&context)
    }

    fn note_reply(&mut self, reply: &Reply) {
        match reply {
            Reply::Accepted
            | Reply::Fired { .. }
            | Reply::Continued
            | Reply::Decided(_)
            | Reply::Claimed { .. }
            | Reply::Recorded
            | Reply::Answered(_)
            | Reply::Withdrawn { .. } => {}
            Reply::Held { until } => self.note(&format!("held until {until}")),
            Reply::Duplicate => self.note("duplicate"),
            Reply::Enrolled { .. } => {}
            Reply::NotEnrolled { reason } => self.note(&format!("not enrolled: {reason}")),
            Reply::Retried { n_instances } => self.note(&format!("{n_instances} tried again")),
            Reply::Settled => self.note("settled before"),
            Reply::Replayed { note } if note.is_empty() => {}
            Reply::Replayed { note } => self.note(note),
            Reply::Released { was_parked: false } => self.note("not parked"),
            Reply::Discarded
            | Reply::Skipped { .. }
            | Reply::Expiry(_)
            | Reply::Contact(_)
            | Reply::Quarantined { .. }
            | Reply::Parked
            | Reply::Released { was_parked: true } => {}
        }
    }

    fn note(&mut self, text: &str) {
        let line = format!("{} -- {text}", self.clock(self.now));
        self.lines.push(line);
    }

    fn print(&self, fact: &Fact) -> String {
        let text = printer::describe(&fact.body);
        let mut words: Vec<String> = text.split(' ').map(str::to_owned).collect();
        for idx in 1..words.len() {
            let number = words[idx].trim_end_matches([',', ':']).to_owned();
            if let ("effect" | "task" | "letter" | "command", Ok(n)) =
                (&*words[idx - 1], number.parse())
            {
                let visible = self
                    .facts
                    .iter()
                    .take(n)
                    .filter(|it| !is_bookkeeping(&it.body));
                words[idx] = words[idx].replacen(&number, &visible.count().to_string(), 1);
            }
        }
        format!("{} {}", self.clock(fact.stamp), words.join(" "))
    }

    /// `01-05 09:00`, with seconds and milliseconds only if they are not zero.
    fn clock(&self, stamp: Timestamp) -> String {
        let text = stamp.to_string();
        let seconds = text[16..].trim_end_matches('Z');
        let seconds = if seconds == ":00" { "" } else { seconds };
        format!("{} {}{seconds}", &text[5..10], &text[11..16])
    }

    /// The journal so far, without the facts that create the customer.
    pub(super) fn journal(&self) -> String {
        let mut journal = String::new();
        let lines = self
            .lines
            .iter()
            .filter(|line| !line.contains(" created, generation "));
        for line in lines {
            writeln!(journal, "{line}").unwrap();
        }
        journal
    }
}

/// `42`, `1.5`, `true`, `null`, everything else is text.
pub(super) fn read_value(text: &str) -> Value {
    match text {
        "null" => Value::Null,
        "true" => Value::Bool(true),
        "false" => Value::Bool(false),
        _ if text.starts_with('\'') => Value::text(text.trim_matches('\'')),
        _ => text
            .parse()
            .map_or_else(|_| Value::text(text), Value::number),
    }
}
