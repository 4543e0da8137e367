//! Validates templates at publish time.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use journey_expression::{Budget, nearest, one_of};
use journey_types::{Channel, TemplateId};

use crate::brand::{self, BRAND};
use crate::check_tag::{check_tag, is_unsafe_to_parse};
use crate::dialect::{for_parsing, without_slices};
use crate::field_names::PUBLIC_REASON;
use crate::filters::{SKIP, environment};
use crate::finding::{Finding, finding};
use crate::foreign_syntax::equivalent_path;
use crate::growth::check_growth;
use crate::limits::{PROBLEMS_MAX, TAG_SIZE_BYTES_MAX, TEMPLATE_SIZE_BYTES_MAX};
use crate::links::{BROWSER_URL, LINK_VARIABLES};
use crate::marks::RECIPIENT_VARIABLES;
use crate::namespaces::{NAMESPACE, is_declaration};
use crate::partials::{Expanded, Partials};
use crate::requirements::{needs_entry, needs_input};
use crate::tags::{Tag, scan, tags};
use crate::values::Reads;
use crate::variables::{assigned_names, check_scopes};

/// One problem of a template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContentProblem {
    /// The variant's channel.
    pub channel: Channel,
    /// The variant's index within its channel.
    pub position: usize,
    /// The field of the variant.
    pub field: String,
    /// Bytes of the template to underline; on character boundaries.
    pub range: Range<usize>,
    /// The line of the template it is in, from 1.
    pub line: usize,
    /// Describes the problem and, if known, the fix. No full stop.
    pub message: String,
    /// The replacement for the text at `range`.
    pub suggestion: Option<String>,
}

/// The declarations that a content is validated against.
#[derive(Debug, Clone, Copy, Default)]
pub struct ContentSite<'a> {
    /// Traits that a schema declares. `None`: any.
    pub traits: Option<&'a BTreeSet<String>>,
    /// The partials that templates can include. `None`: there are none.
    pub partials: Option<&'a Partials>,
    /// The layouts, each with whether it is MJML. `None`: any.
    pub layouts: Option<&'a BTreeMap<TemplateId, bool>>,
    /// The memory budget of the check. `None`: the content has a budget of its own.
    pub budget: Option<&'a Budget>,
}

/// The estimated memory of a compiled template without tags, for which MiniJinja reserves room.
pub(crate) const TEMPLATE_OVERHEAD_BYTES: usize = 14 * 1024;
/// The estimated memory of a token or a tag as compiled instructions.
const COMPILED_TOKEN_SIZE_BYTES: usize = 128;
/// The estimated memory of a token in the record of what a template reads.
const READ_TOKEN_SIZE_BYTES: usize = 32;

const ROOTS: [(&str, &[&str]); 9] = [
    (
        "customer",
        &[
            "id",
            "traits",
            "locale",
            "zone",
            "lifecycle",
            "consent",
            "segments",
            "interests",
            "churn_risk",
            "expected_purchases",
            "expected_value",
            "lifetime_value",
        ],
    ),
    (
        "entry",
        &[
            "name",
            "id",
            "source",
            "customer_id",
            "occurred_at",
            "channel",
            "device",
            "properties",
        ],
    ),
    ("input", &[]),
    ("instance", &["key", "step", "entered_at", "shift"]),
    ("vars", &[]),
    ("messages", &[]),
    ("local", &["hour", "minute", "weekday", "date"]),
    ("context", &[]),
    ("now", &[]),
];

/// Checks one template, and notes what it reads.
pub(crate) fn check(
    source: &str,
    is_request: bool,
    site: &ContentSite<'_>,
    budget: &Budget,
    reads: &mut Reads,
) -> Vec<Finding> {
    let (mut findings, mut paths) = parse(source, budget);
    for (name, _) in RECIPIENT_VARIABLES.into_iter().filter(|_| is_request) {
        if let Some(idx) = paths.iter().position(|path| path == name) {
            paths.remove(idx);
            reads.recipient.get_or_insert(name);
        }
    }
    let tags = tags(source);
    if findings.is_empty() {
        findings.extend(check_scopes(&tags, is_variable));
    }
    findings.extend(misplaced_skip(&tags).filter(|_| is_request));
    let reads_root = |root: &str| paths.iter().any(|it| it.split('.').next() == Some(root));
    reads.needs.entry |= reads_root("entry") && needs_entry(&tags);
    reads.needs.input |= reads_root("input") && needs_input(&tags);
    for tag in &tags {
        reads.joins |= tag.tokens.iter().any(|it| it.text == "~");
    }
    // Earlier releases did not check the value of a slice, and their documents must still load.
    let is_checked = budget.is_limited() || without_slices(source, &tags).is_none();
    for path in &paths {
        if !is_request && path.split('.').next() == Some(BRAND) {
            findings.extend(check_brand(path, &tags, reads));
            continue;
        }
        findings.extend(check_path(path, &tags, site, reads).filter(|_| is_checked));
    }
    findings.sort_by_key(|finding| finding.range.start);
    findings.truncate(PROBLEMS_MAX);
    findings
}

fn is_variable(name: &str) -> bool {
    let placeholders = LINK_VARIABLES
        .into_iter()
        .chain(RECIPIENT_VARIABLES.map(|it| it.0));
    let mut names = ROOTS.iter().map(|it| it.0).chain(placeholders);
    // `address` is a common name, and only a request has that variable.
    name == PUBLIC_REASON || (name != "address" && names.any(|it| it == name))
}

/// Reports a `skip` in a template that is not the text of a message.
pub(crate) fn misplaced_skip(tags: &[Tag<'_>]) -> Option<Finding> {
    let skip = tags
        .iter()
        .filter_map(Tag::statement)
        .find(|it| it.text == SKIP)?;
    let message =
        "`skip` is available only in the fields of a message, such as `subject` and `body`";
    Some(finding(skip.range(), message))
}

/// Checks a partial by itself. Its variables are checked in each template that includes it.
pub fn check_partial(
    source: &str,
    partials: &Partials,
    id: Option<&TemplateId>,
    budget: &Budget,
) -> Vec<Finding> {
    match Expanded::of(source, partials, id) {
        Ok(expanded) => {
            let findings = parse(&expanded.text, budget).0.into_iter();
            findings.map(|found| expanded.relocate(found)).collect()
        }
        Err(found) => vec![found],
    }
}

/// Checks everything except variables, and returns the paths that the template reads.
pub(crate) fn check_syntax(
    source: &str,
    budget: &Budget,
    is_built_in: fn(&str) -> bool,
) -> Result<Vec<String>, Vec<Finding>> {
    let (mut findings, paths) = parse(source, budget);
    if findings.is_empty() {
        findings.extend(check_scopes(&tags(source), is_built_in));
    }
    if findings.is_empty() {
        Ok(paths)
    } else {
        Err(findings)
    }
}

/// Returns the problems of a template's size, tags and syntax, and the paths that it reads.
fn parse(source: &str, budget: &Budget) -> (Vec<Finding>, Vec<String>) {
    if source.len() > TEMPLATE_SIZE_BYTES_MAX {
        let size_bytes = source.len();
        let message = format!(
            "the template has {size_bytes} bytes, at most {TEMPLATE_SIZE_BYTES_MAX} are allowed"
        );
        return (vec![finding(0..0, message)], Vec::new());
    }
    let scan = scan(source);
    let tags = &scan.tags;
    let mut findings: Vec<Finding> = tags.iter().flat_map(check_tag).take(PROBLEMS_MAX).collect();
    if tags.iter().any(is_unsafe_to_parse) {
        return (findings, Vec::new());
    }
    if let Err(found) = admit(source, tags, scan.unclosed, budget) {
        findings.push(found);
        return (findings, Vec::new());
    }
    let mut paths = Vec::new();
    let (environment, parsed) = (environment(), for_parsing(source, &scan));
    let paths_of = |source: &str| {
        let template = environment.template_from_named_str("template", source)?;
        Ok(template.undeclared_variables(true))
    };
    match paths_of(&parsed) {
        // A rejected statement is often a syntax error too, and is reported once.
        Err(_) if !findings.is_empty() => {}
        Err(error) => findings.push(syntax_finding(source, &error)),
        Ok(found) => {
            let with_sliced = without_slices(&parsed, tags).and_then(|it| paths_of(&it).ok());
            paths.extend(with_sliced.unwrap_or(found));
        }
    }
    // MiniJinja takes a variable that is set inside an `if` for undeclared after it.
    let assigned = assigned_names(tags);
    paths.retain(|it| !assigned.contains(it.split('.').next().unwrap_or_default()));
    paths.retain(|path| path != NAMESPACE || !tags.iter().any(is_declaration));
    paths.sort();
    (findings, paths)
}

/// Checks the limits that must hold before the template is parsed, and spends its memory.
fn admit(
    source: &str,
    tags: &[Tag<'_>],
    unclosed: Option<usize>,
    budget: &Budget,
) -> Result<(), Finding> {
    if let Some(start) = unclosed.filter(|start| source.len() - start > TAG_SIZE_BYTES_MAX) {
        let message = "invalid template: this tag or a quote in it is not closed";
        return Err(finding(start..start + 2, message));
    }
    if budget.is_limited()
        && let Some(found) = check_growth(tags)
    {
        return Err(found);
    }
    let n_tokens: usize = tags.iter().map(|tag| tag.tokens.len() + 2).sum();
    let size_bytes = TEMPLATE_OVERHEAD_BYTES + source.len() + n_tokens * COMPILED_TOKEN_SIZE_BYTES;
    let spent = budget.spend_on_template(size_bytes);
    let spent = spent.and_then(|()| budget.spend(n_tokens * READ_TOKEN_SIZE_BYTES));
    spent.map_err(|over| finding(0..0, over.to_string()))
}

fn syntax_finding(source: &str, error: &minijinja::Error) -> Finding {
    let range = error
        .range()
        .filter(|range| source.get(range.clone()).is_some());
    let range = range.unwrap_or_else(|| line_range(source, error.line().unwrap_or(1)));
    let words = error.detail().unwrap_or("it cannot be read");
    finding(range, format!("invalid template: {words}"))
}

fn line_range(source: &str, line: usize) -> Range<usize> {
    let mut start = 0;
    for (line_idx, text) in source.split_inclusive('\n').enumerate() {
        if line_idx + 1 == line {
            return start..start + text.trim_end().len();
        }
        start += text.len();
    }
    source.len()..source.len()
}

/// A variable that the template reads and does not declare itself: `customer.traits.first_name`.
fn check_path(
    path: &str,
    tags: &[Tag<'_>],
    site: &ContentSite<'_>,
    reads: &mut Reads,
) -> Option<Finding> {
    if let Some(link) = LINK_VARIABLES.into_iter().find(|it| *it == path) {
        reads.link.get_or_insert(link);
        reads.browser_url |= link == BROWSER_URL;
        return None;
    }
    if path == PUBLIC_REASON {
        reads.public_reason = true;
        return None;
    }
    let mut parts = path.split('.');
    let root = parts.next().unwrap_or_default();
    let place = |parts: &[&str]| place_of(tags, parts);
    let Some((_, fields)) = ROOTS.iter().find(|(known, _)| *known == root) else {
        return Some(unknown_root(path, tags));
    };
    let field = parts.next();
    match root {
        "entry" => reads.entry = true,
        "input" => reads.input = true,
        "instance" => reads.instance = true,
        "messages" => reads.messages = true,
        "vars" => {
            reads.vars = true;
            let below = path.strip_prefix("vars.");
            reads.variables.extend(below.map(str::to_owned));
        }
        "local" => reads.local = true,
        "context" => reads.derived = true,
        "customer" => {
            reads.customer = true;
            reads.record_prediction(field);
            reads.derived |= matches!(field, Some("consent" | "segments" | "interests"));
            let name = match field {
                None => Some("*"),
                Some("traits") => Some(parts.next().unwrap_or("*")),
                Some(_) => None,
            };
            if let (Some(name), Some(declared)) = (name, site.traits)
                && name != "*"
                && !declared.contains(name)
            {
                return Some(Finding {
                    range: place(&[root, "traits", name]),
                    message: format!("the schema does not declare `{name}` for a customer"),
                    suggestion: nearest(name, declared.iter().map(String::as_str))
                        .map(str::to_owned),
                });
            }
            reads.traits.extend(name.map(str::to_owned));
        }
        _ => {}
    }
    let field = field?;
    if ["vars", "input", "messages", "context"].contains(&root) || fields.contains(&field) {
        return None;
    }
    Some(unknown_field(root, field, tags))
}

/// A path that starts with `brand`.
fn check_brand(path: &str, tags: &[Tag<'_>], reads: &mut Reads) -> Option<Finding> {
    let (names, field) = (brand::field_names(), path.split('.').nth(1));
    if let Some(name) = names.iter().find(|name| Some(**name) == field) {
        let guards = |tag: &Tag<'_>| {
            let has = |word: &str| tag.tokens.iter().any(|token| token.text == word);
            has(BRAND)
                && has(name)
                && ["if", "elif", "default", "d", "or_else"]
                    .into_iter()
                    .any(has)
        };
        reads.brand = true;
        reads
            .bare_brand_fields
            .extend((!tags.iter().any(guards)).then_some(name));
        return None;
    }
    let near = field.and_then(|field| nearest(field, names.iter().copied()));
    Some(Finding {
        range: place_of(tags, &Vec::from_iter(path.split('.').take(2))),
        message: format!(
            "`{path}` is not a field of the brand: expected {}",
            one_of(names.clone())
        ),
        suggestion: near.map(str::to_owned),
    })
}

fn unknown_field(root: &str, field: &str, tags: &[Tag<'_>]) -> Finding {
    let fields = fields_of(root);
    let near = nearest(field, fields.iter().copied()).map(str::to_owned);
    let stray = match root {
        "customer" => Some(format!("traits.{field}")),
        "entry" => Some(format!("properties.{field}")),
        _ => None,
    };
    let has = if fields.is_empty() {
        "it is a time".to_owned()
    } else {
        format!("it has {}", one_of(fields.iter().copied()))
    };
    Finding {
        range: place_of(tags, &[root, field]),
        message: format!("`{root}` has no field `{field}`: {has}"),
        suggestion: near.or(stray),
    }
}

fn unknown_root(path: &str, tags: &[Tag<'_>]) -> Finding {
    let known = ROOTS.map(|(name, _)| name);
    let parts: Vec<&str> = path.split('.').collect();
    let root = parts[0];
    let range = place_of(tags, &[root]);
    let whole = range.start..place_of(tags, &parts).end.max(range.end);
    match (root, &parts[1..]) {
        ("event", fields) => {
            let message =
                "there is no current event when a message is rendered: use `entry` for the triggering event"
                    .to_owned();
            let is_own = fields
                .first()
                .is_none_or(|field| fields_of("entry").contains(field));
            let (range, suggestion) = if is_own && fields.len() <= 1 {
                (range, Some("entry".to_owned()))
            } else {
                (whole, equivalent_path(&parts))
            };
            Finding {
                range,
                message,
                suggestion,
            }
        }
        (
            "history" | "journeys" | "emotion" | "struggle" | "hesitation" | "intent"
            | "prediction" | "habits",
            _,
        ) => finding(
            range,
            format!(
                "`{root}` is not available in content: write what you need into `vars` with an `update` step"
            ),
        ),
        (_, fields) => {
            let message = format!("unknown variable `{root}`: expected {}", one_of(known));
            // A one-letter name is probably a loop variable outside its loop.
            let is_trait = fields.is_empty() && root.len() > 1;
            // `contact` resembles `context`, but other tools use it for the customer.
            let near = nearest(root, known.into_iter().chain(LINK_VARIABLES));
            let near = near.filter(|it| *it != "context" || root != "contact");
            let near = near.map(str::to_owned);
            let meant = match near {
                Some(near) => Some((range.clone(), near)),
                None if is_trait => Some((range.clone(), format!("customer.traits.{root}"))),
                None => equivalent_path(&parts).map(|meant| (whole, meant)),
            };
            let (range, suggestion) = meant.map_or((range, None), |(at, meant)| (at, Some(meant)));
            Finding {
                range,
                message,
                suggestion,
            }
        }
    }
}

/// The fields of a variable with a fixed form.
fn fields_of(root: &str) -> &'static [&'static str] {
    let found = ROOTS.iter().find(|(known, _)| *known == root);
    found.map_or(&[], |(_, fields)| *fields)
}

/// The range of a path's last part, at the first occurrence of the path.
pub(crate) fn place_of(tags: &[Tag<'_>], parts: &[&str]) -> Range<usize> {
    for tag in tags {
        for start in 0..tag.tokens.len() {
            let follows_dot = start > 0 && tag.tokens[start - 1].text == ".";
            let found = parts.iter().enumerate().all(|(part_idx, part)| {
                tag.tokens
                    .get(start + part_idx * 2)
                    .is_some_and(|token| token.text == *part)
            });
            if found && !follows_dot {
                return tag.tokens[start + (parts.len() - 1) * 2].range();
            }
        }
    }
    0..0
}
