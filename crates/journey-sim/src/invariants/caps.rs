//! No customer receives more messages in any time window than a frequency cap allows. Every
//! dispatched message counts, unless its worker reported a failure. After a merge, the messages of
//! both customers count.

use std::collections::BTreeMap;

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{EffectFact, Outcome};
use journey_types::TimeSpan;

use super::carried::{Carried, OnSplit};
use super::dispatches::Dispatch;
use crate::oracle::{Journaled, Oracle};
use crate::world::World;

/// At most `max` messages of each kind within `per`. `kind` returns `None` for exempt messages.
struct Cap {
    name: &'static str,
    max: usize,
    per: TimeSpan,
    kind: for<'w> fn(&Dispatch<'w>) -> Option<&'w str>,
}

const CAPS: [Cap; 2] = [
    Cap {
        name: "pushes",
        max: 1,
        per: TimeSpan::from_hours(2),
        kind: |it| Some(it.channel).filter(|channel| *channel == "push"),
    },
    Cap {
        name: "letters",
        max: 2,
        per: TimeSpan::from_hours(3),
        kind: |it| Some(it.purpose).filter(|purpose| *purpose != "service"),
    },
];

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let mut sent: Carried<'_, Dispatch<'_>> = Carried::new(OnSplit::Copy);
    for journaled in &oracle.facts {
        sent.follow(journaled);
        if let FactBody::Effect(EffectFact::Settled { .. }) = journaled.fact.body {
            sent.retain(|earlier| !has_failed(earlier, journaled));
        }
        let Some(dispatch) = Dispatch::of(oracle, journaled) else {
            continue;
        };
        let customer = &journaled.customer;
        sent.add(customer, customer, dispatch);
        for cap in &CAPS {
            let Some(kind) = (cap.kind)(&dispatch) else {
                continue;
            };
            let counts = |it: &&Dispatch<'_>| {
                (cap.kind)(it) == Some(kind) && dispatch.at().since(it.at()) < cap.per
            };
            // A redelivered effect counts as one message.
            let counted = sent.of(customer).filter(counts).map(|it| (it.effect, it));
            let counted: BTreeMap<_, _> = counted.collect();
            if counted.len() > cap.max {
                let counted: Vec<String> = counted.values().map(ToString::to_string).collect();
                return Err(format!("{} by {}", cap.name, counted.join(", ")));
            }
        }
    }
    Ok(())
}

/// Whether the fact is a worker's report that this dispatch did not go out.
fn has_failed(dispatch: &Dispatch<'_>, journaled: &Journaled) -> bool {
    let FactBody::Effect(EffectFact::Settled {
        attempt, outcome, ..
    }) = &journaled.fact.body
    else {
        return false;
    };
    journaled.effect.as_ref() == Some(dispatch.effect)
        && match outcome {
            Outcome::FailedForGood { .. } => true,
            Outcome::FailedForNow { .. } => *attempt == dispatch.row.attempt,
            _ => false,
        }
}
