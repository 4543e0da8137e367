//! Finds customers who may be one person, by Fellegi-Sunter record linkage.
//!
//! Only customers with a value in common are compared. The rate of agreement by chance is counted on a sample of
//! all pairs. The rate of agreement for one person is fitted to the compared pairs, without labels.
//!
//! The pairs and their probabilities do not depend on the order in which customers are added.

use std::collections::BTreeMap;

use journey_types::{Value, find_trait};
use xxhash_rust::xxh3::xxh3_64;

use super::{IdentityRules, Normaliser};
use crate::limits::MATCH_BLOCK_MAX;

/// The usual Jaro-Winkler threshold for a near match of two names or addresses.
const NEAR_MIN: f64 = 0.9;

/// Maximum number of compared characters. The cost of a distance is quadratic in the length.
const COMPARED_CHARS_MAX: usize = 100;

/// Number of pairs sampled to estimate chance agreement.
const CHANCE_PAIRS: usize = 20_000;

/// Iterations of the fit, which converges within ten.
const ROUNDS: usize = 25;

/// Prior counts by [`Agreement`]. They dominate when there are few customers.
const PRIOR_OF_ONE: [f64; 3] = [8.0, 1.0, 1.0];
const PRIOR_BY_CHANCE: [f64; 3] = [1.0, 1.0, 200.0];

/// How a trait of two customers compares.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Agreement {
    /// Equal after normalization.
    Equal,
    /// Different by a typo.
    Near,
    /// Neither.
    Different,
}

/// The agreement for each trait; `None` if either customer lacks the trait.
type Pattern = Vec<Option<Agreement>>;

/// By trait, how often each agreement was seen.
type Tally = Vec<[f64; 3]>;

/// Two customers who may be the same person.
#[derive(Debug, Clone, PartialEq)]
pub struct Candidate {
    /// The indexes of the customers, in insertion order.
    pub pair: (usize, usize),
    /// The match probability.
    pub probability: f64,
    /// How each identifying trait compares.
    pub agreements: Pattern,
}

/// The identifying traits of all customers.
#[derive(Debug)]
pub struct Matcher {
    traits: Vec<(String, Normaliser)>,
    records: Vec<Vec<Option<Box<str>>>>,
}

impl Matcher {
    /// Creates an empty matcher.
    #[must_use]
    pub fn new(rules: &IdentityRules) -> Self {
        Self {
            traits: rules.identifiers.clone(),
            records: Vec::new(),
        }
    }

    /// Adds the next customer.
    pub fn add(&mut self, traits: &BTreeMap<String, Value>) {
        let values = self.traits.iter().map(|(name, form)| {
            let normal = form.normalise(&Normaliser::text_of(find_trait(traits, name)?)?)?;
            Some(normal.chars().take(COMPARED_CHARS_MAX).collect())
        });
        self.records.push(values.collect());
    }

    /// The pairs that probably match, or that share an email address or a phone number, in
    /// descending order of probability.
    #[must_use]
    pub fn candidates(&self) -> Vec<Candidate> {
        let mut patterns: BTreeMap<Pattern, Vec<(usize, usize)>> = BTreeMap::new();
        for (one, other) in self.blocked_pairs() {
            let pattern = self.compare(one, other);
            patterns.entry(pattern).or_default().push((one, other));
        }
        let (by_chance, n_pairs) = (self.by_chance(), self.n_pairs() as f64);
        let (mut of_one, mut n_matches) = (
            vec![PRIOR_OF_ONE; self.traits.len()],
            self.records.len() as f64 / 10.0,
        );
        for _ in 0..ROUNDS {
            let (mut seen, mut n_seen) = (vec![PRIOR_OF_ONE; self.traits.len()], 1.0);
            for (pattern, pairs) in &patterns {
                let weight = pairs.len() as f64
                    * probability(pattern, &of_one, &by_chance, n_matches / n_pairs);
                count(&mut seen, pattern, weight);
                n_seen += weight;
            }
            (of_one, n_matches) = (seen, n_seen);
        }
        let mut candidates = Vec::new();
        for (agreements, pairs) in patterns {
            let probability = probability(&agreements, &of_one, &by_chance, n_matches / n_pairs);
            let mut traits = self.traits.iter().zip(&agreements);
            if probability >= 0.5
                || traits
                    .any(|((_, form), it)| form.kind().is_some() && *it == Some(Agreement::Equal))
            {
                candidates.extend(pairs.into_iter().map(|pair| Candidate {
                    pair,
                    probability,
                    agreements: agreements.clone(),
                }));
            }
        }
        candidates.sort_by(|one, other| other.probability.total_cmp(&one.probability));
        candidates
    }

    const fn n_pairs(&self) -> usize {
        self.records.len() * self.records.len().saturating_sub(1) / 2
    }

    /// The distinct pairs that share a value or a word of a name.
    fn blocked_pairs(&self) -> Vec<(usize, usize)> {
        let mut pairs = Vec::new();
        for (at, (_, form)) in self.traits.iter().enumerate() {
            let mut keys: Vec<(&str, usize)> = Vec::new();
            for (customer, record) in self.records.iter().enumerate() {
                let Some(value) = record[at].as_deref() else {
                    continue;
                };
                let words = value.split(' ').filter(|_| *form == Normaliser::Name);
                keys.extend(
                    words
                        .chain([comparable(*form, value)])
                        .map(|key| (key, customer)),
                );
            }
            keys.sort_unstable();
            keys.dedup();
            for block in keys
                .chunk_by(|one, other| one.0 == other.0)
                .filter(|it| it.len() <= MATCH_BLOCK_MAX)
            {
                for (n_before, (_, later)) in block.iter().enumerate() {
                    pairs.extend(
                        block[..n_before]
                            .iter()
                            .map(|(_, earlier)| (*earlier, *later)),
                    );
                }
            }
            pairs.sort_unstable();
            pairs.dedup();
        }
        pairs
    }

    fn compare(&self, one: usize, other: usize) -> Pattern {
        let values = self.records[one].iter().zip(&self.records[other]);
        let compared = self
            .traits
            .iter()
            .zip(values)
            .map(|((_, form), (one, other))| {
                let (one, other) = (
                    comparable(*form, one.as_ref()?),
                    comparable(*form, other.as_ref()?),
                );
                // The greedy matching of Jaro-Winkler may depend on the order of its arguments.
                let (one, other) = (one.min(other), one.max(other));
                let is_near = || match form {
                    Normaliser::Name | Normaliser::Address => {
                        strsim::jaro_winkler(one, other) >= NEAR_MIN
                    }
                    Normaliser::Email | Normaliser::Phone | Normaliser::Code => {
                        strsim::osa_distance(one, other) == 1
                    }
                };
                Some(if one == other {
                    Agreement::Equal
                } else if is_near() {
                    Agreement::Near
                } else {
                    Agreement::Different
                })
            });
        compared.collect()
    }

    /// Counts the agreements of all pairs, or of a fixed sample if there are too many.
    fn by_chance(&self) -> Tally {
        let (n, mut seen) = (self.records.len(), vec![PRIOR_BY_CHANCE; self.traits.len()]);
        // The sample is drawn from the sorted records, because the order in which nodes list
        // customers depends on the partitions.
        let mut sorted: Vec<usize> = (0..n).collect();
        sorted.sort_unstable_by_key(|customer| &self.records[*customer]);
        let mut add = |one: usize, other: usize| {
            count(&mut seen, &self.compare(sorted[one], sorted[other]), 1.0);
        };
        if self.n_pairs() <= CHANCE_PAIRS {
            for one in 0..n {
                (0..one).for_each(|other| add(one, other));
            }
        } else {
            for pair in 0..CHANCE_PAIRS as u64 {
                let one = draw_below(2 * pair, n);
                add(one, (one + 1 + draw_below(2 * pair + 1, n - 1)) % n);
            }
        }
        seen
    }
}

/// A pseudorandom number below `end` that depends only on `seed`.
fn draw_below(seed: u64, end: usize) -> usize {
    usize::try_from(xxh3_64(&seed.to_le_bytes()) % end as u64).unwrap_or_default()
}

/// A phone number is compared by its last nine digits, which are the same with and without its country.
fn comparable(form: Normaliser, value: &str) -> &str {
    if form == Normaliser::Phone {
        &value[value.len().saturating_sub(9)..]
    } else {
        value
    }
}

fn count(tally: &mut Tally, pattern: &Pattern, weight: f64) {
    for (seen, agreement) in tally.iter_mut().zip(pattern) {
        if let Some(agreement) = agreement {
            seen[*agreement as usize] += weight;
        }
    }
}

fn probability(pattern: &Pattern, of_one: &Tally, by_chance: &Tally, prior_odds: f64) -> f64 {
    let share =
        |seen: &[f64; 3], agreement: Agreement| seen[agreement as usize] / seen.iter().sum::<f64>();
    let compared = pattern
        .iter()
        .enumerate()
        .filter_map(|(at, it)| Some((at, (*it)?)));
    let odds = compared.fold(prior_odds, |odds, (at, it)| {
        odds * share(&of_one[at], it) / share(&by_chance[at], it)
    });
    odds / (1.0 + odds)
}
