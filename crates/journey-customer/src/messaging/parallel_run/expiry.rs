//! Removes the records of finished parallel runs, so that later runs have room.

use std::collections::BTreeMap;

use journey_types::{JourneyId, StoredFormat, TimeSpan, Timestamp};

use crate::kernel::Turn;
use crate::kernel::limits::RUN_RECORDS_KEPT_FOR;
use crate::messaging::contact::fact::ContactFact;

/// Removes the records of each journey that no report, message or frequency cap still needs.
pub(crate) fn expire_run_records(turn: &mut Turn<'_>) {
    let (state, catalog) = (turn.state(), turn.context.catalog);
    let records = &state.contact.run_records;
    if records.is_empty() || turn.context.stored_format < StoredFormat::RUN_RECORD_EXPIRY {
        return;
    }
    // A calendar period can be longer than its nominal length.
    let cap_windows = catalog.policies.caps.values();
    let cap_windows = cap_windows.map(|cap| TimeSpan::from_ms(2 * cap.per.ms()));
    let kept_for = cap_windows.fold(RUN_RECORDS_KEPT_FOR, TimeSpan::max);
    // The records are in time order.
    let mut newest: BTreeMap<JourneyId, Timestamp> = BTreeMap::new();
    newest.extend(
        records
            .iter()
            .map(|record| (record.journey.clone(), record.at)),
    );
    newest.retain(|journey, at| {
        let mut instances = state.instances.values();
        let control = catalog.controls.get(journey);
        at.plus(kept_for) < turn.stamp
            && !catalog.is_parallel_run(journey)
            && control.is_none_or(|control| control.paused.is_none())
            && !instances.any(|instance| instance.journey == *journey)
    });
    for journey in newest.into_keys() {
        turn.record(ContactFact::RunRecordsExpired { journey });
    }
}
