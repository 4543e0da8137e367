//! Dates, times without a zone and Unix times in expressions. The customer is in Berlin.

use journey_types::Value;

use super::{compile, gives};
use crate::fixture::Fixture;

#[test]
fn a_birthday_has_the_same_month_and_day_in_every_zone() {
    for zone in ["UTC", "Pacific/Kiritimati", "Pacific/Pago_Pago", "+05:30"] {
        for birthday in ["1990-03-04", "1965-03-04"] {
            let mut fixture = Fixture::new();
            fixture
                .traits
                .insert("born".to_owned(), Value::text(birthday));
            let mut scope = fixture.scope();
            scope.customer.zone = zone;
            for source in [
                "timestamp(customer.traits.born).getMonth() == 2",
                "timestamp(customer.traits.born).getDate() == 4",
                "customer.traits.born.getDate(customer.zone) == 4",
                "customer.traits.born.getDate('America/Chicago') == 4",
                "(customer.traits.born - span('3d')).getDate() == 1",
            ] {
                assert_eq!(compile(source).holds(&scope), Ok(true), "{zone}: {source}");
            }
        }
    }
}

#[test]
fn text_and_numbers_are_read_as_times_next_to_a_time_or_a_span() {
    gives(&[
        ("event.properties.day > now", "true"),
        ("event.properties.day - now < span('1d')", "true"),
        (
            "event.properties.day - span('1d')",
            "\"2026-01-05T09:00:00Z\"",
        ),
        ("now == '2026-01-05 10:30:15'", "true"),
        ("now == 1767605415 && now == 1767605415000", "true"),
        ("now > '2026-01-05' && '2026-01-06' > now", "true"),
        ("'2026-01-07' - local.date == span('2d')", "true"),
        ("now == 'soon' || now == null || now == 3", "false"),
        ("now > 3", "error: `>` does not compare time with int"),
        (
            "'1767605415' - '1767605414'",
            "error: `-` does not apply to text and text",
        ),
        ("timestamp(1767605415250)", "\"2026-01-05T09:30:15.25Z\""),
        ("now + instance.shift", "\"2026-01-07T09:30:15Z\""),
    ]);
}

#[test]
fn values_without_a_zone_stay_on_the_customers_calendar() {
    gives(&[
        ("timestamp('2026-03-01T00:30')", "\"2026-02-28T23:30:00Z\""),
        ("timestamp('2026-03-01T00:30').getDate()", "1"),
        ("timestamp('2026-03-01T00:30').getHours('UTC')", "23"),
        // The clocks go forward on 29 March.
        ("timestamp('2026-03-30') - span('1d')", "\"2026-03-29\""),
        (
            "timestamp('2026-03-29') + span('9h')",
            "\"2026-03-29T07:00:00Z\"",
        ),
        ("string(timestamp('2026-03-29'))", "\"2026-03-29\""),
    ]);
}
