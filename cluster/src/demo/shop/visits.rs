//! What customers do on their own: they sign up, browse, buy and use the shop's services.

use journey_types::{IDENTIFY, TimeSpan, Timestamp};
use rand::RngExt as _;
use serde_json::{Value, json};

use super::people::{customer_id, traits_of};
use super::{DAY, HOUR, MINUTE, SECOND, Shop};

/// Carts that the shop remembers, which bounds the memory at a high `--rate`.
const CARTS_MAX: usize = 10_000;
/// Returning visitors are among the newest customers: this many for each daily visit. Otherwise each
/// customer would return less often as the shop grows, and anomaly detection would report that.
const ACTIVE_PER_DAILY_VISIT: u32 = 3;
/// The time between two pages.
const PAGE_MS: std::ops::Range<i64> = 2 * SECOND..25 * SECOND;

/// Each product with its price in cents.
const PRODUCTS: [(&str, u32); 10] = [
    ("linen-shirt", 4_900),
    ("rain-jacket", 12_900),
    ("wool-socks", 1_450),
    ("canvas-bag", 3_500),
    ("trail-shoes", 9_900),
    ("steel-bottle", 2_400),
    ("merino-sweater", 8_900),
    ("sun-hat", 2_900),
    ("day-pack", 6_900),
    ("down-vest", 14_900),
];
/// The areas of the home page, with the percentage of viewers who click them.
const ZONES: [(&str, u32); 4] = [
    ("hero", 35),
    ("new_arrivals", 22),
    ("sale", 50),
    ("footer", 5),
];

#[derive(Debug, Clone)]
pub(super) struct Cart {
    id: String,
    sku: &'static str,
    cents: u32,
}

impl Cart {
    pub(super) fn properties(&self) -> Value {
        json!({ "cart_id": self.id, "sku": self.sku, "value": f64::from(self.cents) / 100.0 })
    }
}

impl Shop {
    /// Plans a visit. Its first event is due at once.
    pub(super) fn visit(&mut self, at: Timestamp) {
        let customer = &if self.n_customers < 10 || self.happens(30) {
            self.sign_up(at)
        } else {
            self.any_customer()
        };
        let (zone, click_percent) = self.pick(&ZONES);
        let place = json!({ "page": "/", "zone": zone });
        self.plan(at, customer, "page_viewed", &place);
        let mut at = self.after(at, PAGE_MS);
        if self.happens(click_percent) {
            self.plan(at, customer, "teaser_clicked", &place);
            at = self.after(at, PAGE_MS);
        }
        match self.rng.random_range(0..100) {
            0..3 => self.book_appointment(at, customer),
            3..6 => self.read_meter(at, customer),
            6..22 => {}
            _ => self.view_product(at, customer),
        }
    }

    pub(super) fn any_customer(&mut self) -> String {
        let newest = self.n_customers.max(1);
        let n_active = (self.daily_visits * ACTIVE_PER_DAILY_VISIT).clamp(1, newest);
        customer_id(newest - self.rng.random_range(0..n_active))
    }

    /// Plans the profile and the consent of the next customer, and returns the id.
    pub(super) fn introduce(&mut self, at: Timestamp) -> String {
        self.n_customers += 1;
        let customer = customer_id(self.n_customers);
        self.plan(at, &customer, IDENTIFY, &traits_of(self.n_customers));
        let answer = json!({ "purpose": "marketing", "granted": self.happens(80) });
        self.plan(at, &customer, "consent", &answer);
        customer
    }

    pub(super) fn sign_up(&mut self, at: Timestamp) -> String {
        let customer = self.introduce(at);
        self.plan(at, &customer, "signed_up", &json!({}));
        let at = self.after(at, MINUTE..5 * MINUTE);
        if self.happens(35) {
            self.plan(at, &customer, "birthday_told", &json!({}));
        }
        if self.happens(15) {
            self.plan(at, &customer, "trial_started", &json!({}));
            if self.happens(55) {
                let at = self.after(at, MINUTE..2 * DAY);
                self.plan(at, &customer, "project_created", &json!({}));
                if self.happens(45) {
                    let at = self.after(at, HOUR..8 * DAY);
                    self.plan(at, &customer, "subscribed", &json!({}));
                }
            }
        }
        customer
    }

    pub(super) fn new_cart(&mut self) -> Cart {
        let (sku, cents) = self.pick(&PRODUCTS);
        let id = self.reference("cart");
        let cents = cents * self.pick(&[1, 1, 1, 2]);
        Cart { id, sku, cents }
    }

    fn view_product(&mut self, at: Timestamp, customer: &str) {
        let cart = self.new_cart();
        let product = json!({ "sku": cart.sku });
        self.plan(at, customer, "product_viewed", &product);
        let at = self.after(at, PAGE_MS);
        match self.rng.random_range(0..100) {
            0..5 => {
                self.plan(at, customer, "notify_me", &product);
                let at = self.after(at, 6 * HOUR..6 * DAY);
                self.plan(at, customer, "restocked", &product);
                self.remember(customer, cart);
            }
            5..60 => self.fill_cart(at, customer, cart),
            _ => {}
        }
    }

    fn fill_cart(&mut self, at: Timestamp, customer: &str, cart: Cart) {
        self.plan(at, customer, "cart_added", &cart.properties());
        let at = self.after(at, PAGE_MS);
        match self.rng.random_range(0..100) {
            0..40 => self.check_out(at, customer, &cart),
            40..46 => self.plan(at, customer, "cart_emptied", &cart.properties()),
            _ => self.remember(customer, cart),
        }
    }

    fn remember(&mut self, customer: &str, cart: Cart) {
        if self.carts.len() >= CARTS_MAX {
            self.carts.pop_first();
        }
        self.carts.insert(customer.to_owned(), cart);
    }

    pub(super) fn check_out(&mut self, at: Timestamp, customer: &str, cart: &Cart) {
        self.plan(at, customer, "checkout_started", &cart.properties());
        let mut at = self.after(at, PAGE_MS);
        if self.happens(3) {
            self.fail_payment(at, customer, "card_declined");
            at = self.after(at, PAGE_MS);
        }
        let mut purchase = cart.properties();
        purchase["order_id"] = purchase["cart_id"].clone();
        self.plan(at, customer, "purchase", &purchase);
        if self.happens(6) {
            let at = self.after(at, 3 * DAY..6 * DAY);
            self.plan(at, customer, "refund", &purchase);
        }
        if self.happens(15) {
            self.invoice(at, customer);
        }
        let order = json!({ "order": self.reference("order") });
        let at = self.after(at, DAY..3 * DAY);
        self.plan(at, customer, "delivered", &order);
        if self.happens(8) {
            let at = self.after(at, 10 * MINUTE..6 * HOUR);
            let text = self.pick(&[
                "The parcel arrived damaged. I am disappointed.",
                "You sent the wrong size.",
                "One item is missing from my order.",
            ]);
            self.plan(at, customer, "complaint_opened", &json!({ "text": text }));
            let at = self.after(at, HOUR..3 * DAY);
            self.plan(at, customer, "complaint_closed", &json!({}));
        }
        // The survey is sent two days after the delivery.
        if self.happens(30) {
            let at = self.after(at, 2 * DAY + 12 * HOUR..4 * DAY);
            let score = self.pick(&[4, 6, 7, 8, 8, 8, 9, 9, 9, 10, 10, 10]);
            let answer = json!({ "order": order["order"], "score": score });
            self.plan(at, customer, "survey_answered", &answer);
        }
    }

    pub(super) fn fail_payment(&mut self, at: Timestamp, customer: &str, error_code: &str) {
        let error = json!({ "error_code": error_code });
        self.plan(at, customer, "payment_failed", &error);
    }

    fn invoice(&mut self, at: Timestamp, customer: &str) {
        let invoice = json!({ "invoice": self.reference("INV") });
        let at = self.after(at, 12 * HOUR..DAY);
        self.plan(at, customer, "invoice_due", &invoice);
        let latest = self.pick(&[DAY, 3 * DAY, 6 * DAY, 25 * DAY]);
        let at = self.after(at, HOUR..latest);
        self.plan(at, customer, "invoice_paid", &invoice);
    }

    pub(super) fn book_appointment(&mut self, at: Timestamp, customer: &str) {
        let day = self.after(at, 3 * DAY..9 * DAY).unix_ms() / DAY;
        let hour = self.rng.random_range(13..17);
        let begins_at = Timestamp::from_unix_ms(day * DAY).plus(TimeSpan::from_hours(hour));
        let booking =
            json!({ "appointment": self.reference("visit"), "at": begins_at.to_string() });
        self.plan(at, customer, "appointment_booked", &booking);
        if self.happens(12) {
            let at = self.after(at, 12 * HOUR..2 * DAY);
            self.plan(at, customer, "appointment_cancelled", &booking);
        }
    }

    fn read_meter(&mut self, mut at: Timestamp, customer: &str) {
        let meter = json!({ "meter": self.reference("meter") });
        let n_failures = self.pick(&[0, 1, 2, 2]);
        for _ in 0..n_failures {
            self.plan(at, customer, "reading_failed", &meter);
            at = self.after(at, PAGE_MS);
        }
        if n_failures == 2 {
            at = self.after(at, 10 * MINUTE..3 * DAY);
        }
        self.plan(at, customer, "reading_submitted", &meter);
    }
}
