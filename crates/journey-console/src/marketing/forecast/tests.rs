//! A sampled forecast on the page and in a review.

use journey_client::forecast::Forecast;
use journey_client::wire::{ForecastMessages, ForecastResponse, ForecastSum, MessageForecast};

use super::{Names, change, results};

/// A sum to which each customer adds 1, or each adds -1.
const fn ones(sum: i64) -> ForecastSum {
    let squares = sum.unsigned_abs();
    ForecastSum { sum, squares }
}

/// `count` customers get one SMS each on one day.
fn scenario(day: u32, count: u64) -> MessageForecast {
    let messages = ForecastMessages {
        day,
        journey: "<offer>".to_owned(),
        channel: "sms".to_owned(),
        count,
        cost_millionths: count * 50_000,
    };
    let total = ones(i64::try_from(count).unwrap());
    let mut days = vec![ones(0); 2];
    days[day as usize] = total;
    MessageForecast {
        messages: vec![messages],
        days,
        total: Some(total),
        recipients: Some(total),
        customers_by_messages: [(1, count)].into(),
        ..Default::default()
    }
}

#[test]
fn a_sample_shows_its_size_and_margins() {
    let forecast = Forecast::of(&[ForecastResponse {
        dates: vec!["2026-01-07".to_owned(), "2026-01-08".to_owned()],
        customers: 500,
        progress: 0.1,
        live: Some(scenario(0, 400)),
        changed: Some(scenario(1, 300)),
        affected_customers: Some(ones(400)),
        more_messages: Some(ones(-100)),
        ..Default::default()
    }]);
    let page = results(&forecast, &Names::default(), "default").into_string();
    let review = change::difference(&forecast, forecast.change.as_ref().unwrap()).into_string();
    for (shown, text) in [
        (&page, "<b>4,000</b><div class=\"note\">± 372"),
        (&page, "a sample of 500 customers (10.0 %)"),
        // 7 January is a Wednesday.
        (
            &page,
            "Sun</span><span></span><span></span><button class=\"shade-4\"",
        ),
        (&page, "shade-0"),
        (&page, "&lt;offer&gt;"),
        (
            &review,
            "Change in messages</span><b>−1,000</b><div class=\"note\">± 186",
        ),
        (&review, "Change in cost</span><b>−50.00</b>"),
        (
            &review,
            "<td>&lt;offer&gt;</td><td class=\"n\" data-label=\"Change in messages\">−1,000</td>",
        ),
        (&review, "+3,000"),
    ] {
        assert!(shown.contains(text), "{text} in {shown}");
    }
}
