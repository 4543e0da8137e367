//! The scripted parts of the history, which guarantee that the rarer console pages have content.

use journey_types::{IDENTIFY, TimeSpan, Timestamp};
use serde_json::json;

use super::people::{HOMES, Home, profile};
use super::{DAY, HOUR, MINUTE, SECOND, Shop};

/// The customer whose SMS becomes a dead letter.
pub(super) const UNREACHABLE_BY_SMS: &str = "priya";
/// The customers who meet the payment outage. Anomaly detection needs about ten.
const OUTAGE_CUSTOMERS: u32 = 24;
/// The purchases in the file of the directory source.
const STORE_SALES: u32 = 6;

impl Shop {
    /// Plans the existing customers and the scenes of a history that starts now.
    pub(in crate::demo) fn plan_history(&mut self, now: Timestamp, span: TimeSpan) {
        for _ in 0..self.daily_visits.max(OUTAGE_CUSTOMERS) {
            self.introduce(now);
        }
        let end = now.plus(span);
        let ago = |ms: i64| end.minus(TimeSpan::from_ms(ms)).max(now);
        self.plan_struggle(&ago, home_in_daytime(end));

        // Tom has unsubscribed, so his cart reminder is skipped.
        self.join(ago(4 * DAY), "Tom", "Becker", home_in_daytime(ago(DAY)));
        let opt_out = json!({ "purpose": "marketing" });
        self.plan(ago(2 * DAY), "tom", "unsubscribed", &opt_out);
        let cart = self.new_cart().properties();
        self.plan(ago(DAY), "tom", "cart_added", &cart);

        self.join(ago(6 * DAY), "Priya", "Nair", HOMES[0]);
        self.book_appointment(ago(2 * DAY), UNREACHABLE_BY_SMS);

        // The journey needs two failures within an hour, which a long step can hide.
        let meter = json!({ "meter": self.reference("meter") });
        for minutes in [50, 48] {
            self.plan(ago(minutes * MINUTE), "priya", "reading_failed", &meter);
        }

        // The payment provider is down for the last twenty minutes.
        for number in 1..=OUTAGE_CUSTOMERS {
            let customer = super::customer_id(number);
            let at = self.after(ago(20 * MINUTE), 0..17 * MINUTE);
            let cart = self.new_cart().properties();
            self.plan(at, &customer, "cart_added", &cart);
            let at = self.after(at, 2 * SECOND..25 * SECOND);
            self.plan(at, &customer, "checkout_started", &cart);
            let at = self.after(at, 2 * SECOND..25 * SECOND);
            self.fail_payment(at, &customer, "provider_timeout");
        }
    }

    /// Maria's payment fails twice. Her cart reminder is held back, and an agent is asked to call.
    fn plan_struggle(&mut self, ago: &impl Fn(i64) -> Timestamp, home: Home) {
        self.join(ago(5 * DAY), "Maria", "Lopez", home);
        let praise = json!({ "score": 5 });
        self.plan(ago(3 * DAY), "maria", "csat", &praise);
        let cart = self.new_cart().properties();
        let at = |minute: i64| ago(3 * HOUR - minute * MINUTE);
        self.plan(at(0), "maria", "cart_added", &cart);
        self.plan(at(1), "maria", "checkout_started", &cart);
        self.fail_payment(at(2), "maria", "card_declined");
        self.fail_payment(at(5), "maria", "card_declined");
        self.plan(at(6), "maria", "order_failed", &cart);
        let complaint =
            json!({ "text": "My card was declined twice. This is terrible, I am angry." });
        self.plan(at(45), "maria", "complaint_opened", &complaint);
    }

    /// Signs up a customer whose id is the first name, and who opts in to marketing.
    fn join(&mut self, at: Timestamp, first_name: &str, last_name: &str, home: Home) {
        let customer = first_name.to_lowercase();
        let mut traits = profile(first_name, last_name, "@example.com", home);
        // 555-0100 to 555-0199 are reserved for fiction.
        traits["phone"] =
            format!("+120255501{:02}", first_name.len() + last_name.len() * 10).into();
        self.plan(at, &customer, IDENTIFY, &traits);
        let opt_in = json!({ "purpose": "marketing", "granted": true });
        self.plan(at, &customer, "consent", &opt_in);
        self.plan(at, &customer, "signed_up", &json!({}));
    }

    /// Returns a file with the latest sales of the physical store, in JSON Lines.
    pub(in crate::demo) fn store_export(&mut self, now: Timestamp) -> String {
        let sale = |number| {
            let sale = json!({
                "customer_id": self.any_customer(),
                "id": format!("store-{number}"),
                "name": "purchase",
                "channel": "store",
                "occurred_at": now.to_string(),
                "properties": self.new_cart().properties(),
            });
            format!("{sale}\n")
        };
        (0..STORE_SALES).map(sale).collect()
    }
}

/// The place where it is closest to 14:00, so that quiet hours do not interfere with a scene.
fn home_in_daytime(at: Timestamp) -> Home {
    let distance = |home: &Home| {
        let local_hour = (at.unix_ms() / HOUR + home.utc_offset_hours).rem_euclid(24);
        (local_hour - 14).abs()
    };
    HOMES.into_iter().min_by_key(distance).unwrap_or(HOMES[0])
}
