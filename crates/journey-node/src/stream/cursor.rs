//! A position in the outbound stream of all partitions, and its opaque text form.

use std::fmt;

use journey_consensus::limits::PARTITIONS_MAX;
use journey_types::{EffectOrigin, Incarnation};

/// The position after the last record that a reader has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cursor {
    /// The incarnation of the cluster. A restore reuses journal indexes, so the cursor is
    /// meaningless in any other.
    pub(super) origin: EffectOrigin,
    /// A random number that changes when the consumer is reset. 0 without a consumer.
    pub(super) epoch: u64,
    /// The partition at which the next read begins. It rotates, so that no partition starves.
    pub(super) partition: u32,
    /// If not 0, that partition's next entry was read up to this ordinal, exclusive.
    pub(super) ordinal: u32,
    /// The last entry that was read completely, by partition. Later partitions are read from their
    /// start.
    pub(super) indexes: Vec<u64>,
    /// The reader has all records that the sources have from before this slot move.
    pub(super) last_move: u64,
}

impl Cursor {
    /// Parses the text form. Returns `None` unless it is a cursor of a cluster that was founded
    /// with this many partitions.
    #[must_use]
    pub fn parse(text: &str, n_founded: u32) -> Option<Self> {
        let (text, last_move) = text.split_once("-m").unwrap_or((text, "0"));
        let numbers = text.strip_prefix("s1-")?.split('-');
        let numbers = numbers.map(|it| u64::from_str_radix(it, 16).ok());
        let numbers: Vec<u64> = numbers.collect::<Option<_>>()?;
        let ([cluster_id, incarnation, epoch, partition, ordinal], indexes) =
            numbers.split_first_chunk::<5>()?;
        let cursor = Self {
            origin: EffectOrigin {
                cluster_id: *cluster_id,
                incarnation: Incarnation::new((*incarnation).try_into().ok()?),
            },
            epoch: *epoch,
            partition: (*partition).try_into().ok()?,
            ordinal: (*ordinal).try_into().ok()?,
            indexes: indexes.to_vec(),
            last_move: u64::from_str_radix(last_move, 16).ok()?,
        };
        let n_partitions = u32::try_from(indexes.len()).ok()?;
        let fits =
            (n_founded..=PARTITIONS_MAX).contains(&n_partitions) && cursor.partition < n_partitions;
        (fits && !indexes.contains(&u64::MAX)).then_some(cursor)
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let head = [
            self.origin.cluster_id,
            self.origin.incarnation.get().into(),
            self.epoch,
            self.partition.into(),
            self.ordinal.into(),
        ];
        formatter.write_str("s1")?;
        let mut numbers = head.iter().chain(&self.indexes);
        numbers.try_for_each(|number| write!(formatter, "-{number:x}"))?;
        match self.last_move {
            0 => Ok(()),
            last_move => write!(formatter, "-m{last_move:x}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_round_trips_and_other_text_is_rejected() {
        let text = "s1-ffffffffffffffff-2-9f-1-1a-0-400";
        let cursor = Cursor::parse(text, 2).unwrap();
        assert_eq!((cursor.ordinal, &cursor.indexes[..]), (26, &[0, 1_024][..]));
        assert_eq!(cursor.to_string(), text);
        assert_eq!(Cursor::parse(text, 3), None);
        let resized = format!("{text}-7-m1f");
        let cursor = Cursor::parse(&resized, 2).unwrap();
        assert_eq!((cursor.last_move, cursor.indexes.len()), (31, 3));
        assert_eq!(cursor.to_string(), resized);
        for other in [
            "s1-1-1-0-0-0-5-5-m",
            "",
            "s1-",
            "s1-1-1-0-2-0-5-5",
            "s1-1-1-0-0-0-5-x",
            "s2-1-1-0-0-0-5-5",
        ] {
            assert_eq!(Cursor::parse(other, 2), None, "{other}");
        }
    }
}
