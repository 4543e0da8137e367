//! Tests of the order of backup names, and of the slot map in a manifest.

use super::*;

/// The slot map after a complete resize.
pub(crate) fn resized(n_founded: u32, n_target: u32) -> SlotMap {
    let mut slots = SlotMap::founded(n_founded);
    while let Some(next) = slots.next_move(n_target) {
        slots = slots.with(next);
    }
    slots
}

/// The manifest of a backup that was taken at this time.
pub(crate) fn manifest(slots: &SlotMap, at_ms: i64) -> Manifest {
    let marked = |partition| MarkedPartition {
        partition,
        entry: 1,
        later_turns_from_ms: at_ms,
        customers: 0,
        state_hash: String::new(),
    };
    Manifest {
        format: Manifest::FORMAT,
        name: BackupName::new(Timestamp::EPOCH, BackupMark::new(1)),
        cluster: String::new(),
        incarnation: 1,
        mark: 1,
        began_at: String::new(),
        base: None,
        finished_at: String::new(),
        release: String::new(),
        stored_format: 4,
        key: String::new(),
        partitions: (0..slots.n_partitions()).map(marked).collect(),
        slots: (!slots.is_as_founded()).then(|| slots.clone()),
        files: Vec::new(),
    }
}

#[test]
fn only_the_manifest_of_a_resized_cluster_has_a_slot_map() {
    for (slots, is_stored) in [(SlotMap::founded(3), false), (resized(2, 3), true)] {
        let written = manifest(&slots, 0);
        let text = serde_json::to_string(&written).unwrap();
        assert_eq!(text.contains("slots"), is_stored, "{text}");
        let read = Manifest::read(&written.name, text.as_bytes()).unwrap();
        assert_eq!(read.slot_map(), slots);
        let with_gap = text.replace(r#""first":0"#, r#""first":1"#);
        let read = Manifest::read(&written.name, with_gap.as_bytes());
        assert_eq!(matches!(read, Err(BackupError::Damaged { .. })), is_stored);
    }
}

#[test]
fn names_sort_by_time_and_then_by_the_number_of_the_mark() {
    let names = [
        "20261220T151806Z-482",
        "20261220T151807Z-7",
        "20261220T151807Z-10",
        "20261220T151807Z-11",
        "20261220T151808Z-4",
    ];
    let names = names.map(|it| it.parse::<BackupName>().unwrap());
    assert!(names.is_sorted_by(|older, newer| older < newer));
}
