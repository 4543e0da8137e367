//! Customers while their workspace is deleted, and after it.

use std::sync::Arc;

use journey_model::WorkspaceDeletion;
use journey_types::{TimeSpan, WorkspaceId};

use super::SHOP;
use super::people::People;
use crate::{Command, Rejection};

fn set_deletion(people: &mut People, deletion: WorkspaceDeletion) {
    let deletions = [(WorkspaceId::default_workspace(), deletion)];
    Arc::make_mut(&mut people.catalog).deletions = Arc::new(deletions.into());
    people.now = people.now.plus(TimeSpan::from_secs(1));
}

#[test]
fn a_deletion_stops_input_dispatch_and_merges_and_lifts_earlier_tombstones() {
    let rule = "---\npolicy: old\nretention: { old: { customers: all, inactive_for: 7d } }";
    let mut people = People::after(
        &format!("{SHOP}{rule}"),
        "expired unsubscribed; expired after 8d; expired expire; erased seen; erased erase; \
         c cart k=secret; c after 2h; a identify x=secret",
    );
    people.line("a merge b").unwrap();
    people.command("a", &Command::DeleteWithWorkspace).unwrap();
    assert!(!people.states["a"].identity.erasure.is_tombstone);
    let mut deletion = WorkspaceDeletion {
        started_at: people.now,
        ..WorkspaceDeletion::default()
    };
    set_deletion(&mut people, deletion.clone());

    let claim = Command::Claim {
        effect: *people.states["c"].outbox.keys().next().unwrap(),
        until: people.now.plus(TimeSpan::from_secs(30)),
        worker: String::new(),
    };
    for answer in [people.command("c", &claim), people.line("erased seen")] {
        assert!(matches!(answer, Err(Rejection::WorkspaceDeleting { .. })));
    }
    let merge = Arc::clone(&people.states["a"].identity.outgoing[0]);
    people.command("b", &Command::Receive(merge)).unwrap();
    assert_eq!(people.states.remove("b").unwrap().last_sequence.get(), 0);
    for id in ["a", "c", "erased", "expired"] {
        people.command(id, &Command::DeleteWithWorkspace).unwrap();
    }
    let summary = "a erased, c erased, erased erased, expired erased";
    assert_eq!(people.summary(), summary);

    deletion.finished_at = Some(people.now);
    set_deletion(&mut people, deletion);
    let mut readmitted = people.clone();
    readmitted.script("expired readmit");
    assert!(readmitted.states["expired"].contact.consents.is_empty());
    people.script("a seen @ago=1d; erased seen @ago=1d; expired seen; c seen; c erase");
    let summary = "a seen 1, c erased, erased seen 1, expired seen 1";
    assert_eq!(people.summary(), summary);
    assert!(people.states["expired"].contact.consents.is_empty());
    assert!(matches!(
        people.line("c seen"),
        Err(Rejection::Erased { .. })
    ));
}
