//! Classifies each `--join` seed as this node, a cluster member, waiting to join or unresponsive.

use std::fmt;

use futures::future::join_all;
use journey_node::member_calls;
use journey_node::node_error::NodeError;
use journey_proto::internal::IdentifyAnswer;

use crate::identify::identity_of;
use crate::local_member::LocalMember;

/// The seeds' states from one poll, in `--join` order.
#[derive(Debug)]
pub(super) struct Seeds(Vec<(String, Seed)>);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Seed {
    /// This node.
    Own,
    /// A member of that cluster.
    Member(u64),
    /// Waiting to join a cluster.
    Waiting,
    /// The state is unknown, for the given reason.
    Silent(String),
}

impl Seeds {
    /// Polls all seeds concurrently.
    pub(super) async fn ask(
        seeds: &[String],
        own_address: &str,
        local_member: &LocalMember,
    ) -> Self {
        let dialer = &local_member.directory.dialer();
        let asked = seeds.iter().map(|address| async move {
            if address == own_address {
                return (address.clone(), Seed::Own);
            }
            let identity = identity_of(local_member);
            let answer = member_calls::identify(dialer, address, identity).await;
            let seed = match answer {
                Ok(answer) => Seed::of(&answer),
                Err(refused) => Seed::Silent(refused.message().to_owned()),
            };
            (address.clone(), seed)
        });
        Self(join_all(asked).await)
    }

    /// The addresses of the seeds that are cluster members.
    pub(super) fn members(&self) -> impl Iterator<Item = &str> {
        let members = self.0.iter();
        let members = members.filter(|(_, seed)| matches!(seed, Seed::Member(_)));
        members.map(|(address, _)| address.as_str())
    }

    /// Whether this node is the first of the list and every other one waits as well.
    pub(super) fn is_first_of_waiting(&self) -> bool {
        let is_first = self.0.first().is_some_and(|(_, seed)| *seed == Seed::Own);
        let mut seeds = self.0.iter();
        is_first && seeds.all(|(_, seed)| [Seed::Own, Seed::Waiting].contains(seed))
    }

    /// Fails if a seed is in another cluster and none is in `own`. Unresponsive seeds are ignored.
    pub(super) fn check_cluster(&self, own: u64) -> Result<(), NodeError> {
        let names_own = self.0.iter().any(|(_, seed)| *seed == Seed::Member(own));
        for (address, seed) in &self.0 {
            let Seed::Member(theirs) = seed else { continue };
            if *theirs == own {
                continue;
            }
            if !names_own {
                return Err(NodeError::SeedOfOtherCluster {
                    seed: address.clone(),
                    theirs: *theirs,
                    own,
                });
            }
            let theirs = format!("{theirs:016x}");
            tracing::warn!(
                address,
                cluster_id = theirs,
                "a node of --join belongs to another cluster; remove it from the list"
            );
        }
        Ok(())
    }
}

impl Seed {
    fn of(answer: &IdentifyAnswer) -> Self {
        match answer {
            answer if answer.is_caller => Self::Own,
            answer if answer.cluster != 0 => Self::Member(answer.cluster),
            answer if answer.waits_to_join => Self::Waiting,
            _ => Self::Silent("it is starting".to_owned()),
        }
    }
}

impl fmt::Display for Seeds {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("waiting to join a cluster, or for the first node of --join to create one, which it does once all others report that they are in no cluster:")?;
        for (at, (address, seed)) in self.0.iter().enumerate() {
            let comma = if at == 0 { "" } else { "," };
            write!(formatter, "{comma} {address} ")?;
            match seed {
                Seed::Own => formatter.write_str("is this node")?,
                Seed::Member(cluster) => write!(formatter, "is in cluster {cluster:016x}")?,
                Seed::Waiting => formatter.write_str("is in no cluster")?,
                Seed::Silent(reason) => write!(formatter, "has not reported ({reason})")?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
