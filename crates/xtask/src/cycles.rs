//! Limits import cycles between the files of a crate.
//!
//! Imports are read from the source text: `use` declarations, and paths that start with `crate` or
//! `super`. Tests are ignored, and so are imports from a module's own ancestors. An import
//! from the root of an area of `journey-customer` counts as an import of the file behind the name.

use std::collections::{BTreeMap, BTreeSet};

use crate::areas;
use crate::shapes::{Source, is_test};

/// Maximum number of files in a cycle. The files of a cycle can only be understood together.
const CYCLE_FILES_MAX: usize = 5;
/// Modules that must not be in any cycle. Most of their crate imports them, so a cycle through one
/// of them grows quickly.
const ACYCLIC: [&str; 2] = ["crates/journey-node/src/node", "cluster/src/node/context"];

/// The imports of each module. A module is named by the path of its file, without `.rs`.
type Graph<'a> = BTreeMap<&'a str, BTreeSet<&'a str>>;

/// Returns the violations.
pub(crate) fn check(sources: &[Source]) -> Vec<String> {
    let mut findings = Vec::new();
    for cycle in cycles(&graph(sources)) {
        let problem = match ACYCLIC.iter().find(|module| cycle.contains(module)) {
            Some(module) => format!("through {module}.rs"),
            None if cycle.len() > CYCLE_FILES_MAX => {
                format!("of more than {CYCLE_FILES_MAX} files")
            }
            None => continue,
        };
        findings.push(format!(
            "import cycle {problem}: {}; move the shared items into a separate module",
            cycle.join(", ")
        ));
    }
    findings
}

fn graph(sources: &[Source]) -> Graph<'_> {
    let modules: BTreeMap<&str, &str> = sources
        .iter()
        .filter(|it| it.path.contains("/src/") && !is_test(&it.path))
        .map(|it| (it.path.trim_end_matches(".rs"), it.text.as_str()))
        .collect();
    let mut graph = Graph::new();
    for (&module, text) in &modules {
        let imports = paths(&code_of(text))
            .iter()
            .filter_map(|path| resolve(module, path, &modules))
            .collect();
        graph.insert(module, imports);
    }
    graph
}

/// Returns the text on one line, without comments.
pub(crate) fn code_of(text: &str) -> String {
    let lines = text.lines().filter_map(|line| line.split("//").next());
    lines.collect::<Vec<_>>().join(" ")
}

/// Returns the segments of each imported path in code without comments.
pub(crate) fn paths(code: &str) -> Vec<Vec<&str>> {
    let is_name = |c: char| c.is_alphanumeric() || c == '_';
    let mut paths = Vec::new();
    for statement in code.split(';') {
        let mut keywords = statement.match_indices("use ");
        let (before, tree) = match keywords.find(|(at, _)| !statement[..*at].ends_with(is_name)) {
            Some((at, keyword)) => (&statement[..at], &statement[at + keyword.len()..]),
            None => (statement, ""),
        };
        let words = before.split(|c: char| !is_name(c) && c != ':');
        let inline = words.filter(|it| it.starts_with("crate::") || it.starts_with("super::"));
        paths.extend(inline.chain([tree]).flat_map(expand));
    }
    paths
}

/// Expands `a::{b, c::d as e}` to `[a, b]` and `[a, c, d]`.
fn expand(tree: &str) -> Vec<Vec<&str>> {
    const DELIMITERS: [char; 3] = ['{', ',', '}'];
    let mut paths = Vec::new();
    let mut path = Vec::new();
    // The length of the common prefix of each open brace.
    let mut prefixes = Vec::new();
    for piece in tree.split_inclusive(DELIMITERS) {
        let mut words = piece.trim_end_matches(DELIMITERS).split_whitespace();
        if let Some(name) = words.next() {
            path.extend(name.split("::").filter(|segment| !segment.is_empty()));
            if !piece.ends_with('{') {
                paths.push(path.clone());
            }
        }
        if piece.ends_with('{') {
            prefixes.push(path.len());
        } else if piece.ends_with('}') {
            prefixes.pop();
        }
        path.truncate(prefixes.last().copied().unwrap_or(0));
    }
    paths
}

/// Returns the module that `path` leads into, unless that is `module` or one of its ancestors. A
/// path into another crate matches no child file, so it resolves to `module` and is dropped.
fn resolve<'a>(module: &str, path: &[&str], modules: &BTreeMap<&'a str, &str>) -> Option<&'a str> {
    let mut target: Vec<&str> = module.split('/').collect();
    let root_len = target.iter().position(|it| *it == "src")? + 1;
    for &segment in path {
        match segment {
            "crate" => target.truncate(root_len),
            "super" => target.truncate(target.len().saturating_sub(1)),
            "self" => {}
            name => target.push(name),
        }
    }
    let mut candidates = (1..=target.len()).rev().map(|len| target[..len].join("/"));
    let (&found, _) = candidates.find_map(|it| modules.get_key_value(it.as_str()))?;
    if found != module && areas::is_root(found) {
        let (code, name) = (code_of(modules[found]), target.get(root_len + 1));
        if let Some(export) = paths(&code).iter().find(|it| it.last() == name) {
            return resolve(found, export, modules);
        }
    }
    let is_ancestor = format!("{module}/").starts_with(&format!("{found}/"));
    (!is_ancestor).then_some(found)
}

/// Returns each maximal set of modules that all reach each other.
fn cycles<'a>(graph: &Graph<'a>) -> BTreeSet<Vec<&'a str>> {
    let mut reachable = Graph::new();
    for &start in graph.keys() {
        let reached = reachable.entry(start).or_default();
        let mut pending = vec![start];
        while let Some(module) = pending.pop() {
            for &import in &graph[module] {
                if reached.insert(import) {
                    pending.push(import);
                }
            }
        }
    }
    let mut cycles = BTreeSet::new();
    for (&module, reached) in &reachable {
        if reached.contains(module) {
            let others = reached.iter().copied();
            let cycle = others.filter(|other| reachable[other].contains(module));
            cycles.insert(cycle.collect());
        }
    }
    cycles
}

#[cfg(test)]
mod tests;
