//! Compiles the variants of a content: expands partials, checks each template and records its reads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use journey_types::{Channel, ContentId, ContentVersion, TemplateId};

use super::bare_reads::{Purpose, bare_reads};
use super::check::{self, ContentProblem, ContentSite};
use super::escaping::{has_html_body, is_email};
use super::field_names::{HTML, LAYOUT, MARKDOWN, MJML};
use super::filters::environment;
use super::finding::{Finding, finding};
use super::layout::{DEFAULT_LAYOUT, NO_LAYOUT};
use super::limits::FIELDS_PER_VARIANT_MAX;
use super::markdown::without_statement_lines;
use super::mjml::{self, MjmlCache};
use super::partials::{Expanded, Partials};
use super::values::Reads;
use super::{Content, Templates, Variant, VariantField, is_request_field};
use crate::suggest::nearest;

impl Content {
    /// Compiles the templates of a content document.
    ///
    /// # Errors
    /// Every problem found: syntax, unknown variables, filters, partials and layouts, limits.
    pub fn compile(
        id: ContentId,
        version: ContentVersion,
        variants: BTreeMap<Channel, Vec<Variant>>,
        site: &ContentSite<'_>,
    ) -> Result<Self, Vec<ContentProblem>> {
        let mut templates = Templates::new();
        let mut problems = Vec::new();
        for (channel, variants) in &variants {
            for (position, variant) in variants.iter().enumerate() {
                let findings = templates.add((channel, position), variant, site);
                problems.extend(findings.into_iter().map(|(field, found)| {
                    let source = variant.fields.get(field).map_or("", String::as_str);
                    placed(channel, position, field, source, found)
                }));
            }
        }
        if !problems.is_empty() {
            return Err(problems);
        }
        Ok(Self {
            id,
            version,
            variants,
            traits: BTreeSet::new(),
            learned_tones: BTreeSet::new(),
            templates: Arc::new(templates),
        })
    }

    /// A content that fails each of its messages with the given reason.
    pub(crate) fn failing(
        id: ContentId,
        variants: BTreeMap<Channel, Vec<Variant>>,
        reason: String,
    ) -> Self {
        let templates = Templates {
            failure: Some(reason),
            ..Templates::new()
        };
        Self {
            id,
            version: ContentVersion::default(),
            variants,
            traits: BTreeSet::new(),
            learned_tones: BTreeSet::new(),
            templates: Arc::new(templates),
        }
    }
}

impl Templates {
    pub(super) fn new() -> Self {
        Self {
            environment: environment(),
            reads: BTreeMap::new(),
            partials: BTreeSet::new(),
            mjml: MjmlCache::default(),
            failure: None,
        }
    }

    /// Compiles one variant, and returns its problems with their fields.
    pub(super) fn add<'v>(
        &mut self,
        (channel, position): (&Channel, usize),
        variant: &'v Variant,
        site: &ContentSite<'_>,
    ) -> Vec<(&'v str, Finding)> {
        let names = variant.fields.keys();
        let n_fields = names.filter(|it| !is_request_field(it)).count();
        if n_fields > FIELDS_PER_VARIANT_MAX {
            let message = format!(
                "a variant has at most {FIELDS_PER_VARIANT_MAX} fields, this one has {n_fields}"
            );
            return vec![("", finding(0..0, message))];
        }
        let (mut problems, mut expansions) = (Vec::new(), BTreeMap::new());
        let no_partials = Partials::new();
        for (field, source) in &variant.fields {
            match Expanded::of(source, site.partials.unwrap_or(&no_partials), None) {
                Ok(expanded) => drop(expansions.insert(field.as_str(), expanded)),
                Err(found) => problems.push((field.as_str(), found)),
            }
        }
        let sources = expansions.iter();
        let sources: BTreeMap<&str, &str> = sources.map(|(name, it)| (*name, &*it.text)).collect();
        if problems.is_empty() {
            problems.extend(check_formats(channel, &sources, site));
        }
        let mut reads = Reads {
            has_html_body: has_html_body(channel, &sources),
            ..Reads::default()
        };
        for (field, expanded) in &expansions {
            let name = VariantField::new(channel, position, field, &reads).template_name();
            let findings = self.add_field(name, (*field, expanded), site, &mut reads);
            let findings = findings.into_iter().map(|it| expanded.relocate(it));
            problems.extend(findings.map(|found| (*field, found)));
        }
        self.reads.insert((channel.clone(), position), reads);
        problems
    }

    fn add_field(
        &mut self,
        name: String,
        (field, expanded): (&str, &Expanded),
        site: &ContentSite<'_>,
        reads: &mut Reads,
    ) -> Vec<Finding> {
        let source = expanded.text.as_str();
        self.partials.extend(expanded.partials.iter().cloned());
        let mut findings = check::check(source, is_request_field(field), site, reads);
        for mut read in bare_reads(source) {
            if !read.path.starts_with("customer.") && read.purpose != Purpose::Ask {
                reads.needs.names.push(read.clone());
            }
            read.range = expanded.locate(read.range).0;
            reads.bare.push((field.to_owned(), read));
        }
        if findings.is_empty() && field == MJML {
            findings.extend(mjml::check(source));
        }
        if findings.is_empty() {
            let source = match field {
                MARKDOWN => without_statement_lines(source),
                _ => source.to_owned(),
            };
            let added = self.environment.add_template_owned(name, source);
            findings.extend(added.err().map(|it| finding(0..0, it.to_string())));
        }
        findings
    }
}

/// Checks that the formats of a variant fit each other, its channel and its layout.
fn check_formats(
    channel: &Channel,
    sources: &BTreeMap<&str, &str>,
    site: &ContentSite<'_>,
) -> Option<(&'static str, Finding)> {
    let whole = |field: &str| 0..sources.get(field).map_or(0, |it| it.len());
    let error = |field, message: &str| Some((field, finding(0..0, message)));
    let mut email_only = [MARKDOWN, MJML, LAYOUT].into_iter();
    if !is_email(channel) {
        let field = email_only.find(|it| sources.contains_key(it))?;
        return error(
            field,
            &format!("`{field}` is only available on the channel `email`"),
        );
    }
    let formats = [HTML, MARKDOWN, MJML].into_iter();
    let formats: Vec<&str> = formats.filter(|it| sources.contains_key(it)).collect();
    if let [_, second, ..] = formats[..] {
        return error(
            second,
            "a variant can have only one of `html`, `markdown` and `mjml`",
        );
    }
    let layout = *sources.get(LAYOUT).filter(|it| **it != NO_LAYOUT)?;
    if formats.is_empty() {
        return error(
            LAYOUT,
            "a variant with a `layout` needs `markdown`, `html` or `mjml`",
        );
    }
    let layouts = site.layouts?;
    let Some(is_mjml) = layouts
        .get(layout)
        .or((layout == DEFAULT_LAYOUT).then_some(&false))
    else {
        let ids = layouts.keys().map(TemplateId::as_str);
        let found = Finding {
            range: whole(LAYOUT),
            message: format!("there is no layout `{layout}`"),
            suggestion: nearest(layout, ids.chain([DEFAULT_LAYOUT, NO_LAYOUT])).map(str::to_owned),
        };
        return Some((LAYOUT, found));
    };
    if mjml::is_document(sources.get(MJML)?) {
        let message = "a complete MJML document cannot have a `layout`: keep only its sections";
        return error(LAYOUT, message);
    }
    let message = format!("MJML sections need an MJML layout, but `{layout}` is HTML");
    error(LAYOUT, &message).filter(|_| !is_mjml)
}

fn placed(
    channel: &Channel,
    position: usize,
    field: &str,
    source: &str,
    found: Finding,
) -> ContentProblem {
    // A range that starts before an `include` and ends in the partial does not fit the source.
    let range = source
        .get(found.range.clone())
        .map_or(0..0, |_| found.range);
    ContentProblem {
        channel: channel.clone(),
        position,
        field: field.to_owned(),
        line: source[..range.start].matches('\n').count() + 1,
        range,
        message: found.message,
        suggestion: found.suggestion,
    }
}
