//! The traits that checked documents read and write, which a node compares with its customers.

use std::collections::BTreeSet;

use journey_expression::Expression;
use journey_types::trait_key;

use crate::document::Document;
use crate::document::schema::is_built_in_trait;
use crate::{Place, StepKind};

/// The keys of the custom traits that a document reads by name.
pub(super) fn read_by(document: &Document, expressions: &[&Expression]) -> BTreeSet<String> {
    let of_expressions = expressions
        .iter()
        .flat_map(|expression| &expression.dependencies().traits);
    let mut names: Vec<&str> = of_expressions.map(String::as_str).collect();
    if let Document::Content(content) = document {
        names.extend(content.trait_reads());
    }
    let keys = names.into_iter().map(|name| trait_key(name).into_owned());
    keys.filter(|key| key != "*" && !is_built_in_trait(key))
        .collect()
}

/// The keys of the traits that a document's steps or form fields set.
pub(super) fn written_by(document: &Document) -> Vec<String> {
    let mut names: Vec<&String> = Vec::new();
    if let Document::Form(form) = document {
        names.extend(form.fields.iter().map(|field| &field.name));
    } else if let Document::Journey(plan) = document {
        for step in &plan.steps {
            let StepKind::Update(assignments) = &step.kind else {
                continue;
            };
            for assignment in assignments {
                if let Place::Trait(name) = &assignment.place {
                    names.push(name);
                }
            }
        }
    }
    names
        .into_iter()
        .map(|name| trait_key(name).into_owned())
        .collect()
}
