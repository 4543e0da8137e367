//! What an archive lacks: what has expired, and what its replica never applied because it was made
//! from a snapshot. Other replicas may have the latter.

use journey_partition::JournalPosition;
use journey_types::{Lsn, TimeSpan, Timestamp};

use super::{Archive, Contents};
use crate::error::ArchiveError;
use crate::page::Page;

/// Entries that an archive lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gap {
    /// The entry before them.
    pub from: JournalPosition,
    /// The last of them.
    pub to: JournalPosition,
}

impl Archive {
    /// From when on it holds every event that was received; `None`: it lacks none.
    #[must_use]
    pub fn complete_since(&self) -> Option<Timestamp> {
        self.contents.lock().complete_since(Lsn::default())
    }

    /// The gaps that are worth fetching, the oldest first.
    #[must_use]
    pub fn wanted(&self) -> Vec<Gap> {
        self.contents.lock().wanted().collect()
    }

    /// Whether it has a gap for which other replicas have yet to give what they have.
    #[must_use]
    pub fn is_fetching(&self) -> bool {
        let contents = self.contents.lock();
        let last = contents.wanted().last();
        last.is_some_and(|gap| gap.to.lsn > contents.asked_through)
    }

    /// Takes note that no other replica gives more of the gaps up to that entry.
    pub fn note_asked(&self, through: Lsn) {
        self.contents.lock().asked_through = through;
    }

    /// Takes what it lacks of another replica's page.
    ///
    /// # Errors
    /// A failing disk, or a page that does not decode.
    pub fn insert(&self, page: Page) -> Result<(), ArchiveError> {
        let mut contents = self.contents.lock();
        let meets = |gap: &Gap| gap.from.lsn < page.to.lsn && page.from.lsn < gap.to.lsn;
        let Some(gap) = contents.wanted().find(meets) else {
            return Ok(());
        };
        let mut page = page.cut(gap.from.lsn, gap.to.lsn)?;
        page.from.stamp = page.from.stamp.max(gap.from.stamp);
        page.to.stamp = page.to.stamp.min(gap.to.stamp);
        contents.n_inserted += 1;
        self.unmark_erasures()?;
        self.write(&mut contents, &page)
    }
}

impl Contents {
    /// From when on no event behind that entry is missing.
    pub(super) fn complete_since(&self, after: Lsn) -> Option<Timestamp> {
        let last = self.gaps().last().filter(|gap| gap.to.lsn > after)?;
        Some(last.to.stamp.plus(TimeSpan::from_ms(1)))
    }

    fn wanted(&self) -> impl Iterator<Item = Gap> {
        let unexpired = |gap: Gap| Gap {
            from: gap.from.max(self.expired_through),
            ..gap
        };
        self.gaps()
            .map(unexpired)
            .filter(|gap| gap.from.lsn < gap.to.lsn)
    }

    pub(super) fn gaps(&self) -> impl Iterator<Item = Gap> {
        let ends = self.segments.values().map(|segment| segment.to);
        let starts = self.segments.values().map(|segment| segment.from);
        std::iter::once(JournalPosition::START)
            .chain(ends)
            .zip(starts.chain([self.unwritten.from]))
            .map(|(from, to)| Gap { from, to })
            .filter(|gap| gap.from.lsn < gap.to.lsn)
    }
}
