//! The times that keep an old row from replacing a newer value.

use journey_types::{TimeSpan, Timestamp};

use super::super::ImportOptions;
use super::{options, plan, read_with};

/// The name and the day of each event, or the problem.
fn days_with(text: &str, options: ImportOptions) -> String {
    let lines = read_with(text, options);
    let days = lines
        .iter()
        .filter_map(|line| line.split(" {").next()?.split_once(' '));
    days.map(|(_, day)| day).collect::<Vec<_>>().join(", ")
}

fn days(text: &str) -> String {
    days_with(text, options())
}

#[test]
fn traits_and_opt_outs_count_as_of_their_row() {
    for header in ["updated_at", "LAST_CHANGED", "Last Modified Date"] {
        assert_eq!(
            days(&format!(
                "id,opt_out,{header}\nann,yes,2025-03-01 10:00:00 +0000 UTC"
            )),
            "unsubscribed 2025-03-01, identify 2025-03-01"
        );
    }
    for unusable in ["", "2027-01-01", "1970-01-01", "yes"] {
        assert_eq!(
            days(&format!("id,updated\nann,{unusable}")),
            "identify 2026-03-01"
        );
    }
    assert_eq!(
        days("id,updated_at:date\nann,2025-03-01"),
        "identify 2026-03-01"
    );
    assert_eq!(
        read_with("id,updated_at\nann,45730.5", options()),
        [r#"ann identify 2025-03-14 {"updated_at":"2025-03-14T12:00:00"}"#]
    );
    let bad = days("id,updated_at\nann,2025-03-01\nben,soon");
    assert!(
        bad.ends_with("it is not a valid date, such as 2026-01-05"),
        "{bad}"
    );
}

#[test]
fn an_opt_out_has_its_own_time_but_never_precedes_the_opt_in_of_its_row() {
    let header = "id,unsubscribed_at,opted_in_at,updated_at";
    for (cells, day) in [
        ("2025-02-01,", "2025-02-01"),
        ("2025-02-01,2025-04-01", "2025-04-01"),
    ] {
        assert_eq!(
            days(&format!("{header}\nann,{cells},2025-06-01")),
            format!("unsubscribed {day}, identify 2025-06-01")
        );
    }
    let mut everyone = options();
    everyone.add_answer("unsubscribed").unwrap();
    assert_eq!(
        days_with("id,updated_at\nann,2025-06-01", everyone),
        "unsubscribed 2026-03-01, identify 2025-06-01"
    );
}

#[test]
fn an_undated_export_replaces_no_trait_unless_its_time_is_stated() {
    let export = "user_id,plan,email_subscribe\nann,pro,unsubscribed";
    assert_eq!(days(export), "unsubscribed 2026-03-01, identify 1970-01-01");
    let stated = ImportOptions {
        is_as_of_stated: true,
        ..options()
    };
    assert_eq!(
        days_with(export, stated),
        "unsubscribed 2026-03-01, identify 2026-03-01"
    );
}

#[test]
fn a_later_list_can_restore_the_values_of_an_earlier_one() {
    let id_as_of = |as_of: Timestamp| {
        let options = ImportOptions { as_of, ..options() };
        let plan = plan("id,open_tickets,updated_at\nann,0,2025-03-01", options).unwrap();
        let (_, event) = plan.events().next().unwrap();
        event.unwrap().id
    };
    let first = options().as_of;
    assert_eq!(id_as_of(first), id_as_of(first));
    assert_ne!(
        id_as_of(first),
        id_as_of(first.plus(TimeSpan::from_days(2)))
    );
}
