//! Slot moves are read back, also after a pass through the generated code.

use journey_proto::durable;
use journey_types::{Producer, StoredFormat};
use prost::Message;

use super::*;
use crate::{Control, FORMAT_VERSION, decode_checkpoint, encode_checkpoint};

fn slots(first: u16, end: u16) -> SlotRange {
    SlotRange::new(first, end).unwrap()
}

fn through<M: Message + Default>(bytes: &[u8]) -> Vec<u8> {
    let message = M::decode(&bytes[1..]).unwrap();
    [vec![FORMAT_VERSION], message.encode_to_vec()].concat()
}

fn swept() -> Swept {
    Swept {
        n_sweeps: 3,
        waves: [("cart".parse().unwrap(), Timestamp::from_unix_ms(9))].into(),
        needs_backfill: true,
    }
}

const POSITION: ExportPosition = ExportPosition {
    export: Lsn::new(70),
    index: 2,
};

#[test]
fn every_step_is_read_through_the_generated_code() {
    let held = |n| Held { n, size_bytes: 90 };
    let counts = JourneyCounts {
        n_moved_in: 4,
        ..JourneyCounts::default()
    };
    let census = Census {
        n_customers: 5,
        n_erased: 1,
        n_parked: 2,
        dead_letters: held(3),
        quarantined: held(4),
        met: [(ConditionId::new(7), 2)].into(),
        counts: vec![(("cart".parse().unwrap(), DefinitionVersion::new(2)), counts)],
    };
    let import = Import {
        position: POSITION,
        customers: vec![MovedCustomer {
            id_segments: [(0, Bytes::from("ids")), (1, Bytes::from("more"))].into(),
            state: Bytes::from("state"),
        }],
        producers: Producers([("orders".parse().unwrap(), Producer::default())].into()),
    };
    let handover = Handover {
        position: POSITION,
        stamp: Timestamp::from_unix_ms(12),
        catalog_revision: CatalogRevision::new(6),
        swept: swept(),
        census: census.clone(),
        senders: vec![CustomerKey {
            workspace: "shop".parse().unwrap(),
            customer: "c1".parse().unwrap(),
        }],
    };
    for step in [
        MoveStep::Freeze,
        MoveStep::Import(import),
        MoveStep::Activate(Box::new(handover)),
        MoveStep::Release(Box::new(census)),
    ] {
        let record = MoveRecord {
            step,
            ..MoveRecord::freeze(8, slots(0, 64))
        };
        let bytes = through::<durable::Move>(&encode_move(&record));
        assert_eq!(decode_move(&bytes).unwrap(), record);
    }
}

#[test]
fn a_checkpoint_keeps_the_moves() {
    let moves = Moves {
        last: 7,
        released: vec![slots(0, 1), slots(9, 4_096)],
        leaving: Some(Departure {
            number: 8,
            slots: slots(8, 9),
            swept: swept(),
        }),
        arriving: Some(Arrival {
            slots: slots(2, 3),
            next: POSITION,
            id_segments: [(4, Bytes::from("ids"))].into(),
        }),
        frozen_at: Lsn::new(60),
        not_activated: vec![slots(1, 4), slots(6, 8)],
        damaged: vec![slots(5, 6)],
        damaged_through: Lsn::new(70),
    };
    let control = Control {
        moves,
        stored_format: StoredFormat::new(4),
        ..Control::default()
    };
    let bytes = through::<durable::Checkpoint>(&encode_checkpoint(&control, None));
    assert_eq!(decode_checkpoint(&bytes).unwrap().0, control);
}

#[test]
fn an_activation_opens_exactly_its_slots() {
    let mut moves = Moves {
        not_activated: vec![slots(0, 4_096)],
        ..Moves::default()
    };
    for range in [slots(20, 30), slots(10, 20), slots(4_000, 4_096)] {
        moves.activate(range);
    }
    assert_eq!(moves.not_activated, [slots(0, 10), slots(30, 4_000)]);
    let serves = |number| moves.serves(Slot::new(number).unwrap());
    assert!(serves(10) && serves(29) && !serves(9) && !serves(30));
    assert!(!moves.serves_all() && !moves.has_left(Slot::new(9).unwrap()));
}

#[test]
fn adjacent_released_ranges_are_joined() {
    let mut moves = Moves::default();
    for range in [slots(20, 30), slots(5, 6), slots(8, 10), slots(10, 20)] {
        moves.release(range);
    }
    assert_eq!(moves.released, [slots(5, 6), slots(8, 30)]);
    let serves = |number| moves.serves(Slot::new(number).unwrap());
    assert!(serves(6) && serves(30) && !serves(5) && !serves(29));
}
