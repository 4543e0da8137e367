//! Translates an invented campaign of each tool, also with parts that need a person.

use serde_json::{Value as Json, json};

use crate::{Campaign, Export, MigrateError, translate_campaigns};

const CUSTOMER_IO: &str = include_str!("customer_io.json");
const KLAVIYO: &str = include_str!("klaviyo.json");

fn translated(text: &str) -> Result<Campaign, MigrateError> {
    let (name, text) = ("a.json".to_owned(), text.to_owned());
    let campaigns = translate_campaigns(&[Export { name, text }], Some("outlet"));
    campaigns.map(|mut it| it.remove(0))
}

#[test]
fn campaigns_become_valid_documents() {
    for (export, expected) in [
        (CUSTOMER_IO, include_str!("customer_io.yaml")),
        (KLAVIYO, include_str!("klaviyo.yaml")),
    ] {
        let campaign = translated(export).unwrap();
        assert!(campaign.problems.is_empty(), "{campaign:#?}");
        assert!(campaign.text == expected, "{}", campaign.text);
    }
}

/// Each line of the table sets one field of an export, and names the one place that this blocks.
#[test]
fn no_condition_is_dropped() {
    for case in include_str!("blocked.txt").lines() {
        let [pointer, value, place] = case.split(" | ").collect::<Vec<_>>()[..] else {
            panic!("{case}")
        };
        let is_flow = pointer.starts_with("/flow");
        let mut export: Json = (if is_flow { KLAVIYO } else { CUSTOMER_IO })
            .parse()
            .unwrap();
        let pointer = pointer.replace("/flow", "/data/attributes/definition");
        let (parent, key) = pointer.rsplit_once('/').unwrap();
        export.pointer_mut(parent).unwrap()[key] = value.parse().unwrap();
        let problems = translated(&export.to_string()).unwrap().problems;
        assert!(!problems.is_empty(), "{case}");
        for problem in problems {
            let is_clear = problem.message.starts_with("not translated: ");
            assert!(is_clear && problem.place == place, "{case}: {problem:?}");
        }
    }
}

#[test]
fn transactional_messages_reach_unsubscribed_customers_or_block_the_draft() {
    let mut campaign: Json = CUSTOMER_IO.parse().unwrap();
    campaign["campaign"]["send_to_unsubscribed"] = json!(true);
    let mut flow: Json = KLAVIYO.parse().unwrap();
    let actions = "/data/attributes/definition/actions";
    let mut marketing = flow.pointer(actions).unwrap()[2].clone();
    flow.pointer_mut(actions).unwrap()[2]["data"]["message"]["transactional"] = json!(true);
    for export in [&campaign, &flow] {
        let draft = translated(&export.to_string()).unwrap();
        assert!(draft.problems.is_empty(), "{draft:#?}");
        assert!(draft.text.contains("policy: { purpose: service }"));
    }
    marketing["id"] = json!("9");
    let steps = flow.pointer_mut(actions).unwrap().as_array_mut().unwrap();
    steps[3]["links"]["next"] = json!("9");
    marketing["links"]["next"] = Json::Null;
    steps.push(marketing);
    let mixed = translated(&flow.to_string()).unwrap();
    assert!(mixed.text.contains("policy: { purpose: marketing }"));
    let [problem] = &mixed.problems[..] else {
        panic!("{mixed:#?}")
    };
    assert!(problem.place == "step reminder" && problem.message.contains("transactional"));
}

#[test]
fn other_files_are_rejected() {
    let large = json!({ "campaign": {}, "actions": vec![json!({}); 501] }).to_string();
    let small_objects = format!("[{}0]", r#"{"a":1},"#.repeat(100_000));
    for (text, error) in [
        ("{}", "no campaign found"),
        (&"[".repeat(100_000), "a.json is not valid JSON"),
        (r#"{"data": [{"type": "flow"}]}"#, "has no definition"),
        (&large, "more than 500 steps"),
        (&small_objects, "more than 200000 JSON values"),
    ] {
        assert!(
            translated(text).unwrap_err().to_string().contains(error),
            "{error}"
        );
    }
}

#[test]
fn a_flow_reads_the_names_and_types_that_an_import_stores() {
    for (property, operator, value, expected) in [
        (
            "properties['Customer Type']",
            "equals",
            "a",
            r#"traits.customer_type == "a""#,
        ),
        (
            "location['zip']",
            "starts-with",
            "9",
            r#"string(customer.traits.zip_code).startsWith("9")"#,
        ),
        (
            "properties['VIP?']",
            "equals",
            "True",
            r#"traits.vip in ["True", true]"#,
        ),
    ] {
        let filter = json!({ "type": "string", "operator": operator, "value": value });
        let condition =
            json!({ "type": "profile-property", "property": property, "filter": filter });
        let mut export: Json = KLAVIYO.parse().unwrap();
        export["data"]["attributes"]["definition"]["profile_filter"] =
            json!({ "condition_groups": [{ "conditions": [condition] }] });
        let text = translated(&export.to_string()).unwrap().text;
        assert!(text.contains(expected), "{text}");
    }
}
