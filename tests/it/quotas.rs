//! What workspaces take, over all nodes, and what becomes of those who would be one too many.

use journey_client::wire;
use journey_client::wire::event_result::Status;
use tests::{ClusterProcess, Ctl, wait_until};

use crate::cluster_world::{accept_in_time, client_of};
use crate::world::{event, programs, send};

fn of_shop(customer: &str, id: &str) -> wire::CustomerEvent {
    wire::CustomerEvent {
        workspace: "shop".to_owned(),
        ..event(customer, id, "seen")
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_full_workspace_takes_no_new_customers_on_any_node() -> anyhow::Result<()> {
    let cluster = ClusterProcess::start(&programs(), 3, 4).await?;
    let client = client_of(&cluster, 0).await?;
    let ctl = Ctl::new(&programs(), cluster.nodes()[1].address());
    let quota = ["workspace", "quota", "shop", "--customers", "20"];
    let said = ctl.run(&quota)?;
    assert_eq!(said.stdout, "quota of shop: 20 customers\n", "{said:?}");
    for n in 0..20 {
        accept_in_time(&client, of_shop(&format!("c{n}"), "1")).await?;
        accept_in_time(&client, event(&format!("c{n}"), "1", "seen")).await?;
    }
    // Who leads the customer's partition refuses, whichever node is asked. Some may come before
    // they are counted.
    let mut n_late = 0;
    for at in 0..3 {
        let client = client_of(&cluster, at).await?;
        let refused = wait_until("a new customer to be refused", || {
            n_late += 1;
            let newcomer = of_shop(&format!("late {n_late}"), "1");
            let client = &client;
            async move {
                let result = send(client, newcomer).await.ok()?;
                (result.status() == Status::Rejected).then_some(result)
            }
        })
        .await?;
        assert_eq!(refused.reason, "WORKSPACE_FULL", "{refused:?}");
        let told = "the workspace has reached its quota of 20 customers";
        assert!(refused.message.contains(told), "{refused:?}");
    }
    // Whoever is there goes on, and so do others.
    accept_in_time(&client, of_shop("c0", "2")).await?;
    accept_in_time(&client, event("somebody", "1", "seen")).await?;
    let listed = wait_until("everybody to be counted", || async {
        let request = wire::ListWorkspacesRequest::default();
        let page = client.list_workspaces(request).await.ok()?;
        let has_sizes = page.workspaces.iter().all(|it| it.size_bytes > 0);
        (page.partitions_counting == 0 && has_sizes).then_some(page.workspaces)
    })
    .await?;
    let names: Vec<&str> = listed.iter().map(|it| it.name.as_str()).collect();
    assert_eq!((names, listed[0].customers), (vec!["default", "shop"], 21));
    let table = ctl.run(&["workspace", "list"])?.stdout;
    assert!(
        table.contains("20 customers") && table.contains("unlimited"),
        "{table}"
    );

    let more = [
        "workspace",
        "quota",
        "shop",
        "--customers",
        "0",
        "--events-per-second",
        "1",
    ];
    let said = ctl.run(&more)?;
    assert_eq!(
        said.stdout, "quota of shop: 1 events/s per node\n",
        "{said:?}"
    );
    // Partitions hear of it when their node next looks at the quotas.
    wait_until("a new customer to be taken", || async {
        let result = send(&client, of_shop("at last", "1")).await.ok()?;
        (result.status() != Status::Rejected).then_some(())
    })
    .await?;
    wait_until("somebody to be too fast", || async {
        let result = send(&client, of_shop("c0", "3")).await;
        let refused = result.err()?.to_string();
        refused
            .contains("may send 1 events per second")
            .then_some(())
    })
    .await
}
