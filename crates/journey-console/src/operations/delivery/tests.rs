//! The warnings about delivery.

use journey_client::wire;
use journey_client::wire::delivery_destination::Kind;

use super::{Names, problems, render};
use crate::operations::parts::read_only;
use crate::routes;
use crate::shell::visit::Sent;

fn failing(node: u64) -> wire::ConnectorStatus {
    wire::ConnectorStatus {
        node,
        name: "<crm>".to_owned(),
        failing: true,
        last_failure: Some(wire::ConnectorFailure {
            class: "timeout".to_owned(),
            ..Default::default()
        }),
        ..Default::default()
    }
}

fn read_only_page(status: &wire::DeliveryStatus) -> String {
    let page = render(status, &Names::default(), &Sent::of(Vec::new()).visit);
    read_only(routes::DELIVERY, page.into_string())
}

#[test]
fn each_problem_is_reported_once() {
    let destination = |kind: Kind, name: &str, workers| wire::DeliveryDestination {
        kind: kind.into(),
        name: name.to_owned(),
        workers,
        backlog: 3,
        ..Default::default()
    };
    let recovered = wire::ConnectorStatus {
        name: "mail".to_owned(),
        failing: false,
        ..failing(1)
    };
    let mut status = wire::DeliveryStatus {
        destinations: vec![
            destination(Kind::Channel, "push", 1),
            destination(Kind::Queue, "score", 0),
        ],
        connectors: vec![failing(1), failing(2), recovered],
        ..Default::default()
    };
    let expected = [
        "No worker takes the queue “score”. Calls wait.",
        "The connector “<crm>” is failing: no response in time.",
    ];
    assert_eq!(problems(&status), expected);
    let page = read_only_page(&status);
    assert!(!page.contains("<crm>") && !page.contains("<form"), "{page}");
    status.unreported_nodes = vec![3];
    assert!(problems(&status)[0].contains("on the nodes that responded"));
    status.destinations = vec![wire::DeliveryDestination {
        journeys: vec!["sync".to_owned()],
        unserved_journeys: vec!["sync".to_owned()],
        ..destination(Kind::Webhook, "crm", 0)
    }];
    let page = read_only_page(&status);
    assert!(page.contains("It is used by 1 journey."), "{page}");
    assert!(page.contains(">HTTP calls<"), "{page}");
    status.destinations = vec![wire::DeliveryDestination {
        connectors: vec!["mail".to_owned()],
        unserved_workspaces: vec!["shop".to_owned()],
        ..destination(Kind::Channel, "email", 0)
    }];
    assert!(problems(&status)[0].contains("“email” in the workspace “shop”"));
    let page = read_only_page(&status);
    assert!(page.contains("Not in every workspace"), "{page}");
}
