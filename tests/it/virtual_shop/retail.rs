//! A year of orders and refunds under three overlapping journeys, with seeded opens and clicks. The
//! revenue in the reports must equal a calculation that shares no code with the engine.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;

use anyhow::Context as _;
use flate2::read::GzDecoder;
use journey_types::report::{Dimension, Metric};
use journey_types::{TimeSpan, Timestamp};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde::Deserialize;
use serde_json::json;

use super::{Sent, VirtualShop};

/// The delays have different seconds, so that no two messages tie with each other or with an order.
const DOCUMENTS: &str = "
policy: shop
purposes: { news: { default: granted } }
currency: GBP
purchases: { event: order_completed, value: total, refund: order_refunded }
---
journey: thanks
entry: [{ event: order_completed }]
reentry: { on_conflict: restart }
policy: { purpose: news }
goals: [{ id: ordered, event: order_completed, within: 30d, value: event.properties.total }]
steps:
  wait: { delay: 172810s, next: mail }
  mail: { message: { content: note, channels: [email] } }
---
journey: cross_sell
entry: [{ event: order_completed }]
key: event.properties.order_id
policy: { purpose: news }
goals: [{ id: ordered, event: order_completed, within: 30d, value: event.properties.total }]
steps:
  wait: { delay: 518420s, next: mail }
  mail: { message: { content: note, channels: [email] } }
---
journey: win_back
entry: [{ event: order_completed }]
reentry: { on_conflict: restart }
policy: { purpose: news }
goals: [{ id: ordered, event: order_completed, within: 60d, value: event.properties.total }]
steps:
  wait: { delay: 1728030s, next: mail }
  mail: { message: { content: note, channels: [email] } }
---
content: note
variants: [{ channel: email, subject: For you, body: See what is new. }]
";
const JOURNEYS: [&str; 3] = ["thanks", "cross_sell", "win_back"];
/// The default rules in the order of their priority, each with its window in days.
const RULES: [(&str, i64); 3] = [("click", 5), ("open", 5), ("sent", 1)];

struct Invoice {
    customer: String,
    at: Timestamp,
    /// In thousandths of a pound, as some prices are. Negative for a refund.
    total: i64,
    items: Vec<serde_json::Value>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Line {
    invoice_no: String,
    stock_code: String,
    description: String,
    quantity: i32,
    invoice_date: String,
    unit_price: f64,
    #[serde(rename = "CustomerID")]
    customer_id: String,
}

/// The invoices by their number. Each invoice without a customer is that of another guest.
fn read_invoices(path: &Path) -> anyhow::Result<BTreeMap<String, Invoice>> {
    let mut invoices = BTreeMap::new();
    for line in csv::Reader::from_reader(GzDecoder::new(File::open(path)?)).into_deserialize() {
        let line: Line = line?;
        let at = Timestamp::parse(&format!("{}Z", line.invoice_date.replace(' ', "T")))
            .context("no time")?;
        let customer = match line.customer_id.trim_end_matches(".0") {
            "" => format!("guest-{}", line.invoice_no),
            id => id.to_owned(),
        };
        let invoice = invoices.entry(line.invoice_no).or_insert(Invoice {
            customer,
            at,
            total: 0,
            items: Vec::new(),
        });
        let price: i64 = format!("{:.0}", line.unit_price * 1000.0).parse()?;
        invoice.total += price * i64::from(line.quantity);
        invoice.items.push(json!({
            "sku": line.stock_code, "name": line.description, "quantity": line.quantity, "price": line.unit_price,
        }));
    }
    Ok(invoices)
}

/// Invoices like the real ones: 60 customers order for 120 days, and every sixth invoice is a refund.
fn generate_invoices() -> anyhow::Result<BTreeMap<String, Invoice>> {
    let (mut rng, start) = (
        StdRng::seed_from_u64(1),
        Timestamp::parse("2011-01-01T00:00:00Z").context("no time")?,
    );
    let invoice = |number: u32| {
        let n_items = if number.is_multiple_of(100) { 1_000 } else { 3 };
        let item = json!({ "sku": "85123A", "name": "A lantern of white metal, medium", "quantity": 6, "price": 2.55 });
        let sign = if number % 6 == 5 { -1 } else { 1 };
        let invoice = Invoice {
            customer: rng.random_range(0..60).to_string(),
            at: start.plus(TimeSpan::from_secs(60 * rng.random_range(0..120 * 24 * 60))),
            total: sign * rng.random_range(1..900_000),
            items: vec![item; n_items],
        };
        (number.to_string(), invoice)
    };
    Ok((0..900).map(invoice).collect())
}

/// A send, an open or a click.
struct Touch {
    rule: &'static str,
    journey: String,
    at: Timestamp,
}

/// An event that is yet to be sent: its customer, its name and its properties.
type Planned = (String, &'static str, serde_json::Value);

struct Replay {
    shop: VirtualShop,
    rng: StdRng,
    agenda: BTreeMap<Timestamp, Vec<Planned>>,
    touches: BTreeMap<String, Vec<Touch>>,
}

impl Replay {
    fn run(invoices: &BTreeMap<String, Invoice>) -> anyhow::Result<Self> {
        let start = invoices
            .values()
            .map(|invoice| invoice.at)
            .min()
            .context("no invoice")?;
        let mut replay = Self {
            shop: VirtualShop::open(DOCUMENTS, start)?,
            rng: StdRng::seed_from_u64(2),
            agenda: BTreeMap::new(),
            touches: BTreeMap::new(),
        };
        for (number, invoice) in invoices {
            let customer = &invoice.customer;
            if !customer.starts_with("guest")
                && replay
                    .touches
                    .insert(customer.clone(), Vec::new())
                    .is_none()
            {
                let traits = json!({ "email": format!("{customer}@example.com") });
                replay
                    .shop
                    .send(customer, "identify", &traits.to_string(), start)?;
            }
            let total = invoice.total.abs() as f64 / 1000.0;
            let mut properties = json!({ "total": total, "items": invoice.items });
            // A credit note does not name the order that it corrects.
            let name = if invoice.total < 0 {
                "order_refunded"
            } else {
                properties["order_id"] = json!(number);
                "order_completed"
            };
            replay
                .agenda
                .entry(invoice.at)
                .or_default()
                .push((customer.clone(), name, properties));
        }
        let end = *replay.agenda.keys().next_back().context("no invoice")?;
        while replay.shop.partition.now() <= end {
            replay.step()?;
        }
        Ok(replay)
    }

    /// Advances to the next event, but by at most an hour, so that no reaction is planned too late.
    fn step(&mut self) -> anyhow::Result<()> {
        let limit = self.shop.partition.now().plus(TimeSpan::from_hours(1));
        let at = self
            .agenda
            .keys()
            .next()
            .map_or(limit, |next| limit.min(*next));
        self.shop.partition.advance_to(at)?;
        for (customer, name, properties) in self.agenda.remove(&at).unwrap_or_default() {
            self.shop
                .send(&customer, name, &properties.to_string(), at)?;
        }
        self.shop
            .take_sent()
            .iter()
            .try_for_each(|sent| self.plan_reactions(sent))
    }

    fn plan_reactions(&mut self, sent: &Sent) -> anyhow::Result<()> {
        let customer = sent.customer.customer.to_string();
        let generation = self
            .shop
            .partition
            .customer(&sent.customer)?
            .context("no customer")?
            .generation;
        let id = format!(
            "e1~0000000000000001~1~default~{customer}~{generation}~{}~0",
            sent.sequence
        );
        let touches = self.touches.entry(customer.clone()).or_default();
        let touch = |rule, at| Touch {
            rule,
            journey: sent.journey.clone(),
            at,
        };
        touches.push(touch("sent", sent.at));
        for (rule, name, percent) in [
            ("open", "message_opened", 40),
            ("click", "message_clicked", 15),
        ] {
            if self.rng.random_ratio(percent, 100) {
                let at = sent.at.plus(TimeSpan::from_ms(
                    self.rng.random_range(7_200_000..400_000_000),
                ));
                touches.push(touch(rule, at));
                let properties = json!({ "effect_id": id, "url": "https://shop.example" });
                self.agenda
                    .entry(at)
                    .or_default()
                    .push((customer.clone(), name, properties));
            }
        }
        Ok(())
    }

    /// The touch that has earned an order of a customer at that time.
    fn last_touch(&self, customer: &str, at: Timestamp) -> Option<&Touch> {
        RULES.into_iter().find_map(|(rule, days)| {
            let window = at.minus(TimeSpan::from_days(days))..=at;
            let touches = self.touches.get(customer)?.iter();
            touches
                .filter(|touch| touch.rule == rule && window.contains(&touch.at))
                .max_by_key(|touch| touch.at)
        })
    }
}

fn check_revenue(invoices: &BTreeMap<String, Invoice>) -> anyhow::Result<()> {
    let replay = Replay::run(invoices)?;
    let orders = Vec::from_iter(invoices.values().filter(|invoice| invoice.total >= 0));
    let totals = replay.shop.totals("*")?;
    let sum: i64 = invoices.values().map(|invoice| invoice.total).sum();
    assert_eq!(totals.total(Metric::TotalRevenue), i128::from(sum) * 1000);
    assert_eq!(totals.total(Metric::Orders), i128::try_from(orders.len())?);

    let mut expected = BTreeMap::<(&str, &str), i128>::new();
    for invoice in invoices.values() {
        // An order is its own last order, and a refund belongs to the last order before it.
        let earlier = orders
            .iter()
            .filter(|order| order.at <= invoice.at && order.customer == invoice.customer);
        let ordered_at = if invoice.total < 0 {
            earlier.map(|order| order.at).max()
        } else {
            Some(invoice.at)
        };
        if let Some(touch) = ordered_at.and_then(|at| replay.last_touch(&invoice.customer, at)) {
            *expected.entry((&touch.journey, touch.rule)).or_default() +=
                i128::from(invoice.total) * 1000;
        }
    }
    assert_eq!(expected.len(), JOURNEYS.len() * RULES.len(), "{expected:?}");
    for journey in JOURNEYS {
        let report = replay.shop.totals(journey)?;
        let by_rule = RULES.map(|(rule, _)| (rule, expected[&(journey, rule)]));
        assert_eq!(
            report.totals_by(Metric::AttributedRevenue, Dimension::Reason),
            by_rule.into(),
            "{journey}"
        );
    }
    Ok(())
}

#[test]
fn the_revenue_of_generated_orders_is_exact() -> anyhow::Result<()> {
    check_revenue(&generate_invoices()?)
}

#[test]
fn the_revenue_of_a_real_shop_is_exact() -> anyhow::Result<()> {
    match tests::online_retail().filter(|_| tests::long_tests_wanted()) {
        Some(path) => check_revenue(&read_invoices(&path)?),
        None => Ok(()),
    }
}
