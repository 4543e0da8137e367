//! Customer lists as people export them, and the events that they become.

mod exports;
mod ordinary_files;
mod row_times;

use journey_types::{Timestamp, Value};

use super::{ImportMapping, ImportOptions, ImportPlan, ImportRole, ImportScope, ImportTable};

fn options() -> ImportOptions {
    // 2026-03-01T00:00:00Z
    let as_of = Timestamp::from_unix_ms(1_772_323_200_000);
    ImportOptions::new("default".parse().unwrap(), as_of)
}

fn plan(text: &str, options: ImportOptions) -> Result<ImportPlan, String> {
    let mut table = ImportTable::new(options);
    table.look_at(text, 1).map_err(|it| it.message)?;
    for (line, row) in (1..).zip(text.lines()) {
        table.push(line, row).unwrap();
    }
    table.finish().map_err(|it| it.message)
}

/// One line for each event or problem.
fn read_with(text: &str, options: ImportOptions) -> Vec<String> {
    let plan = plan(text, options).unwrap();
    let lines = plan.events().map(|(line, outcome)| match outcome {
        Ok(event) => {
            let day = &event.occurred_at.to_string()[..10];
            let (customer, name) = (event.customer.customer, event.name);
            format!("{customer} {name} {day} {}", Value::Map(event.properties))
        }
        Err(problem) => format!("{line}: {}", problem.message),
    });
    lines.collect()
}

fn read(text: &str) -> Vec<String> {
    read_with(text, options())
}

/// The values of one column with this header, or their problems.
fn column(header: &str, values: &[&str]) -> Vec<String> {
    let rows: Vec<_> = values.iter().map(|it| format!("ann;{it}")).collect();
    let plan = plan(&format!("id;{header}\n{}", rows.join("\n")), options()).unwrap();
    let values = plan.events().map(|(_, outcome)| match outcome {
        Ok(event) => event.properties.values().map(ToString::to_string).collect(),
        Err(problem) => problem.message,
    });
    values.collect()
}

#[test]
fn one_list_in_several_spellings_gives_the_same_traits() {
    let expected = [
        r#"007 identify 2026-03-01 {"born":"1965-01-13","email":"a@x.example","first_name":"Ann","spent":1234.5,"vip":true}"#,
        r#"ben identify 2026-03-01 {"born":"1990-02-01","first_name":"Ben","spent":2,"vip":false}"#,
    ];
    for text in [
        "customer_id,email,first_name,spent,vip,born\n007,a@x.example,Ann,1234.5,true,1965-01-13\nben,,Ben,2,false,1990-02-01",
        "Customers;;\n\nCustomer ID;E-Mail;First Name;Spent;VIP;Born;\n007;a@x.example;Ann;1.234,50 €;TRUE;13.01.1965;\n;;;\nben;NULL;Ben;2;FALSE;01.02.1990\nTotal;;;1.236,50\n;;;",
        "userId\tEmail Address\tFirstName\tspent\tvip\tborn\n'007\ta@x.example\t Ann \t$1,234.50\tTrue\t1/13/1965\nuserId\tEmail Address\nben\t\tBen\t2\tFalse\t2/1/1990",
    ] {
        assert_eq!(read(text), expected, "{text}");
    }
}

#[test]
fn postal_codes_phone_numbers_and_long_ids_stay_text() {
    for (header, value) in [
        ("zip", "10115"),
        ("Postal Code", "80331"),
        ("Postleitzahl", "80331"),
        ("phone_2", "5550100"),
        ("loyaltyId", "42"),
        ("x", "01234"),
        ("x", "+4917155"),
        ("x", "4915155501"),
        ("x", "1795290000000000001"),
        ("x", "12E3"),
        ("x", "192.168.100.200"),
        ("x:text", "12"),
    ] {
        assert_eq!(
            column(header, &[value]),
            [format!("\"{value}\"")],
            "{header}"
        );
    }
    assert_eq!(column("x", &["12", "012"]), [r#""12""#, r#""012""#]);
    assert_eq!(column("x", &["=\"0123\""]), [r#""0123""#]);
    assert_eq!(
        column("number_of_orders", &["12", "", "-0,5"]),
        ["12", "", "-0.5"]
    );
    assert_eq!(column("zip:number", &["12"]), ["12"]);
}

#[test]
fn an_ambiguous_value_is_rejected_with_its_column_and_the_fix() {
    for (value, fix) in [
        ("1.234", "--decimal"),
        ("1,234", "--decimal"),
        ("01/02/1990", "--date-order"),
        ("1/13/65", "four digits"),
        ("31.02.1990", "not a valid date"),
        ("4,91716E+11", "export the column as text"),
    ] {
        let problem = column("Value", &[value]).remove(0);
        assert!(
            problem.starts_with(&format!("column `Value`, value `{value}`: ")),
            "{problem}"
        );
        assert!(problem.contains(fix), "{problem}");
    }
    let chosen = ImportOptions {
        has_decimal_comma: Some(true),
        is_day_first: Some(true),
        ..options()
    };
    assert_eq!(
        read_with("id;n;on\nann;1.234;01/02/1990 9:30", chosen),
        [r#"ann identify 2026-03-01 {"n":1234,"on":"1990-02-01T09:30:00"}"#]
    );
}

#[test]
fn dates_and_numbers_are_read_in_other_notations() {
    let dates = column(
        "x",
        &[
            "13 Jan 1965",
            "January 5, 2026 09:30",
            "2026-01-05T09:30:00Z",
        ],
    );
    assert_eq!(
        dates,
        [
            r#""1965-01-13""#,
            r#""2026-01-05T09:30:00""#,
            r#""2026-01-05T09:30:00Z""#
        ]
    );
    assert_eq!(column("x:date", &["23755"]), [r#""1965-01-13""#]);
    assert_eq!(
        column("x", &["6.274E+01", "n/a", "1.5E-02"]),
        ["62.74", "", "0.015"]
    );
    assert_eq!(read("```csv\nid\nann\n```"), ["ann identify 2026-03-01 {}"]);
}

#[test]
fn a_doubtful_type_gets_a_warning() {
    let list = "id,spent,birthday,branch\na,1,23755,10\nb,2,,11\nc,#DIV/0!,,012";
    let plan = plan(list, options()).unwrap();
    let warnings: Vec<_> = plan
        .columns()
        .iter()
        .filter_map(|it| it.warning())
        .collect();
    assert_eq!(warnings.len(), 2, "{warnings:?}");
    assert!(warnings[0].contains("because of `#DIV/0!`"), "{warnings:?}");
    assert!(
        warnings[1].contains("--column 'birthday=birthday:date'"),
        "{warnings:?}"
    );
}

#[test]
fn an_opt_in_never_gets_the_time_of_the_list() {
    let list = "id,consent.news,Consent.News.SMS,unsubscribed,opted_in_at\n\
                ann,yes,Unsubscribed,no,\nben,1,,,2025-05-05\ncem,,,TRUE,\ndee,yes,no,,2027-01-01";
    let mut lines = read(list);
    lines.retain(|it| !it.contains("identify"));
    assert_eq!(
        lines,
        [
            r#"ann consent 1970-01-01 {"granted":true,"purpose":"news"}"#,
            r#"ann consent 2026-03-01 {"channel":"sms","granted":false,"purpose":"news"}"#,
            r#"ben consent 2025-05-05 {"granted":true,"purpose":"news"}"#,
            r#"cem unsubscribed 2026-03-01 {"granted":false}"#,
            "5: column `opted_in_at`, value `2027-01-01`: it must be after 1970 and not after the time of the list, 2026-03-01T00:00:00Z",
            r#"dee consent 2026-03-01 {"channel":"sms","granted":false,"purpose":"news"}"#,
        ]
    );
}

#[test]
fn a_bad_row_is_reported_and_an_invalid_trait_keeps_the_opt_out() {
    assert_eq!(
        read("id,n:number,consent.news\nann,many,no\n,1,yes\nben,1,maybe\ncem,1,5,yes"),
        [
            r#"ann consent 2026-03-01 {"granted":false,"purpose":"news"}"#,
            "2: column `n:number`, value `many`: it is not a number",
            "3: column `id` is empty, so the row has no customer",
            "4: column `consent.news`, value `maybe`: it is neither yes nor no, so it counts as an opt-out; write `yes`, `no` or nothing",
            r#"ben consent 2026-03-01 {"granted":false,"purpose":"news"}"#,
            r#"ben identify 2026-03-01 {"n":1}"#,
            "5: the row has 4 columns, but the header has 3; put text that contains the delimiter in double quotes",
        ]
    );
}

#[test]
fn options_choose_the_id_and_rename_columns() {
    let list = "Email,Accepts Marketing,Notes\na@x.example,no,rude";
    let error = plan("Name,Notes\nAnn,rude", options()).unwrap_err();
    assert!(error.contains("--id-column"), "{error}");
    let mut chosen = ImportOptions {
        id_column: Some("email".to_owned()),
        id_prefix: "email:".to_owned(),
        ..options()
    };
    let with_opt_in = list.replace(",no,", ",yes,");
    let warning = plan(&with_opt_in, chosen.clone()).unwrap().columns()[1].warning();
    assert!(
        warning
            .unwrap()
            .contains("--column 'Accepts Marketing=consent.PURPOSE'")
    );

    let renames = [("accepts marketing", "consent.news"), ("Notes", "")];
    chosen.renames = renames
        .map(|(from, to)| (from.to_owned(), to.to_owned()))
        .into();
    assert_eq!(
        read_with(list, chosen.clone()),
        [
            r#"email:a@x.example consent 2026-03-01 {"granted":false,"purpose":"news"}"#,
            r#"email:a@x.example identify 2026-03-01 {"email":"a@x.example"}"#,
        ]
    );
    assert!(
        plan("Email\na@x.example", chosen)
            .unwrap_err()
            .contains("--column names")
    );
    assert!(
        plan("id,email,E-Mail", options())
            .unwrap_err()
            .contains("same meaning")
    );
    assert!(
        plan("id,consent", options())
            .unwrap_err()
            .contains("needs a purpose")
    );
}

#[test]
fn a_guess_reads_any_header_and_loses_no_row() {
    let guessed = |text: &str| {
        let mapping = ImportMapping::Guessed;
        read_with(
            text,
            ImportOptions {
                mapping,
                ..options()
            },
        )
    };
    let ann = r#"a@x.example identify 2026-03-01 {"email":"a@x.example"}"#;
    for text in [
        "a@x.example",
        "Ann;a@x.example",
        "Courriel\na@x.example",
        "Subscribers,,\n,Email,Email\n1,a@x.example,b@x.example",
    ] {
        assert_eq!(guessed(text), [ann], "{text}");
    }
    assert_eq!(
        guessed("Mail;Country\na@x.example;ID"),
        [r#"a@x.example identify 2026-03-01 {"country":"ID","email":"a@x.example"}"#]
    );
    assert_eq!(
        guessed("Email,User ID,Consent\na@x.example,007,yes"),
        [r#"007 identify 2026-03-01 {"consent":"yes","email":"a@x.example"}"#]
    );
}

#[test]
fn a_chosen_mapping_reads_columns_by_position_and_adds_constants() {
    let named = |name: &str| ImportRole::Trait(name.to_owned(), None);
    let consent = ImportRole::Consent(ImportScope {
        purpose: Some("news".to_owned()),
        channel: None,
    });
    let chosen = |last: ImportRole| ImportOptions {
        mapping: ImportMapping::Chosen {
            id_idx: 1,
            roles: vec![named("first"), ImportRole::Id, last],
        },
        constants: vec![
            (consent.clone(), "yes".to_owned()),
            (named("list"), "fair".to_owned()),
        ],
        ..options()
    };
    let text = "Name,,Name\nAnn,007,Lee";
    assert_eq!(
        read_with(text, chosen(named("unsubscribed"))),
        [
            r#"007 consent 1970-01-01 {"granted":true,"purpose":"news"}"#,
            r#"007 identify 2026-03-01 {"first":"Ann","list":"fair","unsubscribed":"Lee"}"#,
        ]
    );
    for repeated in [named("first"), consent.clone()] {
        let error = plan(text, chosen(repeated)).unwrap_err();
        assert!(error.contains("same meaning"), "{error}");
    }
}

#[test]
fn unix_times_and_decimals_get_the_types_that_the_apis_store() {
    let events =
        read("id,cio_id,created_at,Trial Ends At,used\nann,a1,1767225600,1768435200,850.0");
    let traits =
        r#"{"cio_id":"a1","created_at":1767225600,"trial_ends_at":1768435200,"used":850.0}"#;
    assert_eq!(events, [format!("ann identify 1970-01-01 {traits}")]);
}
