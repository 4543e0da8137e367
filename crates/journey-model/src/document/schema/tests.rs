//! Tests the validation of events against their schema.

use std::collections::BTreeMap;

use journey_expression::PropertyType;
use journey_types::{
    CustomerEvent, CustomerId, CustomerKey, EventId, EventName, SourceName, Timestamp, Value,
    WorkspaceId,
};

use super::{EventSchema, Schema, Schemas};
use crate::{Catalog, CheckReport, Source, check};

fn schemas() -> Schemas {
    let purchase = EventSchema::new(BTreeMap::from([
        ("quantity".to_owned(), PropertyType::Int),
        ("value".to_owned(), PropertyType::Double),
        ("at".to_owned(), PropertyType::Time),
        ("gift".to_owned(), PropertyType::Bool),
        ("sku".to_owned(), PropertyType::Text),
    ]));
    let mut schemas = Schemas::default();
    schemas.add(&Schema {
        id: "shop".parse().unwrap(),
        events: BTreeMap::from([(EventName::new("purchase").unwrap(), purchase)]),
        traits: BTreeMap::from([
            ("points".to_owned(), PropertyType::Int),
            ("born".to_owned(), PropertyType::Time),
            ("tags".to_owned(), PropertyType::List),
            ("address".to_owned(), PropertyType::Map),
        ]),
    });
    schemas
}

fn conform(name: &str, property: &str, value: Value) -> Result<Value, String> {
    let mut event = CustomerEvent {
        customer: CustomerKey {
            workspace: WorkspaceId::default_workspace(),
            customer: CustomerId::new("c1").unwrap(),
        },
        source: SourceName::new("default").unwrap(),
        id: EventId::new("e1").unwrap(),
        name: EventName::new(name).unwrap(),
        occurred_at: Timestamp::EPOCH,
        channel: None,
        device: None,
        properties: BTreeMap::from([(property.to_owned(), value)]),
    };
    schemas()
        .conform(&mut event)
        .map_err(|refusal| refusal.to_string())?;
    Ok(event.properties.remove(property).unwrap())
}

#[test]
fn declared_times_become_instants_and_other_text_stays() {
    let day = "2026-01-05T09:00:00+01:00";
    let instant = Value::Time(Timestamp::parse("2026-01-05T08:00:00Z").unwrap());
    assert_eq!(conform("purchase", "at", Value::text(day)), Ok(instant));
    assert_eq!(
        conform("viewed", "at", Value::text(day)),
        Ok(Value::text(day)),
        "undeclared events pass untouched"
    );
}

#[test]
fn schema_violations_are_rejected_with_a_reason() {
    assert_eq!(
        conform("purchase", "quantiy", Value::Int(1)).unwrap_err(),
        "unknown_property: event `purchase` has no property `quantiy`; did you mean `quantity`?"
    );
    assert_eq!(
        conform("purchase", "color", Value::Int(1)).unwrap_err(),
        "unknown_property: event `purchase` has no property `color`; it has `at`, `gift`, `quantity`, `sku` or `value`"
    );
    assert_eq!(
        conform("purchase", "quantity", Value::Double(1.5)).unwrap_err(),
        "wrong_type: property `quantity` of event `purchase` is declared int, found double"
    );
    assert_eq!(
        conform("purchase", "at", Value::text("5 January")).unwrap_err(),
        "bad_time: property `at` of event `purchase` is declared time, and `5 January` is not a date or time such as 2026-01-05, 2026-01-05T09:00:00 or 2026-01-05T09:00:00Z"
    );
    assert_eq!(
        conform("purchase", "at", Value::Int(0)).unwrap_err(),
        "wrong_type: property `at` of event `purchase` is declared time, found int"
    );
}

#[test]
fn a_number_gets_its_declared_type_and_null_fits() {
    assert_eq!(
        conform("purchase", "value", Value::Int(2)),
        Ok(Value::Double(2.0))
    );
    assert_eq!(
        conform("purchase", "quantity", Value::Double(2.0)),
        Ok(Value::Int(2))
    );
    assert_eq!(conform("purchase", "gift", Value::Null), Ok(Value::Null));
}

#[test]
fn equivalent_values_of_another_type_are_converted() {
    let table = [
        ("quantity", Value::text("3"), Value::Int(3)),
        ("quantity", Value::text("3.0"), Value::Int(3)),
        ("value", Value::text("60.50"), Value::Double(60.5)),
        ("value", Value::text("60.00"), Value::Double(60.0)),
        ("value", Value::text("60"), Value::Double(60.0)),
        ("sku", Value::Double(42.0), Value::text("42")),
        ("gift", Value::text("true"), Value::Bool(true)),
        ("sku", Value::Int(42), Value::text("42")),
        ("sku", Value::Double(4.5), Value::text("4.5")),
    ];
    for (property, came, kept) in table {
        assert_eq!(conform("purchase", property, came), Ok(kept), "{property}");
    }
    for (property, text) in [
        ("quantity", "3.5"),
        ("quantity", "007"),
        ("value", "1,5"),
        ("gift", "yes"),
    ] {
        let refusal = conform("purchase", property, Value::text(text)).unwrap_err();
        assert!(refusal.starts_with("wrong_type: "), "{text}: {refusal}");
    }
}

#[test]
fn the_context_and_anonymous_id_of_a_segment_call_need_no_declaration() {
    let context = Value::Map([("locale".to_owned(), Value::text("de"))].into());
    assert_eq!(
        conform("purchase", "context", context.clone()),
        Ok(context.clone())
    );
    assert!(conform("purchase", journey_types::ANONYMOUS_ID, Value::text("a1")).is_ok());
    assert!(conform("purchase", "context", Value::text("de")).is_err());
    assert!(conform("purchase", "details", context).is_err());
}

#[test]
fn declared_traits_are_converted_and_other_traits_pass() {
    let instant = Value::Time(Timestamp::parse("2026-03-01T10:00:00Z").unwrap());
    let text = |text: &str| Value::text(text);
    let tags = Value::List(vec![text("vip"), Value::Int(1)]);
    for (name, sent, stored) in [
        ("points", text("9"), Value::Int(9)),
        ("points", text(""), Value::Null),
        ("born", Value::Int(1_772_359_200_000), instant.clone()),
        ("born", text("2026-03-01 11:00:00+01"), instant),
        ("born", text("1965-03-04"), text("1965-03-04")),
        (
            "born",
            text("1990-03-04 10:00"),
            text("1990-03-04T10:00:00"),
        ),
        (
            "born",
            text("1965-03-04T01:00+01:00"),
            text("1965-03-04T00:00:00Z"),
        ),
        ("tags", tags.clone(), tags),
        (
            "address",
            Value::List(Vec::new()),
            Value::Map(BTreeMap::new()),
        ),
        ("phone", Value::Int(49), Value::Int(49)),
        ("undeclared", text("9"), text("9")),
    ] {
        assert_eq!(
            conform("identify", name, sent),
            Ok(stored.clone()),
            "{name}"
        );
        // A forwarded or replayed event is checked again.
        assert_eq!(conform("identify", name, stored.clone()), Ok(stored));
    }
    assert_eq!(conform("viewed", "points", text("9")), Ok(text("9")));
}

#[test]
fn a_trait_that_cannot_be_converted_is_rejected() {
    assert_eq!(
        conform("identify", "points", Value::text("many")).unwrap_err(),
        "wrong_type: trait `points` is declared int, found the text `many`"
    );
    for (name, sent) in [
        ("born", Value::text("yesterday")),
        ("born", Value::Int(19_900_304)),
        ("tags", Value::text("vip")),
        ("address", Value::List(vec![Value::Int(1)])),
    ] {
        assert!(conform("identify", name, sent).is_err(), "{name}");
    }
}

#[test]
fn check_advises_a_default_of_the_right_type() {
    let schema = "schema: a\ntraits: { x: list, y: map }\n---\n";
    for (schema, condition, advice) in [
        ("", "!('vip' in customer.traits.x)", "?x.orValue([])"),
        ("", "!(customer.traits.x in [1, 2])", "?x.orValue(0)"),
        ("", "!(customer.traits.x in ['a'])", "?x.orValue(\"\")"),
        ("", "!(size(customer.traits.x) > 1)", "?x.orValue([])"),
        (
            "",
            "!(customer.traits.x > now - span('1d'))",
            "has(customer.traits.x)",
        ),
        (schema, "!('vip' in customer.traits.y)", "?y.orValue({})"),
    ] {
        let yaml = format!(
            "{schema}journey: a\nentry: [{{ event: e, where: \"{condition}\" }}]\nsteps: {{ s: {{ delay: 1d }} }}"
        );
        let report = check_text(&yaml).render();
        assert!(report.contains(advice), "{condition}: {report}");
    }
}

fn check_text(yaml: &str) -> CheckReport {
    check(&[Source::new("a.yaml", yaml)], &Catalog::default())
}
