//! Tests every storage form of a customer and every change of form, with a crash at each write.

use std::collections::{BTreeMap, BTreeSet};

use journey_customer::journeys::{
    ArmedTimer, EntrySource, InstanceEntered, InstanceFact, TimerKind, WaitState,
};
use journey_customer::kernel::{CustomerState, Fact, FactBody};
use journey_customer::profile::{HistoryFact, IngestMode, ProfileFact};
use journey_storage::{CrashPoint, Engine as _, MemoryEngine};
use journey_types::{
    ClusterKey, CustomerEvent, CustomerId, DefinitionVersion, EventId, EventName, Fingerprint,
    Generation, InstanceNumber, JourneyId, PartitionId, SourceName, StepId, TimeSpan, Timestamp,
    Value, WorkspaceId,
};

use super::*;
use crate::replica::ReplicaOptions;
use crate::replica::rows::ids::segment_key;

/// Too short for a head that lists ten parts.
const SHORT_ROW_SIZE_BYTES: usize = 300;

fn place() -> Place {
    let customer = CustomerKey {
        workspace: WorkspaceId::new("shop").unwrap(),
        customer: CustomerId::new("c-1").unwrap(),
    };
    Place::of(&ClusterKey::new([7; 16]), &customer)
}

fn rows(engine: &MemoryEngine, row_size_bytes_max: usize) -> Rows {
    Rows::new(&ReplicaOptions {
        partition: PartitionId::new(1),
        cluster_key: ClusterKey::new([7; 16]),
        engine: Arc::new(engine.clone()),
        tree: engine.tree("p1").unwrap(),
        row_size_bytes_max,
        customers_size_bytes_max: 0,
    })
}

fn apply(state: &mut CustomerState, body: FactBody) {
    let event = Fact {
        sequence: state.last_sequence.next(),
        stamp: Timestamp::from_unix_ms(1_000_000),
        body,
    };
    journey_customer::kernel::apply(state, &event);
}

fn event() -> Arc<CustomerEvent> {
    Arc::new(CustomerEvent {
        customer: place().customer,
        source: SourceName::new("default").unwrap(),
        id: EventId::new("e").unwrap(),
        name: EventName::new("seen").unwrap(),
        occurred_at: Timestamp::from_unix_ms(5),
        channel: None,
        device: None,
        properties: BTreeMap::new(),
    })
}

fn trait_of(state: &mut CustomerState, size_bytes: usize) {
    let value = (size_bytes > 0).then(|| Value::Text("x".repeat(size_bytes)));
    let name = "notes".to_owned();
    apply(
        state,
        FactBody::Profile(ProfileFact::TraitChanged {
            name,
            value,
            set_at: None,
        }),
    );
}

fn remember_ids(state: &mut CustomerState, n_ids: u64) {
    for number in 0..n_ids {
        let mut bytes = [1; 16];
        bytes[..8].copy_from_slice(&(state.last_sequence.get() + number).to_be_bytes());
        let accepted = FactBody::History(HistoryFact::EventAccepted {
            fingerprint: Some(Fingerprint::from_bytes(bytes)),
            event: event(),
            raised_by: None,
            mode: IngestMode::Live,
            feeds: Vec::new(),
            is_summarized: false,
        });
        apply(state, accepted);
    }
}

fn rest(state: &mut CustomerState, instance: u64, due_ms: Option<i64>) {
    let timer = due_ms.map(|due_ms| ArmedTimer {
        due_at: Timestamp::from_unix_ms(due_ms),
        kind: TimerKind::Delay,
    });
    let rest = WaitState {
        timers: timer.into_iter().collect(),
        ..WaitState::default()
    };
    let instance = InstanceNumber::new(instance);
    apply(
        state,
        FactBody::Instance(InstanceFact::Waiting {
            position: instance.into(),
            wait: rest,
        }),
    );
}

fn enter(state: &mut CustomerState) {
    let entered = InstanceEntered {
        instance: state.next_instance,
        journey: JourneyId::new("welcome").unwrap(),
        version: DefinitionVersion::new(1),
        key: None,
        step: StepId::new("wait").unwrap(),
        entry: EntrySource::Event(event()),
        goals: BTreeMap::new(),
        remembered_until: None,
        is_secondary: false,
        n_endings: 0,
        paused_total: TimeSpan::ZERO,
        held_out_until: None,
    };
    apply(
        state,
        FactBody::Instance(InstanceFact::Entered(Box::new(entered))),
    );
}

/// A sequence of states that covers every change of form, with at least one of the two row sizes.
fn history() -> Vec<Arc<CustomerState>> {
    let mut state = CustomerState::new(place().customer);
    let generation = Generation::new(9);
    apply(&mut state, FactBody::Created { generation });
    let mut states = vec![Arc::new(state.clone())];
    let mut then = |change: &dyn Fn(&mut CustomerState)| {
        change(&mut state);
        states.push(Arc::new(state.clone()));
    };
    then(&|state| trait_of(state, 9_000));
    then(&|state| trait_of(state, 0));
    then(&|state| enter(state));
    then(&|state| rest(state, 1, Some(2_000_000)));
    then(&|state| remember_ids(state, 40));
    then(&|state| rest(state, 1, Some(3_000_000)));
    then(&|state| trait_of(state, 5_000));
    then(&|state| remember_ids(state, 150));
    then(&|state| rest(state, 1, None));
    then(&|state| remember_ids(state, 2_500));
    then(&|state| trait_of(state, 0));
    then(&|state| rest(state, 1, Some(4_000_000)));
    states
}

/// A customer to write, with the metadata of its current rows.
fn taken(rows: &Rows, state: &Arc<CustomerState>, mark: u64) -> Taken {
    let read = rows.read_customer(&place()).unwrap();
    Taken {
        place: place(),
        body: Body::of(Arc::clone(state)),
        through: Lsn::new(mark),
        first: Lsn::new(mark),
        written: read.map(|read| read.written),
        timers_far_from: Timestamp::MAX,
    }
}

fn write(rows: &Rows, state: &Arc<CustomerState>, mark: u64, tidying: Tidying) {
    let mut puts = Vec::new();
    let written = rows.write_customer(&taken(rows, state, mark), tidying, &mut puts);
    let (written, size_bytes) = written.unwrap();
    assert!(size_bytes > 0);
    rows.put(&puts).unwrap();
    let read = rows.read_customer(&place()).unwrap().unwrap();
    assert_eq!(read.written, written, "memory knows what rows hold");
}

fn form(rows: &Rows) -> Form {
    rows.old_rows(&place()).unwrap().unwrap().form
}

/// Returns the keys of the stored rows, and the keys that the stored head requires.
fn found_and_expected(
    rows: &Rows,
    state: &CustomerState,
) -> (BTreeSet<Vec<u8>>, BTreeSet<Vec<u8>>) {
    // Event ID segments may be written before the head that refers to them.
    let next = segment_key(&place(), state.dedupe.next_segment);
    let is_ahead = |key: &Vec<u8>| Table::Dedupe.read(key).is_ok() && *key >= next;
    let found = Scan::prefix(rows.tree(), b"").map(|row| row.unwrap().0);
    // Ignore timeline rows: they are part of no form, and a state that several engines share writes
    // them only once.
    let is_decision = |key: &Vec<u8>| Table::Timeline.read(key).is_ok();
    let found = found.filter(|key| !is_ahead(key) && !is_decision(key));
    let mut expected: BTreeSet<_> = rows.part_rows(&place()).unwrap().into_iter().collect();
    expected.insert(place().head_key());
    let segments = state.dedupe.segments();
    expected.extend(segments.map(|number| segment_key(&place(), number)));
    let due_at = state.next_wake_at();
    expected.extend(due_at.map(|due_at| timer_key(due_at, &place().in_index())));
    (found.collect(), expected)
}

#[test]
fn every_form_reads_back_and_leaves_nothing_of_the_one_before() {
    for row_size_bytes_max in [SHORT_ROW_SIZE_BYTES, 4_096] {
        let engine = MemoryEngine::new(row_size_bytes_max);
        let rows = rows(&engine, row_size_bytes_max);
        let mut forms = Vec::new();
        for (mark, state) in (1..).zip(history()) {
            write(&rows, &state, mark, Tidying::NotNeeded);
            let read = rows.read_customer(&place()).unwrap().unwrap();
            assert_eq!(
                (read.state.as_ref(), read.written.index.mark.get()),
                (state.as_ref(), mark)
            );
            let (found, expected) = found_and_expected(&rows, &state);
            assert_eq!(
                found, expected,
                "state {mark} in rows of {row_size_bytes_max}"
            );
            forms.push(form(&rows));
        }
        let changes: Vec<_> = forms.windows(2).map(|pair| (pair[0], pair[1])).collect();
        assert!(changes.contains(&(Form::Inline, Form::Parts)), "{forms:?}");
        if row_size_bytes_max == SHORT_ROW_SIZE_BYTES {
            assert!(
                changes.contains(&(Form::Parts, Form::LongHead)),
                "{forms:?}"
            );
            assert!(
                changes.contains(&(Form::LongHead, Form::LongHead)),
                "{forms:?}"
            );
        } else {
            assert!(changes.contains(&(Form::Parts, Form::Inline)), "{forms:?}");
        }
    }
}

#[test]
fn crash_at_any_write_leaves_one_whole_customer_and_the_next_write_mends_the_rest() {
    let history = history();
    for row_size_bytes_max in [SHORT_ROW_SIZE_BYTES, 4_096] {
        for (old_idx, pair) in history.windows(2).enumerate() {
            let mark = old_idx as u64 + 1;
            let engine = MemoryEngine::new(row_size_bytes_max);
            let before = rows(&engine, row_size_bytes_max);
            write(&before, &pair[0], mark, Tidying::NotNeeded);
            engine.flush_durable().unwrap();
            write(&before, &pair[1], mark + 1, Tidying::NotNeeded);
            let next = history.get(old_idx + 2).unwrap_or(&history[0]);
            for n_writes in 0..=engine.n_unflushed() {
                let survivor = engine.survivor(CrashPoint::Writes(n_writes));
                let rows = rows(&survivor, row_size_bytes_max);
                let read = rows.read_customer(&place()).unwrap().unwrap();
                let read_mark = read.written.index.mark.get();
                let expected = if read_mark == mark {
                    &pair[0]
                } else {
                    &pair[1]
                };
                assert_eq!(read.state.as_ref(), expected.as_ref());
                // Replay only up to the head's mark first, and then continue.
                let mut puts = Vec::new();
                let again = taken(&rows, expected, read_mark);
                rows.write_customer(&again, Tidying::Needed, &mut puts)
                    .unwrap();
                rows.put(&puts).unwrap();
                let (found, expected) = found_and_expected(&rows, expected);
                assert_eq!(found, expected, "{n_writes} writes of state {}", mark + 1);
                write(&rows, next, mark + 2, Tidying::Needed);
                let (found, expected) = found_and_expected(&rows, next);
                assert_eq!(found, expected, "{n_writes} writes of state {}", mark + 1);
            }
        }
    }
}

#[test]
fn timer_row_far_ahead_stays_when_its_timer_moves_further_and_is_filed_anew_without_a_gap() {
    let engine = MemoryEngine::new(4_096);
    let before = rows(&engine, 4_096);
    let history = history();
    // Due at 2,000,000 and then at 3,000,000.
    write(&before, &history[4], 1, Tidying::NotNeeded);
    let mut puts = Vec::new();
    let further = Taken {
        timers_far_from: Timestamp::from_unix_ms(1_999_999),
        ..taken(&before, &history[6], 2)
    };
    let written = before.write_customer(&further, Tidying::NotNeeded, &mut puts);
    assert!(written.unwrap().0.index.is_filed_early());
    let is_timer = |key: &[u8]| Table::Timer.read(key).is_ok();
    assert!(!puts.iter().any(|put| is_timer(&put.key)), "{puts:?}");
    before.put(&puts).unwrap();
    engine.flush_durable().unwrap();
    let filed = before.file_timer(&place()).unwrap().unwrap();
    assert_eq!(filed.filed_at, history[6].next_wake_at());
    let key = |ms| timer_key(Timestamp::from_unix_ms(ms), &place().in_index());
    for n_writes in 0..=engine.n_unflushed() {
        let survivor = engine.survivor(CrashPoint::Writes(n_writes));
        let rows = rows(&survivor, 4_096);
        let index = rows.head_index(&place()).unwrap().unwrap();
        let filed_at = index.filed_at.unwrap();
        let row = timer_key(filed_at, &place().in_index());
        assert!(rows.tree().get(&row).unwrap().is_some(), "{n_writes}");
        assert_eq!(index.due_at, history[6].next_wake_at());
        // The head identifies the stale row, which is then removed.
        let place_of = |_: &CustomerKey| place();
        let both = [key(2_000_000), key(3_000_000)];
        let removals = rows.stale_removals(&both, place_of).unwrap();
        rows.put(&removals).unwrap();
        let timers = Scan::prefix(rows.tree(), &Table::Timer.key().finish());
        assert_eq!(timers.map(|row| row.unwrap().0).collect::<Vec<_>>(), [row]);
    }
    // A row that is not after `timers_far_from` moves with its timer.
    let near = Taken {
        timers_far_from: Timestamp::from_unix_ms(3_000_000),
        ..taken(&before, &history[12], 3)
    };
    let written = before.write_customer(&near, Tidying::NotNeeded, &mut puts);
    assert!(!written.unwrap().0.index.is_filed_early());
}

#[test]
fn packed_customer_is_written_as_its_state_is() {
    let engine = MemoryEngine::new(4_096);
    let rows = rows(&engine, 4_096);
    for (mark, state) in (1..).zip(history()) {
        let live = taken(&rows, &state, mark);
        let mut body = live.body.clone();
        body.pack();
        assert_eq!(body.state(&state.key).unwrap(), state);
        let [puts, packed_puts] = [live.clone(), Taken { body, ..live }].map(|taken| {
            let mut puts = Vec::new();
            rows.write_customer(&taken, Tidying::NotNeeded, &mut puts)
                .unwrap();
            puts
        });
        assert_eq!(packed_puts, puts, "state {mark}");
        rows.put(&puts).unwrap();
    }
}

#[test]
fn unchanged_parts_are_not_written_again() {
    let history = history();
    let engine = MemoryEngine::new(4_096);
    let rows = rows(&engine, 4_096);
    // The trait and 190 IDs are in separate rows. Then only the instance changes.
    write(&rows, &history[8], 1, Tidying::NotNeeded);
    let segments = history[8].dedupe.unwritten.iter();
    segments.for_each(|segment| segment.mark_written());
    let mut puts = Vec::new();
    let changed = taken(&rows, &history[9], 2);
    rows.write_customer(&changed, Tidying::NotNeeded, &mut puts)
        .unwrap();
    let size_bytes: usize = puts
        .iter()
        .filter_map(|put| put.value.as_ref())
        .map(Vec::len)
        .sum();
    assert!(
        size_bytes < 1_500,
        "{size_bytes} bytes for a change of some hundred"
    );
}

#[test]
fn customer_under_the_key_of_another_is_refused() {
    let engine = MemoryEngine::new(4_096);
    let rows = rows(&engine, 4_096);
    let stranger = CustomerState::new(CustomerKey {
        customer: CustomerId::new("c-2").unwrap(),
        ..place().customer
    });
    let stranger = taken(&rows, &Arc::new(stranger), 1);
    let mut puts = Vec::new();
    rows.write_customer(&stranger, Tidying::NotNeeded, &mut puts)
        .unwrap();
    rows.put(&puts).unwrap();
    let error = rows.read_customer(&place()).unwrap_err();
    assert!(
        matches!(error, PartitionError::UnreadableRow { .. }),
        "{error}"
    );
}
