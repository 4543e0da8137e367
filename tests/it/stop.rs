//! A node that is told to stop: gentler than one that is killed.

use tests::{ClusterProcess, NodeProcess, wait_until};

use crate::world::programs;

const N_PARTITIONS: u32 = 6;

#[tokio::test]
async fn nodes_that_are_stopped_together_wait_for_nobody() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, N_PARTITIONS).await?;
    for node in cluster.nodes() {
        node.tell_to_stop()?;
    }
    for at in 0..3 {
        assert_eq!(cluster.node(at).wait_for_end()?.code(), Some(0));
        let errors = cluster.nodes()[at].errors();
        assert!(errors.is_empty(), "{errors:#?}");
    }
    Ok(())
}

#[tokio::test]
async fn a_second_signal_ends_a_node_that_does_not_come_to_an_end() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let data = directory.path().join("data");
    let mut node = NodeProcess::start_program(&programs(), "journeyd-hanging", &data, &[])?;
    // From now on nothing comes to disk.
    std::fs::write(directory.path().join("data.hang"), "")?;
    node.tell_to_stop()?;
    let has_said = |word: &'static str| {
        let node = &node;
        wait_until(word, move || async move {
            let log = node.log_lines();
            log.iter().any(|line| line.contains(word)).then_some(())
        })
    };
    has_said("stopping").await?;
    node.tell_to_stop()?;
    assert_eq!(node.wait_for_end()?.code(), Some(0));
    Ok(())
}
