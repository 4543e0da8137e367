//! Nodes of release `a50e71b` store format 1 and cannot take part beside those of any later one:
//! found before this node does anything with them.
//!
//! The same poll detects that this node was removed. A node is stopped before its removal, so its
//! own copy of the metadata still lists it as a member.

use futures::future::join_all;
use journey_node::member_calls;
use journey_node::node_error::NodeError;

use crate::identify::identity_of;
use crate::local_member::LocalMember;

/// Asks the nodes at those addresses; whoever does not answer stops nobody.
pub(super) async fn check(
    addresses: impl Iterator<Item = &str>,
    local_member: &LocalMember,
) -> Result<(), NodeError> {
    let dialer = &local_member.directory.dialer();
    let asked = addresses.map(|address| async move {
        let answer = member_calls::identify(dialer, address, identity_of(local_member)).await;
        let answer = answer.ok()?;
        if answer.is_caller_removed {
            return Some(NodeError::Removed {
                node: local_member.directory.own()?.node,
                cluster_id: answer.cluster,
            });
        }
        let is_first_release = answer.cluster != 0 && answer.newest_format == 0;
        is_first_release.then(|| NodeError::FirstRelease {
            address: address.to_owned(),
        })
    });
    let found = join_all(asked).await.into_iter().flatten().next();
    found.map_or(Ok(()), Err)
}
