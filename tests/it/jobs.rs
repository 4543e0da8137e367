//! `journeyctl job list` on a cluster of real nodes.

use std::collections::BTreeSet;

use journey_client::wire;
use journey_client::wire::job::{Scope, State};
use tests::{ClusterProcess, Ctl, wait_until};

use crate::cluster_world::client_of;
use crate::restore::Original;
use crate::world::programs;

const CONTROLLER: &str = "membership-controller";

/// Runs `journeyctl job list` with JSON output.
fn list(ctl: &Ctl, flags: &[&str]) -> anyhow::Result<wire::ListJobsResponse> {
    let json = ctl.json(&[&["job", "list"], flags].concat())?;
    Ok(serde_json::from_value(json)?)
}

/// Runs `journeyctl job list`, and returns its lines with one space between the columns.
fn lines(ctl: &Ctl, flags: &[&str]) -> anyhow::Result<Vec<String>> {
    let output = ctl.run(&[&["job", "list"], flags].concat())?;
    anyhow::ensure!(output.code == 0, "{output:?}");
    let squeeze = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    Ok(output.stdout.lines().map(squeeze).collect())
}

fn nodes_of(listed: &wire::ListJobsResponse) -> BTreeSet<u64> {
    listed.jobs.iter().map(|job| job.node).collect()
}

/// Waits until exactly one controller is active and exactly these nodes are unreported. Returns
/// the controller's node and the list.
async fn wait_for_one_controller(
    ctl: &Ctl,
    unreported: &[u64],
) -> anyhow::Result<(u64, wire::ListJobsResponse)> {
    wait_until("exactly one active controller", || async {
        let listed = list(ctl, &[]).ok()?;
        let controllers = listed.jobs.iter().filter(|job| job.name == CONTROLLER);
        let active = controllers.filter(|job| job.state() != State::Standby);
        let active: Vec<u64> = active.map(|job| job.node).collect();
        (active.len() == 1 && listed.unreported_nodes == unreported).then(|| (active[0], listed))
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_controller_is_active_and_another_takes_over_after_a_kill() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 2).await?;
    let mut ids = Vec::new();
    for node_idx in 0..3 {
        let client = client_of(&cluster, node_idx).await?;
        let status = client.get_status(wire::GetStatusRequest {}).await?;
        ids.push(status.asked_node);
    }
    let ctl = Ctl::new(&programs(), cluster.nodes()[0].address());

    let table = wait_until("two controllers on standby in the table", || async {
        let table = lines(&ctl, &[]).ok()?;
        let n_rows = |state: &str| {
            let end = format!(" {CONTROLLER} metadata leader {state} healthy 0");
            table.iter().filter(|row| row.ends_with(&end)).count()
        };
        let is_settled = n_rows("standby") == 2 && n_rows("idle") + n_rows("running") == 1;
        is_settled.then_some(table)
    })
    .await?;
    assert_eq!(
        table[0],
        "NODE JOB RUNS ON STATE HEALTH RESTARTS LAST PANIC"
    );

    let (killed, listed) = wait_for_one_controller(&ctl, &[]).await?;
    let controllers = listed.jobs.iter().filter(|job| job.name == CONTROLLER);
    let scopes: Vec<Scope> = controllers.map(wire::Job::scope).collect();
    assert_eq!(scopes, [Scope::Cluster; 3]);
    let mut running: BTreeSet<u64> = ids.iter().copied().collect();
    assert_eq!(nodes_of(&listed), running);
    for job in &listed.jobs {
        assert!(job.healthy && job.restarts == 0, "{job:?}");
    }
    let of_one_node = list(&ctl, &["--node", &ids[0].to_string()])?;
    assert_eq!(nodes_of(&of_one_node), BTreeSet::from([ids[0]]));

    let killed_idx = ids.iter().position(|id| *id == killed).unwrap();
    cluster.node(killed_idx).kill()?;
    running.remove(&killed);
    let ctl = Ctl::new(&programs(), cluster.nodes()[(killed_idx + 1) % 3].address());
    let (successor, listed) = wait_for_one_controller(&ctl, &[killed]).await?;
    assert_ne!(successor, killed);
    assert_eq!(nodes_of(&listed), running);
    let table = lines(&ctl, &["--node", &killed.to_string()])?;
    let note = format!("node {killed} reports no jobs: it is unreachable");
    assert!(table.iter().any(|row| row.starts_with(&note)), "{table:?}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn migrated_data_records_the_start_of_event_summaries_once() -> anyhow::Result<()> {
    let state_of_job = |ctl: &Ctl| -> anyhow::Result<Option<State>> {
        let jobs = list(ctl, &[])?.jobs;
        let job = jobs.iter().find(|job| job.name == "summaries-start");
        Ok(job.map(wire::Job::state))
    };
    let mut upgraded = Original::start_upgraded().await?;
    wait_until("the job to finish", || async {
        (state_of_job(&upgraded.ctl).ok()? == Some(State::Finished)).then_some(())
    })
    .await?;

    upgraded.node.terminate()?;
    upgraded.node.restart()?;
    let ctl = Ctl::new(&programs(), upgraded.node.address());
    assert_eq!(state_of_job(&ctl)?, None, "the time is already recorded");
    Ok(())
}
