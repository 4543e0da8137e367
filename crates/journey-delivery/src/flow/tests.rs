//! Credit under concurrency, rate and breaker.

use std::time::Duration;

use proptest::prelude::*;

use super::{Flow, FlowOptions};
use crate::breaker::{BreakerOptions, BreakerState};
use crate::verdict::Health;

const fn at(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn flow(concurrency: u32, rate: Option<&str>) -> Flow {
    Flow::new(FlowOptions {
        concurrency,
        rate: rate.map(|rate| rate.parse().unwrap()),
        breaker: BreakerOptions {
            failures: 2,
            window: Duration::from_secs(10),
            open_for: Duration::from_secs(1),
        },
    })
}

/// Acts as the driver: withdraws excess credit (all unused here) and grants credit up to the
/// target.
fn adjust(flow: &mut Flow, now: Duration) -> u32 {
    let target = flow.target(now);
    if target < flow.n_with_partitions() {
        flow.withdrawn(flow.n_with_partitions());
    }
    let more = target.saturating_sub(flow.n_with_partitions());
    flow.granted(more);
    more
}

#[test]
fn credit_is_the_concurrency_that_is_free() {
    let mut flow = flow(3, None);
    assert_eq!(adjust(&mut flow, at(0)), 3);
    flow.begun(at(0));
    flow.begun(at(0));
    assert_eq!(adjust(&mut flow, at(0)), 0);
    assert_eq!((flow.n_in_flight(), flow.n_with_partitions()), (2, 1));
    flow.ended(at(1), Health::Fine);
    assert_eq!(adjust(&mut flow, at(1)), 1);
    assert_eq!(flow.next_look(at(1)), None);
}

#[test]
fn the_rate_holds_credit_back() {
    let mut flow = flow(8, Some("20/s"));
    assert_eq!(adjust(&mut flow, at(0)), 2);
    for _ in 0..2 {
        flow.begun(at(0));
        flow.ended(at(0), Health::Fine);
    }
    assert_eq!(adjust(&mut flow, at(10)), 0);
    assert_eq!(flow.next_look(at(10)), Some(at(50)));
    assert_eq!(adjust(&mut flow, at(50)), 1);
    // Unused credit in the partitions consumes no further tokens.
    assert_eq!(adjust(&mut flow, at(60_000)), 1);
    assert_eq!(flow.n_with_partitions(), 2);
}

#[test]
fn an_open_breaker_takes_credit_back_and_half_open_gives_one() {
    let mut flow = flow(4, None);
    adjust(&mut flow, at(0));
    flow.begun(at(0));
    flow.begun(at(0));
    flow.ended(at(0), Health::Failing);
    flow.ended(at(0), Health::Failing);
    assert_eq!(flow.breaker(at(0)), BreakerState::Open);
    assert_eq!(adjust(&mut flow, at(0)), 0);
    assert_eq!(flow.n_with_partitions(), 0);
    assert_eq!(flow.next_look(at(0)), Some(at(1_000)));
    assert_eq!(adjust(&mut flow, at(1_000)), 1);
    flow.begun(at(1_000));
    assert_eq!(adjust(&mut flow, at(1_001)), 0);
    flow.ended(at(1_002), Health::Fine);
    assert_eq!(adjust(&mut flow, at(1_002)), 4);
    assert_eq!(flow.n_breaker_opened(), 1);
}

proptest! {
    /// In-flight deliveries never exceed the concurrency, and an open breaker grants no credit. An
    /// idle, healthy endpoint always has credit, now or at the next poll.
    #[test]
    fn the_account_holds(
        concurrency in 1_u32..8,
        rate in prop::option::of(1_u32..200),
        actions in prop::collection::vec((0_u8..4, 0_u64..400), 0..300),
    ) {
        let rate = rate.map(|rate| format!("{rate}/s"));
        let mut flow = flow(concurrency, rate.as_deref());
        let mut now = Duration::ZERO;
        for (action, pause_ms) in actions {
            now += Duration::from_millis(pause_ms);
            match action {
                0 | 1 if flow.n_with_partitions() > 0 => flow.begun(now),
                2 if flow.n_in_flight() > 0 => flow.ended(now, Health::Fine),
                3 if flow.n_in_flight() > 0 => flow.ended(now, Health::Failing),
                _ => {}
            }
            adjust(&mut flow, now);
            prop_assert!(flow.n_in_flight() + flow.n_with_partitions() <= concurrency);
            if flow.breaker(now) == BreakerState::Open {
                prop_assert_eq!(flow.n_with_partitions(), 0);
            }
            if flow.n_in_flight() == 0 && flow.n_with_partitions() == 0 {
                let mut later = flow.clone();
                let mut look = now;
                // Several polls are needed if the breaker half-opens before the next token is due.
                for _ in 0..3 {
                    look = later.next_look(look).unwrap_or(look);
                }
                prop_assert!(later.target(look) > 0);
            }
        }
    }
}

/// Sends a campaign for a minute to a provider that allows `rate(second)` requests per second, with
/// a burst of one second. Returns the accepted requests of each second and the throttled ones.
fn campaign(n_nodes: usize, rate: impl Fn(u64) -> u64) -> (Vec<u64>, u64) {
    const LATENCY_MS: u64 = 100;
    let mut nodes = vec![flow(256, None); n_nodes];
    let mut in_flight = std::collections::VecDeque::new();
    let (mut accepted, mut n_throttled) = (vec![0; 60], 0);
    let mut milli_tokens = rate(0) * 1_000;
    for ms in 0..60_000 {
        let allowed = rate(ms / 1_000);
        milli_tokens = (milli_tokens + allowed).min(allowed * 1_000);
        while let Some((_, node)) = in_flight.pop_front_if(|(due, _)| *due <= ms) {
            let node: &mut Flow = &mut nodes[node];
            if milli_tokens >= 1_000 {
                milli_tokens -= 1_000;
                accepted[usize::try_from(ms / 1_000).unwrap()] += 1;
                node.ended(at(ms), Health::Fine);
            } else {
                n_throttled += 1;
                node.ended(at(ms), Health::Throttled);
            }
        }
        for (idx, node) in nodes.iter_mut().enumerate() {
            for _ in 0..adjust(node, at(ms)) {
                node.begun(at(ms));
                in_flight.push_back((ms + LATENCY_MS, idx));
            }
        }
    }
    assert!(nodes.iter().all(|it| it.n_breaker_opened() == 0));
    (accepted, n_throttled)
}

#[test]
fn throttled_nodes_send_at_the_allowed_rate() {
    for (n_nodes, allowed) in [(1, 1), (1, 14), (3, 14), (1, 500), (3, 500)] {
        let (accepted, n_throttled) = campaign(n_nodes, |_| allowed);
        let n_accepted: u64 = accepted.iter().sum();
        let case = format!("{n_nodes} nodes at {allowed}: {accepted:?}, {n_throttled} throttled");
        // Without a burst, the provider cannot make up for the time that a throttled request loses.
        let percent_min = if allowed == 1 { 70 } else { 90 };
        assert!(n_accepted * 100 >= allowed * 60 * percent_min, "{case}");
        // Each node begins with a burst of its whole concurrency.
        assert!(
            n_throttled <= 512 * n_nodes as u64 + n_accepted / 3,
            "{case}"
        );
    }
}

#[test]
fn the_rate_recovers_after_a_long_throttle() {
    let (accepted, _) = campaign(1, |second| if (5..25).contains(&second) { 0 } else { 100 });
    assert!(
        accepted[45..].iter().sum::<u64>() >= 15 * 90,
        "{accepted:?}"
    );
}
