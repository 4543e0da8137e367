//! Compiles MJML to HTML.
//!
//! A queued message stores its MJML, which is a fraction of the size of the HTML and does not depend
//! on any document version. The compiler sees slots instead of values, so all messages that take
//! the same branches of a template share one cached result.

use std::collections::HashMap;
use std::ops::Range;
use std::sync::{Arc, Mutex, PoisonError};

use mrml::prelude::parser::Error;
use mrml::prelude::render::RenderOptions;

use super::finding::{Finding, finding};
use super::html::{Piece, pieces};
use super::limits::{MJML_CACHE_SIZE_BYTES_MAX, MJML_DEPTH_MAX};
use super::marks::Slotted;
use super::tags::tags;
use crate::suggest::nearest;

const DOCUMENT_START: &str = "<mjml><mj-body>";
const DOCUMENT_END: &str = "</mj-body></mjml>";
/// The HTML elements that have no closing tag.
const VOID_ELEMENTS: [&str; 7] = ["br", "hr", "img", "meta", "link", "col", "wbr"];
/// The MJML elements, without `mj-`. The compiler passes unknown ones through as HTML.
const ELEMENTS: &str = "accordion accordion-element accordion-text accordion-title all attributes \
    body breakpoint button carousel carousel-image class column divider font group head hero \
    html-attribute html-attributes image include navbar navbar-link preview raw section selector \
    social social-element spacer style table text title wrapper";

/// Compiled HTML by the MJML that it was compiled from.
#[derive(Default)]
pub(super) struct MjmlCache(Mutex<Entries>);

#[derive(Default)]
struct Entries {
    html: HashMap<String, Arc<str>>,
    size_bytes: usize,
}

impl MjmlCache {
    /// Converts a rendered MJML document, or sections without a document, to HTML with marked values.
    pub(super) fn to_html(&self, marked: &str) -> Result<String, Finding> {
        let slotted = Slotted::of(marked);
        Ok(slotted.fill(&self.compiled(&slotted.markup)?))
    }

    pub(super) fn compiled(&self, mjml: &str) -> Result<Arc<str>, Finding> {
        let entries = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(html) = entries().html.get(mjml) {
            return Ok(Arc::clone(html));
        }
        let html: Arc<str> = compile(mjml)?.into();
        let mut entries = entries();
        if entries.size_bytes > MJML_CACHE_SIZE_BYTES_MAX {
            *entries = Entries::default();
        }
        entries.size_bytes += mjml.len() + html.len();
        entries.html.insert(mjml.to_owned(), Arc::clone(&html));
        Ok(html)
    }
}

/// Whether the MJML has its own `<mjml>` root, rather than only sections for a layout.
pub(super) fn is_document(mjml: &str) -> bool {
    let first = pieces(mjml).find_map(|piece| match piece {
        Piece::Tag(tag) => Some(tag.name),
        Piece::Text(_) | Piece::Comment => None,
    });
    first == Some("mjml")
}

/// Compiles a template with all its branches at once, at publish. Each tag is replaced with filler
/// of the same length, so that an error points to the right place.
pub(super) fn check(source: &str) -> Option<Finding> {
    let mut mjml = source.to_owned();
    let comments = source
        .match_indices("{#")
        .filter_map(|(start, _)| Some((start..start + source[start..].find("#}")? + 2, true)));
    let tags = tags(source).into_iter();
    for (range, is_blank) in tags.map(|it| (it.range, it.is_statement)).chain(comments) {
        let filler = if is_blank { " " } else { "x" };
        mjml.replace_range(range.clone(), &filler.repeat(range.len()));
    }
    unknown_element(&mjml).or_else(|| compile(&mjml).err())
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
    if depth(mjml) > MJML_DEPTH_MAX {
        let message = format!("invalid MJML: elements are nested more than {MJML_DEPTH_MAX} deep");
        return Err(finding(0..0, message));
    }
    let (start, end) = match is_document(mjml) {
        true => ("", ""),
        false => (DOCUMENT_START, DOCUMENT_END),
    };
    let parsed = mrml::parse(format!("{start}{mjml}{end}")).map_err(|error| {
        let (range, reason) = describe(&error);
        let range = range.start.saturating_sub(start.len())..range.end.saturating_sub(start.len());
        let range = mjml.get(range.clone()).map_or(0..0, |_| range);
        finding(range, format!("invalid MJML: {reason}"))
    })?;
    // By default, MJML links to Google Fonts. `<mj-font>` adds a font explicitly.
    let options = RenderOptions {
        fonts: HashMap::new(),
        ..RenderOptions::default()
    };
    let html = parsed.element.render(&options);
    html.map_err(|error| finding(0..0, format!("invalid MJML: {error}")))
}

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
        Error::IncludeLoaderError { position, .. } => {
            let reason = "`mj-include` is not supported; use `{% include \"id\" %}`";
            (position, reason.to_owned())
        }
        Error::EndOfStream { .. } => return (0..0, "an element is not closed".to_owned()),
        Error::ParserError { source, .. } => return (0..0, source.to_string()),
        Error::SizeLimit { .. } | Error::NoRootNode => return (0..0, error.to_string()),
    };
    (position.start..position.end, reason)
}

/// The deepest nesting of elements. The compiler recurses once for each level.
fn depth(mjml: &str) -> usize {
    let (mut open, mut deepest) = (Vec::new(), 0);
    // The compiler also parses the contents of conditional comments.
    let mjml = mjml.replace("<!", "");
    for piece in pieces(&mjml) {
        let Piece::Tag(tag) = piece else { continue };
        if tag.is_closing {
            open.pop_if(|name| *name == tag.name);
        } else if !tag.source.ends_with("/>") && !VOID_ELEMENTS.contains(&tag.name) {
            open.push(tag.name);
            deepest = deepest.max(open.len());
        }
    }
    deepest
}
