//! A restarted actor has the node's current state.

use std::sync::LazyLock;

use journey_customer::insight::Learned;

use super::*;

async fn fail_actor(handle: &PartitionHandle, journal: &MemoryJournal) {
    journal.n_panics.store(1, Ordering::Release);
    let lost = handle.submit(ingest("ann", "1"), None).unwrap();
    assert!(lost.await.is_err());
}

#[tokio::test]
async fn a_catalog_that_arrives_during_a_restart_is_adopted() {
    let (handle, journal) = start(10).await;
    let (node, revision) = (handle.clone(), CatalogRevision::new(2));
    let newer = Arc::new(Catalog {
        revision,
        ..Catalog::clone(&catalog())
    });
    // The new actor proposes its session while it starts.
    *journal.on_next_proposal.lock() = Some(Box::new(move || node.offer_catalog(newer)));
    fail_actor(&handle, &journal).await;
    let adopted = tokio::time::timeout(Duration::from_secs(20), handle.wait_catalog(revision));
    adopted.await.expect("the catalog is adopted").unwrap();
    handle.stop().await;
}

#[tokio::test]
async fn a_restarted_actor_decides_with_the_learned_models() {
    static MODELS: LazyLock<Arc<Learned>> = LazyLock::new(Arc::default);
    static N_TURNS_WITHOUT: AtomicUsize = AtomicUsize::new(0);
    let (handle, journal) = start_with(10, |state, command, context| {
        let has_models = std::ptr::eq(context.learned, Arc::as_ptr(&MODELS));
        N_TURNS_WITHOUT.fetch_add(usize::from(!has_models), Ordering::AcqRel);
        journey_customer::kernel::decide(state, command, context)
    })
    .await;
    handle.offer_learned(Arc::clone(&MODELS));
    fail_actor(&handle, &journal).await;
    let answer = insist(&handle, "ann", "1").await;
    assert!(matches!(answer, Answer::Done { .. }));
    assert_eq!(N_TURNS_WITHOUT.load(Ordering::Acquire), 0);
    handle.stop().await;
}
