//! Selects the old backups that no retained backup depends on.

use std::collections::BTreeSet;

use crate::{BackupName, Manifest};

/// Returns the number of backups that a restore of `newest` reads, or `None` if one is missing.
#[must_use]
pub fn chain_len(backups: &[Manifest], newest: &Manifest) -> Option<usize> {
    let is_whole = chain(backups, newest).any(|backup| backup.base.is_none());
    is_whole.then(|| chain(backups, newest).count())
}

/// Returns the expired backups, newest first. Deleting them in this order never breaks a chain.
/// `backups` must be sorted oldest first.
#[must_use]
pub fn too_old(backups: &[Manifest], keep: usize) -> Vec<BackupName> {
    let first_kept = backups.len().saturating_sub(keep);
    let kept = backups[first_kept..].iter();
    let needed: BTreeSet<&BackupName> = kept
        .flat_map(|backup| chain(backups, backup))
        .map(|backup| &backup.name)
        .collect();
    let old = backups[..first_kept].iter().rev();
    old.map(|backup| &backup.name)
        .filter(|name| !needed.contains(name))
        .cloned()
        .collect()
}

/// Iterates over a backup and its chain of bases.
fn chain<'b>(backups: &'b [Manifest], newest: &'b Manifest) -> impl Iterator<Item = &'b Manifest> {
    let bases = std::iter::successors(Some(newest), |backup| {
        let base = backup.base.as_ref()?;
        backups.iter().find(|backup| backup.name == *base)
    });
    // Edited manifests can form a cycle.
    bases.take(backups.len())
}

#[cfg(test)]
mod tests {
    use journey_types::{BackupMark, Timestamp};

    use super::*;

    fn name(number: u64) -> BackupName {
        BackupName::new(Timestamp::EPOCH, BackupMark::new(number))
    }

    /// Backups 1, 2, 3 …, each with the number of its base, or 0 for a full backup.
    fn backups(bases: &[u64]) -> Vec<Manifest> {
        let numbered = (1..).zip(bases);
        let manifest = |(number, base): (u64, &u64)| Manifest {
            format: Manifest::FORMAT,
            name: name(number),
            cluster: String::new(),
            incarnation: 1,
            mark: number,
            began_at: String::new(),
            base: (*base > 0).then(|| name(*base)),
            finished_at: String::new(),
            release: String::new(),
            stored_format: 3,
            key: String::new(),
            partitions: Vec::new(),
            slots: None,
            files: Vec::new(),
        };
        numbered.map(manifest).collect()
    }

    #[test]
    fn what_a_kept_backup_goes_on_from_stays() {
        let names = |numbers: &[u64]| -> Vec<BackupName> {
            numbers.iter().map(|number| name(*number)).collect()
        };
        let full = backups(&[0, 0, 0, 0]);
        assert_eq!(too_old(&full, 2), names(&[2, 1]));
        assert_eq!(too_old(&full, 4), names(&[]));
        let mixed = backups(&[0, 1, 2, 0, 4, 5]);
        assert_eq!(too_old(&mixed, 4), names(&[]), "3 needs 1 and 2");
        assert_eq!(too_old(&mixed, 3), names(&[3, 2, 1]));
        assert_eq!(too_old(&mixed, 1), names(&[3, 2, 1]), "6 needs 4 and 5");
        assert_eq!(chain_len(&mixed, &mixed[2]), Some(3));
        assert_eq!(chain_len(&mixed, &mixed[3]), Some(1));
        assert_eq!(chain_len(&mixed[1..], &mixed[2]), None, "1 is gone");
    }

    #[test]
    fn backup_that_names_itself_ends() {
        let circle = backups(&[2, 1]);
        assert_eq!(chain_len(&circle, &circle[0]), None);
        assert_eq!(too_old(&circle, 1), Vec::new());
    }
}
