//! Undo and redo restore every text exactly, within the limits.

use super::*;

#[test]
fn undo_and_redo_restore_each_text() {
    let pieces = ["", "a\n", "é\r\n", "b", "\n", "a\na\n", "日本\r"];
    let texts: Vec<String> = (0..DRAFT_HISTORY_STEPS_MAX)
        .map(|n| (1..9).map(|k| pieces[(n * k + n / k) % 7]).collect())
        .collect();
    let mut history = History::default();
    for pair in texts.windows(2) {
        history.record(&pair[0], &pair[1]);
    }
    for pair in texts.windows(2).rev() {
        assert_eq!(history.undo(&pair[1]).as_ref(), Some(&pair[0]));
    }
    assert_eq!(history.undo(&texts[0]), None);
    for pair in texts.windows(2) {
        assert_eq!(history.redo(&pair[0]).as_ref(), Some(&pair[1]));
    }
    assert!(!history.can_redo());
}

#[test]
fn a_new_change_discards_the_redo_steps() {
    let mut history = History::default();
    history.record("a", "b");
    history.undo("b").unwrap();
    history.record("a", "c");
    assert!(!history.can_redo());
    assert_eq!(history.undo("c").unwrap(), "a");
}

#[test]
fn the_history_stores_changed_lines_and_evicts_old_steps() {
    let middle: String = (0..20).map(|n| format!("line {n}\n")).collect();
    let text = |n: usize| format!("{n}\n{middle}{n}\n");
    let mut history = History::default();
    for n in 0..2 * DRAFT_HISTORY_STEPS_MAX {
        history.record(&text(n), &text(n + 1));
    }
    assert_eq!(history.undo.len(), DRAFT_HISTORY_STEPS_MAX);
    assert!(history.size_bytes() < DRAFT_HISTORY_STEPS_MAX * middle.len() / 2);

    let large = "x".repeat(2 * DRAFT_HISTORY_SIZE_BYTES_MAX);
    history.record(&large, "");
    assert_eq!(history.undo.len(), 1);
    assert_eq!(history.undo("").unwrap(), large);
}
