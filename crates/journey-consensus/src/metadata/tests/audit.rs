//! The audit chain.

use std::sync::Arc;

use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{Engine, MemoryEngine};

use crate::limits::AUDIT_ENTRIES_MAX;
use crate::metadata::rows::{Checkpoint, Rows};
use crate::metadata::{AuditNote, MetadataState};

#[test]
fn the_audit_chain_outlives_checkpoints_and_tells_of_every_change() {
    let engine: Arc<dyn Engine> = Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX));
    let mut state = MetadataState::default();
    let note = |subject: String| AuditNote {
        at_ms: 7,
        caller: "ann".to_owned(),
        call: "PauseJourney".to_owned(),
        subject,
        call_id: 0,
    };
    let write = |state: &MetadataState| {
        let (mut rows, _) = Rows::open(Arc::clone(&engine)).unwrap();
        let checkpoint = Checkpoint {
            state: state.clone(),
            ..Checkpoint::default()
        };
        rows.write(&checkpoint).unwrap();
        Rows::open(Arc::clone(&engine)).unwrap().1.state
    };
    for round in 0..3 {
        for step in 0..AUDIT_ENTRIES_MAX / 2 {
            state.audit_mut().add(note(format!("{round} {step}")));
        }
        let read = write(&state);
        assert!(read.audit().entries().eq(state.audit().entries()));
    }
    let entries: Vec<_> = state.audit().entries().cloned().collect();
    assert_eq!(entries.len(), AUDIT_ENTRIES_MAX);
    for pair in entries.windows(2) {
        assert_eq!(pair[1].before, pair[0].digest());
        assert_eq!(pair[1].number, pair[0].number + 1);
    }
    let mut changed = entries[0].as_ref().clone();
    changed.note.caller = "bob".to_owned();
    assert_ne!(changed.digest(), entries[0].digest());
}
