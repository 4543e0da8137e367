//! Applies random sequences of edits to all samples.

use std::cell::Cell;

use proptest::prelude::*;
use proptest::test_runner::{Config, TestRunner};

use super::{oracle, samples};

/// Runs `edit` on each style of each sample, and checks the comments and line breaks.
/// `edit` returns the new text, or `None` if rejected.
pub(super) fn on_all_samples<S: Strategy>(
    strategy: impl Fn() -> S,
    edit: impl Fn(&str, S::Value) -> Option<String>,
) {
    let (n_tried, n_made) = (Cell::new(0), Cell::new(0));
    let is_long = journey_test_env::long_tests_wanted();
    // Runners that each start from the configured seed would all make the same choices.
    let mut seeds = TestRunner::default();
    for (file_idx, (name, text)) in samples::files().iter().enumerate() {
        let styles = samples::styles(text);
        for (style_idx, sample) in styles.iter().enumerate() {
            if !is_long && style_idx != file_idx % styles.len() {
                continue;
            }
            assert_eq!(oracle::read(sample), oracle::read(text), "{sample}");
            let comments = oracle::comments(sample);
            // `PROPTEST_CASES=25600` runs 100 sequences per sample and style.
            let cases = (Config::default().cases / 256).max(1);
            let config = Config {
                cases,
                max_shrink_iters: 0,
                failure_persistence: None,
                ..Config::default()
            };
            let mut runner = TestRunner::new_with_rng(config, seeds.new_rng());
            let result = runner.run(&prop::collection::vec(strategy(), 8), |choices| {
                let mut text = sample.clone();
                for choice in choices {
                    n_tried.set(n_tried.get() + 1);
                    if let Some(new) = edit(&text, choice) {
                        oracle::assert_form_kept(&text, &new, &comments);
                        n_made.set(n_made.get() + 1);
                        text = new;
                    }
                }
                Ok(())
            });
            result.unwrap_or_else(|error| panic!("{name} in style {style_idx}: {error}"));
        }
    }
    println!("{} of {} edits were made", n_made.get(), n_tried.get());
    assert!(n_made.get() * 10 > n_tried.get() * 8);
}
