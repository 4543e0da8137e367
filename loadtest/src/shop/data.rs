//! The synthetic shop: customers with 20 traits, their past events and their live events.

use std::fs::File;
use std::io::{BufWriter, Write as _};
use std::path::Path;

use journey_types::{TimeSpan, Timestamp};
use prost::bytes::Bytes;
use rand::rngs::SmallRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

/// The file with the customers.
pub(super) const LIST_FILE: &str = "customers.csv";
/// The file with the past events.
pub(super) const EVENTS_FILE: &str = "events.jsonl";
/// The columns of [`LIST_FILE`].
pub(crate) const COLUMNS: &str = "customer_id,email,first_name,last_name,country,city,plan,\
    signed_up_on,points,company,channel,language,street,zip,size,color,sport,store,score,referrer,\
    consent.marketing";
/// Events per HTTP request, as a server-side SDK sends them.
pub(crate) const EVENTS_PER_BATCH: u64 = 100;

const COUNTRIES: [&str; 4] = ["Germany", "UK", "France", "Spain"];
const PLANS: [&str; 3] = ["free", "free", "pro"];
/// The age of the oldest past event.
const HISTORY: TimeSpan = TimeSpan::from_days(20);
/// No event has an age between these two, so that a 14-day window does not change during a run.
const RECENT: TimeSpan = TimeSpan::from_days(13);
const OLD: TimeSpan = TimeSpan::from_days(15);

/// Generates the data, and keeps the right answers to the benchmark's queries.
pub(crate) struct Shop {
    rng: SmallRng,
    /// For each customer, the recent views of products that cost more than 30.
    n_views: Vec<u8>,
    n_live_events: u64,
    /// Customers in the UK with the plan `pro`.
    pub(crate) n_pro_in_uk: u64,
    /// Customers in Germany.
    pub(super) n_in_germany: u64,
}

impl Shop {
    pub(crate) fn new(n_customers: u32, seed: u64) -> Self {
        Self {
            rng: SmallRng::seed_from_u64(seed),
            n_views: vec![0; n_customers as usize],
            n_live_events: 0,
            n_pro_in_uk: 0,
            n_in_germany: 0,
        }
    }

    /// Customers who have viewed two products above 30 within 14 days.
    pub(super) fn n_viewers(&self) -> u64 {
        self.n_views.iter().filter(|n_views| **n_views >= 2).count() as u64
    }

    pub(super) fn write_list(&mut self, directory: &Path) -> anyhow::Result<()> {
        let mut out = BufWriter::new(File::create(directory.join(LIST_FILE))?);
        writeln!(out, "{COLUMNS}")?;
        for number in 0..self.n_views.len() {
            writeln!(out, "{}", self.row(number))?;
        }
        Ok(out.flush()?)
    }

    /// The cells of a customer in [`COLUMNS`], separated by commas.
    pub(crate) fn row(&mut self, number: usize) -> String {
        let country = COUNTRIES[self.rng.random_range(0..COUNTRIES.len())];
        let plan = PLANS[self.rng.random_range(0..PLANS.len())];
        self.n_pro_in_uk += u64::from(country == "UK" && plan == "pro");
        self.n_in_germany += u64::from(country == "Germany");
        let mut draw = |end: u32| self.rng.random_range(0..end);
        let (host, name, city) = (draw(50), draw(900), draw(400));
        let (year, month, day) = (2020 + draw(6), 1 + draw(12), 1 + draw(28));
        let (points, company, house) = (draw(5_000), draw(9_000), draw(200));
        let (zip, store, score) = (draw(100_000), draw(40), draw(100));
        format!(
            "u{number},person{number}@mail{host}.example,Name{name},Family{number},{country},\
             City{city},{plan},{year}-{month:02}-{day:02},{points},Company {company},ads,en,\
             {house} High Street,{zip:05},M,blue,tennis,s{store},{score},search,yes"
        )
    }

    /// Writes the past events of random customers, oldest first.
    pub(super) fn write_events(
        &mut self,
        directory: &Path,
        n_events: u64,
        now: Timestamp,
    ) -> anyhow::Result<()> {
        let mut out = BufWriter::new(File::create(directory.join(EVENTS_FILE))?);
        let gap_ms = OLD.ms() - RECENT.ms();
        let step_ms = (HISTORY.ms() - gap_ms) / i64::try_from(n_events)?.max(1);
        for number in 0..n_events {
            let age_ms = step_ms * i64::try_from(n_events - number)?;
            let is_recent = age_ms < RECENT.ms();
            let age_ms = if is_recent { age_ms } else { age_ms + gap_ms };
            let (customer_id, name, properties) = self.event(is_recent);
            let event = json!({
                "customer_id": customer_id,
                "id": format!("past-{number}"),
                "name": name,
                "occurred_at": Timestamp::from_unix_ms(now.unix_ms() - age_ms).to_string(),
                "properties": properties,
            });
            writeln!(out, "{event}")?;
        }
        Ok(out.flush()?)
    }

    /// The body of a request to the tracking API.
    pub(super) fn live_batch(&mut self) -> Bytes {
        let call = |_| {
            let (customer_id, name, properties) = self.event(true);
            self.n_live_events += 1;
            json!({
                "type": "track",
                "userId": customer_id,
                "messageId": format!("live-{}", self.n_live_events),
                "event": name,
                "properties": properties,
                "context": {
                    "library": { "name": "analytics.js" },
                    "userAgent": "Mozilla/5.0 (X11; Linux x86_64)",
                    "locale": "en-GB",
                },
            })
        };
        let calls: Vec<Value> = (0..EVENTS_PER_BATCH).map(call).collect();
        json!({ "batch": calls }).to_string().into()
    }

    /// The customer, the name and the properties of a random event.
    pub(crate) fn event(&mut self, is_recent: bool) -> (String, &'static str, Value) {
        let customer = self.rng.random_range(0..self.n_views.len());
        let mut draw = |end: u32| self.rng.random_range(0..end);
        let (sku, cart_id) = (
            format!("sku-{}", draw(5_000)),
            format!("k{}", draw(1 << 30)),
        );
        let (name, properties) = match draw(100) {
            0..55 => {
                let path = format!("/c/{}", draw(300));
                let (title, referrer) = ("Teas and more", "https://search.example/?q=tea");
                (
                    "page_viewed",
                    json!({ "path": path, "title": title, "referrer": referrer }),
                )
            }
            55..85 => {
                let (price, category) = (f64::from(300 + draw(3_700)) / 100.0, draw(30));
                let n_views = &mut self.n_views[customer];
                *n_views = n_views.saturating_add(u8::from(is_recent && price > 30.0));
                let (name, category) = (format!("Tea {sku}"), format!("c{category}"));
                let view =
                    json!({ "sku": sku, "name": name, "price": price, "category": category });
                ("product_viewed", view)
            }
            85..95 => {
                let value = 5 + draw(115);
                (
                    "cart_added",
                    json!({ "cart_id": cart_id, "sku": sku, "value": value }),
                )
            }
            _ => {
                let (value, items) = (5 + draw(245), json!([{ "sku": sku, "quantity": 2 }]));
                (
                    "purchase",
                    json!({ "cart_id": cart_id, "value": value, "items": items }),
                )
            }
        };
        (format!("u{customer}"), name, properties)
    }
}
