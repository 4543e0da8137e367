//! The reservations of each kind of setting.

use std::collections::BTreeMap;

use super::*;

/// Adds settings of one kind until there is no room, and returns how many it added.
fn fill(counts: &mut BTreeMap<SettingKind, usize>, kind: SettingKind) -> usize {
    let mut n_added = 0;
    while has_room(kind, |it| counts.get(&it).copied().unwrap_or(0)) {
        *counts.entry(kind).or_default() += 1;
        n_added += 1;
    }
    n_added
}

#[test]
fn no_kind_uses_the_reservation_of_another() {
    for first in SettingKind::ALL {
        let mut counts = BTreeMap::new();
        assert_eq!(fill(&mut counts, first), reserved_settings(first) + 656);
        for other in SettingKind::ALL.into_iter().filter(|it| *it != first) {
            assert_eq!(fill(&mut counts, other), reserved_settings(other));
        }
        assert_eq!(counts.values().sum::<usize>(), SETTINGS_MAX);
    }
}

#[test]
fn a_kind_above_its_limit_leaves_the_remaining_room_to_others() {
    let mut counts = BTreeMap::from([(SettingKind::Token, 1_000)]);
    assert_eq!(fill(&mut counts, SettingKind::Token), 0);
    assert_eq!(fill(&mut counts, SettingKind::Quota), 24);
}
