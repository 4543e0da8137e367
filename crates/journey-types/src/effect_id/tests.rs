//! The effect id is a contract with workers: its text is golden.

use super::{ClusterIncarnations, EffectId, EffectOrigin, FormerIncarnation};
use crate::{CustomerId, CustomerKey, Generation, Incarnation, Sequence, Timestamp, WorkspaceId};

#[test]
fn text_form_is_golden_and_reads_back() {
    let id = EffectId {
        origin: EffectOrigin {
            cluster_id: 0xc0ffee,
            incarnation: Incarnation::new(1),
        },
        customer: CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: CustomerId::new("ann~o'neil é").unwrap(),
        },
        generation: Generation::new(12),
        sequence: Sequence::new(5),
        ordinal: 0,
    };
    let text = "e1~0000000000c0ffee~1~default~ann%7Eo%27neil%20%C3%A9~12~5~0";
    assert_eq!(id.to_string(), text);
    assert_eq!(text.parse::<EffectId>().unwrap(), id);
}

#[test]
fn a_text_that_is_no_effect_id_is_refused() {
    for text in [
        "",
        "e1",
        "e2~0~1~a~b~1~1~0",
        "e1~zz~1~a~b~1~1~0",
        "e1~0~1~a~%zz~1~1~0",
    ] {
        assert!(text.parse::<EffectId>().is_err(), "{text}");
    }
}

#[test]
fn effects_keep_their_incarnation_when_numbers_jump() {
    let present = Incarnation::new(900_000);
    let former = FormerIncarnation::from_stored(present, &[100, 200], &[1, 70_000]);
    let stored = FormerIncarnation::to_stored(present, &former);
    assert_eq!(stored, (vec![100, 200], vec![1, 70_000]));
    let origin = EffectOrigin {
        cluster_id: 7,
        incarnation: present,
    };
    let all = ClusterIncarnations::new(origin, former.into());
    let at = |ms| all.origin_at(Timestamp::from_unix_ms(ms)).incarnation.get();
    assert_eq!([100, 101, 200, 201].map(at), [1, 70_000, 70_000, 900_000]);
}

#[test]
fn consecutive_incarnations_are_stored_without_numbers() {
    let present = Incarnation::new(3);
    let former = FormerIncarnation::from_stored(present, &[100, 200], &[]);
    let numbers: Vec<u32> = former.iter().map(|it| it.number.get()).collect();
    assert_eq!(numbers, [1, 2]);
    let stored = FormerIncarnation::to_stored(present, &former);
    assert_eq!(stored, (vec![100, 200], vec![]));
}
