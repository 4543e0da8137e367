//! Studies of synthetic events.

mod aggregates;
mod changes;
mod map;
mod order;
mod totals;

use journey_types::{CustomerEvent, CustomerKey, Timestamp, Value, WorkspaceId};

use crate::{Analysis, Study};

/// A Monday.
const START_S: i64 = 1_767_571_200;

fn at(second: i64) -> Timestamp {
    Timestamp::from_unix_ms((START_S + second) * 1_000)
}

fn event(customer: &str, id: usize, name: &str, second: i64) -> CustomerEvent {
    CustomerEvent {
        customer: CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: customer.parse().unwrap(),
        },
        source: "test".parse().unwrap(),
        id: format!("e{id}").parse().unwrap(),
        name: name.parse().unwrap(),
        occurred_at: at(second),
        channel: None,
        device: None,
        properties: Default::default(),
    }
}

/// A customer's events, one minute apart, from a script such as `view cart,size=L buy`.
fn customer_events(customer: &str, script: &str) -> Vec<CustomerEvent> {
    let events = script.split(' ').enumerate().map(|(id, words)| {
        let mut words = words.split(',');
        let second = 60 * i64::try_from(id).unwrap();
        let mut event = event(customer, id, words.next().unwrap(), second);
        for (name, value) in words.filter_map(|it| it.split_once('=')) {
            event.properties.insert(name.to_owned(), Value::text(value));
        }
        event
    });
    events.collect()
}

/// The events of the given number of customers for each script.
fn scripted_events(scripts: &[(usize, &str)]) -> Vec<CustomerEvent> {
    let people = scripts
        .iter()
        .flat_map(|(n, script)| std::iter::repeat_n(script, *n));
    let people = people.enumerate();
    people
        .flat_map(|(n, script)| customer_events(&format!("c{n}"), script))
        .collect()
}

/// Runs a study with so little memory that events are spilled to disk.
fn analysis<S: Study>(study: S, events: &[CustomerEvent]) -> S::Report {
    let mut analysis = Analysis::new(study, 32 * 1024);
    events.iter().for_each(|it| analysis.push(it).unwrap());
    analysis.finish().unwrap()
}
