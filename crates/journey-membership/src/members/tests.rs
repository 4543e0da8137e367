//! What a node answers to those that want to join, and of itself.

use journey_consensus::ReplicaId;
use journey_proto::internal as wire;
use journey_proto::internal::members_server::Members as _;
use journey_types::{NodeId, StoredFormat};
use tonic::{Code, Request};

use super::MemberApi;
use crate::identify::{identity_of, known_of};
use crate::report::report;
use crate::test_node::{CLUSTER, TestNode, new_node};

fn request(key: u8, cluster: u64) -> Request<wire::JoinRequest> {
    let place = new_node(key).place;
    Request::new(wire::JoinRequest {
        cluster,
        join_key: vec![key; 16].into(),
        api_address: place.api_address,
        peer_address: place.peer_address,
        zone: place.zone,
        weight: place.weight,
        newest_format: StoredFormat::NEWEST.get(),
    })
}

async fn api() -> (MemberApi, TestNode) {
    let test_node = TestNode::founded().await;
    let own = std::sync::Arc::clone(&test_node.own);
    (MemberApi { own }, test_node)
}

#[tokio::test]
async fn node_that_asks_twice_is_let_in_once_and_comes_back_with_its_address() {
    let (api, test_node) = api().await;
    let early = api.join(request(2, 0)).await.unwrap_err();
    assert_eq!(early.code(), Code::Unavailable, "{early}");
    test_node
        .own
        .metadata
        .get_or_init(|| test_node.metadata.clone());

    let first = api.join(request(2, 0)).await.unwrap().into_inner();
    assert_eq!(first.cluster, CLUSTER);
    assert_eq!(first.node, first.metadata_replica);
    let known: Vec<&str> = first
        .members
        .iter()
        .map(|member| member.peer_address.as_str())
        .collect();
    assert_eq!(known, ["node-1:7703", "node-2:7703"]);
    let again = api.join(request(2, CLUSTER)).await.unwrap().into_inner();
    assert_eq!(again.node, first.node);
    // The same data directory at another address is the same node.
    let mut moved = request(2, CLUSTER);
    moved.get_mut().peer_address = "elsewhere:7703".to_owned();
    let moved = api.join(moved).await.unwrap().into_inner();
    assert_eq!(moved.node, first.node);
    let record = test_node
        .metadata
        .current()
        .node(NodeId::new(first.node))
        .cloned();
    assert_eq!(record.unwrap().place.peer_address, "elsewhere:7703");
    let other = api.join(request(3, 0)).await.unwrap().into_inner();
    assert!(other.node > first.node, "ids only rise");
}

#[tokio::test]
async fn node_of_another_cluster_or_without_a_place_is_refused() {
    let (api, test_node) = api().await;
    test_node
        .own
        .metadata
        .get_or_init(|| test_node.metadata.clone());
    let other = api.join(request(2, CLUSTER + 1)).await.unwrap_err();
    assert_eq!(other.code(), Code::FailedPrecondition, "{other}");
    let mut short = request(2, 0);
    short.get_mut().join_key = vec![2; 3].into();
    let mut nowhere = request(2, 0);
    nowhere.get_mut().api_address.clear();
    let mut weightless = request(2, 0);
    weightless.get_mut().weight = 0;
    for wrong in [short, nowhere, weightless] {
        let refused = api.join(wrong).await.unwrap_err();
        assert_eq!(refused.code(), Code::InvalidArgument, "{refused}");
    }
    assert_eq!(test_node.metadata.current().nodes().count(), 1);
}

#[tokio::test]
async fn nodes_of_one_cluster_tell_each_other_where_they_are_and_others_only_whose_they_are() {
    let (api, test_node) = api().await;
    let (own, directory) = (identity_of(&test_node.own), &test_node.own.directory);
    let known = |node: u64, address: &str| wire::KnownNode {
        node,
        metadata_replica: node,
        peer_address: address.to_owned(),
    };
    let ask = |cluster, key: u8, node| {
        let request = wire::IdentifyRequest {
            cluster,
            join_key: vec![key; 16].into(),
            node: Some(node),
        };
        api.identify(Request::new(request))
    };
    let nobody = ask(CLUSTER, 2, known(2, "b:7703")).await.unwrap();
    let told = wire::IdentifyAnswer {
        newest_format: StoredFormat::NEWEST.get(),
        ..wire::IdentifyAnswer::default()
    };
    assert_eq!(nobody.into_inner(), told);
    let itself = api.identify(Request::new(own)).await.unwrap().into_inner();
    assert!(itself.is_caller);

    directory.set_cluster(CLUSTER);
    directory.set_own(known_of(&known(1, "a:7703")).unwrap());
    directory.suppose(known_of(&known(3, "c:7703")));
    let stranger = ask(CLUSTER + 1, 2, known(2, "x:7703")).await.unwrap();
    let stranger = stranger.into_inner();
    assert_eq!((stranger.cluster, stranger.others.len()), (CLUSTER, 0));
    assert!(!directory.is_identified(NodeId::new(2)));
    let member = ask(CLUSTER, 2, known(2, "b:7703")).await.unwrap();
    let member = member.into_inner();
    assert_eq!(member.node, Some(known(1, "a:7703")));
    assert_eq!(member.others, [known(3, "c:7703")]);
    assert!(directory.is_identified(NodeId::new(2)));
}

#[tokio::test]
async fn report_tells_who_this_is_and_what_its_replicas_do() {
    let (_, test_node) = api().await;
    let nobody = report(&test_node.own, false);
    assert_eq!((nobody.cluster, nobody.node), (0, 0));
    assert!(nobody.replicas.is_empty() && nobody.clock_unix_ms > 0);
    test_node.own.directory.set_cluster(CLUSTER);
    test_node.own.node.get_or_init(|| NodeId::new(1));
    let known = report(&test_node.own, true);
    assert_eq!((known.cluster, known.node), (CLUSTER, 1));
    let [group] = known.replicas.as_slice() else {
        panic!("{known:?}");
    };
    assert_eq!((group.group, group.replica), (0, ReplicaId::FIRST.get()));
    assert!(group.is_leader && group.last_index > 0);
    assert_eq!(group.voters, [ReplicaId::FIRST.get()]);
}
