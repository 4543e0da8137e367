//! The order of a stream while leaders move and shares fail.

use journey_proto::v1::event_result::Status as EventStatus;
use journey_types::NodeId;

use super::*;

fn event(id: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        customer_id: "ann".to_owned(),
        id: id.to_owned(),
        name: "seen".to_owned(),
        ..Default::default()
    }
}

fn there(node: u64) -> Route {
    Route::There(Leader {
        node: NodeId::new(node),
        address: format!("127.0.0.1:770{node}"),
    })
}

fn node_of(route: &Route) -> Option<u64> {
    match route {
        Route::There(leader) => Some(leader.node.get()),
        Route::Here | Route::Refused(..) => None,
    }
}

fn route(order: &mut PartitionOrder, id: &str, now: Route) -> Route {
    order.route(&event(id), Timestamp::from_unix_ms(1), || now)
}

fn is_refused_in_order(route: &Route) -> bool {
    matches!(route, Route::Refused(Refusal::RetryInOrder, ..))
}

fn result(retry: bool) -> wire::EventResult {
    let status = if retry {
        EventStatus::Rejected
    } else {
        EventStatus::Accepted
    };
    wire::EventResult {
        status: status.into(),
        retry,
        ..Default::default()
    }
}

#[test]
fn what_follows_something_under_way_takes_the_same_way() {
    let mut order = PartitionOrder::default();
    assert_eq!(node_of(&route(&mut order, "1", there(2))), Some(2));
    let out = ShareGuard::new(&order.n_out);
    // Another node leads by now: it is gone to when everything has come back.
    assert_eq!(node_of(&route(&mut order, "2", there(3))), Some(2));
    drop(out);
    assert_eq!(node_of(&route(&mut order, "3", there(3))), Some(3));
}

#[test]
fn nothing_goes_past_what_failed_until_it_is_sent_again() {
    let mut order = PartitionOrder::default();
    route(&mut order, "1", there(2));
    order.there.break_at(fingerprint(&event("1")));
    order.there.break_at(fingerprint(&event("2")));
    assert!(
        is_refused_in_order(&route(&mut order, "2", there(2))),
        "1 comes first"
    );
    assert!(is_refused_in_order(&route(&mut order, "3", there(3))));
    assert_eq!(node_of(&route(&mut order, "1", there(3))), Some(3));
    assert_eq!(
        node_of(&route(&mut order, "2", there(3))),
        Some(3),
        "taken up again"
    );
}

#[test]
fn an_event_for_which_there_is_no_way_holds_back_what_follows() {
    let mut order = PartitionOrder::default();
    let nowhere = Route::Refused(Refusal::NotLeader, "nobody leads".to_owned(), String::new());
    assert!(matches!(
        route(&mut order, "1", nowhere),
        Route::Refused(Refusal::NotLeader, ..)
    ));
    assert!(is_refused_in_order(&route(&mut order, "2", there(2))));
    assert_eq!(node_of(&route(&mut order, "1", there(2))), Some(2));
}

#[test]
fn each_partition_breaks_at_its_own_first_failure() {
    let partition = PartitionId::new;
    let orders: BTreeMap<PartitionId, Arc<OrderThere>> = (0..3)
        .map(|number| (partition(number), Arc::default()))
        .collect();
    let events = [(0, 10), (1, 11), (0, 12), (1, 13), (2, 14)];
    let events = events.map(|(number, event)| (partition(number), event));
    let broken_at = |number| *orders[&partition(number)].broken_at.lock();
    let answered = [false, true, true, false, false].map(result).to_vec();
    note_failures(&Ok(answered), &events, &orders);
    assert_eq!([0, 1, 2].map(broken_at), [Some(12), Some(11), None]);
    // A lane that broke: everything on it has failed, and the earliest stays.
    note_failures(&Err(Status::unavailable("it broke")), &events, &orders);
    assert_eq!([0, 1, 2].map(broken_at), [Some(12), Some(11), Some(14)]);
}

#[test]
fn a_local_rejection_that_this_node_resends_does_not_hold_back_the_client() {
    let mut order = PartitionOrder::default();
    order.here.refused_at_the_door(&[]);
    assert!(is_refused_in_order(&route(&mut order, "2", Route::Here)));
    order.is_resent_here = true;
    assert_eq!(route(&mut order, "2", Route::Here), Route::Here);
    assert!(
        order.here.is_broken(),
        "2 must not overtake the resend of 1"
    );
    // The resend has failed too.
    order.there.break_at(fingerprint(&event("1")));
    assert!(is_refused_in_order(&route(&mut order, "3", Route::Here)));
    assert_eq!(route(&mut order, "1", Route::Here), Route::Here);
    assert!(!order.here.is_broken());
}
