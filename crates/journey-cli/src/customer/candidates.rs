//! `journeyctl customer candidates`: pairs who may be one person, for somebody to look at.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;

use journey_client::Client;
use journey_customer::profile::ALSO_KNOWN_AS;
use journey_model::{Agreement, Candidate, IdentityRules, Matcher};
use journey_types::IdentifierKind::Anonymous;
use journey_types::Value;
use journey_wire::read_map;
use serde::Serialize;

use super::each_customer;
use crate::nodes::Nodes;
use crate::output::{Output, counted, remark};
use crate::simulate::live;

/// Customers whose identifying traits are held in memory, some hundred bytes each.
const CUSTOMERS_MAX: usize = 2_000_000;

#[derive(Serialize)]
struct Pair {
    customer: String,
    other: String,
    /// `None` where an event said so.
    probability: Option<f64>,
    evidence: String,
}

pub(super) async fn run(
    nodes: &Nodes,
    client: &Client,
    workspace: &str,
    limit: usize,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let catalog = live(nodes).await?.catalog;
    let rules = &catalog.within(&workspace.parse()?).identity;
    if rules.identifiers.is_empty() {
        remark("no `identity` document lists `identifiers`, so no traits are compared");
    }
    let (mut matcher, mut ids, mut named) = (Matcher::new(rules), Vec::new(), Vec::new());
    each_customer(client, workspace, String::new(), |customer| {
        let traits = read_map(customer.traits, &customer.traits_json)?;
        if let Some(Value::List(others)) = traits.get(ALSO_KNOWN_AS) {
            let others = others.iter().filter_map(Value::as_text).map(str::to_owned);
            let others = others.filter(|it| !customer.identifiers.contains(it));
            named.extend(others.map(|other| (customer.customer_id.clone(), other)));
            anyhow::ensure!(
                named.len() <= CUSTOMERS_MAX,
                "events name more than {CUSTOMERS_MAX} pairs that are not merged; is their source `verified`?"
            );
        }
        if rules
            .identifiers
            .iter()
            .any(|(name, _)| traits.contains_key(name))
        {
            anyhow::ensure!(
                ids.len() < CUSTOMERS_MAX,
                "at most {CUSTOMERS_MAX} customers are compared"
            );
            matcher.add(&traits);
            ids.push(customer.customer_id);
        }
        Ok(())
    })
    .await?;
    let named = of_people(client, workspace, named).await?;
    let named = named.into_iter().map(|(customer, other)| Pair {
        customer,
        other,
        probability: None,
        evidence: "an event names both".to_owned(),
    });
    let mut candidates = matcher.candidates();
    // Ties are ordered by id, so that `--limit` keeps the same pairs with any number of partitions.
    candidates.sort_unstable_by(|one, other| {
        let order = other.probability.total_cmp(&one.probability);
        order.then_with(|| ids_of(one, &ids).cmp(&ids_of(other, &ids)))
    });
    let pairs = candidates.iter().map(|it| pair(it, &ids, rules));
    show(pairs.chain(named), limit, ids.len(), output)
}

/// The ids of a pair, in ascending order.
fn ids_of<'i>(candidate: &Candidate, ids: &'i [String]) -> (&'i str, &'i str) {
    let (one, other) = (
        ids[candidate.pair.0].as_str(),
        ids[candidate.pair.1].as_str(),
    );
    (one.min(other), one.max(other))
}

/// Puts the person for each identifier that an event has named, so that `customer merge` takes the pair as
/// it is shown. Those who are one by now go, and so do identifiers that nobody has.
async fn of_people(
    client: &Client,
    workspace: &str,
    named: Vec<(String, String)>,
) -> anyhow::Result<BTreeSet<(String, String)>> {
    // SDKs name an anonymous id as it is.
    let spellings = |id: &str| [id.to_owned(), format!("{}{id}", Anonymous.prefix())];
    let wanted = named.iter().flat_map(|(_, other)| spellings(other));
    let mut people: BTreeMap<String, Option<String>> = wanted.map(|id| (id, None)).collect();
    if !people.is_empty() {
        each_customer(client, workspace, String::new(), |customer| {
            for id in customer.identifiers.iter().chain([&customer.customer_id]) {
                if let Some(person) = people.get_mut(id) {
                    *person = Some(customer.customer_id.clone());
                }
            }
            Ok(())
        })
        .await?;
    }
    let pairs = named.into_iter().filter_map(|(customer, other)| {
        let other = spellings(&other).iter().find_map(|id| people[id].clone())?;
        (other != customer).then_some((customer, other))
    });
    Ok(pairs.collect())
}

fn show(
    mut pairs: impl Iterator<Item = Pair>,
    limit: usize,
    n_compared: usize,
    output: Output,
) -> anyhow::Result<ExitCode> {
    let shown: Vec<Pair> = pairs.by_ref().take(limit).collect();
    let likely = |it: &Pair| {
        it.probability
            .map_or_else(|| "-".to_owned(), |it| format!("{it:.2}"))
    };
    let rows = shown.iter().map(|it| {
        vec![
            it.customer.clone(),
            it.other.clone(),
            likely(it),
            it.evidence.clone(),
        ]
    });
    let headings = ["customer", "other", "probability", "evidence"];
    let compared = counted(n_compared, "customer");
    let empty = format!("no candidates among {compared} with identifying traits");
    output.print_list(&shown, &headings, rows, &empty)?;
    if pairs.next().is_some() {
        remark("more candidates exist; raise --limit to show them");
    }
    Ok(ExitCode::SUCCESS)
}

fn pair(candidate: &Candidate, ids: &[String], rules: &IdentityRules) -> Pair {
    let evidence = rules
        .identifiers
        .iter()
        .zip(&candidate.agreements)
        .filter_map(|((name, _), agreement)| {
            Some(match (*agreement)? {
                Agreement::Equal => format!("same {name}"),
                Agreement::Near => format!("similar {name}"),
                Agreement::Different => format!("other {name}"),
            })
        });
    let (customer, other) = ids_of(candidate, ids);
    Pair {
        customer: customer.to_owned(),
        other: other.to_owned(),
        probability: Some(candidate.probability),
        evidence: evidence.collect::<Vec<_>>().join(", "),
    }
}
