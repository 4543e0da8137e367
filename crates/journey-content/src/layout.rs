//! Layouts: the frame that is put around an email at dispatch. A layout reads no customer data.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::LazyLock;

use journey_expression::{Budget, nearest, one_of};
use journey_types::TemplateId;
use minijinja::Environment;
use minijinja::value::Value;

use crate::bounded::Bounded;
use crate::brand::{BRAND, Brand, field_names};
use crate::check::{TEMPLATE_OVERHEAD_BYTES, check_syntax, misplaced_skip, place_of};
use crate::dialect::for_rendering;
use crate::field_names::{HTML, MJML, TEXT};
use crate::filters::{HTML_SUFFIX, environment};
use crate::finding::{Finding, finding};
use crate::footer::Labels;
use crate::limits::{LAYOUT_SIZE_BYTES_MAX, PROBLEMS_MAX};
use crate::links::{BROWSER_URL, LINK_VARIABLES};
use crate::marks::{CONTENT, HTML_START, LINKS, VALUE_END};
use crate::mjml::{self, MjmlCache};
use crate::partials::{Expanded, Partials};
use crate::reason;
use crate::tags::{Tag, tags};
use crate::variables::is_set_block;

/// The value of `layout` that selects the built-in layout.
pub const DEFAULT_LAYOUT: &str = "default";
/// The value of `layout` for an email without a layout.
pub const NO_LAYOUT: &str = "none";

/// The estimated memory of the instructions that one byte of a tag compiles to.
const TAG_GROWTH: usize = 96;
const DEFAULT_TEXT: &str = include_str!("default_layout.txt");
const VARIABLES: [&str; 9] = [
    "content",
    "subject",
    "language",
    "needs_unsubscribe",
    "unsubscribe_url",
    "preferences_url",
    "confirm_url",
    "labels.unsubscribe",
    "labels.preferences",
];

pub(crate) static BUILT_IN: LazyLock<Layout> = LazyLock::new(|| {
    let html = include_str!("default_layout.html").to_owned();
    let sources = BTreeMap::from([(HTML, html)]);
    let layout = Layout::compile(sources, &Partials::new(), &Budget::unlimited());
    layout.expect("the built-in layout is valid")
});

/// A compiled layout.
pub struct Layout {
    /// The templates by field, as the author wrote them: `html` or `mjml`, and optionally `text`.
    pub sources: BTreeMap<&'static str, String>,
    /// The partials that the templates include.
    pub partials: BTreeSet<TemplateId>,
    /// Whether a template does more with `subject` than print it, so that a hole cannot replace it.
    pub(crate) inspects_subject: bool,
    environment: Environment<'static>,
}

/// The inputs of a layout, apart from the message.
pub(crate) struct Frame<'a> {
    /// Without marks, or a hole.
    pub(crate) subject: &'a str,
    pub(crate) brand: &'a Brand,
    pub(crate) labels: &'a Labels,
    pub(crate) has_links: bool,
    pub(crate) needs_unsubscribe: bool,
}

impl Layout {
    /// Compiles the templates of a layout, or returns each problem with its field.
    ///
    /// # Errors
    /// If a template is invalid or exceeds the budget.
    pub fn compile(
        sources: BTreeMap<&'static str, String>,
        partials: &Partials,
        budget: &Budget,
    ) -> Result<Self, Vec<(&'static str, Finding)>> {
        let mut layout = Self::uncompiled(sources.clone());
        let mut problems = Vec::new();
        let default_text = (!sources.contains_key(TEXT)).then(|| (TEXT, DEFAULT_TEXT.to_owned()));
        for (field, source) in sources.into_iter().chain(default_text) {
            let findings = match Expanded::of(&source, partials, None) {
                Ok(expanded) => {
                    layout.partials.extend(expanded.partials.iter().cloned());
                    let findings = layout.add(field, &expanded.text, budget).into_iter();
                    findings.map(|it| expanded.relocate(it)).collect()
                }
                Err(found) => vec![found],
            };
            problems.extend(findings.into_iter().map(|found| (field, found)));
        }
        if problems.is_empty() {
            Ok(layout)
        } else {
            Err(problems)
        }
    }

    /// A layout that fails to render, so that the built-in layout takes its place.
    pub fn uncompiled(sources: BTreeMap<&'static str, String>) -> Self {
        Self {
            sources,
            partials: BTreeSet::new(),
            inspects_subject: false,
            environment: environment(),
        }
    }

    /// Whether the layout is written in MJML.
    pub fn is_mjml(&self) -> bool {
        self.sources.contains_key(MJML)
    }

    fn add(&mut self, field: &'static str, source: &str, budget: &Budget) -> Vec<Finding> {
        // Unlike a content, a layout is compiled at once.
        let tags_size_bytes: usize = tags(source).iter().map(|it| it.range.len()).sum();
        let size_bytes = TEMPLATE_OVERHEAD_BYTES + source.len() + tags_size_bytes * TAG_GROWTH;
        if let Err(over) = budget.spend(size_bytes) {
            return vec![finding(0..0, over.to_string())];
        }
        let paths = match check_syntax(source, budget, is_variable) {
            Ok(paths) => paths,
            Err(findings) => return findings,
        };
        let findings = paths.iter().filter_map(|path| check_variable(path, source));
        let findings = findings.chain(misplaced_skip(&tags(source)));
        let findings: Vec<Finding> = findings.take(PROBLEMS_MAX).collect();
        if !findings.is_empty() {
            return findings;
        }
        self.inspects_subject |= inspects_subject(&tags(source));
        let name = template_name(field);
        if let Err(error) = self
            .environment
            .add_template_owned(name, for_rendering(source))
        {
            return vec![finding(0..0, error.to_string())];
        }
        self.test_render(field, source).err().into_iter().collect()
    }

    /// Renders a template for a service email and for a marketing email.
    fn test_render(&self, field: &str, source: &str) -> Result<(), Finding> {
        for needs_unsubscribe in [false, true] {
            let frame = Frame {
                subject: "",
                brand: &Brand::default(),
                labels: Labels::of(None),
                has_links: true,
                needs_unsubscribe,
            };
            let rendered = self.render(field, &frame.context(), &CONTENT.to_string());
            let rendered = rendered.map_err(|reason| finding(0..0, reason))?;
            if rendered.matches(CONTENT).count() != 1 {
                let message = "a layout must contain `{{ content }}` exactly once";
                return Err(finding(0..0, message));
            }
            if field == MJML {
                if !mjml::is_document(&rendered) {
                    return Err(finding(0..0, "an MJML layout must start with `<mjml>`"));
                }
                let sample = rendered.replace(CONTENT, "<mj-section></mj-section>");
                if let Err(found) = MjmlCache::default().to_html(&sample) {
                    let unplaced = finding(0..0, found.message);
                    return Err(mjml::check(source).unwrap_or(unplaced));
                }
            }
        }
        Ok(())
    }

    /// Renders one of the templates around the message. HTML and MJML keep their value marks.
    pub(crate) fn render(
        &self,
        field: &str,
        context: &Value,
        content: &str,
    ) -> Result<String, String> {
        let mut text = Bounded::new(LAYOUT_SIZE_BYTES_MAX);
        let template = self.environment.get_template(&template_name(field));
        let outcome =
            template.and_then(|it| it.render_captured_to(context.clone(), &mut text).map(drop));
        outcome.map_err(|error| format!("the layout cannot be rendered{}", reason(&error)))?;
        let frame = String::from_utf8(text.bytes).map_err(|error| error.to_string())?;
        let place = match field {
            TEXT => CONTENT.to_string(),
            _ => format!("{HTML_START}{CONTENT}{VALUE_END}"),
        };
        match frame.split_once(&place) {
            Some((before, after)) => Ok([before, content, after].concat()),
            None => Err("a layout must contain `{{ content }}` exactly once".to_owned()),
        }
    }
}

impl fmt::Debug for Layout {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = formatter.debug_struct("Layout");
        fields
            .field("sources", &self.sources)
            .finish_non_exhaustive()
    }
}

impl Frame<'_> {
    pub(crate) fn context(&self) -> Value {
        let brand = self.brand.template_value(&Value::from(""));
        let labels = Value::from_pairs([
            ("unsubscribe", self.labels.unsubscribe),
            ("preferences", self.labels.preferences),
        ]);
        let links = LINK_VARIABLES.into_iter().zip(LINKS).map(|(name, mark)| {
            let url = String::from_iter(self.has_links.then_some(mark));
            (name, Value::from(url))
        });
        let others = [
            ("content", Value::from_safe_string(CONTENT.to_string())),
            ("subject", Value::from(self.subject)),
            ("language", Value::from(self.labels.language)),
            ("needs_unsubscribe", Value::from(self.needs_unsubscribe)),
            ("brand", brand),
            ("labels", labels),
        ];
        Value::from_pairs(links.chain(others))
    }
}

fn inspects_subject(tags: &[Tag<'_>]) -> bool {
    // The text of a `set` block can go through a filter.
    let has_block = tags.iter().any(is_set_block);
    tags.iter().any(|tag| {
        let tokens = tag.inner_tokens();
        tokens.iter().any(|token| token.text == "subject") && (has_block || tokens.len() > 1)
    })
}

fn template_name(field: &str) -> String {
    let suffix = if field == TEXT { "" } else { HTML_SUFFIX };
    format!("{field}{suffix}")
}

/// Whether a layout has a variable of this name.
fn is_variable(name: &str) -> bool {
    name == BRAND || (VARIABLES.iter()).any(|path| path.split('.').next() == Some(name))
}

fn check_variable(path: &str, source: &str) -> Option<Finding> {
    let of_brand = field_names()
        .into_iter()
        .map(|name| format!("{BRAND}.{name}"));
    let of_brand: Vec<String> = of_brand.collect();
    let variables = || {
        VARIABLES
            .into_iter()
            .chain(of_brand.iter().map(String::as_str))
    };
    if variables().any(|known| known == path) {
        return None;
    }
    let parts: Vec<&str> = path.split('.').collect();
    let tags = tags(source);
    let first = place_of(&tags, &parts[..1]);
    let message = match parts[0] {
        "customer" | "entry" | "vars" | "input" => {
            format!("a layout cannot read `{path}`: use a partial in the content for customer data")
        }
        BROWSER_URL => {
            "a layout cannot read `browser_url`: put the link into the content or a partial"
                .to_owned()
        }
        _ => format!(
            "unknown variable `{path}`: expected {}",
            one_of(variables())
        ),
    };
    Some(Finding {
        range: first.start..place_of(&tags, &parts).end.max(first.end),
        message,
        suggestion: nearest(path, variables()).map(str::to_owned),
    })
}
