//! Only service messages are dispatched between 21:00 and 08:00 in the customer's time zone.

use std::collections::BTreeMap;

use journey_customer::identity::IdentityFact;
use journey_customer::kernel::FactBody;
use journey_customer::profile::ProfileFact;
use journey_types::Value;

use super::dispatches::Dispatch;
use crate::oracle::Oracle;
use crate::traffic::ZONES;
use crate::world::World;

const MINUTE_MS: i64 = 60_000;
const DAY_MINUTES: i64 = 24 * 60;

pub(super) fn check(_: &World, oracle: &Oracle) -> Result<(), String> {
    let mut zones = BTreeMap::new();
    for journaled in &oracle.facts {
        let customer = &journaled.customer;
        match &journaled.fact.body {
            FactBody::Profile(ProfileFact::TraitChanged { name, value, .. }) if name == "zone" => {
                zones.insert(customer, minutes_ahead(value.as_ref()));
            }
            FactBody::Identity(IdentityFact::HoldingsSet { holdings, .. }) => {
                zones.insert(customer, minutes_ahead(holdings.profile.traits.get("zone")));
            }
            _ => {}
        }
        let Some(dispatch) = Dispatch::of(oracle, journaled) else {
            continue;
        };
        let ahead = zones.get(customer).copied().unwrap_or_default();
        let minute =
            (dispatch.at().unix_ms().div_euclid(MINUTE_MS) + ahead).rem_euclid(DAY_MINUTES);
        if !(8 * 60..21 * 60).contains(&minute) && dispatch.purpose != "service" {
            let (hour, minute) = (minute / 60, minute % 60);
            return Err(format!(
                "{dispatch} comes at {hour:02}:{minute:02} by the customer's clock"
            ));
        }
    }
    Ok(())
}

/// The offset of a time zone from UTC.
fn minutes_ahead(zone: Option<&Value>) -> i64 {
    let zone = zone.and_then(Value::as_text);
    let known = ZONES.iter().find(|(name, _)| Some(*name) == zone);
    known.map_or(0, |(_, ahead)| *ahead)
}
