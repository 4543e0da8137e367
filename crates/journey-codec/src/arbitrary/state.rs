//! Strategies for customers and for what a partition counts.

use std::sync::Arc;

use journey_customer::journeys::{
    EarlyMatch, Instance, Instances, JourneyRecord, Journeys, WatchedGoal,
};
use journey_customer::kernel::{CustomerState, PausedTurn};
use journey_customer::messaging::{
    Assignee, Attempt, DeadLetter, EffectBody, EffectStatus, Incidents, MessageBody, OutboxRow,
    WorkBody,
};
use journey_customer::profile::{Aggregate, Dedupe, DedupeChunk, Deletion, Interest, Profile};
use journey_customer::reporting::TimelineEntry;
use journey_types::{
    BackupMark, Channel, ContentId, CustomerKey, EventName, Fingerprint, JourneyId, Sequence,
    StepId, StoredFormat, TimeSpan, Timestamp,
};
use proptest::collection::{btree_map, vec, vec_deque};
use proptest::option::of;
use proptest::prelude::*;

use super::held_back::followed;
use super::incidents::{parking, quarantined};
use super::pausing::{raised_event, usage};
use super::{
    aggregate_id, batch_number, content_version, customer_key, destination, effect, entrance,
    fallback, fingerprint, generation, id, instance_number, instance_ref, nanos, position, rest,
    revision, sequence, session, span, text, timestamp, value, values, work_kind,
};
use super::{experiments, skip_reasons};
use crate::{Control, Held};
use journey_customer::reporting::{Durations, JourneyCounts, StepCounts};

fn aggregate() -> BoxedStrategy<Aggregate> {
    (
        any::<u64>(),
        of(timestamp()),
        of(timestamp()),
        nanos(),
        vec_deque((timestamp(), nanos()), 0..4),
        of(any::<u64>()),
    )
        .prop_map(
            |(n_events, first, last, sum_nanos, recent, since)| Aggregate {
                since: since.map(Sequence::new),
                n_events,
                first,
                last,
                sum_nanos,
                recent,
            },
        )
        .boxed()
}

fn ids() -> BoxedStrategy<Vec<(Fingerprint, Timestamp)>> {
    vec((fingerprint(), timestamp()), 0..6).boxed()
}

fn dedupe() -> BoxedStrategy<Dedupe> {
    let chunk = (timestamp(), vec(any::<u16>(), 0..6), any::<u64>());
    (ids(), vec_deque(chunk, 0..4), 0_u64..3)
        .prop_map(|(open, chunks, first)| {
            let next_segment = (first + chunks.len() as u64) * 8;
            let chunks = (first..)
                .zip(chunks)
                .map(|(number, (newest, prefixes, digest))| {
                    Arc::new(DedupeChunk {
                        number,
                        newest,
                        prefixes,
                        digest,
                    })
                })
                .collect();
            Dedupe {
                open,
                chunks,
                next_segment,
                unwritten: Vec::new().into(),
            }
        })
        .boxed()
}

pub(super) fn early_match() -> impl Strategy<Value = EarlyMatch> {
    (id::<StepId>(), any::<(u16, bool)>(), of(value())).prop_map(
        |(step, (branch_idx, is_of_deferral), event)| EarlyMatch {
            step,
            branch_idx,
            event,
            is_of_deferral,
        },
    )
}

fn instance(key: CustomerKey) -> BoxedStrategy<Arc<Instance>> {
    (
        (instance_ref(), of(text())),
        (entrance(key.clone()), timestamp()),
        (id::<StepId>(), timestamp(), rest()),
        of(text()),
        values(),
        btree_map(text(), of(timestamp()), 0..3),
        (
            vec(early_match(), 0..3),
            followed(key),
            any::<bool>(),
            btree_map(any::<u32>(), span(), 0..3),
        ),
    )
        .prop_map(
            |((of, key), (entry, entered_at), at, parked, vars, open_goals, last)| {
                let (early_matches, followed, held_out, moved_by) = last;
                let (is_secondary, n_endings, paused_total, delayed_by, held_back) = followed;
                let (step, step_entered_at, wait) = at;
                Arc::new(Instance {
                    number: of.number,
                    journey: of.journey,
                    version: of.version,
                    key,
                    entry,
                    entered_at,
                    step,
                    step_entered_at,
                    wait,
                    parked,
                    vars,
                    open_goals,
                    early_matches,
                    is_secondary,
                    n_endings,
                    paused_total,
                    delayed_by,
                    shifts: moved_by.clone(),
                    moved_by,
                    held_back,
                    held_out,
                    parent: held_out.then_some(of.number),
                })
            },
        )
        .boxed()
}

fn memory(key: CustomerKey) -> BoxedStrategy<JourneyRecord> {
    let state = prop_oneof![
        Just("active"),
        Just("parked"),
        Just("completed"),
        Just("exited"),
        Just("held_out"),
    ];
    (
        of((instance_number(), state)),
        text(),
        btree_map(text(), (timestamp(), timestamp()), 0..3),
        btree_map(text(), vec_deque(entrance(key), 0..3), 0..3),
        btree_map(text(), experiments::participation(), 0..3),
        of(timestamp()),
    )
        .prop_map(
            |(newest, outcome, entries, queue, participations, scheduled_at)| JourneyRecord {
                reached_goals: Default::default(),
                dropped_at: Default::default(),
                newest,
                outcome,
                entries,
                queue,
                participations,
                scheduled_at,
            },
        )
        .boxed()
}

fn watched_goal(key: CustomerKey) -> BoxedStrategy<WatchedGoal> {
    (
        instance_ref(),
        of(text()),
        entrance(key),
        text(),
        timestamp(),
    )
        .prop_map(|(of, key, entry, goal, until)| WatchedGoal {
            instance: of.number,
            journey: of.journey,
            version: of.version,
            key,
            entry,
            goal,
            until,
        })
        .boxed()
}

fn effect_body(key: CustomerKey) -> BoxedStrategy<EffectBody> {
    let message = (
        (id::<ContentId>(), content_version(), of(text())),
        (
            btree_map(text(), text(), 0..3),
            values(),
            text(),
            of(text()),
        ),
        vec(id::<Channel>(), 0..3),
        (of(fallback(key)), any::<u8>()),
    )
        .prop_map(|(said, words, failed_channels, (fallback, depth))| {
            let (content, content_version, locale) = said;
            let (rendered, traits, why, address) = words;
            EffectBody::Message(MessageBody {
                content,
                content_version,
                locale,
                rendered,
                traits,
                address,
                why,
                failed_channels,
                fallback,
                depth,
                address_id: None,
                scope: None,
                digest: None,
            })
        });
    let work = (work_kind(), values(), of(timestamp())).prop_map(|(kind, input, due_at)| {
        EffectBody::Work(WorkBody {
            kind,
            input,
            due_at,
            assignee: due_at.map(|since| Assignee {
                id: "a1".to_owned(),
                name: "Ann".to_owned(),
                since,
            }),
        })
    });
    prop_oneof![message, work].boxed()
}

fn outbox_row(key: CustomerKey) -> BoxedStrategy<Arc<OutboxRow>> {
    let status = prop_oneof![
        Just(EffectStatus::Open),
        timestamp().prop_map(|until| EffectStatus::Claimed { until }),
        (timestamp(), text())
            .prop_map(|(retry_at, reason)| EffectStatus::Retrying { retry_at, reason }),
        (timestamp(), text()).prop_map(|(until, reason)| EffectStatus::Held { until, reason }),
    ];
    (
        (effect(), generation(), timestamp(), of(timestamp())),
        (instance_ref(), id::<StepId>(), destination()),
        (text(), effect_body(key)),
        (any::<u32>(), status, vec(attempt(), 0..3)),
        ((any::<u32>(), any::<u32>(), any::<u32>()), of(text())),
    )
        .prop_map(
            |(times, asked, (purpose, body), standing, (not_counted, withdrawn))| {
                let (effect, generation, created_at, send_by) = times;
                let (of, step, destination) = asked;
                let (attempt, status, attempts) = standing;
                let (attempts_before_replay, attempts_returned, returned_in_a_row) = not_counted;
                Arc::new(OutboxRow {
                    emitter: None,
                    effect,
                    generation,
                    created_at,
                    position: of.number.into(),
                    journey: of.journey,
                    version: of.version,
                    step,
                    destination,
                    purpose,
                    send_by,
                    body,
                    attempt,
                    status,
                    attempts,
                    attempts_before_replay,
                    attempts_returned,
                    returned_in_a_row,
                    withdrawn,
                    launch: (attempt % 2 == 1).then_some(attempt),
                })
            },
        )
        .boxed()
}

fn attempt() -> BoxedStrategy<Attempt> {
    (any::<u32>(), timestamp(), text(), of(text()))
        .prop_map(|(number, at, worker, failure)| Attempt {
            number,
            at,
            worker,
            failure,
        })
        .boxed()
}

fn dead_letter(key: CustomerKey) -> BoxedStrategy<Arc<DeadLetter>> {
    (outbox_row(key), timestamp(), text(), any::<u32>())
        .prop_map(|(row, since, reason, size_bytes)| {
            Arc::new(DeadLetter {
                row: Arc::unwrap_or_clone(row),
                since,
                reason,
                size_bytes,
            })
        })
        .boxed()
}

fn paused_turn(key: CustomerKey) -> BoxedStrategy<PausedTurn> {
    (
        timestamp(),
        any::<u32>(),
        vec(raised_event(key), 0..3),
        vec((any::<u8>(), position()), 0..3),
        btree_map(instance_number(), usage(), 0..3),
        any::<u8>(),
    )
        .prop_map(
            |(stamp, round, events, positions, usage, depth)| PausedTurn {
                stamp,
                round,
                events,
                positions,
                usage,
                depth,
                old_age: None,
            },
        )
        .boxed()
}

fn timeline_entry() -> BoxedStrategy<TimelineEntry> {
    (timestamp(), sequence(), of(instance_number()), text())
        .prop_map(|(stamp, sequence, instance, text)| TimelineEntry {
            stamp,
            sequence,
            instance,
            text: text.into(),
        })
        .boxed()
}

fn profile() -> BoxedStrategy<Profile> {
    let deletion =
        (timestamp(), timestamp()).prop_map(|(deleted_at, until)| Deletion { deleted_at, until });
    let interest =
        (0.0..9.0, timestamp()).prop_map(|(weight, told_at)| Interest { weight, told_at });
    (
        values(),
        of(text()),
        btree_map(text(), timestamp(), 0..3),
        btree_map(text(), deletion, 0..3),
        btree_map(text(), interest, 0..3),
    )
        .prop_map(|(traits, lifecycle, set_at, deleted, interests)| Profile {
            sources: Default::default(),
            traits,
            lifecycle,
            set_at,
            deleted,
            interests,
        })
        .boxed()
}

fn journeys(key: &CustomerKey) -> BoxedStrategy<Journeys> {
    (
        btree_map(id::<JourneyId>(), memory(key.clone()), 0..3),
        vec(watched_goal(key.clone()), 0..3),
        super::standing::pending_entries(key.clone()),
        btree_map(id::<JourneyId>(), super::version(), 0..2),
    )
        .prop_map(
            |(memories, watched_goals, pending, reported_failures)| Journeys {
                memories: memories.into_iter().collect(),
                watched_goals,
                pending,
                reported_failures,
                ..Journeys::default()
            },
        )
        .boxed()
}

/// Any customer.
pub(crate) fn customer() -> BoxedStrategy<CustomerState> {
    customer_key()
        .prop_flat_map(|key| {
            (
                Just(key.clone()),
                (generation(), sequence(), timestamp(), instance_number()),
                (
                    profile(),
                    super::contact::contact(),
                    super::standing::standing(),
                    super::steering::steering(instance(key.clone())),
                ),
                (btree_map(aggregate_id(), aggregate(), 0..3), dedupe()),
                btree_map(instance_number(), instance(key.clone()), 0..3),
                journeys(&key),
                (
                    btree_map(effect(), outbox_row(key.clone()), 0..3),
                    btree_map(effect(), dead_letter(key.clone()), 0..3),
                    btree_map(
                        sequence(),
                        quarantined(key.clone()).prop_map(Arc::new),
                        0..3,
                    ),
                    parking(),
                ),
                of(paused_turn(key)),
                vec_deque(timeline_entry(), 0..3),
            )
        })
        .prop_map(
            |(key, head, profile, seen, instances, journeys, effects, paused_turn, timeline)| {
                let (generation, last_sequence, stamp, next_instance) = head;
                let (profile, contact, conditions, overrides) = profile;
                let (history, dedupe) = seen;
                let (outbox, dead_letters, quarantined, parked) = effects;
                let incidents = Incidents {
                    dead_letters,
                    quarantined,
                    parked,
                };
                CustomerState {
                    generation,
                    last_sequence,
                    stamp,
                    profile: profile.into(),
                    history: history.into(),
                    dedupe,
                    instances: instances.into_iter().collect::<Instances>().into(),
                    next_instance,
                    journeys: journeys.into(),
                    outbox: outbox.into(),
                    contact: contact.into(),
                    conditions: conditions.into(),
                    overrides: overrides.into(),
                    incidents: incidents.into(),
                    paused_turn: paused_turn.map(Arc::new),
                    timeline: timeline.into_iter().collect(),
                    ..CustomerState::new(key)
                }
            },
        )
        .boxed()
}

fn held() -> impl Strategy<Value = Held> {
    (any::<u64>(), any::<u64>()).prop_map(|(n, size_bytes)| Held { n, size_bytes })
}

/// Any control state.
pub(crate) fn control() -> BoxedStrategy<Control> {
    (
        session(),
        batch_number(),
        timestamp(),
        revision(),
        any::<[u8; 32]>(),
        (
            any::<u64>(),
            held(),
            held(),
            any::<u64>(),
            any::<u64>(),
            any::<u64>(),
        ),
        btree_map(super::standing::condition_id(), 1_u64.., 0..3),
        btree_map(id::<JourneyId>(), timestamp(), 0..3),
    )
        .prop_map(
            |(session, next_batch, stamp, catalog_revision, catalog_digest, sums, met, waves)| {
                Control {
                    n_erasures: 0,
                    n_erased: 0,
                    producers: journey_types::Producers::default(),
                    session,
                    next_batch,
                    stamp,
                    catalog_revision,
                    catalog_digest,
                    n_customers: sums.0,
                    dead_letters: sums.1,
                    quarantined: sums.2,
                    n_parked: sums.3,
                    n_sweeps: sums.4,
                    stored_format: StoredFormat::UNVERSIONED,
                    met,
                    waves,
                    backup_mark: BackupMark::new(sums.5),
                    needs_backfill: false,
                    moves: crate::Moves::default(),
                    report_retention: None,
                }
            },
        )
        .boxed()
}

pub(crate) fn durations() -> BoxedStrategy<Durations> {
    let span = prop_oneof![0_i64..40, 0_i64..100_000_000, any::<i64>()];
    vec(span, 0..8)
        .prop_map(|spans| {
            let mut durations = Durations::default();
            for span in spans {
                durations.record(TimeSpan::from_ms(span));
            }
            durations
        })
        .boxed()
}

/// Any counts, small enough to be added up.
pub(crate) fn counts() -> BoxedStrategy<JourneyCounts> {
    let n = || 0_u64..1_000_000;
    let step = (n(), n()).prop_map(|(entered, left)| StepCounts { entered, left });
    (
        (n(), n(), n(), n(), n(), n()),
        btree_map(text(), n(), 0..3),
        btree_map(id::<StepId>(), step, 0..3),
        btree_map(id::<ContentId>(), n(), 0..3),
        (
            btree_map(text(), n(), 0..3),
            btree_map(text(), n(), 0..3),
            btree_map(text(), n(), 0..3),
        ),
        btree_map(id::<EventName>(), n(), 0..3),
        (
            durations(),
            n(),
            (n(), n(), n()),
            (
                btree_map(id::<ContentId>(), n(), 0..3),
                btree_map(skip_reasons::place(), n(), 0..3),
                btree_map(skip_reasons::place(), skip_reasons::skip_reasons(), 0..3),
                experiments::results(),
                n(),
            ),
        ),
    )
        .prop_map(
            |(
                numbers,
                exited,
                steps,
                messages,
                (refused, entries_refused, goals),
                emitted,
                (completed_durations, tasks_overdue, people, others_still),
            )| {
                let (entered, n_parked, n_parked_ended, completed, held_out, timers_fired) =
                    numbers;

                JourneyCounts {
                    entered,
                    n_parked,
                    n_parked_ended,
                    completed,
                    held_out,
                    exited,
                    steps,
                    messages,
                    refused,
                    entries_refused,
                    emitted,
                    goals,
                    timers_fired,
                    completed_durations,
                    tasks_overdue,
                    n_secondary: people.0,
                    n_secondary_ended: people.1,
                    events_not_kept: people.2,
                    withdrawn: others_still.0,
                    entered_by: others_still.1,
                    skip_reasons: others_still.2,
                    arms: others_still.3,
                    n_held_out_ended: others_still.4,
                    n_moved_in: others_still.4 / 2,
                    n_moved_out: others_still.4 / 3,

                    operations: super::steering::operation_counts(others_still.4),
                    ..JourneyCounts::default()
                }
            },
        )
        .boxed()
}
