//! Agents claim tasks: one of them wins, and the claim lasts as long as the task.

use std::sync::Arc;

use super::people::People;
use crate::kernel::{Command, Rejection, Reply, TaskAssignment};
use crate::messaging::OutboxRow;

const CARE: &str = "
journey: help
entry: [ { event: complaint } ]
exit: [ { event: solved, reason: solved } ]
steps:
  call: { task: { queue: care, sla: 1h, escalate: managers }, next: end }
";

/// The only task, and the customer who has it.
fn task(people: &People) -> Option<(String, Arc<OutboxRow>)> {
    let mut states = people.states.iter();
    states.find_map(|(id, state)| Some((id.clone(), Arc::clone(state.outbox.values().next()?))))
}

fn assignee(people: &People) -> Option<String> {
    Some(task(people)?.1.work()?.assignee.clone()?.name)
}

/// `AGENT claims`, `AGENT releases`, or either with `from OTHER`.
fn act(people: &mut People, line: &str) -> Result<Reply, Rejection> {
    let words: Vec<&str> = line.split(' ').collect();
    let (customer, row) = task(people).unwrap();
    let command = Command::AssignTask(Arc::new(TaskAssignment {
        effect: row.effect,
        agent_id: words[0].to_owned(),
        agent_name: words[0].to_owned(),
        replaces: words.get(3).map(|it| (*it).to_owned()),
        is_release: words[1] == "releases",
    }));
    people.command(&customer, &command)
}

#[test]
fn a_claim_is_replaced_only_by_an_agent_who_knows_of_it() {
    let mut people = People::after(CARE, "a complaint");
    for (line, is_accepted, then) in [
        ("ann releases", true, None),
        ("ann claims", true, Some("ann")),
        ("ann claims", true, Some("ann")),
        ("bob claims", false, Some("ann")),
        ("bob releases", false, Some("ann")),
        ("bob claims from ann", true, Some("bob")),
        ("eve claims from ann", false, Some("bob")),
        ("ann releases", false, Some("bob")),
        ("eve releases from bob", true, None),
        ("eve claims from bob", true, Some("eve")),
        ("eve releases", true, None),
    ] {
        assert_eq!(act(&mut people, line).is_ok(), is_accepted, "{line}");
        assert_eq!(assignee(&people).as_deref(), then, "{line}");
    }
}

#[test]
fn a_claim_survives_escalation_merge_and_split() {
    let mut people = People::after(CARE, "a complaint; b seen");
    act(&mut people, "ann claims").unwrap();
    people.script("a after 2h; a merge b");
    let (customer, row) = task(&people).unwrap();
    assert_eq!(customer, "b");
    assert_eq!(row.destination.to_string(), "queue:managers");
    assert_eq!(assignee(&people).as_deref(), Some("ann"));
    act(&mut people, "bob claims from ann").unwrap();
    people.script("a split");
    assert_eq!(assignee(&people).as_deref(), Some("bob"));
}

#[test]
fn a_claim_ends_with_its_task() {
    for end in ["a solved", "a erase"] {
        let mut people = People::after(CARE, "a complaint");
        act(&mut people, "Annabel claims").unwrap();
        people.script(end);
        assert!(!format!("{:?}", people.states).contains("Annabel"), "{end}");
    }
}

#[test]
fn a_task_that_a_worker_holds_cannot_be_claimed() {
    let mut people = People::after(CARE, "a complaint");
    let claim = Command::Claim {
        effect: task(&people).unwrap().1.effect,
        until: people.now.plus(journey_types::TimeSpan::from_secs(60)),
        worker: String::new(),
    };
    people.command("a", &claim).unwrap();
    assert!(act(&mut people, "ann claims").is_err());
    people.script("a after 2m");
    act(&mut people, "ann claims").unwrap();
}
