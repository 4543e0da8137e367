//! Searches the source text for violations of the rules A1, A3, A4 and A7 in `CONTRIBUTING.md`.

use crate::shapes::{Source, is_test};

struct Absence {
    /// Words that must not stand in the code.
    words: &'static [&'static str],
    /// Directories the rule covers; empty: everywhere.
    within: &'static [&'static str],
    /// Directories or files (by substring of the path) that may.
    except: &'static [&'static str],
    /// The rule, for people.
    rule: &'static str,
}

/// The rules that do not apply to tests and benchmarks, which may read files and the clock, and
/// collect results in an unbounded queue.
const RULES_WITHOUT_TESTS: [&str; 2] = ["A1:", "A7:"];

const PURE: &[&str] = &[
    "crates/journey-types/",
    "crates/journey-expression/",
    "crates/journey-content/",
    "crates/journey-model/",
    "crates/journey-customer/",
    "crates/journey-edit/",
    "crates/journey-migrate/",
];

const ABSENCES: &[Absence] = &[
    Absence {
        words: &[
            "tokio::",
            "ractor::",
            "tonic::",
            "sled::",
            "openraft::",
            "std::fs",
            "std::net",
            "std::thread",
            "std::env",
            "Instant::now",
            "SystemTime",
            "rand::",
        ],
        within: PURE,
        except: &[],
        rule: "A1: layers 0 to 4 do no IO, read no clock, draw nothing",
    },
    Absence {
        words: &["sled::", "lsm_tree::"],
        within: &[],
        except: &["crates/journey-storage/", "crates/xtask/"],
        rule: "A3: only journey-storage names sled and lsm-tree",
    },
    Absence {
        words: &["openraft::"],
        within: &[],
        except: &["crates/journey-consensus/", "crates/xtask/"],
        rule: "A3: only journey-consensus names openraft",
    },
    Absence {
        words: &["ractor::"],
        within: &[],
        except: &["actor", "crates/xtask/"],
        rule: "A3: only modules called actor name ractor",
    },
    Absence {
        words: &["journey_proto"],
        within: PURE,
        except: &[],
        rule: "A4: layers 0 to 4 name no generated type",
    },
    Absence {
        words: &["unbounded_channel", "mpsc::channel()", "channel::unbounded"],
        within: &[],
        except: &["crates/xtask/"],
        rule: "A7: no unbounded queue",
    },
    Absence {
        words: &[
            "FIXME",
            "todo!(",
            "unimplemented!(",
            "#[ignore",
            "#[should_panic",
        ],
        within: &[],
        except: &["crates/xtask/"],
        rule: "nothing unfinished and no test that is switched off",
    },
];

/// Whether the code holds the word at the start of a name: `Operand::of` does not name `rand::`.
fn names(code: &str, word: &str) -> bool {
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    code.match_indices(word)
        .any(|(at, _)| !(word.starts_with(is_word) && code[..at].ends_with(is_word)))
}

/// Finds forbidden words outside comments.
pub(crate) fn check(sources: &[Source]) -> Vec<String> {
    let mut findings = Vec::new();
    for Source { path, text } in sources {
        for absence in ABSENCES {
            let covered = absence.within.is_empty()
                || absence
                    .within
                    .iter()
                    .any(|directory| path.starts_with(directory));
            let excepted = absence.except.iter().any(|part| path.contains(part));
            let is_test_code = is_test(path) || path.contains("/benches/");
            let exempts_tests = RULES_WITHOUT_TESTS
                .iter()
                .any(|number| absence.rule.starts_with(number));
            if !covered || excepted || (is_test_code && exempts_tests) {
                continue;
            }
            for (line_idx, line) in text.lines().enumerate() {
                let code = line.split("//").next().unwrap_or("");
                if let Some(word) = absence.words.iter().find(|word| names(code, word)) {
                    findings.push(format!(
                        "{path}:{}: `{word}`: {}",
                        line_idx + 1,
                        absence.rule
                    ));
                }
            }
        }
    }
    findings
}
