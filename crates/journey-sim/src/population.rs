//! The customers, devices and email addresses of a run.

use journey_customer::messaging::Address;
use journey_types::{CustomerId, CustomerKey, WorkspaceId};

use crate::options::{CLUSTER_KEY, SimOptions};

/// Fewer than there are customers, so that customers share them.
pub(crate) const ADDRESSES: [&str; 3] =
    ["home@example.org", "work@example.org", "club@example.org"];

/// Device `n` belongs to customer `n`, who logs in on it.
pub(crate) const N_DEVICES: u32 = 2;

pub(crate) fn customer_key(n: u32) -> CustomerKey {
    key_of(format!("c{n}"))
}

pub(crate) fn device_name(n: u32) -> String {
    format!("phone{n}")
}

/// The identifiers that events are sent for.
pub(crate) fn identifiers(options: &SimOptions) -> Vec<CustomerKey> {
    let n_devices = if options.workload.merges {
        N_DEVICES
    } else {
        0
    };
    let devices = (0..n_devices).map(|n| key_of(format!("device:{}", device_name(n))));
    let customers = (0..options.n_customers).map(customer_key);
    customers.chain(devices).collect()
}

/// Every key under which a partition can store a state.
pub(crate) fn stored_keys(options: &SimOptions) -> Vec<CustomerKey> {
    let mut keys = identifiers(options);
    if options.workload.addresses {
        keys.extend(ADDRESSES.map(record_of));
    }
    if options.workload.erasures {
        let pseudonyms: Vec<_> = keys.iter().map(|it| it.pseudonym(&CLUSTER_KEY)).collect();
        keys.extend(pseudonyms);
    }
    keys
}

/// The key of an address's record.
pub(crate) fn record_of(address: &str) -> CustomerKey {
    let address = Address::new(address).expect("the simulation's addresses are valid");
    let id = address.id(&CLUSTER_KEY, &WorkspaceId::default_workspace());
    id.record_key()
}

/// A text that every event of the identifier carries. No row may contain it after an erasure.
pub(crate) fn personal_data(identifier: &CustomerKey) -> String {
    format!("private to {}.", identifier.customer)
}

fn key_of(id: String) -> CustomerKey {
    CustomerKey {
        workspace: WorkspaceId::default_workspace(),
        customer: CustomerId::new(id).expect("short and plain"),
    }
}
