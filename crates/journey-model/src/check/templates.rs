//! Checks layouts, partials and brands against the published documents that depend on them.

use std::collections::BTreeSet;
use std::ops::Range;

use journey_content::{Content, ContentSite, LAYOUT, Layout};
use journey_expression::Budget;
use journey_types::{ContentId, TemplateId};

use super::{File, KnownByWorkspace, Part};
use crate::catalog::Catalog;
use crate::document::Document;
use crate::document::kind::DocumentKind;
use crate::document::templates::{Template, unchecked_partial};
use crate::reader::Known;

/// Makes the partials of the checked files known, before any template is read.
pub(super) fn register_partials(files: &[File<'_>], known: &mut KnownByWorkspace) {
    for (workspace, known) in known {
        let parts = files.iter().flat_map(|file| &file.parts);
        let parts = parts.filter(|it| it.kind == DocumentKind::Partial && it.serves(workspace));
        let partials = parts.filter_map(|it| Some((it.parsed_id()?, unchecked_partial(&it.root))));
        known.partials.extend(partials);
    }
}

/// Compiles the published contents and layouts that use a changed partial or layout again, and
/// reports those that would break. The others replace their published versions in later checks.
pub(super) fn recompile_dependents(
    files: &mut [File<'_>],
    published: &Catalog,
    known: &mut KnownByWorkspace,
) {
    // Ids are unique across workspaces, and each document was checked for what it may name.
    let mut all = Known {
        partials: published.templates.partials.clone(),
        ..Known::default()
    };
    let layouts = published.templates.layouts.iter();
    all.layouts = layouts.map(|(id, it)| (id.clone(), it.is_mjml())).collect();
    let parts = || files.iter().flat_map(|file| &file.parts);
    for part in parts() {
        if let Some(Document::Template(document)) = &part.document {
            document.add_to(&mut all);
        }
    }
    let mut done: BTreeSet<(DocumentKind, String)> = parts()
        .filter_map(|it| Some((it.kind, it.id.clone()?)))
        .collect();
    for file in files {
        for (kind, id, span) in file.parts.iter().filter_map(changed_template) {
            let mut report = |dependent: String, problem: String| {
                let message = format!("this {kind} breaks the published {dependent}: {problem}");
                let advice = format!("change this {kind}, or publish both together");
                file.problems.error(span.clone(), message, advice);
            };
            for (name, layout) in &published.templates.layouts {
                let depends = kind == DocumentKind::Partial && layout.partials.contains(id);
                if depends
                    && done.insert((DocumentKind::Layout, name.to_string()))
                    && let Err(problems) =
                        Layout::compile(layout.sources.clone(), &all.partials, &Budget::default())
                    && let Some((_, found)) = problems.into_iter().next()
                {
                    report(format!("layout `{name}`"), found.message);
                }
            }
            for content in published.contents.values() {
                let key = (DocumentKind::Content, content.id.to_string());
                if !depends_on(content, kind, id) || !done.insert(key) {
                    continue;
                }
                match recompile(content, published, &all, known) {
                    Ok(content) => file.dependents.push((span.clone(), content)),
                    Err(problem) => report(format!("content `{}`", content.id), problem),
                }
            }
        }
    }
}

fn changed_template(part: &Part) -> Option<(DocumentKind, &TemplateId, &Range<usize>)> {
    match &part.document {
        Some(Document::Template(document)) => Some((part.kind, &document.id, &part.id_span)),
        _ => None,
    }
}

fn depends_on(content: &Content, kind: DocumentKind, id: &TemplateId) -> bool {
    let variants = content.variants.values().flatten();
    let mut layouts = variants.filter_map(|variant| variant.fields.get(LAYOUT));
    match kind {
        DocumentKind::Partial => content.includes(id),
        DocumentKind::Layout => layouts.any(|it| it == id.as_str()),
        _ => false,
    }
}

fn recompile(
    content: &Content,
    published: &Catalog,
    all: &Known,
    known: &mut KnownByWorkspace,
) -> Result<Content, String> {
    let id: &ContentId = &content.id;
    let workspace = published.owners.of(DocumentKind::Content, id.as_str());
    let schemas = known.get(&workspace.cloned()).map(|it| &it.schemas);
    let schemas = schemas.unwrap_or(&published.around(workspace).schemas);
    let site = ContentSite {
        traits: schemas.trait_names(),
        partials: Some(&all.partials),
        layouts: Some(&all.layouts),
        budget: None,
    };
    let compiled = Content::compile(id.clone(), content.version, content.variants.clone(), &site);
    let compiled = compiled.map_err(|problems| {
        let first = problems.into_iter().next();
        first.map(|it| it.message).unwrap_or_default()
    })?;
    let contents = known.values_mut().filter_map(|it| it.contents.as_mut());
    for needs in contents.filter_map(|it| it.get_mut(id)) {
        *needs = compiled.needs();
    }
    Ok(compiled.without_sources())
}

/// A workspace has one brand, and so do the shared documents. Only theirs can set `public_url`.
pub(super) fn reject_second_brands(files: &mut [File<'_>], published: &Catalog) {
    let owner = |id: &TemplateId| {
        published
            .owners
            .of(DocumentKind::Brand, id.as_str())
            .cloned()
    };
    let brands = published.brands.keys();
    let mut brands: Vec<_> = brands.map(|id| (id.clone(), owner(id))).collect();
    for file in files {
        for part in &file.parts {
            let Some(Document::Template(document)) = &part.document else {
                continue;
            };
            let Template::Brand(brand) = &document.template else {
                continue;
            };
            if brand.public_url.is_some() && part.workspace.is_some() {
                let message = "`public_url` is shared by all workspaces";
                let advice = "set it in a brand without `workspace`";
                file.problems.error(part.id_span.clone(), message, advice);
            }
            brands.retain(|(id, _)| *id != document.id);
            match brands.iter().find(|(_, owner)| *owner == part.workspace) {
                Some((other, _)) => {
                    let message = format!("the brand `{other}` already applies to these customers");
                    let advice = format!("use the id `{other}` to replace it, or set `workspace`");
                    file.problems.error(part.id_span.clone(), message, advice);
                }
                None => brands.push((document.id.clone(), part.workspace.clone())),
            }
        }
    }
}
