//! An effect's id on its way through mail servers and back.

use journey_types::EffectId;
use proptest::prelude::*;

use super::{effect_of_message_id, message_id, packed, unpacked};

fn effect(customer: &str, workspace: &str, generation: u64, sequence: u64) -> EffectId {
    let customer = customer.bytes().map(|byte| format!("%{byte:02X}"));
    let customer: String = customer.collect();
    let id = format!("e1~00000000c0ffee01~1~{workspace}~{customer}~{generation}~{sequence}~0");
    id.parse().unwrap()
}

#[test]
fn common_ids_fit_into_a_return_path() {
    for customer in ["ann", "4711", "0195d3a0-7c1e-7000-8000-00000000002a"] {
        let id = packed(&effect(customer, "default", 1_234, 321));
        assert!(id.len() + "bounces+".len() <= 64, "{customer}: {id}");
    }
}

#[test]
fn other_texts_are_no_effect() {
    for text in [
        "",
        "bounces",
        "ann",
        "ae",
        "aeaaaaaaaaaaaaaaaaaaaaaaaaaa",
        "ünï",
    ] {
        assert_eq!(unpacked(text), None, "{text}");
    }
    for text in ["", "<>", "<a@b>", "<e1~1@b>", "e1~00~1~default~ann~0~7~0@b"] {
        assert_eq!(effect_of_message_id(text), None, "{text}");
    }
}

proptest! {
    #[test]
    fn every_effect_is_found_again(
        customer in prop_oneof![
            "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}",
            "[0-9A-F]{8}-[0-9A-F]{4}-[0-9A-F]{4}-[0-9A-F]{4}-[0-9A-F]{12}",
            r"[a-zA-Z0-9._@ äß🙂]{1,40}",
        ],
        workspace in "default|[a-z]{1,9}",
        generation in any::<u64>(),
        sequence in any::<u64>(),
    ) {
        let effect = effect(&customer, &workspace, generation, sequence);
        let id = packed(&effect);
        prop_assert!(id.bytes().all(|byte| byte.is_ascii_alphanumeric()));
        prop_assert_eq!(unpacked(&id), Some(effect.clone()));
        prop_assert_eq!(unpacked(&id.to_uppercase()), Some(effect.clone()));
        let id = message_id(&effect.to_string(), "shop.example");
        prop_assert!(!id.contains("..") && id.is_ascii());
        prop_assert_eq!(effect_of_message_id(&id), Some(effect));
    }

    #[test]
    fn no_text_makes_it_panic(text in "[a-z2-7]{0,80}|.{0,40}") {
        drop((unpacked(&text), effect_of_message_id(&text)));
    }
}
