//! Compiles and renders a content with one variant, for the tests of content and documents.
#![expect(missing_docs, clippy::missing_errors_doc, reason = "test helpers")]

use std::collections::BTreeMap;

use journey_expression::EvaluationError;
use journey_expression::fixture::Fixture;
use journey_types::{Channel, ContentId, ContentVersion};

use crate::{Content, ContentProblem, ContentSite, Rendered, Variant};

pub fn channel(name: &str) -> Channel {
    Channel::new(name).expect("a valid channel")
}

pub fn compile(
    on: &str,
    fields: &[(&str, &str)],
    site: &ContentSite<'_>,
) -> Result<Content, Vec<ContentProblem>> {
    let fields = fields
        .iter()
        .map(|(name, source)| ((*name).to_owned(), (*source).to_owned()));
    let variant = Variant {
        tone: None,
        stage: None,
        locale: None,
        fields: fields.collect(),
        request: None,
    };
    Content::compile(
        ContentId::new("hello").expect("a valid id"),
        ContentVersion::new(1),
        BTreeMap::from([(channel(on), vec![variant])]),
        site,
    )
}

pub fn render(on: &str, fields: &[(&str, &str)]) -> Result<Rendered, EvaluationError> {
    match compile(on, fields, &ContentSite::default()) {
        Ok(content) => content.render(&channel(on), &Fixture::new().scope()),
        Err(problems) => panic!("{fields:?} does not compile: {problems:?}"),
    }
}
