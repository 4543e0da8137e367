//! The employee sample on a node: its tests, its work queues, and its separation from customers.

use journey_client::wire::{self, Role};
use journey_types::Value;
use tests::Ctl;

use super::ClosedNode;
use crate::world::{accept, event_with, programs, publish};

const SAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../cluster/employees");
/// A journey for everybody, and a map of the staff that links to it.
const SHARED: &str = "
journey: newsletter
entry: [ { event: hired } ]
steps: { wait: { delay: 9d } }
---
segment: staff/all
workspace: staff
when: history.count('hired') > 0
---
touchpoint_map: staff/first_month
workspace: staff
persona: { name: Noor, segment: staff/all }
stages:
  - title: Start
    touchpoints:
      - { title: Laptop, expect: positive, link: { journey: staff/onboarding, steps: [equipment] } }
      - { title: News, expect: neutral, link: { journey: newsletter, steps: [wait] } }
";

#[tokio::test]
async fn the_sample_runs_apart_from_customers() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let ctl = Ctl::new(&programs(), closed.node.address());
    let checked = ctl.run(&["journey", "check", SAMPLE])?;
    assert!(
        checked.stdout.contains(" 0 errors, 0 warnings"),
        "{checked:?}"
    );
    let tested = ctl.run(&["journey", "test", SAMPLE])?;
    assert!(
        tested.stdout.contains("7 tests, 0 failed"),
        "{}",
        tested.stdout
    );

    let roles = [Role::Author, Role::Care];
    let (staff, _) = closed.caller(&roles, &["staff"]).await?;
    let (shop, _) = closed.caller(&roles, &["shop"]).await?;
    let sample = std::fs::read_to_string(format!("{SAMPLE}/onboarding.yaml"))?;
    // This node has no worker for the HR portal, so the journey skips the call and the welcome.
    let skipped = "portal: { only_if: has(entry.properties.portal), call";
    let sample = sample.replace("portal: { call", skipped);
    let to_tasks = "next: prepare, timeout: { after: 1d, next: welcome }";
    publish(&staff, &sample.replace("next: welcome", to_tasks)).await?;
    let shared = publish(&closed.admin, SHARED).await?.diagnostics;
    let warning = "the same people as the employee journey `staff/onboarding`";
    assert!(
        shared.iter().any(|it| it.message.contains(warning)),
        "{shared:?}"
    );

    let starts_on = Value::text("2001-01-01T09:00:00Z");
    let properties = [("starts_on", starts_on), ("manager", Value::text("kim"))];
    for (client, workspace) in [(&staff, "staff"), (&shop, "shop")] {
        let mut hired = event_with("noor", "1", "hired", &properties);
        workspace.clone_into(&mut hired.workspace);
        accept(client, hired).await?;
    }
    let queues = |workspace: &str| wire::ListQueuesRequest {
        workspace: workspace.to_owned(),
        ..Default::default()
    };
    let open = staff.list_queues(queues("staff")).await?.queues;
    assert_eq!((open["it"].open, open["managers"].open), (1, 1));
    let in_shop = shop.list_queues(queues("shop")).await?.queues;
    assert!(in_shop.values().all(|it| it.open == 0), "{in_shop:?}");
    let denied = shop.list_queues(queues("staff")).await;
    assert!(denied.is_err_and(|it| it.is_permission_denied()));

    let atlas = closed.admin.get_atlas(Default::default()).await?;
    let kinds = atlas.journeys.iter().map(|it| it.participants.as_str());
    assert_eq!(
        Vec::from_iter(kinds),
        ["customers", "employees", "employees"]
    );
    let of_shop = shop.get_atlas(Default::default()).await?;
    assert!(of_shop.journeys.is_empty() && of_shop.touchpoint_maps.is_empty());
    let request = wire::GetTouchpointMapRequest {
        id: "staff/first_month".to_owned(),
        ..Default::default()
    };
    let reach = |map: wire::TouchpointMap| {
        let touchpoints = map.stages.into_iter().flat_map(|it| it.touchpoints);
        Vec::from_iter(touchpoints.map(|it| it.results.map(|results| results.reached)))
    };
    // The shared journey also counts the shop's customers, so the staff's token must not see it.
    let limited = staff.get_touchpoint_map(request.clone()).await?;
    assert_eq!(reach(limited), [Some(1), None]);
    let whole = closed.admin.get_touchpoint_map(request).await?;
    assert_eq!(reach(whole), [Some(1), Some(2)]);
    Ok(())
}
