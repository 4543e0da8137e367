//! A claim is exclusive until it expires, its worker reports a temporary failure, or it is
//! returned. Only an attempt that was not dispatched may be returned. Attempts are numbered
//! consecutively from 1. An effect is never claimed after its withdrawal or final outcome. These
//! rules also hold after an effect has moved.

use std::collections::BTreeMap;

use journey_customer::messaging::{EffectFact, Outcome};
use journey_types::Timestamp;

use crate::oracle::Oracle;
use crate::world::World;

/// Not the fact's stamp, because the effect may move to a partition whose clock is behind.
const AT_ONCE: Timestamp = Timestamp::EPOCH;

/// An effect that may be claimed again.
struct Open {
    free_from: Timestamp,
    attempt: u32,
}

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let mut open: BTreeMap<_, Open> = BTreeMap::new();
    for (effect, fact, journaled) in oracle.effect_facts() {
        let stamp = journaled.fact.stamp;
        let free_from = match fact {
            EffectFact::MessageGranted(_) | EffectFact::WorkEmitted(_) => {
                open.insert(
                    effect,
                    Open {
                        free_from: stamp,
                        attempt: 0,
                    },
                );
                continue;
            }
            EffectFact::Claimed { attempt, until, .. } => {
                let before = open.get_mut(effect);
                let before = before.ok_or_else(|| format!("{journaled}: the effect is closed"))?;
                if stamp < before.free_from || *attempt != before.attempt + 1 {
                    return Err(format!(
                        "{journaled}: attempt {} has the effect until {}",
                        before.attempt, before.free_from
                    ));
                }
                before.attempt = *attempt;
                *until
            }
            EffectFact::Settled {
                outcome: Outcome::FailedForNow { retry_at, .. },
                ..
            } => *retry_at,
            EffectFact::Settled {
                attempt,
                outcome: Outcome::Returned { retry_at },
                ..
            } => {
                if oracle.rows.contains_key(&(effect.clone(), *attempt)) {
                    return Err(format!(
                        "{journaled}: the attempt went out and was given back"
                    ));
                }
                retry_at.unwrap_or(AT_ONCE)
            }
            // An escalated task is offered again immediately, even if a worker has claimed it.
            EffectFact::TaskOverdue {
                escalated_to: Some(_),
                ..
            } => AT_ONCE,
            EffectFact::Settled { .. } | EffectFact::Withdrawn { .. } => {
                open.remove(effect);
                continue;
            }
            _ => continue,
        };
        if let Some(open) = open.get_mut(effect) {
            open.free_from = free_from;
        }
    }
    Ok(())
}
