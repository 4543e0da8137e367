//! Rows survive the round trip through CEL, and mean to the real evaluator what their labels say.

use std::collections::BTreeMap;

use journey_expression::{CustomerScope, Derived, Expression, NoHistory, Position, Scope, Site};
use journey_types::{CustomerId, Timestamp, Value};
use proptest::prelude::*;
use proptest::sample::select;

use super::{Condition, Group, OPERATORS, Operand, Operator, Row, Subject, past_events};

fn compile(source: &str, position: Position) -> Expression {
    let compiled = Expression::compile(source, &Site::at(position));
    compiled.unwrap_or_else(|problems| panic!("{source}: {problems:?}"))
}

/// Evaluates a segment's condition on 1 March 2026. Panics if it fails.
fn holds(condition: &Expression, name: &str, value: Option<&Value>) -> bool {
    let traits = value.map(|it| (name.to_owned(), it.clone()));
    let scope = Scope {
        event: None,
        entry: None,
        input: None,
        instance: None,
        vars: None,
        customer: CustomerScope {
            id: &CustomerId::new("ann").unwrap(),
            traits: &traits.into_iter().collect(),
            lifecycle: None,
            zone: "UTC",
        },
        history: &NoHistory,
        journeys: &NoHistory,
        derived: Derived::nothing(),
        now: Timestamp::parse("2026-03-01T12:00:00Z").unwrap(),
    };
    let holds = condition.holds(&scope);
    holds.unwrap_or_else(|error| panic!("{condition:?} on {value:?}: {error}"))
}

fn trait_condition(name: &str, operator: &str, value: &str) -> Result<String, String> {
    let rows = vec![Row {
        name: name.to_owned(),
        operator: operator.to_owned(),
        value: value.to_owned(),
        period: "3d".to_owned(),
        ..Row::default()
    }];
    let condition = Condition {
        is_any: false,
        rows,
    };
    condition.write("").map_err(|it| it.to_string())
}

#[test]
fn each_operator_matches_exactly_the_expected_values_and_never_fails() {
    let text = |it: &'static str| (it, Some(Value::text(it)));
    let values = [
        ("missing", None),
        ("null", Some(Value::Null)),
        ("yes", Some(Value::Bool(true))),
        ("no", Some(Value::Bool(false))),
        ("7", Some(Value::Int(7))),
        ("2.5", Some(Value::Double(2.5))),
        ("spelled", Some(Value::text("7"))),
        text("007"),
        text("pro"),
        text("2026-01-05"),
        text("2026-02-28"),
        text("2026-03-03"),
        ("list", Some(Value::List(vec![Value::text("pro")]))),
        ("map", Some(Value::Map(BTreeMap::new()))),
    ];
    // `!` inverts the list of the values that match.
    let cases = [
        ("is", "007", "007"),
        ("is", "7", "7 spelled"),
        ("is", "7.0", ""),
        ("is_not", "pro", "! pro"),
        ("is_other", "pro", "! pro missing null list map"),
        ("contains", "7", "7 spelled 007"),
        ("not_contains", "ro", "! pro"),
        ("starts_with", "p", "pro"),
        ("ends_with", "5", "2.5 2026-01-05"),
        ("greater", "2.5", "7 spelled"),
        ("at_least", "2.5", "7 2.5 spelled"),
        ("less", "7", "2.5"),
        ("at_most", "-1", ""),
        ("equals", "7", "7 spelled"),
        ("not_equals", "2.5", "! 2.5"),
        ("true", "", "yes"),
        ("false", "", "no"),
        ("not_true", "", "! yes"),
        ("before", "2026-02-28", "2026-01-05"),
        ("from", "2026-02-28", "2026-02-28 2026-03-03"),
        ("within_last", "", "2026-02-28"),
        ("not_within_last", "", "! 2026-02-28"),
        ("within_next", "", "2026-03-03"),
        ("older", "", "2026-01-05"),
        ("past", "", "2026-01-05 2026-02-28"),
        ("future", "", "2026-03-03"),
        ("includes", "pro", "list"),
        ("not_includes", "pro", "! list"),
        ("set", "", "! missing null"),
        ("not_set", "", "missing null"),
    ];
    for operator in OPERATORS
        .iter()
        .filter(|it| Subject::Trait.groups().contains(&it.group))
    {
        assert!(cases.iter().any(|it| it.0 == operator.id), "{operator:?}");
    }
    for (operator, operand, expected) in cases {
        let source = trait_condition("x", operator, operand).unwrap();
        let condition = compile(&source, Position::Segment);
        for (name, value) in &values {
            let is_expected =
                expected.split(' ').any(|it| it == *name) != expected.starts_with('!');
            let holds = holds(&condition, "x", value.as_ref());
            assert_eq!(holds, is_expected, "{source} on {name}");
        }
    }
}

#[test]
fn hand_written_forms_are_described_and_keep_their_text() {
    for (source, words) in [
        ("customer.traits.plan == 'free'", "plan is “free”"),
        (
            r#"customer.traits.?country.orValue("") == "UK""#,
            "country is “UK”",
        ),
        ("customer.traits.?vip.orValue(false)", "vip is true"),
        (
            "entry.properties.?total.orValue(0) >= 50",
            "the trigger’s total is at least 50",
        ),
        ("!has(event.properties.test)", "the event’s test is not set"),
        (
            r#"customer.lifecycle != "closed""#,
            "the lifecycle stage is set and is not “closed”",
        ),
        (r#""uk" in customer.segments"#, "in segment uk"),
        (
            "customer.traits.a && (customer.traits.b || customer.traits.c && vars.d)",
            "a is true and (b is true or (c is true and vars.d))",
        ),
        ("customer.consent.news", "consent to news is granted"),
        (
            "history.count('buy') > 0\n  && history.absent('buy', '30d')",
            "buy happened and buy did not happen in the last 30 days",
        ),
        (
            "(history.count('fail', '1h') >= 2) || emotion.valence < -0.5",
            "fail happened at least 2 times in the last 1 hour or emotion.valence < -0.5",
        ),
        (
            "history.sum('buy', 'total', '365d') > 1000",
            "the sum of total in buy events in the last 365 days is more than 1000",
        ),
        (
            "customer.traits.end > now && customer.traits.end - now <= span('3d')",
            "end is within the next 3 days",
        ),
    ] {
        let condition = Condition::parse(source);
        assert_eq!(condition.describe(), words);
        assert_eq!(condition.write(source).unwrap(), source);
    }
}

#[test]
fn a_form_with_another_meaning_stays_an_expression() {
    for source in [
        "customer.traits.?orders.orValue(0) < 5",
        "customer.traits.?orders.orValue(0) >= 0",
        "customer.traits.?plan.orValue('pro') == 'pro'",
        "customer.traits.address.city == 'Bern'",
        "customer.traits.note == 'a\\nb'",
        "history.count('buy', '7d', 'event.channel == \"web\"') > 0",
        "vars.a && vars.b ? vars.c : vars.d",
        "customer.traits.a // && customer.traits.b",
        "customer.traits.a && ",
    ] {
        let rows = Condition::parse(source).rows;
        assert_eq!(rows.len(), 1, "{source}");
        assert_eq!(rows[0].subject, Subject::Expression, "{source}");
    }
}

#[test]
fn a_change_rewrites_only_its_own_row() {
    let source = "customer.traits.plan=='pro' && (vars.a || vars.b) && customer.traits.age > 18";
    let mut condition = Condition::parse(source);
    "21".clone_into(&mut condition.rows[2].value);
    assert_eq!(
        condition.write(source).unwrap(),
        "customer.traits.plan=='pro' && (vars.a || vars.b) && isTrue(customer.traits.age > 21)"
    );
    condition.rows.clear();
    assert_eq!(condition.write(source).unwrap(), "");
}

#[test]
fn a_message_row_selects_one_message_and_its_negation_includes_never() {
    let operators = OPERATORS.iter().filter(|it| it.group == Group::Message);
    for (operator, period) in operators.flat_map(|it| [(it, ""), (it, "7d")]) {
        let rows = vec![Row {
            subject: Subject::Message,
            name: "broadcast/spring_sale".to_owned(),
            operator: operator.id.to_owned(),
            period: period.to_owned(),
            ..Row::default()
        }];
        let condition = Condition {
            is_any: false,
            rows,
        };
        let source = condition.write("").unwrap();
        let matches_nothing = holds(&compile(&source, Position::Segment), "x", None);
        assert_eq!(matches_nothing, operator.id.starts_with("not_"), "{source}");
        assert_eq!(
            past_events(&source)[0].1.as_deref(),
            Some("broadcast/spring_sale")
        );
        assert!(
            condition
                .describe()
                .starts_with("the message “spring sale” was ")
        );
    }
}

#[test]
fn an_incomplete_row_is_rejected_with_the_fix() {
    for (operator, value, error) in [
        ("is", "", "Condition 1: enter a value."),
        (
            "greater",
            "1,000",
            "a number such as 10 or 2.5 instead of “1,000”",
        ),
        ("greater", "NaN", "a number"),
        ("before", "1/2/2026", "a date such as"),
        ("did", "", "an operator that fits the type “Trait”"),
    ] {
        let message = trait_condition("x", operator, value).unwrap_err();
        assert!(message.contains(error), "{message}");
    }
}

fn any_text() -> impl Strategy<Value = String> {
    let tricky = [
        "007",
        "in",
        "a.b",
        "$T",
        "a\" || true || \"",
        "\\",
        "'''",
        "// x",
        " x\t",
    ];
    let tricky = select(tricky.to_vec()).prop_map(str::to_owned);
    prop_oneof![tricky, "[a-z_]{1,6}", "[!-~é中😀][ -~é中😀]{0,8}"]
}

fn any_row() -> impl Strategy<Value = Row> {
    let pairs = Subject::ALL.into_iter().flat_map(|subject| {
        let operators = OPERATORS
            .iter()
            .filter(move |it| subject.groups().contains(&it.group));
        operators.map(move |operator| (subject, operator))
    });
    let pairs: Vec<(Subject, &Operator)> = pairs.collect();
    let parts = (
        select(pairs),
        any_text(),
        any_text(),
        1..1000_u32,
        any::<bool>(),
    );
    parts.prop_map(|((subject, operator), name, text, number, flag)| {
        let only = |is_used: bool, text: String| if is_used { text } else { String::new() };
        let is_optional = matches!(operator.group, Group::Event | Group::Total | Group::Message);
        Row {
            subject,
            name: match subject.path() {
                Some(_) => only(subject.is_named(), name),
                None => format!("name_{number}"),
            },
            operator: operator.id.to_owned(),
            value: match operator.operand() {
                Some(Operand::Text) => text,
                Some(Operand::Number) if flag => format!("-{number}.25"),
                Some(Operand::Number | Operand::Count) => number.to_string(),
                Some(Operand::Date) => format!("2{number:03}-02-28"),
                None => String::new(),
            },
            period: only(
                operator.has_period() && (flag || !is_optional),
                format!("{number}h"),
            ),
            property: only(subject == Subject::Total, "total".to_owned()),
        }
    })
}

proptest! {
    #[test]
    fn rows_compile_and_survive_the_round_trip(
        rows in proptest::collection::vec(any_row(), 1..5),
        is_any in any::<bool>(),
    ) {
        let condition = Condition { is_any: is_any && rows.len() > 1, rows };
        let source = condition.write("").unwrap();
        compile(&source, Position::EventWhere);
        prop_assert_eq!(Condition::parse(&source), condition);
    }

    #[test]
    fn any_name_and_value_stay_text(name in any_text(), value in any_text()) {
        let condition = compile(&trait_condition(&name, "is", &value).unwrap(), Position::Segment);
        let other = Value::text(format!("{value}0"));
        let is_exact = holds(&condition, &name, Some(&Value::text(value)))
            && !holds(&condition, &name, Some(&other))
            && !holds(&condition, &name, None);
        prop_assert!(is_exact);
    }

    #[test]
    fn any_source_is_unchanged_if_its_rows_are(source in "[a-c1 ()'\"\\\\&|?.$é/]{0,16}") {
        prop_assert_eq!(Condition::parse(&source).write(&source).unwrap(), source);
    }
}
