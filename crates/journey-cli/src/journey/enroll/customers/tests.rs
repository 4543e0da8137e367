//! Lines of a file as customers.

use super::*;

fn read(text: &str, named: &[&str]) -> (Vec<String>, Vec<String>) {
    let file = InputFile::in_memory("customers", text.to_owned());
    let given = Given {
        id: "wave".to_owned(),
        input: Some([("tier".to_owned(), Value::text("gold"))].into()),
    };
    let (sender, mut receiver) = mpsc::channel(1_000);
    let named = named.iter().map(|id| (*id).to_owned()).collect();
    read_customers(named, Some(&file), &given, &sender).unwrap();
    drop(sender);
    let (mut found, mut bad) = (Vec::new(), Vec::new());
    while let Some(read) = receiver.blocking_recv() {
        match read {
            Read::Batch(customers) => found.extend(customers.iter().map(|one| {
                let input = read_map(one.input.clone(), &one.input_json).unwrap();
                let input = Value::Map(input);
                format!("{} {} {input}", one.customer_id, one.id)
            })),
            Read::Bad(line) => bad.push(format!("{}: {}", line.line, line.problem.reason)),
        }
    }
    (found, bad)
}

#[test]
fn a_line_is_an_id_or_json_and_what_it_lacks_comes_from_the_command() {
    let text =
        "a\n\n  b  \n{\"customer_id\":\"c\",\"id\":\"own\",\"input\":{\"tier\":\"silver\"}}\n";
    let (found, bad) = read(text, &["n"]);
    let expected = [
        r#"n wave {"tier":"gold"}"#,
        r#"a wave {"tier":"gold"}"#,
        r#"b wave {"tier":"gold"}"#,
        r#"c own {"tier":"silver"}"#,
    ];
    assert_eq!(found, expected);
    assert!(bad.is_empty(), "{bad:?}");
}

#[test]
fn numbers_in_a_line_stay_exact() {
    let text = r#"{"customer_id":1795292668348461057,"input":{"order_id":1795292668348461056}}"#;
    let (found, bad) = read(text, &[]);
    let expected = r#"1795292668348461057 wave {"order_id":1795292668348461056}"#;
    assert_eq!(found, [expected]);
    assert!(bad.is_empty(), "{bad:?}");
}

#[test]
fn a_line_that_names_nobody_is_reported_and_the_rest_goes_on() {
    let text = "a\n{\"customer\":\"b\"}\n{\nd";
    let (found, bad) = read(text, &[]);
    assert_eq!(found.len(), 2, "{found:?}");
    assert_eq!(bad, ["2: no_customer", "3: no_customer"]);
}
