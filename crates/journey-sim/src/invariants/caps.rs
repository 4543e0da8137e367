//! In no span of time do more messages reach a customer than a cap allows: whatever was dispatched
//! counts, unless its worker said that it did not go out.

use std::collections::BTreeMap;

use journey_customer::{EffectFact, Fact, FactBody, Outcome};
use journey_types::{CustomerKey, EffectKey, TimeSpan};

use super::dispatches::{Dispatch, look_at_each};
use crate::world::World;

/// At most so many messages of a kind within that time; `None` is what it does not cover.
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
        kind: |it| Some(it.message.channel.as_str()).filter(|channel| *channel == "push"),
    },
    Cap {
        name: "letters",
        max: 2,
        per: TimeSpan::from_hours(3),
        kind: |it| Some(it.message.purpose.as_str()).filter(|purpose| *purpose != "service"),
    },
];

pub(super) fn check(world: &World) -> Result<(), String> {
    let mut out: BTreeMap<&CustomerKey, Vec<Dispatch<'_>>> = BTreeMap::new();
    look_at_each(world, |dispatch, before| {
        let out = out.entry(dispatch.customer).or_default();
        out.retain(|earlier| !before.iter().any(|fact| has_failed(earlier, fact)));
        out.push(dispatch);
        for cap in &CAPS {
            let Some(kind) = (cap.kind)(&dispatch) else {
                continue;
            };
            let counts = |it: &&Dispatch<'_>| {
                (cap.kind)(it) == Some(kind) && dispatch.at.since(it.at) < cap.per
            };
            // One that was dispatched twice is one message.
            let counted = out.iter().filter(counts).map(|it| (it.effect, it));
            let counted: BTreeMap<EffectKey, &Dispatch<'_>> = counted.collect();
            if counted.len() > cap.max {
                let counted: Vec<String> = counted.values().map(ToString::to_string).collect();
                return Err(format!("{} by {}", cap.name, counted.join(", ")));
            }
        }
        Ok(())
    })
}

/// Whether a worker said that the message did not go out when it was dispatched so.
fn has_failed(dispatch: &Dispatch<'_>, fact: &Fact) -> bool {
    let FactBody::Effect(EffectFact::Settled {
        effect,
        attempt,
        outcome,
    }) = &fact.body
    else {
        return false;
    };
    *effect == dispatch.effect
        && match outcome {
            Outcome::FailedForGood { .. } => true,
            Outcome::FailedForNow { .. } => *attempt == dispatch.attempt,
            _ => false,
        }
}
