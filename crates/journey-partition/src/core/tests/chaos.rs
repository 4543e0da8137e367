//! Random scripts with a journal that refuses, loses, delays and is taken over, and a clock that
//! jumps: what callers and workers were promised holds whatever happens. A failing seed is printed.

use std::collections::{BTreeMap, BTreeSet};

use journey_codec::{JournalEntry, SessionOpened};
use journey_customer::journeys::InstanceFact;
use journey_customer::kernel::{FactBody, Reply};
use journey_customer::messaging::{EffectFact, Outcome};
use journey_customer::profile::HistoryFact;
use journey_types::{CustomerKey, EventId, TimeSpan, Timestamp};

use super::harness::{CoreHarness, ingest, key};
use crate::core::{Answer, Input, Lifecycle, ProposalId, TicketId, WorkerCredit, WorkerId};
use crate::journal::ProposeResult;

const N_SEEDS: u64 = 60;
const N_STEPS: usize = 400;
const N_CUSTOMERS: u64 = 7;

/// The worker that stays; another one comes and goes.
const STEADY: WorkerId = WorkerId(1);

struct Chaos {
    harness: CoreHarness,
    seed: u64,
    /// What each ticket asked for.
    sent: BTreeMap<TicketId, (CustomerKey, EventId)>,
    tickets: BTreeSet<TicketId>,
    reads: BTreeSet<TicketId>,
    /// Applied, and not reported yet.
    unreported: Vec<(ProposalId, ProposeResult)>,
    credit: WorkerCredit,
    n_credit: u32,
    n_settled_dispatches: usize,
    n_ids: u64,
    leads: bool,
}

impl Chaos {
    fn new(seed: u64) -> Self {
        let mut harness = CoreHarness::with(|options| options.hosted_customers_max = 5).lead();
        let credit = harness.subscribe(STEADY.0, &["push", "email"], 3);
        Self {
            harness,
            seed,
            sent: BTreeMap::new(),
            tickets: BTreeSet::new(),
            reads: BTreeSet::new(),
            unreported: Vec::new(),
            credit,
            n_credit: 3,
            n_settled_dispatches: 0,
            n_ids: 0,
            leads: true,
        }
    }

    /// splitmix64.
    fn draw(&mut self, n: u64) -> u64 {
        self.seed = self.seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = self.seed;
        mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (mixed ^ (mixed >> 31)) % n
    }

    fn step(&mut self) {
        match self.draw(100) {
            0..45 => self.send(),
            45..65 => self.report_one(),
            65..70 => self.confirm(),
            70..80 => self.pass_time(),
            80..88 => self.settle_one(),
            88..90 => self.add_credit(),
            90..93 => self.flap_worker(),
            93..95 => {
                self.tickets_of_reads();
            }
            95..97 => self.change_leadership(),
            97 => {
                let other = JournalEntry::SessionOpened(SessionOpened { opener: 7 });
                self.harness.apply(&other);
            }
            _ => self.harness.input(Input::Wake),
        }
    }

    fn send(&mut self) {
        let n_commands = 1 + self.draw(3);
        for _ in 0..n_commands {
            let customer = format!("customer{}", self.draw(N_CUSTOMERS));
            let name = match self.draw(20) {
                0..8 => "seen",
                8..12 => "wait_a_minute",
                12..15 => "message_push",
                15..17 => "message_email",
                17 => "pause",
                18 => "grow_20",
                _ => "poison",
            };
            let is_repeat = self.n_ids > 0 && self.draw(4) == 0;
            let n = if is_repeat {
                self.draw(self.n_ids)
            } else {
                self.n_ids
            };
            self.n_ids = self.n_ids.max(n + 1);
            let id = n.to_string();
            let (customer, command) = ingest(&customer, name, &id, self.harness.now);
            let ticket = self.harness.submit(vec![(customer.clone(), command)]);
            self.sent
                .insert(ticket, (customer, EventId::new(&id).unwrap()));
            self.tickets.insert(ticket);
        }
    }

    /// Something becomes of the oldest proposal, or an old report arrives.
    fn report_one(&mut self) {
        if !self.unreported.is_empty() && self.draw(2) == 0 {
            let (proposal, result) = self.unreported.remove(0);
            let result = if self.draw(5) == 0 {
                ProposeResult::Lost
            } else {
                result
            };
            self.harness.report(proposal, result);
            return;
        }
        let Some((proposal, entry)) = self.harness.proposed.pop_front() else {
            return;
        };
        match self.draw(20) {
            0 => self
                .harness
                .report(proposal, ProposeResult::Refused("chaos".to_owned())),
            1 => self.harness.report(proposal, ProposeResult::Lost),
            2 => {
                self.harness.apply(entry.entry());
                self.harness.report(proposal, ProposeResult::Lost);
            }
            3..8 => {
                let result = self.harness.apply(entry.entry());
                self.unreported.push((proposal, result));
            }
            _ => {
                let result = self.harness.apply(entry.entry());
                self.harness.report(proposal, result);
            }
        }
    }

    fn confirm(&mut self) {
        let Some(confirmation) = self.harness.confirmations.pop_front() else {
            return;
        };
        let leads = self.draw(8) != 0;
        self.harness.input(Input::LeadershipConfirmed {
            confirmation,
            leads,
        });
    }

    fn pass_time(&mut self) {
        let ms = i64::try_from(self.draw(20_000)).unwrap();
        let span = TimeSpan::from_ms(ms);
        let is_back = self.draw(6) == 0;
        self.harness.now = if is_back {
            self.harness.now.minus(span)
        } else {
            self.harness.now.plus(span)
        };
        self.harness.input(Input::Wake);
    }

    fn settle_one(&mut self) {
        if self.n_settled_dispatches >= self.harness.dispatches.len() {
            return;
        }
        let dispatch = self.harness.dispatches[self.n_settled_dispatches].clone();
        self.n_settled_dispatches += 1;
        let reason = "chaos".to_owned();
        let outcome = match self.draw(6) {
            0 => Outcome::FailedForNow {
                reason,
                retry_at: Timestamp::EPOCH,
            },
            1 => Outcome::FailedForGood { reason },
            2 => return,
            3 => Outcome::Sent,
            _ => Outcome::Delivered,
        };
        let ticket = self.harness.settle(&dispatch, outcome);
        self.tickets.insert(ticket);
    }

    fn add_credit(&mut self) {
        self.credit.add(2);
        self.n_credit += 2;
        self.harness.input(Input::CreditAdded(STEADY));
    }

    fn flap_worker(&mut self) {
        if self.draw(2) == 0 {
            self.harness.subscribe(2, &["push"], 2);
        } else {
            self.harness.input(Input::Unsubscribe(WorkerId(2)));
        }
    }

    fn tickets_of_reads(&mut self) {
        let ticket = self.harness.read();
        self.reads.insert(ticket);
    }

    fn change_leadership(&mut self) {
        self.leads = !self.leads;
        self.harness.input(if self.leads {
            Input::LeadershipGained
        } else {
            Input::LeadershipLost
        });
    }

    /// Faults end; what is left comes to rest.
    fn heal(&mut self) {
        for (proposal, result) in std::mem::take(&mut self.unreported) {
            self.harness.report(proposal, result);
        }
        if !self.leads {
            self.change_leadership();
        }
        self.credit.add(10_000);
        self.n_credit += 10_000;
        self.harness.input(Input::CreditAdded(STEADY));
        // The last stamp may lie ahead of the clock, and claims of silent workers run out.
        for _ in 0..40 {
            self.harness.commit_all();
            for n in 0..N_CUSTOMERS {
                let ticket = self.harness.release(&format!("customer{n}"));
                self.tickets.insert(ticket);
            }
            self.harness.commit_all();
            while self.n_settled_dispatches < self.harness.dispatches.len() {
                let dispatch = self.harness.dispatches[self.n_settled_dispatches].clone();
                self.n_settled_dispatches += 1;
                let ticket = self.harness.settle(&dispatch, Outcome::Delivered);
                self.tickets.insert(ticket);
                self.harness.commit_all();
            }
            self.harness.pass(TimeSpan::from_secs(20));
            self.harness.input(Input::Wake);
        }
    }

    fn every_caller_has_one_answer_and_it_is_true(&self) {
        let committed = self.harness.committed.lock();
        let mut n_facts: BTreeMap<(CustomerKey, EventId), usize> = BTreeMap::new();
        for (customer, fact) in &committed.facts {
            if let FactBody::History(HistoryFact::EventAccepted { event, .. }) = &fact.body {
                *n_facts
                    .entry((customer.clone(), event.id.clone()))
                    .or_default() += 1;
            }
        }
        assert!(n_facts.values().all(|n| *n == 1), "an id was applied twice");
        let mut acknowledged = BTreeSet::new();
        for ticket in &self.tickets {
            let answer = self.harness.answer(*ticket);
            let answer = answer.unwrap_or_else(|| panic!("{ticket:?} was never answered"));
            let Some(sent) = self.sent.get(ticket) else {
                continue;
            };
            if let Answer::Done { reply, .. } = answer {
                assert!(
                    n_facts.contains_key(sent),
                    "{sent:?} was answered {reply:?} and is lost"
                );
                if *reply == Reply::Accepted {
                    assert!(acknowledged.insert(sent), "{sent:?} was accepted twice");
                }
            }
        }
        for read in &self.reads {
            assert!(
                self.harness.reads.contains_key(read),
                "{read:?} was never answered"
            );
        }
    }

    fn timers_fired_once_and_not_early(&self) {
        // Reads the committed state itself.
        let status = self.harness.core.status(self.harness.now);
        let committed = self.harness.committed.lock();
        let mut n_waiting: i64 = 0;
        for (_, fact) in &committed.facts {
            match &fact.body {
                FactBody::Instance(InstanceFact::Entered(_)) => n_waiting += 1,
                FactBody::Instance(InstanceFact::TimerFired { due_at, .. }) => {
                    n_waiting -= 1;
                    assert!(
                        fact.stamp > *due_at,
                        "due at {due_at}, fired at {}",
                        fact.stamp
                    );
                }
                _ => {}
            }
        }
        assert_eq!(
            n_waiting, 0,
            "as many timers fired as were armed: {status:?}"
        );
        assert!(
            committed
                .customers
                .values()
                .all(|state| state.paused_turn.is_none())
        );
    }

    fn effects_left_under_claims_only(&self) {
        let committed = self.harness.committed.lock();
        let mut claims = BTreeSet::new();
        let mut stamps: BTreeMap<&CustomerKey, Timestamp> = BTreeMap::new();
        for (customer, fact) in &committed.facts {
            if let FactBody::Effect(EffectFact::Claimed {
                effect, attempt, ..
            }) = &fact.body
            {
                claims.insert((customer, *effect, *attempt));
            }
            let before = stamps.insert(customer, fact.stamp);
            assert!(
                before.is_none_or(|before| before <= fact.stamp),
                "a stamp went back"
            );
        }
        let mut handed = BTreeSet::new();
        for dispatch in &self.harness.dispatches {
            let claim = (
                &dispatch.customer,
                dispatch.row.effect,
                dispatch.row.attempt,
            );
            assert!(claims.contains(&claim), "{claim:?} was never claimed");
            assert!(handed.insert(claim), "{claim:?} was handed over twice");
        }
        let open = committed.customers.values().map(|state| state.outbox.len());
        assert_eq!(open.sum::<usize>(), 0, "every effect found its end");
        let n_taken = self
            .harness
            .dispatches
            .iter()
            .filter(|h| h.worker == STEADY)
            .count();
        assert_eq!(
            self.credit.left() as usize + n_taken,
            self.n_credit as usize,
            "credit leaks"
        );
    }

    fn customers_are_at_rest(&self) {
        for n in 0..N_CUSTOMERS {
            let lifecycle = self.harness.core.lifecycle(&key(&format!("customer{n}")));
            assert!(
                matches!(lifecycle, Lifecycle::Idle | Lifecycle::Passive),
                "{lifecycle:?}"
            );
        }
        let status = self.harness.core.status(self.harness.now);
        assert_eq!((status.n_in_flight, status.n_mailed), (0, 0));
    }
}

fn run(seed: u64) -> Chaos {
    let mut chaos = Chaos::new(seed);
    for _ in 0..N_STEPS {
        chaos.step();
    }
    chaos.heal();
    chaos
}

#[test]
fn promises_hold_through_random_faults() {
    if !journey_test_env::long_tests_wanted() {
        return;
    }
    let mut seen = (0, 0, 0, 0);
    for seed in 0..N_SEEDS {
        let outcome = std::panic::catch_unwind(|| {
            let chaos = run(seed);
            chaos.every_caller_has_one_answer_and_it_is_true();
            chaos.timers_fired_once_and_not_early();
            chaos.effects_left_under_claims_only();
            chaos.customers_are_at_rest();
            let counters = chaos.harness.core.counters();
            let n_void = chaos.harness.committed.lock().n_void;
            (
                n_void,
                counters.n_sessions,
                counters.n_quarantined,
                counters.n_claims_unused,
            )
        });
        let Ok((n_void, n_sessions, n_quarantined, n_unused)) = outcome else {
            panic!("seed {seed} fails: run(seed) in core/tests/chaos.rs reproduces it");
        };
        seen.0 += n_void;
        seen.1 += n_sessions;
        seen.2 += n_quarantined;
        seen.3 += n_unused;
    }
    // Each fault has to prove that it happened.
    assert!(
        seen.0 > 100 && seen.1 > 200 && seen.2 > 200 && seen.3 > 5,
        "{seen:?}"
    );
}

#[test]
fn two_runs_of_a_seed_are_identical() {
    let facts = |seed| run(seed).harness.committed.lock().facts.clone();
    assert!(facts(11) == facts(11));
}
