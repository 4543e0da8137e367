//! The `content` document: message templates, one variant per channel and locale.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use journey_content::{
    Content, ContentProblem, ContentSite, Finding, HTML, LAYOUT, MARKDOWN, MJML, PLAIN, Variant,
    broken_links, canonical_locale, has_include, invalid_address, is_request_field, leftovers,
};
use journey_expression::{Budget, Lint, may_be_absent, nearest, optional};
use journey_types::sms::{TEMPLATE_ID, VARIABLE_PREFIX};
use journey_types::{Channel, ContentId, ContentVersion, TemplateId, Value};

use crate::document::body_format::document_format;
use crate::document::owners;
use crate::document::request_template::read_request;
use crate::reader::{Fields, Known, Reader};
use crate::yaml::{Entry, Node, NodeValue};

/// The template fields of a variant. A worker uses those that its channel supports.
pub(crate) const TEMPLATE_FIELDS: [&str; 10] = [
    "subject",
    "preheader",
    "title",
    "body",
    "html",
    "image",
    "link",
    "sender",
    "reply_to",
    TEMPLATE_ID,
];
/// The templates that become the `html` of an email.
const SOURCE_FIELDS: [&str; 2] = [MARKDOWN, MJML];

/// Tones that one content can learn. Each needs several messages per customer before it can be
/// compared, so more tones would take years.
const LEARNED_TONES_MAX: usize = 4;

/// The templates of a content by channel, variant index and field.
type Templates<'n> = BTreeMap<(Channel, usize, String), &'n Node>;

/// Reads `content: id` with its `variants`.
pub(crate) fn read_content(reader: &mut Reader<'_, '_>, root: &Node) -> Option<Content> {
    let n_errors = reader.problems.n_errors();
    let mut fields = Fields::of(root, "a content", reader.problems)?;
    let id = fields.require("content", reader.problems);
    let variants = fields.require("variants", reader.problems);
    let traits = fields.take("traits");
    let tones = fields.take("learn_tones");
    owners::check(reader, &mut fields);
    fields.finish(reader.problems);
    let id: Option<ContentId> = id.and_then(|node| reader.id(node));
    let mut by_channel: BTreeMap<Channel, Vec<Variant>> = BTreeMap::new();
    let mut templates = Templates::new();
    for item in variants.map_or(&[][..], |node| reader.items(node, "variants")) {
        let Some((channel, variant, nodes)) = read_variant(reader, item) else {
            continue;
        };
        let listed = by_channel.entry(channel.clone()).or_default();
        for (field, node) in nodes {
            templates.insert((channel.clone(), listed.len(), field), node);
        }
        if listed.iter().any(|known| {
            (&known.locale, &known.tone, &known.stage)
                == (&variant.locale, &variant.tone, &variant.stage)
        }) {
            let whom = match &variant.locale {
                Some(locale) => format!(" and locale `{locale}`"),
                None => String::new(),
            };
            let message = format!("duplicate variant for channel `{channel}`{whom}");
            let advice = "remove one variant, or give it a different `locale`";
            reader.problems.error(item.span.clone(), message, advice);
        }
        listed.push(variant);
    }
    if let Some(node) = variants {
        warn_of_missing_defaults(reader, node, &by_channel);
    }
    let traits = traits.map_or_else(BTreeSet::new, |node| read_traits(reader, node));
    let tones = tones.map_or_else(BTreeSet::new, |node| read_tones(reader, node, &by_channel));
    if reader.known.is_new {
        check_literals(reader, &templates);
    }
    (reader.problems.n_errors() == n_errors).then_some(())?;
    match compile(reader.known, &reader.problems.budget, id?, by_channel) {
        Ok(mut content) => {
            warn_of_bare_traits(reader, &content, &templates);
            content.traits = traits;
            content.learned_tones = tones;
            Some(content)
        }
        Err(problems) => {
            for problem in problems {
                let template = templates.get(&(problem.channel, problem.position, problem.field));
                let place = template.and_then(|node| place_in(reader, node, problem.range));
                let suggestion = problem.suggestion.map(|meant| advice(&meant));
                let place = place.unwrap_or_else(|| root.span.clone());
                reader
                    .problems
                    .error_with(place, problem.message, suggestion);
            }
            None
        }
    }
}

fn compile(
    known: &Known,
    budget: &Budget,
    id: ContentId,
    variants: BTreeMap<Channel, Vec<Variant>>,
) -> Result<Content, Vec<ContentProblem>> {
    let site = ContentSite {
        traits: known.schemas.trait_names(),
        partials: Some(&known.partials),
        layouts: known.is_new.then_some(&known.layouts),
        budget: Some(budget),
    };
    let compiled = Content::compile(
        id.clone(),
        ContentVersion::default(),
        variants.clone(),
        &site,
    );
    // An old version may not fit today's partials, and must not stop the catalog. Neither must MJML
    // that earlier releases measured less exactly, or tags that `{#}` hid from their checks.
    let may_fail = |(field, source): (&String, &String)| {
        has_include(source) || field == MJML || source.contains("{#}")
    };
    let mut fields = variants.values().flatten().flat_map(|it| &it.fields);
    match compiled {
        Err(problems) if !known.is_new && fields.any(may_fail) => {
            let reason = problems.into_iter().next().map(|it| it.message);
            Ok(Content::failing(
                id,
                variants.clone(),
                reason.unwrap_or_default(),
            ))
        }
        compiled => compiled,
    }
}

/// Formats a suggestion, with the full path for a trait or an event property.
fn advice(meant: &str) -> String {
    let whole = match meant.split_once('.') {
        Some(("traits", _)) => format!(" The full path is `customer.{meant}`"),
        Some(("properties", _)) => format!(" The full path is `entry.{meant}`"),
        _ => String::new(),
    };
    format!("did you mean `{meant}`?{whole}")
}

/// Reports a problem of a template at its source position.
pub(crate) fn report(reader: &mut Reader<'_, '_>, template: &Node, found: Finding) {
    let place = place_in(reader, template, found.range).unwrap_or_else(|| template.span.clone());
    let suggestion = found.suggestion.map(|meant| advice(&meant));
    reader.problems.error_with(place, found.message, suggestion);
}

/// Maps a range of a template to a range of the source file.
pub(crate) fn place_in(
    reader: &Reader<'_, '_>,
    template: &Node,
    part: Range<usize>,
) -> Option<Range<usize>> {
    let NodeValue::Text(text) = &template.value else {
        return None;
    };
    Some(reader.place_of(template, text, part))
}

/// Reads `traits: [first_name]`: the traits that are sent along with each message.
fn read_traits(reader: &mut Reader<'_, '_>, node: &Node) -> BTreeSet<String> {
    let mut traits = BTreeSet::new();
    for item in reader.items(node, "traits") {
        let Some(name) = reader.text(item, "the name of a trait, as text,") else {
            continue;
        };
        let declared = reader.known.schemas.trait_names();
        if declared.is_some_and(|declared| !declared.contains(name)) {
            let near = nearest(name, declared.into_iter().flatten().map(String::as_str));
            let suggestion = near.map(|near| format!("did you mean `{near}`?"));
            let message = format!("the schema does not declare `{name}` for a customer");
            reader
                .problems
                .error_with(item.span.clone(), message, suggestion);
        }
        if !traits.insert(name.to_owned()) {
            let message = format!("trait `{name}` is listed twice");
            reader.problems.error_only(item.span.clone(), message);
        }
    }
    traits
}

/// Reads `learn_tones: [warm, brief]`.
fn read_tones(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    by_channel: &BTreeMap<Channel, Vec<Variant>>,
) -> BTreeSet<String> {
    let variants = by_channel.values().flatten();
    let known: BTreeSet<&str> = variants.filter_map(|it| it.tone.as_deref()).collect();
    let mut tones = BTreeSet::new();
    for item in reader.items(node, "tones") {
        let Some(tone) = reader.line(item) else {
            continue;
        };
        let (message, advice) = if tone == PLAIN {
            (
                format!("`{PLAIN}` stands for the variant without a tone, which always takes part"),
                "remove it from the list, or give your tone another name".to_owned(),
            )
        } else if !known.contains(tone.as_str()) {
            let near = nearest(&tone, known.iter().copied());
            let near = near.map(|near| format!("did you mean `{near}`?"));
            (
                format!("no variant has the tone `{tone}`"),
                near.unwrap_or_else(|| format!("add a variant with `tone: {tone}`")),
            )
        } else if tones.insert(tone) && tones.len() == LEARNED_TONES_MAX + 1 {
            (
                format!("a content can learn at most {LEARNED_TONES_MAX} tones"),
                "list fewer tones; each needs several messages per customer".to_owned(),
            )
        } else {
            continue;
        };
        reader.problems.error(item.span.clone(), message, advice);
    }
    tones
}

/// Reports addresses and links that no email can use. Other channels have other kinds of senders.
fn check_literals(reader: &mut Reader<'_, '_>, templates: &Templates<'_>) {
    for ((channel, position, field), node) in templates {
        let NodeValue::Text(source) = &node.value else {
            continue;
        };
        let has =
            |field: &str| templates.contains_key(&(channel.clone(), *position, field.to_owned()));
        let is_email = channel.as_str().contains("mail") || has("subject");
        if let Some(fix) = invalid_address(field, source).filter(|_| is_email) {
            let message = format!("`{field}` is not a valid email address");
            reader.problems.error(node.span.clone(), message, fix);
        }
        // The service that gets a request may have merge tags of its own.
        if !is_request_field(field) {
            warn_of_leftovers(reader, field, node);
        }
        let is_markup = [HTML, MARKDOWN, MJML].contains(&field.as_str());
        if let Some(format) = document_format(source).filter(|it| is_markup && *it != field) {
            let name = format.to_uppercase();
            let message =
                format!("`{field}` contains an {name} document, which will not display correctly");
            let fix = format!("change the format to {name}: use `{format}` instead of `{field}`");
            let place = reader.place_of(node, source, 0..0);
            reader.problems.warning(place, message, fix);
        }
        if let Some(at) = source.find("<mj-style inline").filter(|_| field == MJML) {
            let place = reader.place_of(node, source, at..at + "<mj-style".len());
            let message = "these styles stay in the head, which some mail clients drop";
            let fix = "write the essential styles as attributes, and remove `inline`";
            reader.problems.warning(place, message, fix);
        }
    }
}

/// Warns of merge tags of other tools, of empty, broken and sample links, and of an email that Gmail
/// clips.
pub(crate) fn warn_of_leftovers(reader: &mut Reader<'_, '_>, field: &str, node: &Node) {
    let NodeValue::Text(source) = &node.value else {
        return;
    };
    let found = leftovers(field, source).into_iter();
    for (range, message, fix) in found.chain(broken_links(field, source)) {
        let place = reader.place_of(node, source, range);
        reader.problems.warning(place, message, fix);
    }
}

/// No schema promises that a customer has a trait.
fn warn_of_bare_traits(reader: &mut Reader<'_, '_>, content: &Content, templates: &Templates<'_>) {
    for ((channel, position, field), read) in content.bare_traits() {
        let key = (channel.clone(), position, field.to_owned());
        let place = templates
            .get(&key)
            .and_then(|template| place_in(reader, template, read.range.clone()));
        reader.problems.lint(Lint {
            range: place.unwrap_or_default(),
            message: may_be_absent(&read.path, read.consequence()),
            advice: format!("provide a default: `{}`", read.safe_form()),
            path: Some(read.path.clone()),
        });
    }
}

/// Without a default variant, other locales get the first one listed, which may be unintended.
fn warn_of_missing_defaults(
    reader: &mut Reader<'_, '_>,
    node: &Node,
    by_channel: &BTreeMap<Channel, Vec<Variant>>,
) {
    for (channel, variants) in by_channel {
        let has_plain = |of: &Variant| {
            variants
                .iter()
                .any(|it| it.locale == of.locale && it.tone.is_none() && it.stage.is_none())
        };
        if !variants.iter().all(has_plain) {
            let message = format!(
                "channel `{channel}` has a variant for a `tone` or `stage`, but no default variant"
            );
            reader.problems.error(
                node.span.clone(),
                message,
                "add a variant with the same locale and no `tone` or `stage`",
            );
        }
        let Some(first) = variants.first().and_then(|first| first.locale.as_ref()) else {
            continue;
        };
        if variants.iter().all(|variant| variant.locale.is_some()) {
            let message = format!("channel `{channel}` has no variant without `locale`");
            let advice = format!(
                "customers with any other locale get `{first}`, the first listed; add a default variant"
            );
            reader.problems.warning(node.span.clone(), message, advice);
        }
    }
}

/// A variant with the nodes of its templates.
type ReadVariant<'n> = (Channel, Variant, Vec<(String, &'n Node)>);

fn read_variant<'n>(reader: &mut Reader<'_, '_>, node: &'n Node) -> Option<ReadVariant<'n>> {
    let mut fields = Fields::of(node, "a variant", reader.problems)?;
    let channel = fields.require("channel", reader.problems);
    let locale = fields.take("locale");
    let [tone, stage] =
        ["tone", "stage"].map(|name| fields.take(name).and_then(|node| reader.line(node)));
    let names = [TEMPLATE_FIELDS.as_slice(), &SOURCE_FIELDS].concat();
    fields.needs_any_of(&names);
    let templates = names.into_iter().filter_map(|name| fields.take_entry(name));
    let templates: Vec<&'n Entry> = templates.collect();
    let variables = read_variables(reader, &mut fields, &templates);
    let layout = fields.take(LAYOUT);
    fields.needs_any_of(&["request"]);
    let request = fields.take("request");
    let span = fields.span();
    fields.finish(reader.problems);
    let channel = channel.and_then(|node| reader.id::<Channel>(node));
    let locale = optional(locale, |node| read_locale(reader, node));
    if templates.is_empty() && request.is_none() {
        let message = "this variant is empty";
        let advice = "add a `body`";
        reader.problems.error(span, message, advice);
        return None;
    }
    let (mut texts, request, mut nodes) = match request {
        Some(node) => {
            let (variant, nodes) = read_request(reader, node)?;
            (variant.fields, variant.request, nodes)
        }
        None => (BTreeMap::new(), None, Vec::new()),
    };
    let named = templates.iter().map(|it| (it.key.text.clone(), &it.value));
    for (name, value) in named.chain(variables) {
        if let Some(text) = reader.text(value, "a template, as text,") {
            texts.insert(name.clone(), text.to_owned());
            nodes.push((name, value));
        }
    }
    if let Some(node) = layout
        && let Some(id) = reader.id::<TemplateId>(node)
    {
        texts.insert(LAYOUT.to_owned(), id.to_string());
        nodes.push((LAYOUT.to_owned(), node));
    }
    let variant = Variant {
        locale: locale?,
        tone,
        stage,
        fields: texts,
        request,
    };
    Some((channel?, variant, nodes))
}

fn read_locale(reader: &mut Reader<'_, '_>, node: &Node) -> Option<String> {
    let text = reader.text(node, "a locale, as text,")?;
    let canonical = canonical_locale(text);
    if canonical.as_deref() == Some(text) {
        return canonical;
    }
    let message = format!(
        "`{text}` is not a valid locale: use a language tag such as `en`, `en-GB` or `zh-Hant`"
    );
    let suggestion = canonical.map(|meant| format!("did you mean `{meant}`?"));
    reader
        .problems
        .error_with(node.span.clone(), message, suggestion);
    None
}

/// The canonical form: variants by channel. Localized variants form a list, because their order
/// affects the selection.
pub(crate) fn canonical(content: &Content) -> Value {
    let fields_of = |variant: &Variant| {
        let fields = variant.fields.iter();
        let fields = fields.filter(|(name, _)| !is_request_field(name));
        let fields = fields.map(|(name, template)| (name.clone(), Value::text(template.as_str())));
        let request = variant.request.iter();
        let request = request.map(|it| ("request".to_owned(), it.canonical(&variant.fields)));
        fields.chain(request).collect::<BTreeMap<String, Value>>()
    };
    let localized = |variant: &Variant| {
        let mut fields = fields_of(variant);
        for (name, value) in [
            ("locale", &variant.locale),
            ("tone", &variant.tone),
            ("stage", &variant.stage),
        ] {
            fields.extend(
                value
                    .iter()
                    .map(|it| (name.to_owned(), Value::text(it.as_str()))),
            );
        }
        Value::Map(fields)
    };
    let channel = |(channel, variants): (&Channel, &Vec<Variant>)| {
        let variants = match variants.as_slice() {
            [only @ Variant { locale: None, .. }] => Value::Map(fields_of(only)),
            several => Value::List(several.iter().map(localized).collect()),
        };
        (channel.to_string(), variants)
    };
    let mut fields = BTreeMap::from([
        ("content".to_owned(), Value::text(content.id.as_str())),
        (
            "variants".to_owned(),
            Value::Map(content.variants.iter().map(channel).collect()),
        ),
    ]);
    // Empty lists are omitted, so that a content without these keys keeps its hash.
    for (key, names) in [
        ("traits", &content.traits),
        ("learn_tones", &content.learned_tones),
    ] {
        if !names.is_empty() {
            let names = names.iter().map(|name| Value::text(name.as_str()));
            fields.insert(key.to_owned(), Value::List(names.collect()));
        }
    }
    Value::Map(fields)
}

/// Takes `variables` from a variant. Returns the field name and the template of each variable.
pub(crate) fn read_variables<'n>(
    reader: &mut Reader<'_, '_>,
    variant: &mut Fields<'n>,
    templates: &[&Entry],
) -> Vec<(String, &'n Node)> {
    let Some(Entry { key, value }) = variant.take_entry("variables") else {
        return Vec::new();
    };
    if templates.iter().all(|it| it.key.text != TEMPLATE_ID) {
        let message = "`variables` fill a provider's template, and require `template_id`";
        let advice = "add `template_id`, or write the values into `body`";
        reader.problems.error(key.span.clone(), message, advice);
    }
    let variables = Fields::of(value, "`variables`", reader.problems).map(Fields::rest);
    let field = |it: &'n Entry| (format!("{VARIABLE_PREFIX}{}", it.key.text), &it.value);
    variables.into_iter().flatten().map(field).collect()
}

#[cfg(test)]
mod tests;
