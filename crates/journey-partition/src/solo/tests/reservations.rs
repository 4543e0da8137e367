//! Reservations and journey messages never exceed a cap, through failovers, in virtual time.
//!
//! Seeded random scripts play external tools, journeys and a worker against one customer. The
//! oracle sees only the contacts that these actors really make, and never the customer's own
//! counts.

use std::fmt::Write as _;
use std::sync::Arc;

use journey_customer::kernel::{Command, Reply};
use journey_customer::messaging::{
    ContactAction, ContactCall, ContactReply, Outcome, PlannedContact, Reservation, ReservationId,
    ReservationStatus,
};
use journey_customer::profile::IngestMode;
use journey_model::Catalog;
use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{CrashPoint, MemoryEngine};
use journey_types::{TimeSpan, Timestamp, draw};

use super::{catalog, key, options, purchase, start};
use crate::core::{Answer, Destinations, Dispatch, Input, Subscription, WorkerCredit, WorkerId};
use crate::solo::{AnsweredEffects, SoloOptions, SoloPartition};

/// Scripts in every run, and with `RUN_SLOW_TESTS`. One takes up to a second in a debug build.
const N_SEEDS: usize = 30;
const N_SEEDS_SLOW: usize = 600;
const N_STEPS: usize = 150;

const WINDOW: TimeSpan = TimeSpan::from_hours(1);
/// The caps of [`shop`]: the channel that each counts, if it counts only one, and its maximum.
const CAPS: [(Option<&str>, usize); 2] = [(None, 4), (Some("sms"), 2)];
const ACTIONS: [&str; 3] = ["defer", "skip", "digest, content: note"];

fn shop(action: &str) -> Arc<Catalog> {
    let text = format!(
        "policy: house
caps:
  all: {{ max: 4, per: 1h, then: {action} }}
  texts: {{ max: 2, per: 1h, channels: [sms] }}
---
journey: thanks
entry: [ {{ event: purchase }} ]
reentry: {{ concurrent: 3 }}
steps: {{ say: {{ message: {{ content: note, channels: [push, sms] }} }} }}
---
content: note
variants: [ {{ channel: push, body: Hi }}, {{ channel: sms, body: Hi }} ]"
    );
    catalog(&text)
}

fn contact_command(action: ContactAction) -> Command {
    Command::Contact(Arc::new(ContactCall {
        identifier: key("ann").customer,
        has_started_lookup: false,
        action,
    }))
}

fn planned(channel: &str) -> PlannedContact {
    PlannedContact {
        sender: "external/crm".parse().unwrap(),
        purpose: "service".to_owned(),
        channels: vec![channel.parse().unwrap()],
    }
}

/// The decision and the reservation of a reply to a contact call.
fn result_of(answer: Answer) -> Option<(bool, Option<Reservation>)> {
    match answer {
        Answer::Done {
            reply: Reply::Contact(reply),
            ..
        } => match *reply {
            ContactReply::Decided {
                decision,
                reservation,
            } => Some((decision.is_ok(), reservation)),
            ContactReply::Ended(reservation) => Some((true, reservation)),
            other => panic!("{other:?}"),
        },
        Answer::Done { .. } => None,
        other => panic!("{other:?}"),
    }
}

/// Starts a leader on the stored rows, with a worker.
fn lead(
    engine: &MemoryEngine,
    catalog: &Arc<Catalog>,
    now: Timestamp,
) -> (SoloPartition, WorkerCredit) {
    let options = SoloOptions {
        catalog: Arc::clone(catalog),
        start: now,
        ..options(AnsweredEffects::Nothing)
    };
    let mut solo = SoloPartition::open(options, Arc::new(engine.clone())).unwrap();
    let credit = WorkerCredit::new();
    let subscription = Subscription {
        worker: WorkerId(7),
        name: "worker".to_owned(),
        workspace: key("ann").workspace,
        destinations: Destinations::every_channel(),
        credit: credit.clone(),
        claim_span: TimeSpan::from_days(30),
    };
    solo.input(Input::Subscribe(subscription)).unwrap();
    (solo, credit)
}

/// One run of a script.
struct Run {
    solo: SoloPartition,
    credit: WorkerCredit,
    engine: MemoryEngine,
    catalog: Arc<Catalog>,
    /// The reservations that tools hold.
    held: Vec<Reservation>,
    /// The messages that the worker holds, with their dispatch times.
    in_flight: Vec<(Timestamp, Dispatch)>,
    /// Every contact that reached the customer: its time, its channel and whether a tool made it.
    contacts: Vec<(Timestamp, String, bool)>,
    seed: usize,
    n_draws: usize,
    log: String,
}

impl Run {
    fn new(catalog: &Arc<Catalog>, seed: usize) -> Self {
        let engine = MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX);
        let (mut solo, credit) = lead(&engine, catalog, start());
        let first = purchase("ann", "first", start());
        solo.ingest(first, IngestMode::Live).unwrap();
        Self {
            solo,
            credit,
            engine,
            catalog: Arc::clone(catalog),
            held: Vec::new(),
            in_flight: Vec::new(),
            contacts: Vec::new(),
            seed,
            n_draws: 0,
            log: String::new(),
        }
    }

    fn draw(&mut self, below: usize) -> usize {
        self.n_draws += 1;
        let (seed, n_draws) = (self.seed.to_string(), self.n_draws.to_string());
        usize::try_from(draw([seed.as_str(), n_draws.as_str()])).unwrap_or(usize::MAX) % below
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.draw(all.len())]
    }

    /// Submits commands as one batch, and returns the results of the contact calls.
    fn submit(&mut self, commands: &[Command]) -> Vec<(bool, Option<Reservation>)> {
        let batch = commands.iter().map(|it| (key("ann"), it.clone()));
        let answers = self.solo.submit(batch.collect()).unwrap();
        let results: Vec<_> = answers.into_iter().filter_map(result_of).collect();
        let kinds: Vec<_> = commands.iter().map(Command::kind).collect();
        writeln!(self.log, "{} {kinds:?} {results:?}", self.solo.now()).unwrap();
        results
    }

    fn call(&mut self, action: ContactAction) -> (bool, Option<Reservation>) {
        self.submit(&[contact_command(action)]).remove(0)
    }

    /// The new leader has only the stored rows.
    fn fail_over(&mut self) {
        writeln!(self.log, "failover").unwrap();
        self.solo.checkpoint().unwrap();
        self.engine = self.engine.crash(CrashPoint::Flushed);
        (self.solo, self.credit) = lead(&self.engine, &self.catalog, self.solo.now());
    }

    /// Tools and journeys ask at once. Sometimes the leader dies before its answers arrive.
    fn compete(&mut self) {
        let mut commands = Vec::new();
        for _ in 0..=self.draw(4) {
            let (channel, minutes) = (self.pick(&["sms", "phone_call"]), self.pick(&[5, 30, 90]));
            let number = self.n_draws;
            commands.push(match self.draw(3) {
                0 => {
                    let event = purchase("ann", &number.to_string(), self.solo.now());
                    Command::ingest(event, IngestMode::Live)
                }
                _ => contact_command(ContactAction::Reserve {
                    contact: planned(channel),
                    id: ReservationId(number as u64),
                    ttl: TimeSpan::from_secs(minutes * 60),
                }),
            });
        }
        let mut results = self.submit(&commands);
        if self.draw(4) == 0 {
            self.fail_over();
            let lost = std::mem::replace(&mut results, self.submit(&commands));
            for (before, after) in lost.iter().zip(&results).filter(|(it, _)| it.0) {
                assert_eq!(before, after, "seed {}\n{}", self.seed, self.log);
            }
        }
        let allowed = results.into_iter().filter(|(is_allowed, _)| *is_allowed);
        self.held.extend(allowed.map(|(_, it)| it.unwrap()));
    }

    /// A tool makes its contact, releases its place, or crashes and leaves the place to expire.
    fn use_reservation(&mut self) {
        let now = self.solo.now();
        self.held.retain(|it| now < it.expires_at);
        if self.held.is_empty() {
            return;
        }
        let idx = self.draw(self.held.len());
        let held = self.held.swap_remove(idx);
        match self.draw(5) {
            0 => {}
            1 | 2 => {
                self.call(ContactAction::Release(held.id));
                let (has_room, _) = self.call(ContactAction::Check(planned("sms")));
                let state = self.solo.customer(&key("ann")).unwrap().unwrap();
                let is_waiting = !state.instances.is_empty() || !state.contact.digests.is_empty();
                assert!(
                    !(has_room && is_waiting),
                    "seed {}\n{}",
                    self.seed,
                    self.log
                );
            }
            _ => {
                self.contacts.push((now, held.channel.to_string(), true));
                let status = self.call(ContactAction::Confirm(held.id)).1.unwrap().status;
                assert_eq!(status, ReservationStatus::Confirmed, "seed {}", self.seed);
            }
        }
    }

    fn dispatch(&mut self) {
        self.credit.add(1);
        self.solo.input(Input::Wake).unwrap();
        assert!(self.credit.withdraw() <= 1);
        let now = self.solo.now();
        let taken = self.solo.take_dispatches().into_iter();
        self.in_flight.extend(taken.map(|it| (now, it)));
    }

    fn settle(&mut self) {
        let Some((at, taken)) = self.in_flight.pop() else {
            return;
        };
        let (reason, retry_at) = ("rejected".to_owned(), self.solo.now());
        let outcome = match self.draw(5) {
            0 => Outcome::FailedForNow { reason, retry_at },
            1 => Outcome::FailedForGood { reason },
            _ => Outcome::Sent,
        };
        let channel = taken.row.destination.to_string();
        writeln!(self.log, "{channel} message of {at}: {outcome:?}").unwrap();
        if outcome == Outcome::Sent {
            self.contacts.push((at, channel, false));
        }
        self.submit(&[Command::Settle {
            generation: taken.row.generation,
            effect: taken.row.effect,
            attempt: taken.row.attempt,
            outcome,
        }]);
    }

    fn step(&mut self) {
        let secs = self.pick(&[1, 1, 60, 60, 300, 900]);
        let later = self.solo.now().plus(TimeSpan::from_secs(secs));
        self.solo.advance_to(later).unwrap();
        match self.draw(16) {
            0..=4 => self.compete(),
            5..=8 => self.use_reservation(),
            9 => self.fail_over(),
            10 => self.dispatch(),
            _ => {
                self.dispatch();
                self.settle();
            }
        }
    }

    /// Checks every window, and returns how many were full with contacts of tools and of journeys.
    fn check_caps(&self) -> usize {
        let mut n_contested = 0;
        for (only, max) in CAPS {
            let covered = self.contacts.iter();
            let covered = covered.filter(|(_, channel, _)| only.is_none_or(|it| it == channel));
            for (from, ..) in covered.clone() {
                let window = *from..from.plus(WINDOW);
                let inside: Vec<_> = covered
                    .clone()
                    .filter(|it| window.contains(&it.0))
                    .collect();
                let (seed, log) = (self.seed, &self.log);
                assert!(inside.len() <= max, "seed {seed}: {inside:?}\n{log}");
                let is_mixed = inside.iter().any(|it| it.2) && inside.iter().any(|it| !it.2);
                n_contested += usize::from(inside.len() == max && is_mixed);
            }
        }
        n_contested
    }
}

#[test]
fn reservations_and_messages_never_exceed_a_cap() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let catalogs = ACTIONS.map(shop);
    let is_slow = journey_test_env::slow_tests_wanted();
    let n_seeds = if is_slow { N_SEEDS_SLOW } else { N_SEEDS };
    let (mut n_contacts, mut n_contested) = (0, 0);
    for seed in 0..n_seeds {
        let mut run = Run::new(&catalogs[seed % catalogs.len()], seed);
        (0..N_STEPS).for_each(|_| run.step());
        n_contested += run.check_caps();
        n_contacts += run.contacts.len();
    }
    eprintln!("{n_seeds} scripts, {n_contacts} contacts, {n_contested} full and shared windows");
    assert!(n_contested > n_seeds, "the scripts seldom reach a cap");
}
