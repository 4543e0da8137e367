//! Checkpoint rows there and back, also through the generated reader.

use journey_proto::durable;
use proptest::prelude::*;
use prost::Message as _;

use super::*;
use crate::arbitrary;

proptest! {
    #[test]
    fn checkpoint_rows_round_trip(
        control in arbitrary::state::control(),
        consensus in prop::option::of(prop::collection::vec(any::<u8>(), 0..20)),
    ) {
        let consensus = consensus.map(Bytes::from);
        let bytes = encode_checkpoint(&control, consensus.as_ref());
        prop_assert_eq!(decode_checkpoint(&bytes).unwrap(), (control.clone(), consensus.clone()));
        let generated = durable::Checkpoint::decode(&bytes[1..]).unwrap();
        let mut again = vec![bytes[0]];
        generated.encode(&mut again).unwrap();
        prop_assert_eq!(decode_checkpoint(&again).unwrap(), (control, consensus));
    }
}

#[test]
fn a_partition_begins_with_nothing() {
    let control = Control::default();
    let bytes = encode_checkpoint(&control, None);
    assert_eq!(decode_checkpoint(&bytes).unwrap(), (control, None));
}
