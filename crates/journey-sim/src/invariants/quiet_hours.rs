//! No message but one of service is dispatched between nine in the evening and eight in the
//! morning by the customer's clock.

use journey_customer::{Fact, FactBody, ProfileFact};
use journey_types::Value;

use super::dispatches::look_at_each;
use crate::traffic::ZONES;
use crate::world::World;

const MINUTE_MS: i64 = 60_000;
const DAY_MINUTES: i64 = 24 * 60;

pub(super) fn check(world: &World) -> Result<(), String> {
    look_at_each(world, |dispatch, before| {
        let ahead = before.iter().rev().find_map(|fact| minutes_ahead(fact));
        let minute = dispatch.at.unix_ms().div_euclid(MINUTE_MS) + ahead.unwrap_or_default();
        let minute = minute.rem_euclid(DAY_MINUTES);
        let is_quiet = !(8 * 60..21 * 60).contains(&minute);
        if !is_quiet || dispatch.message.purpose == "service" {
            return Ok(());
        }
        let (hour, minute) = (minute / 60, minute % 60);
        Err(format!(
            "{dispatch} comes at {hour:02}:{minute:02} by the customer's clock"
        ))
    })
}

/// By how many minutes it is later than in UTC where the customer lives from this fact on.
fn minutes_ahead(fact: &Fact) -> Option<i64> {
    let FactBody::Profile(ProfileFact::TraitChanged { name, value, .. }) = &fact.body else {
        return None;
    };
    let zone = value.as_ref().and_then(Value::as_text);
    let mut zones = ZONES.iter().filter(|_| name == "zone");
    let (_, ahead) = zones.find(|(name, _)| Some(*name) == zone)?;
    Some(*ahead)
}
