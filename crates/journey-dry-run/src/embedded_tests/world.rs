//! Runs one test for one customer in virtual time, and compares the results with the expectations.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, Mutex, PoisonError};

use journey_customer::journeys::{Enrollment, Instance, InstanceFact};
use journey_customer::kernel::{Command, CustomerState, Fact, FactBody};
use journey_customer::messaging::Outcome;
use journey_customer::profile::IngestMode;
use journey_customer::reporting::printer;
use journey_model::{Catalog, EmbeddedTest, Expectation, GivenKind};
use journey_partition::{
    Answer, AnsweredEffects, Destinations, Dispatch, Input, PartitionError, SoloOptions,
    SoloPartition, Subscription, WorkerCredit, WorkerId,
};
use journey_types::{
    ClusterKey, CustomerEvent, CustomerId, CustomerKey, Destination, EnrollmentId, EventId,
    EventName, InstanceNumber, IsOver, JourneyId, SourceName, StepId, TimeSpan, Timestamp, Value,
    WorkspaceId,
};

use super::found::Found;
use super::requests;
use crate::sent_message::SentMessage;

/// The ID of the test's customer.
const CUSTOMER: &str = "test";
/// The worker for calls and tasks. It is subscribed only while it takes a dispatch. The partition
/// settles messages itself.
const WORKER: WorkerId = WorkerId(2);
/// Maximum bytes of unflushed customer state. A test has only one customer.
const DIRTY_SIZE_BYTES_MAX: usize = 16 * 1024 * 1024;

/// A test could not run to completion.
#[derive(Debug)]
pub(super) enum TestError {
    /// An input of the test cannot be applied.
    InvalidInput(String),
    /// The partition failed, or the run was cancelled.
    Partition(PartitionError),
}

impl From<PartitionError> for TestError {
    fn from(error: PartitionError) -> Self {
        Self::Partition(error)
    }
}

pub(super) struct TestRun {
    partition: SoloPartition,
    catalog: Arc<Catalog>,
    journey: JourneyId,
    customer: CustomerKey,
    facts: Arc<Mutex<Vec<Fact>>>,
    n_events: usize,
}

impl TestRun {
    pub(super) fn new(
        catalog: &Arc<Catalog>,
        journey: &JourneyId,
        workspace: WorkspaceId,
        start: Timestamp,
        is_over: &IsOver,
    ) -> Result<Self, PartitionError> {
        let mut partition = SoloPartition::in_memory(SoloOptions {
            decide: journey_customer::kernel::decide,
            cluster_key: ClusterKey::new([0; 16]),
            start,
            catalog: Arc::clone(catalog),
            hosted_customers_max: 1,
            dirty_size_bytes_max: DIRTY_SIZE_BYTES_MAX,
            answers: AnsweredEffects::Messages,
        })?;
        partition.interrupt_when(Arc::clone(is_over));
        let facts = Arc::new(Mutex::new(Vec::new()));
        let seen = Arc::clone(&facts);
        partition.observe(Box::new(move |of, fact| {
            // Ignore the recipients of emitted events, whose instance numbers would collide.
            if of.customer.as_str() == CUSTOMER {
                let mut seen = seen.lock().unwrap_or_else(PoisonError::into_inner);
                seen.push(fact.clone());
            }
        }));
        Ok(Self {
            partition,
            catalog: Arc::clone(catalog),
            journey: journey.clone(),
            customer: CustomerKey {
                workspace,
                customer: CustomerId::new(CUSTOMER).expect("a valid id"),
            },
            facts,
            n_events: 0,
        })
    }

    /// Applies the test's inputs, and advances time to the end of the test.
    pub(super) fn play(&mut self, test: &EmbeddedTest) -> Result<(), TestError> {
        // Without inputs, only this event creates the customer.
        if !test.traits.is_empty() || test.given.is_empty() {
            self.event(
                EventName::new("identify").expect("a valid name"),
                test.traits.clone(),
            )?;
        }
        let end = test.start.plus(test.until);
        for given in &test.given {
            let at = test.start.plus(given.at);
            if at > end {
                break;
            }
            self.advance_to(at)?;
            match &given.kind {
                GivenKind::Event { name, properties } => {
                    self.event(name.clone(), properties.clone())?;
                }
                GivenKind::Enroll { input } => self.enroll(input.clone())?,
                GivenKind::Outcome { step, result } => self.answer(step, result)?,
            }
        }
        Ok(self.finish(end)?)
    }

    /// Runs everything that is due up to and including `instant`. A timer fires in a turn stamped
    /// one millisecond after its due time, which delays later timers too. This method compensates
    /// for that drift.
    fn finish(&mut self, instant: Timestamp) -> Result<(), PartitionError> {
        let mut n_fired = None;
        while n_fired != Some(self.n_fired()) {
            let n = self.n_fired();
            n_fired = Some(n);
            self.advance_to(instant.plus(TimeSpan::from_ms(1 + n)))?;
        }
        Ok(())
    }

    /// The number of timers that have fired.
    fn n_fired(&self) -> i64 {
        let is_fired = |fact: &&Fact| {
            matches!(
                fact.body,
                FactBody::Instance(InstanceFact::TimerFired { .. })
            )
        };
        let facts = self.facts.lock().unwrap_or_else(PoisonError::into_inner);
        i64::try_from(facts.iter().filter(is_fired).count()).unwrap_or(i64::MAX)
    }

    fn advance_to(&mut self, instant: Timestamp) -> Result<(), PartitionError> {
        let instant = instant.max(self.partition.now());
        self.partition.advance_to(instant)
    }

    fn event(
        &mut self,
        name: EventName,
        properties: BTreeMap<String, Value>,
    ) -> Result<(), TestError> {
        self.n_events += 1;
        let event = CustomerEvent {
            customer: self.customer.clone(),
            source: SourceName::new("test").expect("a valid name"),
            id: EventId::new(self.n_events.to_string()).expect("a number is an id"),
            name,
            occurred_at: self.partition.now(),
            channel: None,
            device: None,
            properties,
        };
        // Values get their declared types, as on a node. An event that does not fit is used as
        // written.
        let mut converted = event.clone();
        let schemas = &self.catalog.within(&event.customer.workspace).schemas;
        let event = schemas
            .conform(&mut converted)
            .map_or(event, |()| converted);
        if let Answer::Rejected(rejection) = self.partition.ingest(event, IngestMode::Live)? {
            return Err(TestError::InvalidInput(format!(
                "an event of the test was rejected: {rejection}"
            )));
        }
        Ok(())
    }

    /// An enrollment that the entry rules deny does not fail the test, which may expect it.
    fn enroll(&mut self, input: BTreeMap<String, Value>) -> Result<(), TestError> {
        self.n_events += 1;
        let command = Command::Enroll(Arc::new(Enrollment {
            journey: self.journey.clone(),
            id: EnrollmentId::new(self.n_events.to_string()).expect("a number is an id"),
            input,
        }));
        let answers = self
            .partition
            .submit(vec![(self.customer.clone(), command)])?;
        if let Some(Answer::Rejected(rejection)) = answers.into_iter().next() {
            return Err(TestError::InvalidInput(format!(
                "an enroll call of the test was rejected: {rejection}"
            )));
        }
        Ok(())
    }

    fn subscribe(
        &mut self,
        worker: WorkerId,
        destinations: Destinations,
    ) -> Result<(), PartitionError> {
        let credit = WorkerCredit::new();
        credit.add(u32::MAX);
        self.partition.input(Input::Subscribe(Subscription {
            name: "test".to_owned(),
            worker,
            workspace: self.customer.workspace.clone(),
            destinations,
            credit,
            claim_span: TimeSpan::from_secs(60),
        }))
    }

    fn answer(&mut self, step: &StepId, result: &Result<Value, String>) -> Result<(), TestError> {
        if self.destination_of(step)?.is_none() {
            // A timer due at this very instant may lead to the step.
            self.finish(self.partition.now())?;
        }
        let Some(destination) = self.destination_of(step)? else {
            let now = self.partition.now();
            return Err(TestError::InvalidInput(format!(
                "nothing waits for the outcome of step `{step}` at {now}"
            )));
        };
        self.subscribe(WORKER, Destinations::only([destination]))?;
        let dispatches = self.partition.take_dispatches();
        self.partition.input(Input::Unsubscribe(WORKER))?;
        let is_target = |one: &Dispatch| one.row.step == *step && one.row.journey == self.journey;
        let (mut targets, mut others): (Vec<_>, Vec<_>) =
            dispatches.into_iter().partition(is_target);
        if !targets.is_empty() {
            others.extend(targets.drain(1..));
        }
        for other in &others {
            self.settle(other, Outcome::Returned { retry_at: None })?;
        }
        let Some(dispatch) = targets.pop() else {
            return Err(TestError::InvalidInput(format!(
                "step `{step}` was answered less than a minute ago, or waits for its retry"
            )));
        };
        let outcome = match result {
            Ok(result) => Outcome::Completed {
                result: result.clone(),
            },
            Err(reason) => Outcome::FailedForGood {
                reason: reason.clone(),
            },
        };
        Ok(self.settle(&dispatch, outcome)?)
    }

    /// The destination of the step's pending effect.
    fn destination_of(&self, step: &StepId) -> Result<Option<Destination>, PartitionError> {
        let state = self.state()?;
        let rows = state.iter().flat_map(|state| state.outbox.values());
        let mut waiting = rows.filter(|row| row.step == *step && row.journey == self.journey);
        Ok(waiting.next().map(|row| row.destination.clone()))
    }

    fn settle(&mut self, dispatch: &Dispatch, outcome: Outcome) -> Result<(), PartitionError> {
        let command = Command::Settle {
            generation: dispatch.row.generation,
            effect: dispatch.row.effect,
            attempt: dispatch.row.attempt,
            outcome,
        };
        let commands = vec![(dispatch.customer.clone(), command)];
        self.partition.submit(commands)?;
        Ok(())
    }

    fn state(&self) -> Result<Option<Arc<CustomerState>>, PartitionError> {
        self.partition.customer(&self.customer)
    }

    fn facts(&self) -> Vec<Fact> {
        let facts = self.facts.lock().unwrap_or_else(PoisonError::into_inner);
        facts.clone()
    }

    /// The sent messages, as they were granted.
    pub(super) fn messages(&self) -> Vec<SentMessage> {
        let sent = Found::of(&self.facts(), &self.journey).sent;
        sent.into_iter().map(|(_, message)| message).collect()
    }

    /// The facts of the run, one per line.
    pub(super) fn into_journal(self) -> Vec<String> {
        self.facts().iter().map(printer::line).collect()
    }

    /// One line per failed expectation.
    pub(super) fn differences(&self, expect: &Expectation) -> Result<Vec<String>, PartitionError> {
        let found = Found::of(&self.facts(), &self.journey);
        let state = self.state()?;
        let mut differences = Vec::new();
        let mut compare = |what: &str, expected: Option<String>, found: String| {
            if let Some(expected) = expected.filter(|expected| *expected != found) {
                differences.push(format!("{what}: expected {expected}, found {found}"));
            }
        };
        let (step, is_parked) = current_step(state.as_deref(), found.newest, expect);
        compare(
            "state",
            expect.state.map(str::to_owned),
            if is_parked { "parked" } else { found.state }.to_owned(),
        );
        compare("outcome", expect.outcome.clone(), found.outcome.clone());
        compare(
            "step",
            expect.step.as_ref().map(StepId::to_string),
            step.to_owned(),
        );
        compare(
            "entered",
            expect.entered.map(|n| n.to_string()),
            found.n_entered.to_string(),
        );
        compare(
            "goals",
            expect.goals.as_ref().map(print),
            print(&found.goals),
        );
        let contents = found
            .sent
            .iter()
            .map(|(_, message)| message.content.as_str());
        let contents: Vec<&str> = contents.collect();
        compare("sent", expect.sent.as_ref().map(print), print(&contents));
        for ((_, message), fields) in found.sent.iter().zip(&expect.said) {
            for (name, text) in fields {
                let what = format!("sent {}, {name}", message.content);
                compare(&what, Some(print(text)), message.quoted_field(name));
            }
        }
        compare(
            "emitted",
            expect.emitted.as_ref().map(print),
            print(&found.emitted),
        );
        let no_traits = BTreeMap::new();
        let traits = state.as_ref().map_or(&no_traits, |it| &it.profile.traits);
        let maps = [
            ("traits", &expect.traits, traits),
            ("vars", &expect.vars, &found.vars),
        ];
        for (root, expected, found) in maps {
            for (name, value) in expected {
                let found = found.get(name).unwrap_or(&Value::Null).simplified_json();
                compare(
                    &format!("{root}.{name}"),
                    Some(value.simplified_json()),
                    found,
                );
            }
        }
        if let Some(expected) = &expect.requests {
            let (facts, journey) = (self.facts(), &self.journey);
            differences.extend(requests::differences(expected, &facts, journey));
        }
        Ok(differences)
    }
}

/// Returns the instance's current step, or the expected step if one of its branches is there. Also
/// returns whether the instance or a branch is parked.
fn current_step<'s>(
    state: Option<&'s CustomerState>,
    number: Option<InstanceNumber>,
    expect: &Expectation,
) -> (&'s str, bool) {
    let mut family: Vec<&Arc<Instance>> = Vec::new();
    // A branch is ordered after its parent.
    for it in state.into_iter().flat_map(|it| it.instances.values()) {
        if Some(it.number) == number || family.iter().any(|one| Some(one.number) == it.parent) {
            family.push(it);
        }
    }
    let is_expected = |it: &&Arc<Instance>| Some(&it.step) == expect.step.as_ref();
    let expected = family.iter().copied().find(is_expected);
    let shown = expected.or(family.first().copied());
    (
        shown.map_or("none", |it| it.step.as_str()),
        family.iter().any(|it| it.parked.is_some()),
    )
}

fn print(names: &impl Debug) -> String {
    format!("{names:?}")
}
