//! The page tokens of a preview.

use journey_node::paging::customer_of_token;
use journey_types::{CustomerId, CustomerKey, WorkspaceId};

use super::{restore_places, with_places};

#[test]
fn the_next_page_continues_with_the_places_left_in_canaries() {
    let last = CustomerKey {
        workspace: WorkspaceId::new("default").unwrap(),
        customer: CustomerId::new("7;ann").unwrap(),
    };
    for mut left in [vec![], vec![3, 0]] {
        let token = with_places(left.iter_mut(), &last);
        let mut places = vec![5; left.len()];
        let after = restore_places(places.iter_mut(), &token);
        assert_eq!(customer_of_token(after).unwrap(), Some(last.clone()));
        assert_eq!(places, left);
    }
}
