//! Every step kind is drawn with all its transitions.

use std::fmt::Write as _;

use crate::catalog::Catalog;
use crate::check::check;
use crate::diagnostic::Source;
use crate::plan::graph::JourneyGraph;

/// The graph of the first journey.
fn graph_of(journey: &str) -> JourneyGraph {
    let content = "content: offer\nvariants:\n  - { channel: push, body: Hello }\n  - { channel: email, subject: Hello, body: Hello }\n";
    let sources = [
        Source::new("journey.yaml", journey),
        Source::new("content.yaml", content),
    ];
    let report = check(&sources, &Catalog::default());
    assert!(report.is_publishable(), "{}", report.render());
    let mut graphs = report.documents.into_iter().filter_map(|it| it.graph);
    graphs.next().unwrap()
}

/// One line per step and per transition.
fn drawn(graph: &JourneyGraph) -> String {
    let mut text = String::new();
    for step in &graph.steps {
        let title = step.title.as_deref().unwrap_or_default();
        writeln!(text, "{} [{}] {} {title}", step.id, step.kind, step.text).unwrap();
        for way in &step.transitions {
            let arrow = if way.is_fallback { "-->" } else { "->" };
            let to = way.to.as_ref().map_or("end", |to| to.as_str());
            writeln!(text, "  {arrow} {to} {}", way.when).unwrap();
        }
    }
    let lines = text.lines().map(str::trim_end);
    lines.collect::<Vec<_>>().join("\n")
}

const EVERY_KIND: &str = r#"
journey: all
entry: [{ event: e }]
start: offer
steps:
  rest: { delay: 2d, next: evening }
  offer:
    title: The first offer
    message: { content: offer, channels: [push, email], await: delivered }
    refused: rest
    on_error: call_me
    timeout: { after: 1d, next: rest }
    next: score
  score: { call: { worker: scoring, input: { id: customer.id } }, on_error: rest, next: crm }
  crm: { call: { webhook: crm }, only_if: has(customer.traits.crm), next: call_me }
  call_me: { task: { queue: care, sla: 4h, escalate: seniors }, next: evening }
  evening: { delay: { until_local: "18:00", days: [mon-wed, fri, sun], zone: Europe/London }, next: before }
  before: { delay: { until: entry.properties.at, offset: -36h }, next: opening }
  opening: { delay: { for: 1h, window: { days: [mon-fri], hours: "09:00-18:00" } }, next: answer }
  answer:
    wait_until:
      - { event: bought, where: event.properties.value > 10, next: thanks }
      - { when: customer.traits.tier == 'gold', rising: true, next: tier }
      - { after: 2d, next: draw }
    only_if: has(customer.traits.tier)
    next: tell
  tier:
    split:
      - { when: customer.traits.tier == 'gold', next: thanks }
      - { else: draw }
  draw:
    experiment:
      arms: { a: { weight: 1, next: tell }, b: { weight: 1, next: also } }
      control: { weight: 1, next: end }
  also: { split: [{ when: has(customer.traits.tier), next: tell }], next: thanks }
  thanks: { update: { traits.tier: "'gold'", vars.n: 1, lifecycle: null }, next: tell }
  tell: { emit: { event: told } }
"#;

#[test]
fn every_kind_of_step_is_drawn_with_all_its_ways_out() {
    let expected = "
offer [message] offer by push or email, wait until it is delivered The first offer
  -> score
  --> rest refused
  --> call_me failed
  --> rest after 1d
rest [delay] wait 2d
  -> evening
score [call] worker scoring
  -> crm
  --> rest failed
crm [call] webhook crm, only if has(customer.traits.crm)
  -> call_me
call_me [task] queue care within 4h, then queue seniors
  -> evening
evening [delay] wait until mon-wed, fri, sun 18:00 in Europe/London
  -> before
before [delay] wait until 36h before entry.properties.at
  -> opening
opening [delay] wait 1h, then mon-fri 09:00-18:00
  -> answer
answer [wait_until] wait for the first match, only if has(customer.traits.tier)
  -> thanks event bought where event.properties.value > 10
  -> tier customer.traits.tier == 'gold' becomes true
  -> draw after 2d
  -> tell skipped
tier [split] take the first true branch
  -> thanks customer.traits.tier == 'gold'
  -> draw else
draw [experiment] take a random branch
  -> tell a 33.3%
  -> also b 33.3%
  -> end control 33.3%
also [split] take the first true branch
  -> tell has(customer.traits.tier)
  -> thanks else
thanks [update] traits.tier = 'gold', vars.n = 1, lifecycle = null
  -> tell
tell [emit] event told
  -> end";
    assert_eq!(drawn(&graph_of(EVERY_KIND)), expected.trim());
}

#[test]
fn entries_exits_and_goals_are_labeled_with_their_triggers() {
    let graph = graph_of(
        r#"
journey: all
key: event.properties.meter
entry:
  - { event: failed, where: event.properties.attempt >= 2, max_age: 2h }
exit:
  - { event: moved_house, reason: moved }
  - { when: "has(customer.traits.closed)", reason: closed }
goals:
  - { id: read, event: reading, match_key: true, within: 10d, exit: true }
steps: { rest: { delay: 1d } }
"#,
    );
    assert_eq!(
        graph.entries,
        ["event failed at most 2h old where event.properties.attempt >= 2"]
    );
    assert_eq!(
        graph.exits,
        [
            "moved: event moved_house",
            "closed: has(customer.traits.closed)"
        ]
    );
    assert_eq!(
        graph.goals,
        ["read: event reading within 10d, ends the journey"]
    );
}

#[test]
fn every_way_in_has_its_words() {
    let graph = graph_of(
        r#"
journey: all
entry:
  - { qualify: "history.count('bought') > 3" }
  - { schedule: "0 9 * * mon", zone: Europe/London, where: has(customer.traits.email) }
  - { journey: welcome }
  - { journey: welcome, outcomes: [exited, read] }
steps: { rest: { delay: 1d } }
---
journey: welcome
entry: [{ api: enroll }]
goals: [{ id: read, event: reading, exit: true }]
exit: [{ event: left, reason: left }]
steps: { rest: { delay: 1d } }
"#,
    );
    assert_eq!(
        graph.entries,
        [
            "customers who start to match history.count('bought') > 3",
            "schedule 0 9 * * mon in Europe/London where has(customer.traits.email)",
            "journey welcome completed",
            "journey welcome ended as exited or read",
        ]
    );
}
