//! The stable id of an effect, which workers use as an idempotency key.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use crate::error::InvalidId;
use crate::ids::{CustomerId, CustomerKey, WorkspaceId};
use crate::numbers::{Generation, Incarnation, Sequence};
use crate::percent;
use crate::time::Timestamp;

/// The cluster and the incarnation that emitted an effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EffectOrigin {
    /// The cluster's id, chosen randomly when the cluster was created.
    pub cluster_id: u64,
    /// Changed by a restore from backup, and by a recovery without a majority.
    pub incarnation: Incarnation,
}

/// An incarnation that has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FormerIncarnation {
    /// Its number.
    pub number: Incarnation,
    /// The timestamp of its last turn.
    pub last_stamp: Timestamp,
}

impl FormerIncarnation {
    /// Reads the stored list, oldest first. Without `numbers`, the incarnations count up to
    /// `present`, as they always do in stored formats before 4.
    #[must_use]
    pub fn from_stored(present: Incarnation, last_stamps_ms: &[i64], numbers: &[u32]) -> Vec<Self> {
        let read = |(idx, ms): (usize, &i64)| {
            let n_back = u32::try_from(last_stamps_ms.len() - idx).unwrap_or(u32::MAX);
            let counted = present.get().saturating_sub(n_back).max(1);
            Self {
                number: Incarnation::new(numbers.get(idx).copied().unwrap_or(counted)),
                last_stamp: Timestamp::from_unix_ms(*ms),
            }
        };
        last_stamps_ms.iter().enumerate().map(read).collect()
    }

    /// Returns the two lists that [`Self::from_stored`] reads. The numbers are omitted if they
    /// count up to `present`.
    #[must_use]
    pub fn to_stored(present: Incarnation, former: &[Self]) -> (Vec<i64>, Vec<u32>) {
        let stamps: Vec<i64> = former.iter().map(|it| it.last_stamp.unix_ms()).collect();
        if Self::from_stored(present, &stamps, &[]) == former {
            return (stamps, Vec::new());
        }
        (stamps, former.iter().map(|it| it.number.get()).collect())
    }
}

/// The incarnations of a cluster. Any recovery that may have lost acknowledged writes starts a new
/// one. Effects from earlier incarnations keep their ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterIncarnations {
    origin: EffectOrigin,
    former: Arc<[FormerIncarnation]>,
}

impl ClusterIncarnations {
    /// Combines the present incarnation with its predecessors, oldest first.
    #[must_use]
    pub const fn new(origin: EffectOrigin, former: Arc<[FormerIncarnation]>) -> Self {
        Self { origin, former }
    }

    /// Returns the origin of the current incarnation.
    #[must_use]
    pub const fn origin(&self) -> EffectOrigin {
        self.origin
    }

    /// Returns the origin of the incarnation that was active at `stamp`.
    #[must_use]
    pub fn origin_at(&self, stamp: Timestamp) -> EffectOrigin {
        let former = self.former.iter().find(|it| stamp <= it.last_stamp);
        EffectOrigin {
            incarnation: former.map_or(self.origin.incarnation, |it| it.number),
            ..self.origin
        }
    }

    /// The numbers of the present incarnation and its predecessors, newest first.
    pub fn numbers(&self) -> impl Iterator<Item = Incarnation> {
        let former = self.former.iter().rev().map(|it| it.number);
        std::iter::once(self.origin.incarnation).chain(former)
    }
}

/// The permanent ID of an effect: (cluster, incarnation, workspace, customer, generation,
/// sequence, ordinal). Two effects never share it, and a redelivery never changes it.
///
/// Wire form:
/// `e1~<cluster hex>~<incarnation>~<workspace>~<customer>~<generation>~<sequence>~<ordinal>`,
/// workspace and customer percent-encoded.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct EffectId {
    /// The cluster and its incarnation.
    pub origin: EffectOrigin,
    /// The customer that the effect belongs to.
    pub customer: CustomerKey,
    /// The customer's generation.
    pub generation: Generation,
    /// The journal event that emitted it.
    pub sequence: Sequence,
    /// The `origin` of the [`EffectKey`]. It is 0 except for dead letters inherited in a merge.
    pub ordinal: u32,
}

/// Identifies an effect within its customer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct EffectKey {
    /// The identifier whose fact emitted the effect: 0 for the customer itself. Merged identifiers
    /// have other numbers, so that their keys do not collide.
    pub origin: u16,
    /// The sequence number of that fact.
    pub sequence: Sequence,
}

impl EffectId {
    /// Returns the key of the effect within its customer.
    #[must_use]
    pub fn key(&self) -> EffectKey {
        EffectKey {
            origin: u16::try_from(self.ordinal).unwrap_or(u16::MAX),
            sequence: self.sequence,
        }
    }
}

impl EffectKey {
    /// The key of an effect emitted by the customer's own fact with this sequence number.
    #[must_use]
    pub const fn own(sequence: u64) -> Self {
        Self {
            origin: 0,
            sequence: Sequence::new(sequence),
        }
    }
}

impl From<Sequence> for EffectKey {
    fn from(sequence: Sequence) -> Self {
        let origin = 0;
        Self { origin, sequence }
    }
}

impl fmt::Display for EffectKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.origin {
            0 => write!(formatter, "{}", self.sequence),
            origin => write!(formatter, "{origin}.{}", self.sequence),
        }
    }
}

impl fmt::Display for EffectId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            formatter,
            "e1~{:016x}~{}~{}~{}~{}~{}~{}",
            self.origin.cluster_id,
            self.origin.incarnation,
            percent::encode(self.customer.workspace.as_str()),
            percent::encode(self.customer.customer.as_str()),
            self.generation,
            self.sequence,
            self.ordinal
        )
    }
}

impl FromStr for EffectId {
    type Err = InvalidId;

    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let parse = || {
            let parts: Vec<&str> = text.split('~').collect();
            let [
                version,
                cluster,
                incarnation,
                workspace,
                customer,
                generation,
                sequence,
                ordinal,
            ] = parts.as_slice()
            else {
                return None;
            };
            if *version != "e1" {
                return None;
            }
            Some(Self {
                origin: EffectOrigin {
                    cluster_id: u64::from_str_radix(cluster, 16).ok()?,
                    incarnation: Incarnation::new(incarnation.parse().ok()?),
                },
                customer: CustomerKey {
                    workspace: WorkspaceId::new(percent::decode(workspace)?).ok()?,
                    customer: CustomerId::new(percent::decode(customer)?).ok()?,
                },
                generation: Generation::new(generation.parse().ok()?),
                sequence: Sequence::new(sequence.parse().ok()?),
                ordinal: ordinal.parse().ok()?,
            })
        };
        parse().ok_or_else(|| InvalidId::Malformed {
            kind: "effect id",
            text: text.to_owned(),
            form: "e1~cluster~incarnation~workspace~customer~birth~sequence~ordinal, as dispatched \
                 to the worker",
        })
    }
}

#[cfg(test)]
mod tests;
