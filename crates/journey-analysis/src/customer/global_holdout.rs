//! A customer's group in the global holdout, in the wire form.

use journey_customer::kernel::CustomerState;
use journey_model::{Catalog, SERVICE_PURPOSE};
use journey_proto::v1 as wire;
use journey_wire::timestamp_to_wire;

/// `None` unless a policy of the customer's workspace defines a global holdout.
pub fn status(state: &CustomerState, catalog: &Catalog) -> Option<wire::GlobalHoldoutStatus> {
    let catalog = catalog.within(&state.key.workspace);
    let settings = catalog.policies.global_holdout.as_deref()?;
    let held_out = state.is_held_out(settings, catalog);
    let text = match (held_out, &settings.purposes) {
        (false, _) => "Not in the global holdout.".to_owned(),
        (true, None) => format!("In the global holdout: gets only {SERVICE_PURPOSE} messages."),
        (true, Some(purposes)) => {
            let purposes = purposes.join(" or ");
            format!("In the global holdout: gets no {purposes} messages.")
        }
    };
    let membership = state.holdout_membership(settings, catalog);
    Some(wire::GlobalHoldoutStatus {
        held_out,
        joined_at: membership.map(|it| timestamp_to_wire(it.joined_at)),
        text,
    })
}
