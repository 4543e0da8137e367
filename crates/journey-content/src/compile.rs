//! Compiles the variants of a content: expands partials, checks each template and records its reads.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use journey_expression::{Budget, DIAGNOSTICS_PER_SOURCE_MAX, nearest, with_parser_stack};
use journey_types::{Channel, ChannelKind, ContentId, ContentVersion, TemplateId, draw};
use minijinja::Environment;

use crate::bare_reads::{Purpose, bare_reads};
use crate::cache::Cache;
use crate::check::{self, ContentProblem, ContentSite};
use crate::dialect::for_rendering;
use crate::escaping::{BODY, has_html_body};
use crate::field_names::{HTML, LAYOUT, MARKDOWN, MJML};
use crate::filters::environment;
use crate::finding::{Finding, finding};
use crate::layout::{DEFAULT_LAYOUT, NO_LAYOUT};
use crate::limits::FIELDS_PER_VARIANT_MAX;
use crate::markdown::without_statement_lines;
use crate::mjml::{self, MjmlCache};
use crate::named_values::quoted_traits;
use crate::partials::{Expanded, Partials};
use crate::values::Reads;
use crate::{Content, Templates, Variant, VariantField, is_request_field};

/// The estimated memory of a field's names and map entries.
const FIELD_OVERHEAD_BYTES: usize = 768;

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
        let own = Budget::default();
        let budget = site.budget.unwrap_or(&own);
        for (channel, variants) in &variants {
            for (position, variant) in variants.iter().enumerate() {
                if problems.len() >= DIAGNOSTICS_PER_SOURCE_MAX {
                    break;
                }
                let findings =
                    with_parser_stack(|| templates.add(channel, position, variant, site, budget));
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
            email_channels: email_channels(&variants, &is_email_by_name),
            variants,
            traits: BTreeSet::new(),
            learned_tones: BTreeSet::new(),
            brand: None,
            templates: Arc::new(templates),
        })
    }

    /// The content as it renders when `is_email` selects the channels of the kind `email`.
    #[must_use]
    pub fn with_kinds(&self, is_email: &dyn Fn(&Channel) -> bool) -> Self {
        Self {
            email_channels: email_channels(&self.variants, is_email),
            ..self.clone()
        }
    }

    /// Frees the templates of a content that is only checked, and never rendered.
    pub fn without_sources(mut self) -> Self {
        if let Some(templates) = Arc::get_mut(&mut self.templates) {
            templates.sources.clear();
        }
        self
    }

    /// A content that fails each of its messages with the given reason.
    pub fn failing(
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
            email_channels: email_channels(&variants, &is_email_by_name),
            variants,
            traits: BTreeSet::new(),
            learned_tones: BTreeSet::new(),
            brand: None,
            templates: Arc::new(templates),
        }
    }
}

/// Whether a channel that no policy declares is of the kind `email`.
fn is_email_by_name(channel: &Channel) -> bool {
    let name = channel.as_str();
    let kind = ChannelKind::of_main_channel(name).or_else(|| ChannelKind::stated_by(name));
    kind == Some(ChannelKind::Email)
}

fn email_channels(
    variants: &BTreeMap<Channel, Vec<Variant>>,
    is_email: &dyn Fn(&Channel) -> bool,
) -> BTreeSet<Channel> {
    let channels = variants.keys().filter(|it| is_email(it));
    channels.cloned().collect()
}

/// The templates of a content, ready to render.
pub(crate) struct CompiledTemplates {
    pub(crate) environment: Environment<'static>,
    /// Identifies the texts that drafts refer to. A partial or a release can change them without a
    /// new version of the content.
    pub(crate) fingerprint: u64,
}

impl Templates {
    pub(crate) fn new() -> Self {
        Self {
            sources: BTreeMap::new(),
            compiled: OnceLock::new(),
            reads: BTreeMap::new(),
            partials: BTreeSet::new(),
            shapes: Cache::default(),
            mjml: MjmlCache::default(),
            failure: None,
        }
    }

    pub(crate) fn compiled(&self) -> &CompiledTemplates {
        let compile = || {
            let (mut environment, mut fingerprint) = (environment(), 0_u64);
            for (name, source) in &self.sources {
                let source = for_rendering(source);
                fingerprint = draw([fingerprint.to_string().as_str(), name, &source]);
                // Each source has been parsed before. A missing template would fail its message.
                drop(environment.add_template_owned(name.clone(), source));
            }
            CompiledTemplates {
                environment,
                fingerprint,
            }
        };
        self.compiled.get_or_init(|| with_parser_stack(compile))
    }

    /// Checks and adds one variant, and returns its problems with their fields.
    pub(crate) fn add<'v>(
        &mut self,
        channel: &Channel,
        position: usize,
        variant: &'v Variant,
        site: &ContentSite<'_>,
        budget: &Budget,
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
                Ok(expanded) => {
                    if let Err(over) = budget.spend(FIELD_OVERHEAD_BYTES + expanded.text.len()) {
                        return vec![(field.as_str(), finding(0..0, over.to_string()))];
                    }
                    expansions.insert(field.as_str(), expanded);
                }
                Err(found) => problems.push((field.as_str(), found)),
            }
        }
        let sources = expansions.iter();
        let sources: BTreeMap<&str, &str> = sources.map(|(name, it)| (*name, &*it.text)).collect();
        if problems.is_empty() {
            problems.extend(check_formats(&sources, site));
        }
        let mut reads = Reads {
            has_html_body: has_html_body(&sources),
            ..Reads::default()
        };
        for (field, mut expanded) in expansions {
            let name =
                |is_html| VariantField::new(channel, position, field, is_html).template_name();
            let is_html = reads.has_html_body;
            let mut findings = self.add_field(
                name(is_html),
                field,
                &mut expanded,
                site,
                budget,
                &mut reads,
            );
            // A policy can change the channel's kind, so the body is also compiled as text.
            if is_html && field == BODY && findings.is_empty() {
                let source = self.sources[&name(true)].clone();
                let spent = budget.spend(source.len());
                findings.extend(spent.err().map(|it| finding(0..0, it.to_string())));
                self.sources.insert(name(false), source);
            }
            let findings = findings.into_iter().map(|it| expanded.relocate(it));
            problems.extend(findings.map(|found| (field, found)));
        }
        self.reads.insert((channel.clone(), position), reads);
        problems
    }

    fn add_field(
        &mut self,
        name: String,
        field: &str,
        expanded: &mut Expanded,
        site: &ContentSite<'_>,
        budget: &Budget,
        reads: &mut Reads,
    ) -> Vec<Finding> {
        let source = expanded.text.as_str();
        self.partials.extend(expanded.partials.iter().cloned());
        let mut findings = check::check(source, is_request_field(field), site, budget, reads);
        if !findings.is_empty() {
            return findings;
        }
        reads.traits.extend(quoted_traits(source));
        for mut read in bare_reads(source) {
            if !read.path.starts_with("customer.") && read.purpose != Purpose::Ask {
                reads.needs.names.push(read.clone());
            }
            read.range = expanded.locate(read.range).0;
            reads.bare.push((field.to_owned(), read));
        }
        if field == MJML {
            findings.extend(mjml::check(source));
        }
        let source = match field {
            MARKDOWN => without_statement_lines(source),
            _ => std::mem::take(&mut expanded.text),
        };
        self.sources.insert(name, source);
        findings
    }
}

/// Checks that the formats of a variant fit each other and its layout.
fn check_formats(
    sources: &BTreeMap<&str, &str>,
    site: &ContentSite<'_>,
) -> Option<(&'static str, Finding)> {
    let whole = |field: &str| 0..sources.get(field).map_or(0, |it| it.len());
    let error = |field, message: &str| Some((field, finding(0..0, message)));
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
