//! Descriptions of facts, stored as a phrase number and its arguments. The wording can change at
//! any time, also for old timelines, without changing any state.
//!
//! ```text
//!   phrase (1), then for each `{}` of it: length or number with its kind (varint), text
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use journey_types::{
    TimeSpan, Timestamp, Value, push_varint, take_canonical_varint, unzigzag, zigzag,
};

macro_rules! phrases {
    ($($name:ident $kind:literal = $words:literal,)*) => {
        /// A fragment of a line. Its index is stored, so only append phrases and never remove one.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(crate) enum Phrase {
            $(#[doc = $words] $name,)*
        }

        /// For each phrase, the kind of the lines that begin with it, and its template.
        const PHRASES: &[(&str, &str)] = &[$(($kind, $words),)*];
    };
}

// `{name}` is an argument and becomes a field of the line. `{-name}` is a field that is not
// printed.
phrases! {
    Text "note" = "{text}",
    Event "event" = "event {event}",
    Property "" = " {name}={value}",
    RaisedBy "" = " (raised by #{raised_by})",
    FromHistory "" = " (history)",
    TraitSet "trait" = "trait {trait} = {value}",
    TraitRemoved "trait" = "trait {trait} removed",
    Lifecycle "trait" = "lifecycle = {lifecycle}",
    Entered "entered" = "#{instance} entered {journey} v{version}",
    Key "" = " [{key}]",
    AtStep "" = " at {step}",
    ByEnrollment "" = " by enroll {enrollment}",
    EntryRefused "refused" = "entry into {journey} v{version} rejected: {reason}",
    EntryInto "queued" = "entry into {journey}",
    By "" = " by {event}",
    Queued "" = " queued",
    OldestDropped "" = ", oldest dropped",
    StepMoved "step" = "#{instance} {step} -> {next}",
    Skipped "" = " (skipped)",
    TimedOut "" = " (timeout)",
    TookBranch "" = " (branch {branch})",
    AlreadyDue "" = " (already due at {due_at})",
    BranchAlreadyDue "" = " (branch {branch}, already due at {due_at})",
    Failed "" = " (failed: {reason})",
    RefusedBecause "" = " (refused: {reason})",
    TimerFired "timer" = "#{instance} timer fired: {timer}, due {due_at}",
    GoalReached "goal" = "#{instance} reached goal {goal}",
    InstanceParked "parked" = "#{instance} parked: {reason}",
    Retried "parked" = "#{instance} retries its step",
    EventDropped "pause" = "#{instance} will not see event {event}: the event buffer of the paused instance is full",
    WentOn "pause" = "#{instance} resumed after a pause, {delayed_by} later",
    TimerAt "" = ", {timer} at {due_at}",
    Completed "ended" = "#{instance} ended: completed",
    CompletedByGoal "ended" = "#{instance} ended: completed by goal {goal}",
    Exited "ended" = "#{instance} ended: exited:{reason}",
    MessageGranted "sent" = "#{instance} message {content} granted on {channel}: {why}",
    MessageRefused "refused" = "#{instance} message {content} skipped: {reason}",
    WorkEmitted "work" = "#{instance} {work} at {step} goes to {destination}",
    TaskOverdue "work" = "#{instance} task {effect} overdue since {due_at}",
    EscalatedTo "" = ", escalated to {destination}",
    Withdrawn "withdrawn" = "effect {effect} withdrawn: {reason}",
    WithdrawnLater "withdrawn" = "effect {effect} withdrawn unless already sent: {reason}",
    Sent "delivery" = "effect {effect} attempt {attempt} sent",
    Delivered "delivery" = "effect {effect} attempt {attempt} delivered",
    WorkCompleted "delivery" = "effect {effect} attempt {attempt} completed: {answer}",
    FailedForGood "delivery" = "effect {effect} attempt {attempt} failed permanently: {reason}",
    FailedForNow "delivery" = "effect {effect} attempt {attempt} failed for now, again at {retry_at}: {reason}",
    Returned "delivery" = "effect {effect} attempt {attempt} returned",
    ReturnedUntil "delivery" = "effect {effect} attempt {attempt} returned, again at {retry_at}",
    DeadLettered "delivery" = "effect {effect} became a dead letter: {reason}",
    Quarantined "incident" = "{command} quarantined: {reason}",
    CustomerParked "incident" = "customer parked: {reason}",
    CustomerReleased "incident" = "customer released",
    DeadLetterClosed "incident" = "dead letter {effect} {how}",
    CommandClosed "incident" = "quarantined command {command} {how}",
    // The following phrases appear only in journal output, not in timelines.
    Created "" = "created, generation {birth}",
    Enrolled "" = "enrolled in {journey}",
    Dequeued "" = " dequeued",
    Waits "" = "#{instance} waits",
    WaitsForTimer "" = "{separator} {timer} due {due_at}",
    WaitsForCondition "" = "{separator} branch {branch} is {value}",
    WaitsForEffect "" = "{separator} awaits effect {effect}",
    MatchedEarly "" = "#{instance} matched early: branch {branch} of {step}",
    VarSet "" = "#{instance} var {name} = {value}",
    VarRemoved "" = "#{instance} var {name} removed",
    PauseHold "" = "#{instance} waits until its journey resumes",
    HeldBackBeforeStep "" = "#{instance} waits before its step until its journey resumes",
    EventBuffered "" = "#{instance} event {event} buffered until its journey resumes",
    BufferedEventTaken "" = "#{instance} processes a buffered event",
    Claimed "" = "effect {effect} claimed: attempt {attempt} until {until}",
    TurnPaused "" = "turn paused, round {round}: {events} events, {instances} instances",
    TurnResumed "" = "turn resumed",
    // Append new phrases at the end: stored lines refer to a phrase by its index.
    OfJourney "" = "{-journey}",
    Detail "" = ": {detail}",
    NoEntryBy "not_entered" = "no entry into {journey} v{version} by {event}",
    NoEntryByEnrollment "not_entered" = "no entry into {journey} v{version} by enroll",
    Unmet "condition" = "{place} of {journey} v{version}",
    ConditionFalse "" = " (condition false)",
    EventTooOld "" = " (event too old)",
    HistorySaturated "" = " (history saturated)",
    NotEvaluated "" = " (condition not evaluated: {reason})",
    Also "" = "; ",
    TraitsSetAgain "" = "traits set again: {traits}",
    AggregatesForgotten "" = "{n} unused aggregates removed",
    MessageDeferred "deferred" = "#{instance} message {content} deferred until {until}: {reason}",
    MessageHeld "delivery" = "effect {effect} deferred until {until}: {reason}",
    ConsentGiven "consent" = "opted in to {purpose}",
    ConsentRefused "consent" = "opted out of {purpose}",
    OnChannel "" = " on {channel}",
    Suppressed "consent" = "suppressed on {channel}: {reason}",
    ToAddress "" = " ({address})",
    SuppressionLifted "consent" = "suppression lifted on {channel}",
    MessageCounted "" = "effect {effect} counts for caps until {until}",
    ZoneUnknown "" = " (invalid time zone: {reason})",
    HeldOutUntil "" = ", held out until {until}",
    WasHeldOut "" = " (held out)",
    ArmDrawn "experiment" = "#{instance} assigned to arm {arm} of {experiment}",
    HoldoutDrawn "" = "#{instance} counts as {arm}",
    ResultsCounted "" = "results of {journey} v{version}",
    ArmResults "" = ", {arm}: {results}",
    ByQualifying "" = " by its `qualify`",
    AfterJourney "" = " after {after} ended: {outcome}",
    NoEntryByQualifying "not_entered" = "no entry into {journey} v{version} by its `{by}`",
    NoEntryAfterJourney "not_entered" = "no entry into {journey} v{version} after {after}",
    ConditionsReviewed "" = "standing conditions: {n_begun} became true, {n_ended} became false",
    LookAgain "" = ", next evaluation at {look_at}",
    InterestSet "trait" = "interest {name} = {value}",
    InterestGone "trait" = "interest {name} removed",
    MessageBatched "deferred" = "#{instance} message of {step} waits for a digest: cap {cap} is reached",
    DigestAt "" = " until {at}",
    DigestDue "" = "digest of cap {cap} is due",
    BatchedWithdrawn "withdrawn" = "#{instance} digest items withdrawn",
    BySchedule "" = " by its `schedule` of {at}",
    WaitsLonger "timer" = "#{instance} waits {span} longer, by operation {operation}",
    WaitsShorter "timer" = "#{instance} waits {span} shorter, by operation {operation}",
    OperationsApplied "" = "operations applied up to {operation}",
    Touched "operation" = "#{instance} {change} by operation {operation}",
    OwnPause "" = "#{instance} is paused individually",
    OwnPauseEnded "" = "#{instance} is no longer paused individually, after {span}",
    StartDeferred "operation" = "#{instance} waits for its turn in the launch until {at}",
    PrioritySet "" = "#{instance} has a priority of at least {priority}",
    Saved "" = "#{instance} is saved for a revert of operation {operation}",
    SavepointDropped "" = "#{instance} is not restored by a revert of operation {operation}",
    Left "" = "#{instance} is moved from {step} of {journey} v{version}",
    ExitUndone "" = "#{instance} is running again: its exit was reverted",
    Placed "operation" = "#{instance} is now at {step} of {journey} v{version}",
    EarlierEventCounted "" = "an earlier event counted",
    Merged "identity" = "{identifier} was merged into this customer",
    NotMerged "identity" = "not merged: {reason}",
    Unlinked "identity" = "{identifier} now belongs to another customer",
    Split "identity" = "{identifier} was split off",
    Imported "identity" = "imported from {origin}",
    InstanceCame "identity" = "#{instance} of {journey} v{version} came from another identifier",
    InstanceWent "identity" = "#{instance} of {journey} v{version} went to another identifier",
    RelayMessageSent "" = "{parcel} goes to {identifier}",
    TraitsSourceSet "" = "traits set by source {source}",
    StruggleBegan "struggle" = "a struggle began: {reason}",
    StruggleEnded "struggle" = "a struggle ended: {how}",
    Forked "branch" = "#{branch} is a branch of #{parent} from {step} on",
    Joined "branch" = "branch #{branch} ended",
    Chosen "decision" = "{arm} was chosen for {placement} with probability {propensity}: {reason}",
    PausedByStruggle "deferred" = "#{instance} pauses until a struggle ends: {struggle}",
    OptOutWidened "consent" = "opt-out widened: {reason}",
    Readdressed "delivery" = "effect {effect} goes to the customer's new address",
    ItemsWithdrawn "withdrawn" = "#{instance} digest item withdrawn, since {reason}",
    ItemPaused "deferred" = "#{instance} digest item of {step} waits until a pause ends",
    StatusChanged "" = "effect {effect} is {status}",
    GoalValueInvalid "" = " (counted without its value: {reason})",
    Shifted "operation" = "#{instance} dates shift by {span}, by operation {operation}",
    JourneyForgotten "" = "the state of deleted journey {journey} is removed",
    ScheduleDue "" = "schedule of {journey} due {due_at}",
    ScheduleIdle "" = "schedule of {journey} not armed",
    UntilResume "" = " waits for the resume",
    PendingRemoved "" = "pending entry {position} removed",
    PendingEventKept "" = "event {event} buffered for pending entry {position}",
    PendingEventNotKept "pause" = "the pending entry into {journey} will not see event {event}: its event buffer is full",
    FailureReported "" = "schedule failure of {journey} reported",
    TaskClaimed "" = "task {effect} claimed by {agent}",
    TaskReleased "" = "task {effect} released",
    Reservation "contact" = "contact {reservation} by {sender} on {channel} for {purpose}: {status}",
    ReservedUntil "" = " until {until}",
    ReservationDenied "contact_denied" = "contact by {sender} on {channel} for {purpose} denied: {reason}",
    ReasonGiven "public_reason" = "{-effect}reason for the customer: {public_reason}",
    GoalWindowStarted "" = "#{instance} goal {goal} counts until {until}",
    Order "order" = "{type} of {amount}",
    AttributedTo "" = " attributed to message {content} of {journey} (last touch: {touch})",
}

impl Phrase {
    fn of(number: u8) -> Option<&'static str> {
        PHRASES.get(usize::from(number)).map(|(_, words)| *words)
    }
}

/// The number of placeholders in a template.
fn n_parts(words: &str) -> usize {
    words.matches('{').count()
}

/// An argument of a phrase.
#[derive(Debug, Clone, Copy)]
pub(crate) enum PhraseValue<'a> {
    /// A text, truncated at the line's size limit.
    Text(&'a str),
    /// A number.
    Number(u64),
    /// An instant.
    At(Timestamp),
    /// A span.
    Span(TimeSpan),
}

const TEXT: u64 = 0;
const NUMBER: u64 = 1;
const AT: u64 = 2;
const SPAN: u64 = 3;
const KINDS: u64 = 4;

impl<'a> From<&'a str> for PhraseValue<'a> {
    fn from(text: &'a str) -> Self {
        Self::Text(text)
    }
}

/// A builder for an encoded line.
#[derive(Debug)]
pub(crate) struct Phrases {
    bytes: Vec<u8>,
    size_bytes_max: usize,
}

impl Phrases {
    /// Starts a line that is truncated at about `size_bytes_max` bytes.
    pub(super) fn up_to(size_bytes_max: usize) -> Self {
        Self::after(Vec::new(), size_bytes_max)
    }

    /// Like [`Self::up_to`], but appends the line to `bytes`.
    pub(super) const fn after(bytes: Vec<u8>, size_bytes_max: usize) -> Self {
        Self {
            size_bytes_max: size_bytes_max.saturating_add(bytes.len()),
            bytes,
        }
    }

    /// Appends a phrase, with one argument for each placeholder.
    pub(super) fn push(&mut self, phrase: Phrase, parts: &[PhraseValue<'_>]) {
        debug_assert_eq!(
            n_parts(PHRASES[phrase as usize].1),
            parts.len(),
            "{phrase:?}"
        );
        if self.bytes.len() >= self.size_bytes_max {
            return;
        }
        self.bytes.push(phrase as u8);
        for part in parts {
            match part {
                PhraseValue::Text(text) => {
                    let room = self.size_bytes_max.saturating_sub(self.bytes.len());
                    let text = &text[..text.floor_char_boundary(room)];
                    push_varint(&mut self.bytes, text.len() as u64 * KINDS + TEXT);
                    self.bytes.extend_from_slice(text.as_bytes());
                }
                PhraseValue::Number(number) => self.push_number(*number, NUMBER),
                PhraseValue::At(at) => self.push_number(zigzag(at.unix_ms()), AT),
                PhraseValue::Span(span) => self.push_number(zigzag(span.ms()), SPAN),
            }
        }
    }

    /// Adds a phrase of a name and a value.
    pub(super) fn push_value(&mut self, phrase: Phrase, name: &str, value: &Value) {
        if self.bytes.len() < self.size_bytes_max {
            self.push(phrase, &[name.into(), value.to_string().as_str().into()]);
        }
    }

    /// The lowest bits hold the kind. A number too large for the rest is clamped, which does not
    /// happen in practice.
    fn push_number(&mut self, number: u64, kind: u64) {
        push_varint(&mut self.bytes, number.min(u64::MAX / KINDS) * KINDS + kind);
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    pub(super) fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}

/// One statement of a line, as structured data.
#[derive(Debug)]
pub(crate) struct Sentence {
    /// The stored number of the phrase that it begins with.
    pub(crate) phrase: u8,
    /// The kind of the phrase that it begins with.
    pub(crate) kind: &'static str,
    /// The rendered text.
    pub(crate) text: String,
    /// The arguments by name.
    pub(crate) fields: BTreeMap<String, String>,
}

/// Every kind of sentence in a timeline, in alphabetical order.
pub(super) fn kinds() -> Vec<&'static str> {
    let kinds = PHRASES.iter().map(|(kind, _)| *kind);
    let kinds: BTreeSet<&str> = kinds.filter(|kind| !kind.is_empty()).collect();
    kinds.into_iter().collect()
}

/// Whether a line is kept after its eviction from the latest lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Retention {
    /// The line is dropped.
    Never,
    /// The line is kept unless a recent one is identical, because every event can produce it.
    UnlessRepeated,
    /// The line is kept.
    Always,
}

/// The kind of the phrase that a line begins with.
pub(super) fn kind_of(said: &[u8]) -> &'static str {
    let kind = said
        .first()
        .and_then(|first| PHRASES.get(usize::from(*first)));
    kind.map_or("", |(kind, _)| *kind)
}

/// How a line is kept.
pub(super) fn retention(said: &[u8]) -> Retention {
    match kind_of(said) {
        "" | "event" | "trait" | "step" | "timer" => Retention::Never,
        "not_entered" | "condition" | "contact_denied" => Retention::UnlessRepeated,
        _ => Retention::Always,
    }
}

/// Renders an encoded line as text.
pub(super) fn read(mut bytes: &[u8]) -> String {
    let mut text = String::new();
    while let Some(piece) = take_piece(&mut bytes) {
        text.push_str(&piece.text);
    }
    text
}

/// Decodes a line into its sentences.
pub(super) fn sentences(mut bytes: &[u8]) -> Vec<Sentence> {
    let mut sentences: Vec<Sentence> = Vec::new();
    let mut is_next = true;
    while let Some(piece) = take_piece(&mut bytes) {
        if piece.phrase == Phrase::Also as u8 {
            is_next = true;
            continue;
        }
        if is_next {
            sentences.push(Sentence {
                phrase: piece.phrase,
                kind: piece.kind,
                text: String::new(),
                fields: BTreeMap::new(),
            });
            is_next = false;
        }
        if let Some(sentence) = sentences.last_mut() {
            sentence.text.push_str(&piece.text);
            sentence.fields.extend(piece.fields());
        }
    }
    sentences
}

/// A decoded phrase with its arguments.
struct Piece {
    phrase: u8,
    kind: &'static str,
    text: String,
    parts: Vec<(&'static str, String)>,
}

impl Piece {
    fn fields(self) -> Vec<(String, String)> {
        const SKIP_REASONS: [(Phrase, &str); 6] = [
            (Phrase::ConditionFalse, "condition_false"),
            (Phrase::EventTooOld, "event_too_old"),
            (Phrase::HistorySaturated, "history_saturated"),
            (Phrase::NotEvaluated, "not_evaluated"),
            (Phrase::ZoneUnknown, "zone_unknown"),
            (Phrase::GoalValueInvalid, "goal_value_invalid"),
        ];
        if self.phrase == Phrase::Property as u8 {
            let [(_, name), (_, value)] = &self.parts[..] else {
                return Vec::new();
            };
            return vec![(format!("properties.{name}"), value.clone())];
        }
        let skip_reason = SKIP_REASONS.iter().find(|(it, _)| *it as u8 == self.phrase);
        let skip_reason = skip_reason.map(|(_, code)| ("obstacle", (*code).to_owned()));
        let parts = self.parts.into_iter().chain(skip_reason);
        parts.map(|(name, part)| (name.to_owned(), part)).collect()
    }
}

/// Decodes the next phrase. Lines are validated when stored, so decoding stops early only for a
/// line from another release.
fn take_piece(bytes: &mut &[u8]) -> Option<Piece> {
    let (phrase, rest) = bytes.split_first()?;
    let (kind, words) = PHRASES.get(usize::from(*phrase)).copied()?;
    *bytes = rest;
    let mut pieces = words.split('{');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    let mut parts = Vec::new();
    for piece in pieces {
        let (name, words) = piece.split_once('}').unwrap_or_default();
        let mut part = String::new();
        take_part(bytes, &mut part);
        let hidden = name.strip_prefix('-');
        if hidden.is_none() {
            text.push_str(&part);
        }
        text.push_str(words);
        parts.push((hidden.unwrap_or(name), part));
    }
    Some(Piece {
        phrase: *phrase,
        kind,
        text,
        parts,
    })
}

fn take_part(bytes: &mut &[u8], out: &mut String) {
    let Some(number) = take_canonical_varint(bytes) else {
        return;
    };
    let (number, kind) = (number / KINDS, number % KINDS);
    let written = match kind {
        NUMBER => write!(out, "{number}"),
        AT => write!(out, "{}", Timestamp::from_unix_ms(unzigzag(number))),
        SPAN => write!(out, "{}", TimeSpan::from_ms(unzigzag(number))),
        _ => {
            let length = usize::try_from(number).unwrap_or(usize::MAX);
            let (text, rest) = bytes.split_at(length.min(bytes.len()));
            *bytes = rest;
            out.write_str(&String::from_utf8_lossy(text))
        }
    };
    written.expect("writing to text cannot fail");
}

/// Whether the bytes are whole phrases that this release knows.
pub(super) fn are_phrases(mut bytes: &[u8]) -> bool {
    while let Some((phrase, rest)) = bytes.split_first() {
        bytes = rest;
        let Some(words) = Phrase::of(*phrase) else {
            return false;
        };
        for _ in 0..n_parts(words) {
            let Some(number) = take_canonical_varint(&mut bytes) else {
                return false;
            };
            if number % KINDS == TEXT {
                let length = usize::try_from(number / KINDS).unwrap_or(usize::MAX);
                let Some((text, rest)) = bytes.split_at_checked(length) else {
                    return false;
                };
                if std::str::from_utf8(text).is_err() {
                    return false;
                }
                bytes = rest;
            }
        }
    }
    true
}

#[cfg(test)]
mod tests;
