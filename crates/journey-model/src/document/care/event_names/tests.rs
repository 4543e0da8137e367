//! Checks the built-in event names against the table in `names.txt`.

use super::{Failure, is_exit, is_successful_payment, is_support_contact};

/// All classes of an event. The table expects exactly one, or `nothing`.
fn classes(name: &str, status: Option<&str>) -> String {
    let failure = Failure::of(name, status);
    let classes = [
        ("failed payment", failure == Some(Failure::Payment)),
        ("error", failure == Some(Failure::Other)),
        ("mention", failure == Some(Failure::Mention)),
        (
            "successful payment",
            failure.is_none() && is_successful_payment(name),
        ),
        ("support contact", is_support_contact(name)),
        ("exit", is_exit(name)),
    ];
    let found: Vec<_> = classes.iter().filter(|it| it.1).map(|it| it.0).collect();
    if found.is_empty() {
        "nothing".to_owned()
    } else {
        found.join(" and ")
    }
}

#[test]
fn the_names_of_common_tools_are_classified() {
    let (mut expected, mut mistakes, mut n_names) = ("", Vec::new(), 0);
    for line in include_str!("names.txt")
        .lines()
        .filter(|it| !it.is_empty())
    {
        if let Some(heading) = line.strip_prefix("# ") {
            expected = heading;
            continue;
        }
        for event in line.split(", ") {
            let parts = event.split_once(" status=");
            let (name, status) = parts.map_or((event, None), |(name, status)| (name, Some(status)));
            let found = classes(name, status);
            n_names += 1;
            if found != expected {
                mistakes.push(format!("{event}: {found}, expected {expected}"));
            }
        }
    }
    assert!(n_names > 100 && mistakes.is_empty(), "{mistakes:#?}");
}
