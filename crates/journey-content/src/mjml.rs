//! Compiles MJML to HTML.
//!
//! A rendered message keeps its MJML, which is a fraction of the size of the HTML.
//! The compiler sees slots instead of values, so all messages that take the same branches
//! of a template share one cached result.

use std::collections::HashMap;
use std::ops::Range;

use journey_expression::nearest;
use mrml::mjml::Mjml;
use mrml::prelude::parser::{Error, WarningKind};
use mrml::prelude::render::RenderOptions;

use crate::cache::Cache;
use crate::finding::{Finding, finding};
use crate::html::{Piece, pieces};
use crate::marks::Slotted;
use crate::mjml_size::check_size;
use crate::mjml_verbatim::Verbatim;
use crate::tags::{Tag, scan};
use crate::variables::is_set_block;

const DOCUMENT_START: &str = "<mjml><mj-body>";
const DOCUMENT_END: &str = "</mj-body></mjml>";
/// The MJML elements, without `mj-`. The compiler passes unknown ones through as HTML.
const ELEMENTS: &str = "accordion accordion-element accordion-text accordion-title all attributes \
    body breakpoint button carousel carousel-image class column divider font group head hero \
    html-attribute html-attributes image include navbar navbar-link preview raw section selector \
    social social-element spacer style table text title wrapper";

/// Compiled HTML by the MJML that it was compiled from.
#[derive(Default)]
pub(crate) struct MjmlCache(Cache<String, String>);

impl MjmlCache {
    /// Converts a rendered MJML document, or sections without a document, to HTML with marked values.
    pub(crate) fn to_html(&self, marked: &str) -> Result<String, Finding> {
        let slotted = Slotted::of(marked);
        let html = self.0.get_or_compile(slotted.markup.clone(), |mjml| {
            let html = compile(mjml)?;
            let size_bytes = mjml.len() + html.len();
            Ok::<_, Finding>((html, size_bytes))
        })?;
        slotted.fill(&html)
    }
}

/// Whether the MJML has its own `<mjml>` root, rather than only sections for a layout.
pub(crate) fn is_document(mjml: &str) -> bool {
    let first = pieces(mjml).find_map(|piece| match piece {
        Piece::Tag(tag) => Some(tag.name),
        Piece::Text(_) | Piece::Comment(_) => None,
    });
    first == Some("mjml")
}

/// Compiles a template with all its branches at once, at publish. Each tag is replaced with filler
/// of the same length, so that an error points to the right place.
pub(crate) fn check(source: &str) -> Option<Finding> {
    if let Some(found) = element_in_set_block(source, &scan(source).tags) {
        return Some(found);
    }
    let mjml = with_filler(source);
    unknown_element(&mjml).or_else(|| compile(&mjml).err())
}

/// The size of a template's HTML with all its branches. `None` if the template is invalid.
pub(crate) fn html_size_bytes(source: &str) -> Option<usize> {
    compile(&with_filler(source)).ok().map(|html| html.len())
}

fn with_filler(source: &str) -> String {
    let (mut mjml, scan) = (source.to_owned(), scan(source));
    let comments = scan.comments.into_iter().map(|it| (it, true));
    let tags = scan.tags.into_iter();
    for (range, is_blank) in tags.map(|it| (it.range, it.is_statement)).chain(comments) {
        let filler = if is_blank { " " } else { "x" };
        mjml.replace_range(range.clone(), &filler.repeat(range.len()));
    }
    mjml
}

/// The value of a variable is inserted after the compilation, so it cannot contain MJML.
fn element_in_set_block(source: &str, tags: &[Tag<'_>]) -> Option<Finding> {
    let mut depth = 0_usize;
    tags.windows(2).find_map(|pair| {
        let is_end = pair[0].statement().is_some_and(|it| it.text == "endset");
        depth = (depth + usize::from(is_set_block(&pair[0]))).saturating_sub(is_end.into());
        let text = pair[0].range.end..pair[1].range.start;
        let at = text.start + source[text].find("<mj-").filter(|_| depth > 0)?;
        let message = "a `set` block can contain text and HTML, but no MJML element; use a partial";
        Some(finding(at..at + "<mj-".len(), message))
    })
}

fn unknown_element(mjml: &str) -> Option<Finding> {
    mjml.match_indices("<mj-").find_map(|(at, prefix)| {
        let rest = &mjml[at + prefix.len()..];
        let name = rest
            .split(|it: char| !it.is_alphanumeric() && it != '-')
            .next()?;
        let is_known = ELEMENTS.split(' ').any(|it| it == name);
        (!is_known).then(|| Finding {
            range: at + 1..at + prefix.len() + name.len(),
            message: format!("invalid MJML: unknown element `mj-{name}`"),
            suggestion: nearest(name, ELEMENTS.split(' ')).map(|it| format!("mj-{it}")),
        })
    })
}

fn compile(mjml: &str) -> Result<String, Finding> {
    let (start, end) = if is_document(mjml) {
        ("", "")
    } else {
        (DOCUMENT_START, DOCUMENT_END)
    };
    let verbatim = Verbatim::of(mjml);
    let document = format!("{start}{}{end}", verbatim.mjml);
    let checked = check_size(&document, start.matches('<').count());
    checked.map_err(|reason| finding(0..0, format!("invalid MJML: {reason}")))?;
    let parsed = parse(&document).map_err(|error| {
        let (range, reason) = describe(&error);
        let origin_of = |at: usize| verbatim.edits.origin_of(at.saturating_sub(start.len()));
        let range = origin_of(range.start)..origin_of(range.end);
        let range = mjml.get(range.clone()).map_or(0..0, |_| range);
        finding(range, format!("invalid MJML: {reason}"))
    })?;
    // By default, MJML links to Google Fonts. `<mj-font>` adds a font explicitly.
    let options = RenderOptions {
        fonts: HashMap::new(),
        ..RenderOptions::default()
    };
    let html = parsed.render(&options);
    let html = html.map_err(|error| finding(0..0, format!("invalid MJML: {error}")))?;
    Ok(verbatim.restore(&html))
}

/// Rejects a misplaced child of `<mjml>`, which the compiler would drop with only a warning.
fn parse(document: &str) -> Result<Mjml, Error> {
    let parsed = mrml::parse(document)?;
    let mut warnings = parsed.warnings.into_iter();
    match warnings.find(|warning| warning.kind == WarningKind::UnexpectedElement) {
        Some(warning) => Err(Error::UnexpectedElement {
            origin: warning.origin,
            position: warning.span,
        }),
        None => Ok(parsed.element),
    }
}

#[expect(clippy::wildcard_enum_match_arm, reason = "the enum is non-exhaustive")]
fn describe(error: &Error) -> (Range<usize>, String) {
    let (position, reason) = match error {
        Error::UnexpectedElement { position, .. } => {
            (position, "this element is not allowed here".to_owned())
        }
        Error::UnexpectedToken { position, .. } => (position, "unexpected text or tag".to_owned()),
        Error::MissingAttribute { name, position, .. } => {
            (position, format!("the attribute `{name}` is missing"))
        }
        Error::InvalidAttribute { position, .. } | Error::InvalidFormat { position, .. } => {
            (position, "this attribute is not valid".to_owned())
        }
        Error::IncludeLoaderError { position, .. }
        | Error::UnsupportedIncludeKind { position, .. } => {
            let reason = "`mj-include` is not supported; use `{% include \"id\" %}`";
            (position, reason.to_owned())
        }
        Error::EndOfStream { .. } => return (0..0, "an element is not closed".to_owned()),
        Error::ParserError { source, .. } => return (0..0, source.to_string()),
        _ => return (0..0, error.to_string()),
    };
    (position.start..position.end, reason)
}

#[cfg(test)]
mod tests;
