//! Drafts through the API: concurrency, retries, limits, tenants, failover and backups.

use journey_client::wire::{self, Role};
use journey_client::{Client, ClientError};
use tests::{ClusterProcess, Ctl, NodeProcess, wait_until};

use crate::backup::{restore_with, with_key};
use crate::cluster_world::client_of;
use crate::security::ClosedNode;
use crate::world::{programs, publish};

const JOURNEY: &str = "journey: hello\nentry: [ { event: e } ]\nsteps: { rest: { delay: 1d } }\n";

fn base(id: &str) -> wire::DraftBase {
    wire::DraftBase {
        kind: "journey".to_owned(),
        id: id.to_owned(),
        version: 1,
        source: JOURNEY.to_owned(),
    }
}

/// Creates a draft of these published journeys.
async fn create(client: &Client, journeys: &[&str]) -> Result<wire::Draft, ClientError> {
    let request = wire::CreateDraftRequest {
        text: JOURNEY.to_owned(),
        bases: journeys.iter().map(|id| base(id)).collect(),
        request_id: String::new(),
    };
    Ok(client.create_draft(request).await?.draft.unwrap())
}

async fn save(
    client: &Client,
    draft: &wire::Draft,
    text: &str,
) -> Result<wire::Draft, ClientError> {
    let request = wire::SaveDraftRequest {
        id: draft.id.clone(),
        revision: draft.revision,
        text: text.to_owned(),
        bases: Vec::new(),
    };
    client.save_draft(request).await
}

async fn get(client: &Client, draft: &wire::Draft) -> Result<wire::Draft, ClientError> {
    let id = draft.id.clone();
    client.get_draft(wire::GetDraftRequest { id }).await
}

/// Reads the list in pages of one draft.
async fn list(client: &Client) -> Result<Vec<String>, ClientError> {
    let (mut ids, mut page_token) = (Vec::new(), String::new());
    loop {
        let page_size = 1;
        let request = wire::ListDraftsRequest {
            page_size,
            page_token,
        };
        let page = client.list_drafts(request).await?;
        ids.extend(page.drafts.into_iter().map(|it| it.id));
        if page.next_page_token.is_empty() {
            return Ok(ids);
        }
        page_token = page.next_page_token;
    }
}

fn at(draft: &wire::Draft) -> wire::DraftRevision {
    wire::DraftRevision {
        id: draft.id.clone(),
        revision: draft.revision,
        published: false,
    }
}

fn expect_error<T: std::fmt::Debug>(result: Result<T, ClientError>, part: &str) {
    let error = result.unwrap_err().to_string();
    assert!(error.contains(part), "no `{part}` in: {error}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn saves_are_atomic_idempotent_and_bounded() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let (programs, key) = with_key(directory.path())?;
    let place = directory.path().join("backups").display().to_string();
    let programs = programs.with_environment("JOURNEY__BACKUP__TO", &place);
    let data = directory.path().join("data");
    let node = NodeProcess::start(&programs, &data, &["--partitions", "1"])?;
    let client = &Client::connect(node.address()).await?;
    let revision = publish(client, JOURNEY).await?.revision;
    let n_audited = async || {
        let entries = client.list_audit(wire::ListAuditRequest::default()).await;
        entries.unwrap().entries.len()
    };
    let n_audited_before = n_audited().await;

    let (first, second) = tokio::join!(create(client, &["hello"]), create(client, &["hello"]));
    let draft = first?;
    assert_eq!(draft, second?, "two people press Edit at once");
    let (one, other) = tokio::join!(save(client, &draft, "one"), save(client, &draft, "other"));
    let ((Ok(saved), Err(error)) | (Err(error), Ok(saved))) = (one, other) else {
        panic!("exactly one of two concurrent saves must succeed");
    };
    assert!(error.is_conflict(), "{error}");
    assert_eq!(save(client, &draft, &saved.text).await?, saved, "a retry");
    assert_eq!(save(client, &saved, &saved.text).await?, saved, "no change");

    let undone = client.undo_draft(at(&saved)).await?;
    assert_eq!((undone.text.as_str(), undone.can_undo), (JOURNEY, false));
    assert_eq!(client.undo_draft(at(&saved)).await?, undone, "a retry");
    expect_error(client.undo_draft(at(&undone)).await, "no change to undo");
    let redone = client.redo_draft(at(&undone)).await?;
    assert_eq!((&redone.text, redone.can_redo), (&saved.text, false));
    let largest = "\"\n".repeat(256 * 1024);
    expect_error(
        save(client, &redone, &format!("{largest}x")).await,
        "at most 524288",
    );
    let large = save(client, &redone, &largest).await?;
    assert_eq!(n_audited().await, n_audited_before);
    assert_eq!(publish(client, JOURNEY).await?.revision, revision);

    let new = create(client, &[]).await?;
    assert_eq!(list(client).await?.len(), 2);
    Ctl::new(&programs, node.address()).json(&["backup", "create"])?;
    expect_error(client.delete_draft(at(&redone)).await, "was changed");
    for _ in 0..2 {
        client.delete_draft(at(&large)).await?;
    }
    assert_eq!(list(client).await?, [new.id.as_str()]);
    // The next draft has the same id, but a tab that still shows the deleted one cannot change it.
    assert_eq!(create(client, &["hello"]).await?.id, draft.id);
    assert!(save(client, &draft, "old").await.unwrap_err().is_conflict());

    drop(node);
    let data = directory.path().join("restored");
    let restored = restore_with(&place, &key, &data, &[])?;
    assert_eq!(restored.code, 0, "{restored:?}");
    let node = NodeProcess::start(&programs, &data, &[])?;
    let client = &Client::connect(node.address()).await?;
    let found = get(client, &large).await?;
    assert!(found.text == largest && found.bases == [base("hello")]);
    assert_eq!(client.undo_draft(at(&found)).await?.text, saved.text);
    assert_eq!(get(client, &new).await?.text, JOURNEY);
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draft_belongs_to_its_workspace() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let admin = &closed.admin;
    let own = |id: &str| JOURNEY.replace("hello", &format!("{id}\nworkspace: {id}"));
    let text = [JOURNEY.to_owned(), own("shop"), own("other")].join("---\n");
    publish(admin, &text).await?;
    let (shop, _) = closed.caller(&[Role::Author], &["shop"]).await?;
    let (other, _) = closed.caller(&[Role::Author], &["other"]).await?;
    let (reader, _) = closed.caller(&[Role::Operator], &[]).await?;

    let (shared, shops) = (
        create(admin, &["hello"]).await?,
        create(admin, &["shop"]).await?,
    );
    assert_eq!(create(&shop, &["shop"]).await?, shops);
    assert_eq!(list(&shop).await?, [shops.id.as_str()]);
    assert!(list(&other).await?.is_empty());
    for hidden in [&shared, &shops] {
        assert!(get(&other, hidden).await.unwrap_err().is_not_found());
        assert!(save(&other, hidden, "x").await.unwrap_err().is_not_found());
        assert!(
            other
                .undo_draft(at(hidden))
                .await
                .unwrap_err()
                .is_not_found()
        );
        assert!(
            other
                .redo_draft(at(hidden))
                .await
                .unwrap_err()
                .is_not_found()
        );
        other.delete_draft(at(hidden)).await?;
        assert_eq!(get(&reader, hidden).await?, *hidden);
        expect_error(save(&reader, hidden, "x").await, "needs the role author");
    }
    expect_error(create(&other, &["shop"]).await, "PERMISSION_DENIED");
    expect_error(create(admin, &["shop", "other"]).await, "PERMISSION_DENIED");
    save(&shop, &shops, "changed").await?;
    expect_error(
        save(admin, &shops, "late").await,
        "changed by `a caller` at",
    );

    let others = create(&other, &[]).await?;
    let creations = (1..100).map(|_| create(&shop, &[]));
    futures::future::try_join_all(creations).await?;
    expect_error(create(&shop, &[]).await, "workspace shop has no room");
    let request = wire::DeleteWorkspaceRequest {
        workspace: "shop".to_owned(),
    };
    admin.delete_workspace(request).await?;
    let mut kept = [shared.id, others.id];
    kept.sort();
    wait_until("the workspace's drafts are deleted", async || {
        (list(admin).await.ok()? == kept).then_some(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_draft_survives_the_loss_of_the_node_that_saved_it() -> anyhow::Result<()> {
    let mut cluster = ClusterProcess::start(&programs(), 3, 1).await?;
    let (first, second) = (client_of(&cluster, 0).await?, client_of(&cluster, 1).await?);
    let draft = create(&first, &[]).await?;
    let saved = save(&first, &draft, "saved").await?;
    assert_eq!(get(&second, &draft).await?, saved);
    cluster.node(0).kill()?;

    let retry = async || save(&second, &draft, "saved").await.ok();
    assert_eq!(wait_until("the retry succeeds", retry).await?, saved);
    let undo = async || second.undo_draft(at(&saved)).await.ok();
    assert_eq!(wait_until("the undo succeeds", undo).await?.text, JOURNEY);
    Ok(())
}
