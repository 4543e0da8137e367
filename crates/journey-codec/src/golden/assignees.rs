//! The assignee of a task, which stored format 4 adds.

use journey_customer::kernel::FactBody;
use journey_customer::messaging::{Assignee, EffectFact};
use journey_proto::durable;
use journey_types::Sequence;

use super::identity::through;
use super::{at, hex, turn_of};
use crate::{decode_entry, encode_entry};

pub(super) fn fact() -> FactBody {
    let assignee = Assignee {
        id: "a1".to_owned(),
        name: "Ann".to_owned(),
        since: at(5),
    };
    EffectFact::TaskAssigned {
        effect: Sequence::new(4).into(),
        assignee: Some(assignee),
    }
    .into()
}

#[test]
fn an_assignment_keeps_its_bytes_and_is_read_through_the_generated_code() {
    let turn = turn_of(vec![fact()]);
    let bytes = encode_entry(&turn);
    let text = hex(&bytes);
    assert!(
        text.contains("f20b0f0804120b0a0261311203416e6e1805"),
        "{text}"
    );
    let entry = through::<durable::JournalEntry>(&bytes);
    assert_eq!(decode_entry(&entry).unwrap(), turn);
}
