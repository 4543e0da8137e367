//! Every page and command that shows a number shows the same one.

use std::cell::RefCell;
use std::collections::BTreeSet;

use anyhow::Context as _;
use journey_client::{Client, wire};
use journey_types::Amount;
use journey_types::report::Metric;
use serde_json::Value;
use tests::{Ctl, http_get, wait_until};

use super::Demo;
use crate::world::{accept, event, programs, publish};

/// The demo's own journeys are healthy. These fail for a customer without points.
const BROKEN: &str = "
journey: parking
entry: [ { event: scored } ]
steps: { add: { update: { traits.score: 'customer.traits.points + 1' } } }
---
journey: failing
entry: [ { event: scored } ]
steps: { add: { update: { traits.score: 'customer.traits.points + 1' }, on_error: end } }
";

/// Where a number appears. The demo is younger than the default period of each page and command.
#[derive(Debug)]
enum Place {
    /// A path below `/console`, and the texts that precede the number, in their order.
    Page(String, Vec<String>),
    /// A path below `/console`, and the step whose box in the diagram has the number.
    Diagram(String, String),
    /// The arguments of `journeyctl`, and the path in its JSON. In a list, a segment selects the item
    /// that has it as a value, or else the first item.
    Json(String, String),
    /// The arguments of `journeyctl` that print one number as CSV.
    Csv(String),
}

fn page(path: &str, before: &[&str]) -> Place {
    Place::Page(
        path.to_owned(),
        before.iter().map(ToString::to_string).collect(),
    )
}

fn json(arguments: &str, path: &str) -> Place {
    Place::Json(arguments.to_owned(), path.to_owned())
}

impl Place {
    fn read(&self, demo: &Demo) -> anyhow::Result<f64> {
        let ctl = Ctl::new(&programs(), &demo.api);
        match self {
            Self::Page(path, before) => number_in_page(
                &http_get(&demo.http, &format!("/console/{path}"))?.body,
                before,
            ),
            Self::Diagram(path, step) => {
                let html = http_get(&demo.http, &format!("/console/{path}"))?.body;
                // The link is the last element of its box.
                let link = format!("data-step=\"{step}\"");
                let before = html.split_once(&link).context("no box")?.0;
                let of_box = before.rsplit_once("place node").context("no box")?.1;
                number_in_page(of_box, &["class=\"counts\"".to_owned()])
            }
            Self::Json(arguments, path) => {
                number_in_json(&ctl.json(&Vec::from_iter(arguments.split(' ')))?, path)
            }
            Self::Csv(arguments) => {
                let output = ctl.run(&Vec::from_iter(arguments.split(' ').chain(["--csv"])))?;
                Ok(output
                    .stdout
                    .lines()
                    .nth(1)
                    .context(output.stderr)?
                    .parse()?)
            }
        }
    }
}

fn number_in_page(mut html: &str, before: &[String]) -> anyhow::Result<f64> {
    for text in before {
        html = html
            .split_once(text)
            .with_context(|| format!("no {text}"))?
            .1;
    }
    let visible = html
        .split('<')
        .map(|part| part.split_once('>').map_or(part, |(_, text)| text));
    let visible = Vec::from_iter(visible).join(" ").replace(',', "");
    let mut words = visible.split(|it: char| !it.is_ascii_digit() && it != '.');
    words
        .find_map(|word| word.parse().ok())
        .context("no number")
}

fn number_in_json(mut value: &Value, path: &str) -> anyhow::Result<f64> {
    for segment in path.split('|') {
        let has_segment = |item: &&Value| {
            item.as_object()
                .is_some_and(|fields| fields.values().any(|it| it == segment))
        };
        value = match value.as_array() {
            Some(items) => items.iter().find(has_segment).unwrap_or(&value[0][segment]),
            None => &value[segment],
        };
    }
    // Amounts and the 64-bit numbers of the API are texts.
    let value = value.pointer("/0/amount").unwrap_or(value);
    value
        .as_f64()
        .or_else(|| value.as_str()?.parse().ok())
        .with_context(|| format!("no number: {value}"))
}

/// The demo has live traffic, so each place is read until the number has stood still around it.
async fn compare(
    demo: &Demo,
    places: &[Place],
    expected: impl AsyncFn() -> anyhow::Result<f64>,
) -> anyhow::Result<()> {
    for place in places {
        let shown = RefCell::new(None);
        let number = wait_until("a number to stand still", async || {
            let number = expected().await.ok()?;
            shown.replace(Some(place.read(demo)));
            (expected().await.ok()?.to_bits() == number.to_bits()).then_some(number)
        });
        let number = number.await?;
        let shown = shown
            .take()
            .context("not read")?
            .with_context(|| format!("{place:?}"))?;
        assert!(number > 0.0, "{place:?}");
        assert_eq!(format!("{shown:.2}"), format!("{number:.2}"), "{place:?}");
    }
    Ok(())
}

async fn total(client: &Client, journey: &str, metric: Metric) -> anyhow::Result<f64> {
    let request = wire::GetReportRequest {
        journey: journey.to_owned(),
        ..Default::default()
    };
    let total = client.report(request).await?.total(metric);
    Ok(if metric.is_amount() {
        Amount::from_micros(total).to_f64()
    } else {
        total as f64
    })
}

/// The places of a metric that every journey and broadcast has.
fn in_reports(journey: &str, metric: Metric, label: &str) -> Vec<Place> {
    let report = format!("report {journey} --interval total --metrics {metric}");
    let path = format!("journeys/{}/report", journey.replace('/', "%2F"));
    vec![
        json(&report, &format!("totals|{metric}")),
        json("overview", &format!("journeys|{journey}|current|{metric}")),
        Place::Csv(report),
        page(&path, &[&format!("label\">{label}</span>")]),
        page(
            "reports",
            &["id=\"journeys\"", &path, &format!("data-label=\"{label}\"")],
        ),
    ]
}

pub(super) async fn are_equal_everywhere(demo: &Demo, client: &Client) -> anyhow::Result<()> {
    for (metric, in_report, on_home, on_card) in [
        (Metric::Entered, "Entered", "Entries", "Entries"),
        (Metric::Sent, "Sent", "Sent", "Messages sent"),
        (Metric::Goals, "Conversions", "Conversions", "Conversions"),
        (
            Metric::AttributedRevenue,
            "Attributed revenue",
            "Attributed revenue",
            "Attributed revenue",
        ),
    ] {
        let mut places = in_reports("welcome", metric, in_report);
        places.push(page(
            "home",
            &[
                "Busiest journeys",
                "journeys/welcome",
                &format!("data-label=\"{on_home}\""),
            ],
        ));
        places.push(page("journeys/welcome", &[&format!(">{on_card}</span>")]));
        compare(demo, &places, async || {
            total(client, "welcome", metric).await
        })
        .await?;
    }
    let sale = "broadcast/members_sale";
    for (metric, label) in [
        (Metric::Sent, "Sent"),
        (Metric::AttributedRevenue, "Attributed revenue"),
    ] {
        let mut places = in_reports(sale, metric, label);
        places.push(page(
            "broadcasts/members_sale",
            &[&format!("label\">{label}</span>")],
        ));
        places.push(json(
            "broadcast show members_sale",
            &format!("results|{metric}"),
        ));
        compare(demo, &places, async || total(client, sale, metric).await).await?;
    }
    for (metric, label) in [
        (Metric::TotalRevenue, "Total revenue"),
        (Metric::AttributedRevenue, "Attributed revenue"),
        (Metric::Orders, "Orders"),
        (Metric::Sent, "Sent"),
        (Metric::SubscribersGained, "Subscribers gained"),
    ] {
        let places = [
            Place::Csv(format!("report * --interval total --metrics {metric}")),
            json("overview", &format!("current|{metric}")),
            page("reports", &[&format!("label\">{label}</span>")]),
        ];
        compare(demo, &places, async || total(client, "*", metric).await).await?;
    }
    arrivals_are_equal(demo, client).await?;
    drop_off_is_equal(demo, client).await?;
    failing_journeys_are_equal(demo, client).await
}

/// The diagram, its table and the funnel show the same arrivals at each step.
async fn arrivals_are_equal(demo: &Demo, client: &Client) -> anyhow::Result<()> {
    let funnel = async || {
        let request = wire::GetFunnelRequest {
            journey: "welcome".to_owned(),
            ..Default::default()
        };
        anyhow::Ok(client.funnel(request).await?.steps)
    };
    let steps = funnel().await?;
    assert!(steps.len() > 1, "{steps:?}");
    for id in steps.iter().filter(|it| it.entered > 0).map(|it| &it.step) {
        let (link, cell) = (format!("/steps/{id}\""), "data-label=\"Entered\"");
        let places = [
            Place::Diagram("journeys/welcome".to_owned(), id.clone()),
            page("journeys/welcome", &["step-details", &link, cell]),
            page(
                "journeys/welcome/report",
                &["<h2>Funnel", &format!("title=\"{id}\""), cell],
            ),
            json("report welcome --funnel", &format!("steps|{id}|entered")),
        ];
        let arrivals = async || {
            let step = funnel().await?.into_iter().find(|it| it.step == *id);
            Ok(step.context("no such step")?.entered as f64)
        };
        compare(demo, &places, arrivals).await?;
    }
    Ok(())
}

/// The journeys whose steps fail or park customers. `item` starts each entry of the page's list.
fn failing_journeys(
    demo: &Demo,
    path: &str,
    item: &str,
    signs: [&str; 2],
) -> anyhow::Result<BTreeSet<String>> {
    let html = http_get(&demo.http, &format!("/console/{path}"))?.body;
    let start = format!("<{item}");
    let items = html.split(&start).skip(1);
    let items = items.filter_map(|it| Some(it.split_once(&format!("</{item}>"))?.0));
    let failing = items.filter(|it| signs.iter().any(|sign| it.contains(sign)));
    let id = |item: &str| {
        let (id, _) = item.split_once("/console/journeys/")?.1.split_once('"')?;
        Some(id.to_owned())
    };
    Ok(failing.filter_map(id).collect())
}

async fn failing_journeys_are_equal(demo: &Demo, client: &Client) -> anyhow::Result<()> {
    publish(client, BROKEN).await?;
    accept(client, event("newcomer", "1", "scored")).await?;
    let health = ["Steps failing", "Customers parked"];
    let advice = [" failed for ", " parked until "];
    let list = || failing_journeys(demo, "journeys", "tr", health).ok();
    for (place, signs) in [("home", health), ("atlas", advice)] {
        let both = wait_until("the list to show both broken journeys", async || {
            let listed = list()?;
            (listed.contains("parking") && listed.contains("failing")).then_some(())?;
            let shown = failing_journeys(demo, place, "li", signs).ok()?;
            (list()? == listed).then_some((listed, shown))
        });
        let (listed, shown) = both.await?;
        assert_eq!(shown, listed, "{place:?}");
    }
    Ok(())
}

async fn drop_off_is_equal(demo: &Demo, client: &Client) -> anyhow::Result<()> {
    let dropped = async || {
        let request = wire::GetFunnelRequest {
            journey: "welcome".to_owned(),
            ..Default::default()
        };
        let steps = client.funnel(request).await?.steps;
        Ok(steps.iter().map(|step| step.dropped as f64).sum())
    };
    let places = [
        page(
            "reports",
            &[
                "id=\"drop-offs\"",
                "Welcome new customers",
                "data-label=\"Dropped\"",
            ],
        ),
        page("journeys/welcome/report", &["<h2>Funnel", "metric=dropped"]),
        page("atlas/maps/first_order", &[">Drop-off</th>", "<b>", "<b>"]),
        json("report welcome --funnel", "steps|last_chance|dropped"),
        json("overview", "drop_offs|welcome|dropped"),
        json(
            "atlas --map first_order",
            "stages|Discover|touchpoints|Is asked for a profile|results|dropped",
        ),
    ];
    compare(demo, &places, dropped).await
}
