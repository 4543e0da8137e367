//! What a console asks for: documents, graphs, skip reasons of all journeys, who is where, caps.
//! Every node answers for the whole cluster.

use std::collections::BTreeSet;

use journey_client::{Client, wire};
use journey_types::Value;
use tests::ClusterProcess;

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{World, event, event_with, programs, publish};

const SHOP: &str = "\
policy: house
caps:
  weekly: { max: 2, per: 7d }
  by_channel: { max: 1, per: 1d, scope: channel }
---
journey: onboarding
title: The first days
entry: [ { event: signed_up, where: event.properties.age >= 18 } ]
steps:
  greet: { message: { content: hi, channels: [push] }, next: choose }
  choose: { wait_until: [ { event: bought, next: end }, { after: 3d, next: greet } ] }
---
journey: offers
entry: [ { event: asked, where: event.properties.vip } ]
steps: { rest: { delay: 1d } }
---
content: hi
variants: [ { channel: push, body: Hey } ]
---
segment: buyers
when: history.count('bought') > 0
";

/// Who has signed up, of an age that lets them in.
const INSIDE: [&str; 5] = ["ann", "ben", "cy", "dan", "eve"];

/// Lets some in and keeps others out, in both journeys.
async fn fill(client: &Client) -> anyhow::Result<()> {
    publish(client, SHOP).await?;
    for customer in INSIDE {
        let age = [("age", Value::Int(30))];
        accept_in_time(client, event_with(customer, "1", "signed_up", &age)).await?;
    }
    for customer in ["kid", "lad", "may"] {
        let age = [("age", Value::Int(9))];
        accept_in_time(client, event_with(customer, "1", "signed_up", &age)).await?;
    }
    accept_in_time(client, event("kid", "2", "asked")).await?;
    // Those inside stay where they are, and keep their version.
    publish(client, &SHOP.replace("after: 3d", "after: 4d")).await?;
    Ok(())
}

async fn expect_documents(client: &Client) -> anyhow::Result<()> {
    let mut request = wire::ListDocumentsRequest {
        page_size: 2,
        ..Default::default()
    };
    let mut listed = Vec::new();
    loop {
        let page = client.list_documents(request.clone()).await?;
        assert!(page.documents.len() <= 2);
        for document in page.documents {
            assert!(document.source.is_empty() && document.file == "test.yaml");
            listed.push(format!(
                "{} {} {}",
                document.kind, document.id, document.version
            ));
        }
        if page.next_page_token.is_empty() {
            break;
        }
        request.page_token = page.next_page_token;
    }
    let expected = [
        "content hi 1",
        "journey offers 1",
        "journey onboarding 2",
        "policy house 1",
        "segment buyers 1",
    ];
    assert_eq!(listed, expected);
    let of_kind = wire::ListDocumentsRequest {
        kind: "journey".to_owned(),
        ..Default::default()
    };
    assert_eq!(client.list_documents(of_kind).await?.documents.len(), 2);
    for (version, span) in [(0, "4d"), (1, "3d"), (2, "4d")] {
        let request = wire::GetDocumentRequest {
            kind: "journey".to_owned(),
            id: "onboarding".to_owned(),
            version,
        };
        let document = client.get_document(request).await?.document.unwrap();
        assert!(document.source.contains(&format!("after: {span}")));
        assert_eq!(document.version, if version == 1 { 1 } else { 2 });
    }
    Ok(())
}

async fn expect_graphs(client: &Client) -> anyhow::Result<()> {
    for (version, when) in [(1, "after 3d"), (0, "after 4d")] {
        let id = "onboarding".to_owned();
        let request = wire::GetJourneyRequest {
            id,
            version,
            allow_partial: false,
        };
        let answer = client.get_journey(request).await?;
        assert_eq!(answer.journey.unwrap().versions, [1, 2]);
        let graph = answer.graph.unwrap();
        assert_eq!(
            graph.entries,
            ["event signed_up where event.properties.age >= 18"]
        );
        let ways = graph.steps.iter().flat_map(|step| {
            let ways = step.transitions.iter();
            ways.map(|way| (step.id.as_str(), way.when.as_str(), way.to.as_str()))
        });
        let expected = [
            ("greet", "", "choose"),
            ("choose", "event bought", ""),
            ("choose", when, "greet"),
        ];
        assert_eq!(ways.collect::<Vec<_>>(), expected);
    }
    let files = vec![wire::SourceFile {
        name: "draft.yaml".to_owned(),
        text: "journey: draft\nentry: [ { event: e } ]\nsteps: { rest: { delay: 2d } }\n"
            .to_owned(),
    }];
    let request = wire::CheckJourneysRequest { files };
    let checked = client.check_journeys(request).await?;
    let draft = checked.documents[0].graph.as_ref().unwrap();
    assert_eq!(draft.steps[0].text, "wait 2d");
    assert_eq!(draft.steps[0].transitions[0].outcome, "completed");
    Ok(())
}

async fn expect_skip_reasons(client: &Client) -> anyhow::Result<()> {
    let ask = |codes: &[&str]| {
        let codes = codes.iter().map(|code| (*code).to_owned()).collect();
        client.list_obstacles(wire::ListObstaclesRequest {
            codes,
            allow_partial: false,
        })
    };
    let found = ask(&[]).await?.obstacles.into_iter().map(|found| {
        let skip_reason = found.obstacle.unwrap();
        // It may be midnight meanwhile.
        assert!(skip_reason.today <= skip_reason.count);
        (found.journey, skip_reason.code, skip_reason.count)
    });
    let found: Vec<_> = found.collect();
    let said = |journey: &str, code: &str, n| (journey.to_owned(), code.to_owned(), n);
    let kept_out = said("onboarding", "condition_false", 3);
    let failed = said("offers", "not_evaluated", 1);
    assert_eq!(found, [kept_out, failed]);
    assert_eq!(ask(&["not_evaluated"]).await?.obstacles.len(), 1);
    assert!(ask(&["parked"]).await?.obstacles.is_empty());
    Ok(())
}

async fn expect_inside(client: &Client) -> anyhow::Result<()> {
    let mut request = wire::ListCustomersRequest {
        journey: "onboarding".to_owned(),
        step: "choose".to_owned(),
        page_size: 2,
        only_ids: true,
        ..Default::default()
    };
    let mut seen = BTreeSet::new();
    loop {
        let page = client.list_customers(request.clone()).await?;
        for customer in page.customers {
            let [instance] = customer.inside.as_slice() else {
                panic!("one instance: {customer:?}");
            };
            assert_eq!((instance.step.as_str(), instance.version), ("choose", 1));
            assert!(instance.waits_for.contains("event bought"), "{instance:?}");
            assert!(instance.next_timer_at.is_some());
            assert!(customer.workspace.is_empty(), "only what was asked for");
            assert!(seen.insert(customer.customer_id), "a customer came twice");
        }
        if page.next_page_token.is_empty() {
            break;
        }
        request.page_token = page.next_page_token;
    }
    assert_eq!(seen, INSIDE.map(str::to_owned).into());
    let at_greet = wire::ListCustomersRequest {
        step: "greet".to_owned(),
        page_token: String::new(),
        ..request
    };
    let nobody = client.list_customers(at_greet).await?;
    assert!(nobody.customers.is_empty());
    Ok(())
}

async fn expect_caps(client: &Client) -> anyhow::Result<()> {
    for (customer, expected) in [
        (
            "ann",
            vec![("by_channel", "push", 1, 1), ("weekly", "", 1, 2)],
        ),
        ("kid", vec![("weekly", "", 0, 2)]),
    ] {
        let request = wire::GetCustomerRequest {
            customer_id: customer.to_owned(),
            ..Default::default()
        };
        let customer = client.get_customer(request).await?.customer.unwrap();
        let caps = customer.caps.iter();
        let caps = caps.map(|it| (it.cap.as_str(), it.scope.as_str(), it.used, it.max));
        assert_eq!(caps.collect::<Vec<_>>(), expected);
        // Nobody has taken the message yet.
        assert!(customer.caps.iter().all(|it| it.free_at.is_none()));
    }
    Ok(())
}

async fn expect_all(client: &Client) -> anyhow::Result<()> {
    expect_documents(client).await?;
    expect_graphs(client).await?;
    expect_skip_reasons(client).await?;
    expect_inside(client).await?;
    expect_caps(client).await
}

#[tokio::test]
async fn a_node_answers_what_a_console_asks() -> anyhow::Result<()> {
    let mut world = World::start().await?;
    fill(&world.client).await?;
    expect_all(&world.client).await?;
    world.crash().await?;
    expect_all(&world.client).await?;
    world.expect_no_warnings();
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_answers_a_console_for_the_whole_cluster() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    fill(&client_of(&cluster, 0).await?).await?;
    for at in 0..3 {
        expect_all(&client_of(&cluster, at).await?).await?;
    }
    Ok(())
}
