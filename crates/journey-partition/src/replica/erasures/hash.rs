//! The first 64 bits of a customer's pseudonym, which can be derived from the ID and from the
//! tombstone. The erasure index and the archive's filters store this hash instead of the ID.

use journey_types::{ClusterKey, CustomerKey, pseudonym_hash};

const N_HEX_DIGITS: usize = 16;

/// Formats and allocates nothing, because the archive calls this for every event.
pub(super) fn of_id(key: &ClusterKey, workspace: &[u8], id: &[u8]) -> u64 {
    (pseudonym_hash(key, workspace, id) >> 64) as u64
}

pub(super) fn of_customer(key: &ClusterKey, customer: &CustomerKey) -> u64 {
    let (workspace, id) = (customer.workspace.as_str(), customer.customer.as_str());
    of_id(key, workspace.as_bytes(), id.as_bytes())
}

/// The hash of the customer that a pseudonym stands for, or `None` for an ordinary ID.
pub(super) fn of_pseudonym(pseudonym: &CustomerKey) -> Option<u64> {
    let id = Some(&pseudonym.customer).filter(|id| id.is_pseudonym())?;
    let (_, digits) = id.as_str().split_once(':')?;
    u64::from_str_radix(digits.get(..N_HEX_DIGITS)?, 16).ok()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn id_and_pseudonym_have_the_same_hash(
            key: [u8; 16],
            workspace in "[a-z]{1,12}",
            id in "[a-zé0-9@:]{1,40}",
        ) {
            let key = ClusterKey::new(key);
            let customer = CustomerKey {
                workspace: workspace.parse().unwrap(),
                customer: id.parse().unwrap(),
            };
            let hash = of_customer(&key, &customer);
            prop_assert_eq!(of_pseudonym(&customer.pseudonym(&key)), Some(hash));
            prop_assert_eq!(of_pseudonym(&customer), None);
        }
    }
}
