//! Timers beyond the timer horizon, across a slot move, a pause, a merge and an erasure.

use std::sync::Arc;

use journey_customer::kernel::{Command, RelayBody, RelayMessage, Reply};
use journey_model::{Catalog, Instruction, JourneyControl};
use journey_storage::{Scan, Table};
use journey_types::{CustomerKey, JourneyId, TimeSpan, slot_of};

use super::{N_CUSTOMERS, Partition, customers, moving};
use crate::core::tests::harness::{CLUSTER_KEY, catalog_of, key};
use crate::{Answer, Erasures, Input, Shredding, index_approaching_timers};

const RENEWAL: &str = "
journey: renewal
entry: [ { event: subscribed } ]
steps: { rest: { delay: 30d, next: end } }
";
const DELAY_DAYS: u32 = 30;
/// The days on which a test changes something, and whether the timers have index rows by then.
const CHANGE_DAYS: [(u32, bool); 2] = [(1, false), (28, true)];
/// More than the round trips of a merge.
const RELAY_ROUNDS: usize = 10;

fn renewal(revision: u64) -> Catalog {
    Catalog::clone(&catalog_of(RENEWAL, revision))
}

impl Partition {
    /// A partition whose customers subscribed `n_days` ago.
    fn with_subscribers(number: u32, subscribers: &[String], n_days: u32) -> Self {
        let mut partition = Self::new(number);
        partition.input(Input::CatalogOffered(Arc::new(renewal(2))));
        for customer in subscribers {
            let reply = partition.send(customer, "subscribed", "1");
            assert_eq!(reply, Ok(Reply::Accepted));
        }
        partition.pass_days(n_days);
        partition
    }

    /// Writes all rows and runs the timer index job once a day.
    fn pass_days(&mut self, n_days: u32) {
        for _ in 0..n_days {
            self.now = self.now.plus(TimeSpan::from_days(1));
            self.input(Input::Wake);
            self.write_everything();
            while index_approaching_timers(&self.replica).unwrap() {}
        }
    }

    fn has_timer_rows(&self) -> bool {
        let tree = self.replica.lock().options().tree;
        let first = Scan::prefix(tree.as_ref(), &Table::Timer.key().finish()).next();
        first.transpose().unwrap().is_some()
    }

    /// Checks that `n_timers` fire in `n_days`, to within a day, and that none fires at another time.
    fn expect_timers_in(&mut self, n_days: u32, n_timers: usize) {
        let n_timers = n_timers as u64;
        for (n_days, expected) in [(n_days - 1, 0), (2, n_timers), (DELAY_DAYS, n_timers)] {
            self.pass_days(n_days);
            let counts = self.counts();
            assert_eq!(counts.timers_fired, expected);
            assert_eq!(counts.completed, expected);
        }
    }

    fn control_renewal(&mut self, revision: u64, control: JourneyControl) {
        let mut catalog = renewal(revision);
        let journey = JourneyId::new("renewal").unwrap();
        Arc::make_mut(&mut catalog.controls).insert(journey, control);
        self.input(Input::CatalogOffered(Arc::new(catalog)));
    }

    fn deliver(&mut self, receiver: &CustomerKey, message: RelayMessage) {
        let answers = self.submit(vec![(receiver.clone(), Command::from(message))]);
        assert!(matches!(answers[0], Answer::Done { .. }), "{answers:?}");
    }

    fn request(&mut self, customer: &CustomerKey, body: RelayBody) {
        self.deliver(customer, RelayMessage::request(&customer.customer, body));
    }

    /// Delivers and acknowledges the relay messages of a customer.
    fn relay(&mut self, sender: &CustomerKey) {
        let queues = self.replica.lock().relay_messages(sender).unwrap();
        for (receiver, messages) in queues {
            let numbers = messages.iter().map(|it| it.number).collect();
            for message in messages {
                self.deliver(&receiver, message);
            }
            self.request(sender, RelayBody::Delivered { numbers });
        }
    }
}

#[test]
fn a_distant_timer_moves_with_its_slot_and_fires_once() {
    for (day, has_rows) in CHANGE_DAYS {
        let mut source = Partition::with_subscribers(0, &Vec::from_iter(customers()), day);
        let mut target = Partition::with_subscribers(1, &[], day);
        assert_eq!(source.has_timer_rows(), has_rows);

        let (records, release) = source.export();
        target.steps(&records);
        source.steps(&[release]);
        target.write_everything();
        assert_eq!(target.has_timer_rows(), has_rows);

        let n_moved = moving().len();
        source.expect_timers_in(DELAY_DAYS - day, N_CUSTOMERS - n_moved);
        target.expect_timers_in(DELAY_DAYS - day, n_moved);
        assert!(!source.has_timer_rows() && !target.has_timer_rows());
    }
}

#[test]
fn a_pause_shifts_a_distant_timer_and_it_fires_once() {
    for (day, has_rows) in CHANGE_DAYS {
        let mut partition = Partition::with_subscribers(0, &Vec::from_iter(customers()), day);
        assert_eq!(partition.has_timer_rows(), has_rows);

        let instruction = Instruction::new(partition.now, "ops");
        let paused = JourneyControl::default().pause(instruction).unwrap();
        partition.control_renewal(3, paused.clone());
        // The horizon passes the original due time during the pause.
        partition.pass_days(DELAY_DAYS + 10);
        let resumed = paused.resume(partition.now).unwrap();
        partition.control_renewal(4, resumed);

        partition.expect_timers_in(DELAY_DAYS - day, N_CUSTOMERS);
    }
}

#[test]
fn a_distant_timer_follows_a_merge_and_fires_once() {
    let (lead, ann) = (key("anonymous:lead"), key("ann"));
    for (day, has_rows) in CHANGE_DAYS {
        let mut partition = Partition::with_subscribers(0, &["anonymous:lead".to_owned()], day);
        assert_eq!(partition.has_timer_rows(), has_rows);

        partition.send("ann", "viewed", "2").unwrap();
        partition.request(&lead, RelayBody::merge(&lead.customer, &ann.customer));
        for _ in 0..RELAY_ROUNDS {
            partition.relay(&lead);
            partition.relay(&ann);
        }
        let merged = partition.replica.lock().customer(&lead).unwrap().unwrap();
        assert_eq!(merged.merged_into(), Some(&ann.customer));

        partition.expect_timers_in(DELAY_DAYS - day, 1);
    }
}

#[test]
fn an_erasure_removes_a_distant_timer_and_keeps_the_others_of_its_slot() {
    // The erasure renews the key of the slot, which rewrites the rows of both customers.
    let slot = |customer: &str| slot_of(&CLUSTER_KEY, &key(customer));
    let mut candidates = (0..1_000_000).map(|n| format!("c{n}"));
    let neighbor = candidates.find(|it| slot(it) == slot("ann")).unwrap();
    let subscribers = ["ann".to_owned(), neighbor];
    for (day, has_rows) in CHANGE_DAYS {
        let mut partition = Partition::with_subscribers(0, &subscribers, day);
        assert_eq!(partition.has_timer_rows(), has_rows);

        partition.request(&key("ann"), RelayBody::Erase);
        let erasures = Erasures::find(&partition.replica).unwrap();
        assert_eq!(erasures.customers().count(), 1);
        let shredding = Shredding::begin(&partition.replica, &erasures).unwrap();
        shredding.finish().unwrap();

        partition.expect_timers_in(DELAY_DAYS - day, 1);
    }
}
