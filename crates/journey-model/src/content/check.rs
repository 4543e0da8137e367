//! Validates templates at publish time.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use journey_types::{Channel, TemplateId};

use super::check_tag::check_tag;
use super::filters::environment;
use super::finding::{Finding, finding};
use super::foreign::path_meant;
use super::limits::{PROBLEMS_MAX, TEMPLATE_SIZE_BYTES_MAX};
use super::links::LINK_VARIABLES;
use super::marks::RECIPIENT_VARIABLES;
use super::needs::{needs_entry, needs_input};
use super::partials::{Expanded, Partials};
use super::tags::{Tag, tags};
use super::text_filters::TEXT_FILTERS;
use super::values::Reads;
use super::written::SHIFTED;
use crate::public_reason::PUBLIC_REASON;
use crate::suggest::{nearest, one_of};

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
}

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
pub(super) fn check(
    source: &str,
    is_request: bool,
    site: &ContentSite<'_>,
    reads: &mut Reads,
) -> Vec<Finding> {
    let (mut findings, mut paths) = parse(source);
    for (name, _) in RECIPIENT_VARIABLES.into_iter().filter(|_| is_request) {
        if let Some(idx) = paths.iter().position(|path| path == name) {
            paths.remove(idx);
            reads.recipient.get_or_insert(name);
        }
    }
    let tags = tags(source);
    let reads_root = |root: &str| paths.iter().any(|it| it.split('.').next() == Some(root));
    reads.needs.entry |= reads_root("entry") && needs_entry(&tags);
    reads.needs.input |= reads_root("input") && needs_input(&tags);
    for tag in &tags {
        reads.joins |= tag.tokens.iter().any(|it| it.text == "~");
        for pair in tag.tokens.windows(2).filter(|pair| pair[0].text == "|") {
            let mut newer = TEXT_FILTERS.into_iter().chain([SHIFTED]);
            let filter = newer.find(|it| *it == pair[1].text);
            reads.newer_name = reads.newer_name.or(filter);
        }
    }
    for path in &paths {
        findings.extend(check_path(path, &tags, site, reads));
    }
    findings.sort_by_key(|finding| finding.range.start);
    findings.truncate(PROBLEMS_MAX);
    findings
}

/// Checks a partial by itself. Its variables are checked in each template that includes it.
pub(crate) fn check_partial(
    source: &str,
    partials: &Partials,
    id: Option<&TemplateId>,
) -> Vec<Finding> {
    match Expanded::of(source, partials, id) {
        Ok(expanded) => {
            let findings = check_syntax(&expanded.text).err().into_iter().flatten();
            findings.map(|found| expanded.relocate(found)).collect()
        }
        Err(found) => vec![found],
    }
}

/// Checks everything except variables, and returns the paths that the template reads.
pub(super) fn check_syntax(source: &str) -> Result<Vec<String>, Vec<Finding>> {
    let (mut findings, paths) = parse(source);
    findings.truncate(PROBLEMS_MAX);
    match findings.is_empty() {
        true => Ok(paths),
        false => Err(findings),
    }
}

/// Returns the problems of a template's size, tags and syntax, and the paths that it reads.
fn parse(source: &str) -> (Vec<Finding>, Vec<String>) {
    if source.len() > TEMPLATE_SIZE_BYTES_MAX {
        let size_bytes = source.len();
        let message = format!(
            "the template has {size_bytes} bytes, at most {TEMPLATE_SIZE_BYTES_MAX} are allowed"
        );
        return (vec![finding(0..0, message)], Vec::new());
    }
    let mut findings: Vec<Finding> = tags(source).iter().flat_map(check_tag).collect();
    let mut paths = Vec::new();
    let environment = environment();
    match environment.template_from_named_str("template", source) {
        // A rejected statement is often a syntax error too, and is reported once.
        Err(_) if !findings.is_empty() => {}
        Err(error) => findings.push(syntax_finding(source, &error)),
        Ok(template) => paths.extend(template.undeclared_variables(true)),
    }
    paths.sort();
    (findings, paths)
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
        return None;
    }
    if path == PUBLIC_REASON {
        reads.public_reason = true;
        reads.newer_name.get_or_insert(PUBLIC_REASON);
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
        "instance" => {
            reads.instance = true;
            let shift = (field == Some("shift")).then_some("instance.shift");
            reads.newer_name = reads.newer_name.or(shift);
        }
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
            reads.note_prediction(field);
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
                (whole, path_meant(&parts))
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
                None => path_meant(&parts).map(|meant| (whole, meant)),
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
pub(super) fn place_of(tags: &[Tag<'_>], parts: &[&str]) -> Range<usize> {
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
