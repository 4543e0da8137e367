//! Who may be one person.

use std::collections::BTreeMap;
use std::io::read_to_string;

use journey_model::{IdentityRules, Matcher, Normaliser};
use journey_types::Value;
use rand::SeedableRng as _;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom as _;

/// Febrl's second data set, of the Australian National University: made-up people with known duplicates.
#[test]
fn duplicates_of_febrl_are_found_by_name_and_address() -> anyhow::Result<()> {
    let Some(path) = tests::real_data("febrl/dataset2.csv.gz") else {
        return Ok(());
    };
    let text = read_to_string(flate2::read::GzDecoder::new(std::fs::File::open(path)?))?;
    let mut rows = text
        .lines()
        .map(|line| line.split(',').map(str::trim).collect::<Vec<_>>());
    let header = rows.next().unwrap();
    let (name, address, code) = (Normaliser::Name, Normaliser::Address, Normaliser::Code);
    // Not the date of birth and the social security number: few shops know those.
    let identifiers = header[1..]
        .iter()
        .map(|it| (*it).to_owned())
        .zip([name, name, code, address, address, address, code]);
    let mut matcher = Matcher::new(&IdentityRules {
        identifiers: identifiers.collect(),
        ..IdentityRules::default()
    });
    let (mut people, mut n_records) = (Vec::new(), BTreeMap::new());
    for row in rows {
        matcher.add(
            &header
                .iter()
                .zip(&row)
                .map(|(name, cell)| ((*name).to_owned(), Value::text(*cell)))
                .collect(),
        );
        let person = row[0].split('-').nth(1).unwrap();
        people.push(person);
        *n_records.entry(person).or_insert(0_usize) += 1;
    }
    let found = matcher.candidates();
    let n_right = found
        .iter()
        .filter(|it| people[it.pair.0] == people[it.pair.1])
        .count();
    let n_true: usize = n_records.values().map(|n| n * (n - 1) / 2).sum();
    eprintln!(
        "{} candidates, {n_right} of them right, of {n_true} true pairs",
        found.len()
    );
    assert!(n_right * 10 >= found.len().max(n_true) * 9);
    Ok(())
}

/// With three fields, many pairs are near the threshold, so any dependence on the order shows.
#[test]
fn candidates_do_not_depend_on_the_order_of_customers() -> anyhow::Result<()> {
    let Some(path) = tests::real_data("febrl/dataset2.csv.gz") else {
        return Ok(());
    };
    let text = read_to_string(flate2::read::GzDecoder::new(std::fs::File::open(path)?))?;
    let rows = text
        .lines()
        .skip(1)
        .map(|it| it.split(',').map(str::trim).collect());
    let mut rows: Vec<Vec<&str>> = rows.collect();
    let fields = [
        (1, Normaliser::Name),
        (2, Normaliser::Name),
        (7, Normaliser::Code),
    ];
    let rules = IdentityRules {
        identifiers: fields
            .map(|(column, form)| (column.to_string(), form))
            .into(),
        ..IdentityRules::default()
    };
    let mut random = SmallRng::seed_from_u64(tests::test_seed());
    let [first, second] = [(); 2].map(|()| {
        rows.shuffle(&mut random);
        let mut matcher = Matcher::new(&rules);
        for row in &rows {
            let traits = fields.map(|(column, _)| (column.to_string(), Value::text(row[column])));
            matcher.add(&traits.into());
        }
        let pairs = matcher.candidates().into_iter().map(|it| {
            let (one, other) = (rows[it.pair.0][0], rows[it.pair.1][0]);
            ((one.min(other), one.max(other)), it.probability.to_bits())
        });
        pairs.collect::<BTreeMap<_, _>>()
    });
    assert!(first.len() > 1_000);
    assert!(
        first == second,
        "{} and {} pairs",
        first.len(),
        second.len()
    );
    Ok(())
}
