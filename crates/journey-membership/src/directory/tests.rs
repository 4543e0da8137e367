//! Where replicas are: what nodes say themselves, then the applied metadata, then what was known
//! before.

use journey_consensus::{GroupId, KnownNode, PeerAddress, ReplicaDirectory as _, ReplicaId};
use journey_types::{NodeId, PartitionId};

use super::NodeDirectory;
use crate::test_node::{CLUSTER, TestNode, new_node};

fn known(node: u64, address: &str) -> KnownNode {
    KnownNode {
        node: NodeId::new(node),
        metadata_replica: ReplicaId::new(node),
        peer_address: PeerAddress::new(address),
    }
}

fn at(address: &str) -> Option<PeerAddress> {
    Some(PeerAddress::new(address))
}

#[test]
fn before_there_is_metadata_only_its_own_replicas_are_known() {
    let directory = NodeDirectory::default();
    let replica = ReplicaId::new(5);
    assert_eq!(directory.address_of(GroupId::METADATA, replica), None);
    directory.set_own(known(1, "here:7703"));
    directory.suppose([known(5, "seed:7703"), known(1, "elsewhere:7703")]);
    let found = |replica| directory.address_of(GroupId::METADATA, replica);
    assert_eq!(found(replica), at("seed:7703"));
    assert_eq!(found(ReplicaId::FIRST), None, "nobody else is this node");
    let group = GroupId::of_partition(PartitionId::new(0));
    assert_eq!(directory.address_of(group, replica), None);
    directory.identify(known(5, "moved:7703"));
    directory.suppose([known(5, "seed:7703")]);
    assert_eq!(found(replica), at("moved:7703"), "it said so itself");
    assert_eq!(directory.cluster(), None);
    directory.set_cluster(CLUSTER);
    directory.set_cluster(CLUSTER);
    assert_eq!(directory.cluster(), Some(CLUSTER));
}

#[tokio::test]
async fn applied_metadata_outweighs_what_was_known_and_a_node_outweighs_the_metadata() {
    let test_node = TestNode::founded().await;
    let directory = NodeDirectory::default();
    let first = ReplicaId::FIRST;
    directory.suppose([known(1, "old:7703"), known(900, "seed:7703")]);
    directory.follow(test_node.metadata.watch());
    let address = |replica| directory.address_of(GroupId::METADATA, replica);
    assert_eq!(address(first), at("node-1:7703"));
    let group = GroupId::of_partition(PartitionId::new(3));
    assert_eq!(directory.address_of(group, first), at("node-1:7703"));
    assert_eq!(directory.address_of(group, ReplicaId::new(77)), None);
    // One that the metadata does not know yet is where it was.
    assert_eq!(address(ReplicaId::new(900)), at("seed:7703"));
    let joined = test_node.metadata.join(new_node(2)).await.unwrap();
    assert_eq!(address(joined.metadata_replica), at("node-2:7703"));
    directory.identify(known(joined.id.get(), "moved:7703"));
    assert_eq!(address(joined.metadata_replica), at("moved:7703"));
}

#[tokio::test]
async fn whoever_was_not_heard_or_is_elsewhere_in_the_metadata_is_looked_for() {
    let test_node = TestNode::founded().await;
    let directory = NodeDirectory::default();
    directory.set_own(known(1, "node-1:7703"));
    assert!(!directory.is_in_metadata());
    directory.follow(test_node.metadata.watch());
    assert!(directory.is_in_metadata() && directory.unsettled().is_empty());
    let joined = test_node.metadata.join(new_node(2)).await.unwrap();
    let id = joined.id.get();
    let looked_for = |addresses: &[&str]| {
        let found = directory.unsettled().remove(&joined.id).unwrap_or_default();
        found
            .iter()
            .map(PeerAddress::as_str)
            .eq(addresses.iter().copied())
    };
    assert!(looked_for(&["node-2:7703"]));
    directory.suppose([known(id, "before:7703")]);
    assert!(looked_for(&["before:7703", "node-2:7703"]));
    let text = directory.to_string();
    assert!(
        text.ends_with("last at before:7703 or node-2:7703"),
        "{text}"
    );
    directory.identify(known(id, "moved:7703"));
    assert!(
        looked_for(&["node-2:7703"]),
        "an older release may say it only there"
    );
    assert_eq!(directory.to_string(), "");
    directory.identify(known(id, "node-2:7703"));
    assert!(directory.unsettled().is_empty());
}
