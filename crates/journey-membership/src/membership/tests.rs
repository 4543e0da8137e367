//! Who a data directory is, and where its node is reached.

use std::sync::Arc;

use journey_storage::limits::STATE_VALUE_SIZE_BYTES_MAX;
use journey_storage::{Engine, MemoryEngine};
use journey_types::NodeId;

use super::announcement::tell_place;
use super::{is_alone, own_identity};
use crate::test_node::{TestNode, new_node};

fn directory() -> Arc<dyn Engine> {
    Arc::new(MemoryEngine::new(STATE_VALUE_SIZE_BYTES_MAX))
}

#[test]
fn identity_is_drawn_once_for_a_directory() {
    let (one, other) = (directory(), directory());
    let drawn = own_identity(&one).unwrap();
    assert_eq!(drawn.member, None);
    assert_eq!(own_identity(&one).unwrap(), drawn);
    assert_ne!(own_identity(&other).unwrap().join_key, drawn.join_key);
}

#[tokio::test]
async fn new_address_is_told_once_and_nobody_is_alone_with_another_member() {
    let test_node = TestNode::founded().await;
    let founder = NodeId::new(1);
    assert!(is_alone(&test_node.metadata.current()));
    let mut place = new_node(1).place;
    place.api_address = "elsewhere:7701".to_owned();
    tell_place(&test_node.metadata, founder, &place)
        .await
        .unwrap();
    let record = test_node.metadata.current().node(founder).cloned().unwrap();
    assert_eq!(record.place, place);
    tell_place(&test_node.metadata, founder, &place)
        .await
        .unwrap();
    let again = test_node.metadata.current().node(founder).cloned().unwrap();
    assert_eq!(
        again.version, record.version,
        "nothing is written for nothing"
    );
    // A node that nobody knows has nobody to tell.
    tell_place(&test_node.metadata, NodeId::new(99), &place)
        .await
        .unwrap();
    test_node.metadata.join(new_node(2)).await.unwrap();
    assert!(!is_alone(&test_node.metadata.current()));
}
