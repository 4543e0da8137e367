//! Every sample journey and gallery template with a busy customer: several items, several orders in
//! a week, a late event and a refund.

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::Context as _;
use journey_types::report::Metric;
use journey_types::{TimeSpan, Timestamp};

use super::VirtualShop;

const SAMPLES: &str = "../cluster/journeys";
const TEMPLATES: &str = "../crates/journey-console/src/editors/gallery/templates";
const POLICY: &str = "
policy: shop
purposes: { marketing: { default: granted } }
purchases: { event: purchase, value: value, refund: refund }
";

/// The customer's events: the minute of arrival, the minutes by which the event is late, the name and
/// the properties.
const EVENTS: [(i64, i64, &str, &str); 38] = [
    (
        0,
        0,
        "identify",
        r#"{"email": "ann@example.com", "birthday": "03-20"}"#,
    ),
    (0, 0, "birthday_told", "{}"),
    (1, 0, "signed_up", "{}"),
    (2, 0, "signed_up", "{}"),
    (3, 0, "trial_started", "{}"),
    (4, 0, "newsletter_requested", "{}"),
    (5, 0, "newsletter_requested", "{}"),
    (6, 0, "product_viewed", r#"{"sku": "a"}"#),
    (7, 0, "product_viewed", r#"{"sku": "b"}"#),
    (8, 0, "notify_me", r#"{"sku": "z"}"#),
    (9, 0, "notify_me", r#"{"sku": "z"}"#),
    // Three items, a reminder, and then the order.
    (
        10,
        0,
        "cart_added",
        r#"{"cart_id": "1", "sku": "a", "value": 20}"#,
    ),
    (
        50,
        0,
        "cart_added",
        r#"{"cart_id": "1", "sku": "b", "value": 60}"#,
    ),
    (
        90,
        0,
        "cart_added",
        r#"{"cart_id": "1", "sku": "c", "value": 100}"#,
    ),
    (
        300,
        0,
        "purchase",
        r#"{"order_id": "1", "cart_id": "1", "value": 100, "items": [{"sku": "a"}, {"sku": "b"}]}"#,
    ),
    // The second order overtakes its cart event.
    (
        DAY,
        0,
        "purchase",
        r#"{"order_id": "2", "cart_id": "2", "value": 30, "items": [{"sku": "d"}]}"#,
    ),
    (
        DAY + 1,
        5,
        "cart_added",
        r#"{"cart_id": "2", "sku": "d", "value": 30}"#,
    ),
    (2 * DAY, 0, "delivered", r#"{"order": "1"}"#),
    (2 * DAY + 1, 0, "restocked", r#"{"sku": "z"}"#),
    (3 * DAY, 0, "delivered", r#"{"order": "2"}"#),
    (
        3 * DAY + 1,
        0,
        "purchase",
        r#"{"order_id": "3", "cart_id": "3", "value": 50, "items": [{"sku": "e"}, {"sku": "z"}]}"#,
    ),
    (3 * DAY + 2, 0, "complaint_opened", "{}"),
    (3 * DAY + 3, 0, "order_failed", "{}"),
    (
        4 * DAY + 1,
        0,
        "refund",
        r#"{"order_id": "2", "value": 30}"#,
    ),
    (4 * DAY + 2, 0, "complaint_closed", "{}"),
    (5 * DAY, 0, "delivered", r#"{"order": "3"}"#),
    (
        5 * DAY + 1,
        0,
        "survey_answered",
        r#"{"order": "1", "score": 10}"#,
    ),
    // A payment overtakes the report of its failure. The second invoice is paid a day late.
    (6 * DAY, 0, "payment_succeeded", "{}"),
    (6 * DAY + 1, 5, "payment_failed", "{}"),
    (6 * DAY + 2, 0, "invoice_paid", r#"{"invoice": "1"}"#),
    (6 * DAY + 3, 5, "invoice_due", r#"{"invoice": "1"}"#),
    (6 * DAY + 4, 0, "invoice_due", r#"{"invoice": "2"}"#),
    (7 * DAY, 0, "invoice_paid", r#"{"invoice": "2"}"#),
    // The first booking arrives after the change of its time.
    (
        8 * DAY,
        0,
        "appointment_moved",
        r#"{"appointment": "1", "at": "2026-03-25T10:00:00Z"}"#,
    ),
    (
        8 * DAY + 1,
        5,
        "appointment_booked",
        r#"{"appointment": "1", "at": "2026-03-15T10:00:00Z"}"#,
    ),
    (9 * DAY, 0, "reading_failed", r#"{"meter": "1"}"#),
    (9 * DAY + 1, 0, "reading_failed", r#"{"meter": "1"}"#),
    (9 * DAY + 2, 0, "reading_failed", r#"{"meter": "1"}"#),
];
const DAY: i64 = 24 * 60;

/// The messages of a file's first journey within 120 days, and its conversions. `None` for a file
/// without steps.
fn outcome(text: &str) -> anyhow::Result<Option<String>> {
    let journey = text.lines().find_map(|line| line.strip_prefix("journey: "));
    let Some(journey) = journey.filter(|_| !text.contains("steps: {}")) else {
        return Ok(None);
    };
    let start = Timestamp::parse("2026-03-02T09:00:00Z").context("no time")?;
    let at = |minute: i64| start.plus(TimeSpan::from_secs(60 * minute));
    let mut shop = VirtualShop::open(&format!("{text}---{POLICY}"), start)?;
    for (minute, delay, name, properties) in EVENTS {
        shop.partition.advance_to(at(minute))?;
        shop.send("ann", name, properties, at(minute - delay))?;
    }
    shop.partition.advance_to(at(120 * DAY))?;
    let totals = shop.totals("*")?;
    assert_eq!(
        [Metric::Orders, Metric::TotalRevenue].map(|metric| totals.total(metric)),
        [3, 150_000_000]
    );

    let messages = shop
        .take_sent()
        .into_iter()
        .map(|sent| sent.content.replace("new_journey_", ""));
    let report = shop.totals(journey)?;
    let (n_goals, value) = (
        report.total(Metric::Goals),
        report.total(Metric::Revenue) / 1_000_000,
    );
    Ok(Some(format!(
        "{}; {n_goals} for {value}",
        Vec::from_iter(messages).join(" ")
    )))
}

fn outcomes(directory: &str) -> anyhow::Result<Vec<String>> {
    let mut outcomes = BTreeMap::new();
    for entry in Path::new(env!("CARGO_MANIFEST_DIR"))
        .join(directory)
        .read_dir()?
    {
        let path = entry?.path();
        let name = path
            .file_stem()
            .context("no file name")?
            .to_string_lossy()
            .into_owned();
        let outcome = outcome(&std::fs::read_to_string(&path)?).context(name.clone())?;
        outcomes.extend(outcome.map(|outcome| (name, outcome)));
    }
    Ok(outcomes
        .into_iter()
        .map(|(name, outcome)| format!("{name}: {outcome}"))
        .collect())
}

#[test]
fn every_sample_does_what_its_title_says() -> anyhow::Result<()> {
    let expected = [
        "abandoned_cart: cart_reminder; 2 for 130",
        "appointment: appointment_confirmed appointment_tomorrow; 0 for 0",
        "back_in_stock: in_stock_again; 1 for 0",
        "birthday: birthday_present; 0 for 0",
        "double_opt_in: confirm_subscription confirm_subscription; 0 for 0",
        "dunning: invoice_reminder; 1 for 0",
        "languages: ; 0 for 0",
        "meter_reading: meter_help; 0 for 0",
        "service_recovery: apology; 1 for 20",
        "survey: how_was_it tell_others; 0 for 0",
        "trial_end: trial_help trial_ends; 0 for 0",
        "welcome: welcome_voucher welcome_reminder; 1 for 100",
        "win_back: win_back_invite; 2 for 80",
    ];
    assert_eq!(outcomes(SAMPLES)?, expected);
    Ok(())
}

#[test]
fn every_template_does_what_its_title_says() -> anyhow::Result<()> {
    let expected = [
        "ab_test: free_delivery; 1 for 0",
        "abandoned_cart: reminder; 2 for 0",
        "birthday: gift; 0 for 0",
        "failed_payment: ; 1 for 0",
        "survey: question thanks; 1 for 0",
        "trial_ending: help reminder; 0 for 0",
        "welcome: hello tips; 1 for 0",
        "win_back: news offer; 0 for 0",
    ];
    assert_eq!(outcomes(TEMPLATES)?, expected);
    Ok(())
}
