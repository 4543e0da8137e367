//! Agents claim tasks on a cluster, through the API and `journeyctl`.

use futures::future::join_all;
use journey_client::{Client, wire};
use tests::{ClusterProcess, Ctl, wait_until};

use crate::world::{accept, event, programs, publish};

const CARE: &str = "
journey: help
entry: [{ event: complaint }]
steps:
  call: { task: { queue: care }, next: end }
";

fn agent(name: &str) -> Option<wire::Agent> {
    Some(wire::Agent {
        name: name.to_owned(),
        id: String::new(),
    })
}

/// The tasks that an agent has claimed; `None` while the cluster cannot list them.
async fn tasks_of(client: &Client, name: &str) -> Option<Vec<wire::Task>> {
    let request = wire::ListQueuesRequest {
        agent: agent(name),
        only_mine: true,
        ..Default::default()
    };
    Some(client.list_queues(request).await.ok()?.tasks)
}

/// Lets two agents on each node claim the only task at once, and returns the winner.
async fn race(clients: &[Client]) -> anyhow::Result<String> {
    let request = wire::ListQueuesRequest {
        queue: "care".to_owned(),
        ..Default::default()
    };
    let task = clients[0].list_queues(request).await?.tasks.remove(0);
    let claims = clients.iter().cycle().take(6).enumerate();
    let claims = claims.map(|(number, client)| {
        client.claim_task(wire::TaskClaimRequest {
            id: task.id.clone(),
            agent: agent(&format!("agent{number}")),
            replaces: String::new(),
        })
    });
    let results = join_all(claims).await;
    let winner = results.iter().position(Result::is_ok);
    let winner = format!("agent{}", winner.unwrap_or(usize::MAX));
    let errors = results.iter().filter_map(|it| it.as_ref().err());
    let lost = format!("{winner} has claimed this task");
    let losers = errors.filter(|it| it.to_string().contains(&lost));
    assert_eq!(losers.count(), 5, "{results:?}");
    Ok(winner)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_agent_wins_a_task_and_keeps_it_through_a_failover_and_a_merge() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    let mut clients = Vec::new();
    for address in cluster.addresses() {
        clients.push(Client::connect(&address).await?);
    }
    publish(&clients[0], CARE).await?;
    accept(&clients[0], event("a", "1", "complaint")).await?;
    accept(&clients[0], event("b", "2", "seen")).await?;
    let winner = race(&clients).await?;
    for client in &clients {
        assert_eq!(tasks_of(client, &winner).await.map(|it| it.len()), Some(1));
        assert_eq!(tasks_of(client, "other").await, Some(Vec::new()));
    }

    let leader = cluster.busiest()?;
    cluster.node(leader).kill()?;
    let survivor = (leader + 1) % 3;
    let client = &clients[survivor];
    let merge = wire::MergeRequest {
        customer_id: "a".to_owned(),
        other_id: "b".to_owned(),
        ..Default::default()
    };
    wait_until("the merge", async || client.merge(merge.clone()).await.ok()).await?;
    let task = wait_until("the task to move with its claim", async || {
        let task = tasks_of(client, &winner).await?.pop()?;
        (task.customer_id == "b").then_some(task)
    })
    .await?;

    let ctl = Ctl::new(&programs(), &cluster.addresses()[survivor]);
    let queue = |arguments: &[&str]| ctl.run(&[&["queue"], arguments].concat());
    let holder = task.claim.unwrap_or_default().agent_id;
    let shown = queue(&["show", "care"])?.stdout;
    let line = format!("claimed by: {winner} (agent ID {holder})");
    assert!(shown.contains(&line), "{shown}");
    let (claim, mine) = (
        ["claim", &task.id, "--agent", "Eve"],
        ["mine", "--agent", "Eve"],
    );
    assert_ne!(queue(&claim)?.code, 0);
    let taken = queue(&[&claim[..], &["--from", &holder]].concat())?;
    assert_eq!(taken.code, 0, "{taken:?}");
    assert!(queue(&mine)?.stdout.contains(&task.id));
    assert_eq!(queue(&["release", &task.id, "--agent", "Eve"])?.code, 0);
    assert!(queue(&mine)?.stdout.contains("0 tasks claimed by you"));
    assert_eq!(queue(&claim)?.code, 0);
    assert_eq!(queue(&["done", &task.id])?.code, 0);
    assert_eq!(tasks_of(client, "Eve").await, Some(Vec::new()));
    assert!(queue(&claim)?.stderr.contains("no longer open"));
    Ok(())
}
