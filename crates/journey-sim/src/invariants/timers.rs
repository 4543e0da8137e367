//! A timer fires at most once, only after its due time, and only while it is armed. No timer is
//! left at the end. Merges, pauses and reschedules move timers.

use std::collections::BTreeMap;

use journey_customer::identity::IdentityFact;
use journey_customer::journeys::{ArmedTimers, InstanceFact, TimerKind};
use journey_customer::kernel::FactBody;
use journey_types::{InstanceNumber, Timestamp};

use crate::oracle::{Journaled, Oracle};
use crate::world::World;

/// The timers of one customer.
type Armed = BTreeMap<InstanceNumber, ArmedTimers>;

pub(super) fn check(world: &World, oracle: &Oracle) -> Result<(), String> {
    let mut by_customer: BTreeMap<_, Armed> = BTreeMap::new();
    for journaled in &oracle.facts {
        let armed = by_customer.entry(&journaled.customer).or_default();
        match &journaled.fact.body {
            FactBody::Instance(fact) => follow(armed, fact, journaled)?,
            FactBody::Identity(IdentityFact::HoldingsSet { holdings, .. }) => {
                let instances = holdings.instances.iter();
                *armed = instances
                    .map(|it| (it.number, it.wait.timers.clone()))
                    .collect();
            }
            _ => {}
        }
    }
    for partition in &world.partitions {
        let left = partition
            .replica
            .lock()
            .timers_due(None, Timestamp::MAX, 10);
        let left = left.map_err(|error| error.to_string())?;
        if !left.is_empty() {
            return Err(format!("timers are left: {left:?}"));
        }
    }
    Ok(())
}

fn follow(armed: &mut Armed, fact: &InstanceFact, journaled: &Journaled) -> Result<(), String> {
    match fact {
        InstanceFact::Waiting { position, wait } => {
            armed.insert(position.instance, wait.timers.clone());
        }
        InstanceFact::Resumed {
            instance, timers, ..
        } => {
            armed.insert(*instance, timers.clone());
        }
        InstanceFact::WaitMoved { instance, by, .. } => {
            let timers = armed.entry(instance.number).or_default().iter_mut();
            for timer in timers.filter(|it| {
                matches!(
                    it.kind,
                    TimerKind::Delay | TimerKind::Branch(_) | TimerKind::StepTimeout
                )
            }) {
                timer.due_at = timer.due_at.plus(*by);
            }
        }
        InstanceFact::StepMoved { instance, .. }
        | InstanceFact::Ended { instance, .. }
        | InstanceFact::HoldoutEnded { instance, .. } => {
            armed.remove(&instance.number);
        }
        InstanceFact::TimerFired {
            instance,
            timer,
            due_at,
        } => {
            let timers = armed.entry(instance.number).or_default();
            let idx = timers
                .iter()
                .position(|it| it.kind == *timer && it.due_at == *due_at);
            timers.remove(idx.ok_or_else(|| format!("{journaled}: the timer was not armed"))?);
            if journaled.fact.stamp <= *due_at {
                return Err(format!("{journaled}: the timer fired early"));
            }
        }
        _ => {}
    }
    Ok(())
}
