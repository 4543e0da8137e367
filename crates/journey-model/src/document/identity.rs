//! An `identity` document: the traits that identify a person, and the sources that may merge
//! identifiers.

mod matching;
mod normalise;

use std::collections::BTreeSet;

use journey_types::{
    ALIAS, ANONYMOUS_ID, CustomerEvent, CustomerId, IDENTIFY, IdentifierKind, IdentityId,
    JOINING_EVENTS, PLACEHOLDER_ID, PREVIOUS_ID, SourceName, Value,
};

pub use self::matching::{Agreement, Candidate, Matcher};
pub use self::normalise::Normaliser;
use crate::document::canonical::map;
use crate::document::owners;
use crate::limits::IDENTIFYING_TRAITS_MAX;
use crate::reader::{Fields, Reader};
use crate::yaml::Node;

/// The property of `login` and `alias` that names a device.
const DEVICE_ID: &str = "device_id";

/// One document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityDocument {
    /// Its id.
    pub id: IdentityId,
    /// The document's rules.
    pub rules: IdentityRules,
}

/// The rules of one document, or of all documents combined.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct IdentityRules {
    /// The identifying traits, strongest first.
    pub identifiers: Vec<(String, Normaliser)>,
    /// The sources that are trusted to merge customers.
    pub verified: BTreeSet<SourceName>,
}

impl IdentityRules {
    /// Whether there are no rules.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.identifiers.is_empty() && self.verified.is_empty()
    }

    /// Adds the rules of another document. The first rule for a trait wins.
    pub fn add(&mut self, others: &Self) {
        for identifier in &others.identifiers {
            if self
                .identifiers
                .iter()
                .all(|(name, _)| *name != identifier.0)
            {
                self.identifiers.push(identifier.clone());
            }
        }
        self.verified.extend(others.verified.iter().cloned());
    }

    /// The normalized spelling of an `email:` or `phone:` identifier. `None` if the identifier is
    /// already normalized, is a placeholder, or no rule creates identifiers of its kind.
    #[must_use]
    pub fn normalized(&self, id: &CustomerId) -> Option<CustomerId> {
        let mut forms = self.identifiers.iter().map(|(_, form)| form);
        let form = forms.find(|form| form.kind() == Some(id.kind()))?;
        let text = form.normalise(id.without_prefix())?;
        let normalized = CustomerId::new(format!("{}{text}", id.kind().prefix())).ok()?;
        (normalized != *id && !normalized.is_placeholder()).then_some(normalized)
    }

    /// The other identifiers that an event claims for its customer, regardless of its source.
    #[must_use]
    pub fn named_by(&self, event: &CustomerEvent) -> BTreeSet<CustomerId> {
        let name = event.name.as_str();
        if !JOINING_EVENTS.contains(&name) || event.properties.contains_key(PLACEHOLDER_ID) {
            return BTreeSet::new();
        }
        let text = |property: &str| Normaliser::text_of(event.properties.get(property)?);
        let id = |kind: IdentifierKind, text: String| {
            CustomerId::new(format!("{}{text}", kind.prefix())).ok()
        };
        let mut named = BTreeSet::new();
        named.extend(text(ANONYMOUS_ID).and_then(|it| id(IdentifierKind::Anonymous, it)));
        let previous = text(PREVIOUS_ID).and_then(|it| CustomerId::new(it).ok());
        if let Some(previous) =
            previous.filter(|it| name == ALIAS && *it != event.customer.customer)
        {
            named.extend(self.normalized(&previous));
            // SDKs send anonymous ids without a prefix, and only `Merge` joins two customer ids.
            named.extend(if previous.kind() == IdentifierKind::Customer {
                CustomerId::anonymous(previous.as_str()).ok()
            } else {
                Some(previous)
            });
        }
        // The properties of `identify` are traits, and couples share those.
        if name != IDENTIFY {
            named.extend(text(DEVICE_ID).and_then(|it| id(IdentifierKind::Device, it)));
            named.extend(self.identifiers.iter().filter_map(|(property, form)| {
                id(form.kind()?, form.normalise(&text(property)?)?)
            }));
        }
        named.remove(&event.customer.customer);
        named
    }

    /// Whether an `identify` or `alias` names another identifier and merges none.
    #[must_use]
    pub fn leaves_unmerged(&self, event: &CustomerEvent) -> bool {
        event.other_identifier().is_some()
            && (!self.verified.contains(&event.source)
                || event.customer.customer.is_placeholder()
                || self.named_by(event).iter().all(CustomerId::is_placeholder))
    }

    /// The merge candidate: an identifier that an `identify` or `alias` names but does not merge. A
    /// previous id without a kind also counts, because a customer may have that id.
    #[must_use]
    pub fn merge_candidate(&self, event: &CustomerEvent) -> Option<String> {
        let other = event.other_identifier()?;
        if CustomerId::new(other.as_ref()).is_ok_and(|it| it.is_placeholder()) {
            return None;
        }
        let is_anonymous =
            event.properties.get(ANONYMOUS_ID).and_then(Value::as_text) == Some(&other);
        let is_joined = self.verified.contains(&event.source)
            && (is_anonymous || self.named_by(event).contains(other.as_ref()));
        (!is_joined).then(|| other.into_owned())
    }
}

pub(crate) fn read_identity(reader: &mut Reader<'_, '_>, root: &Node) -> Option<IdentityDocument> {
    let mut fields = Fields::of(root, "an identity document", reader.problems)?;
    let id = fields.require("identity", reader.problems);
    let identifiers = fields.take("identifiers");
    let verified = fields.take("verified");
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id = id.and_then(|node| reader.id(node));
    let mut rules = IdentityRules::default();
    for node in identifiers.map_or(&[][..], |node| reader.items(node, "identifiers")) {
        let Some(identifier) = read_identifier(reader, node) else {
            continue;
        };
        if rules
            .identifiers
            .iter()
            .any(|(name, _)| *name == identifier.0)
        {
            let message = format!("the trait `{}` is listed twice", identifier.0);
            reader.problems.error_only(node.span.clone(), message);
        } else if rules.identifiers.len() == IDENTIFYING_TRAITS_MAX {
            let message = format!("`identifiers` has at most {IDENTIFYING_TRAITS_MAX} entries");
            reader.problems.error_only(node.span.clone(), message);
            break;
        }
        rules.identifiers.push(identifier);
    }
    for node in verified.map_or(&[][..], |node| reader.items(node, "sources")) {
        match reader.id::<SourceName>(node) {
            Some(source) if source.is_browser() => {
                let message = format!(
                    "`{source}` is a browser key, which is public and cannot be verified; list the \
                     name of a server key"
                );
                reader.problems.error_only(node.span.clone(), message);
            }
            source => rules.verified.extend(source),
        }
    }
    Some(IdentityDocument { id: id?, rules })
}

fn read_identifier(reader: &mut Reader<'_, '_>, node: &Node) -> Option<(String, Normaliser)> {
    let mut fields = Fields::of(node, "an identifier", reader.problems)?;
    let name = fields.require("trait", reader.problems);
    let form = fields.take("normalise");
    fields.finish(reader.problems);
    let name = name.and_then(|node| reader.line(node));
    let form = form.map_or(Some(Normaliser::Code), |node| {
        reader.word(node, &Normaliser::WORDS)
    });
    name.zip(form)
}

pub(crate) fn canonical(document: &IdentityDocument) -> Value {
    let identifiers = document.rules.identifiers.iter();
    let identifiers = identifiers.map(|(name, form)| {
        map([
            ("trait", Value::text(name.as_str())),
            ("normalise", Value::text(form.word())),
        ])
    });
    let verified = document
        .rules
        .verified
        .iter()
        .map(|source| Value::text(source.as_str()));
    map([
        ("identity", Value::text(document.id.as_str())),
        ("identifiers", Value::List(identifiers.collect())),
        ("verified", Value::List(verified.collect())),
    ])
}
