//! Warns of email that endangers the sender's reputation: marketing without a working unsubscribe
//! link or a postal address.

pub(crate) mod rejection;

use journey_content::IMAGE_PATH;
use journey_model::{
    Catalog, CheckReport, Diagnostic, DocumentKind, Plan, PublishedDocument, SERVICE_PURPOSE,
    Source, StepKind,
};
use journey_node::convert::workspace_id;
use journey_node::missing_link::{LinkCheck, MissingLink};
use journey_node::node::Node;
use journey_proto::v1 as wire;
use journey_types::{CatalogRevision, Channel, ContentId, JourneyId};

/// A message and its advice.
type Warning = (String, &'static str);

/// Adds the warnings about the checked contents, journeys and policies, and the error about a
/// broadcast that cannot be sent.
pub(crate) fn warn(node: &Node, sources: &[Source], report: &mut CheckReport) {
    add_warnings(node, sources, report, false);
}

/// Also warns of a missing postal address. That is a guess, so a publish does not repeat it.
pub(crate) fn review(node: &Node, sources: &[Source], report: &mut CheckReport) {
    add_warnings(node, sources, report, true);
}

fn add_warnings(node: &Node, sources: &[Source], report: &mut CheckReport, is_review: bool) {
    let documents = report.documents.iter().cloned();
    let documents = documents.map(|document| document.published(u32::MAX));
    let documents: Vec<_> = documents.chain(published_partials(node)).collect();
    let Ok(checked) = Catalog::build(CatalogRevision::default(), &documents) else {
        return;
    };
    let published = node.catalog();
    // A checked shared brand replaces the published one, and can set or remove the public URL.
    let is_shared = |id: &str| checked.owners.of(DocumentKind::Brand, id).is_none();
    let links = if checked.brands.keys().any(|id| is_shared(id.as_str())) {
        node.link_check_with(&checked)
    } else {
        node.link_check()
    };
    for document in &report.documents {
        let (kind, id) = (document.kind, document.id.as_str());
        let workspace = checked.owners.of(kind, id);
        let catalogs = [checked.around(workspace), published.around(workspace)];
        let source = sources
            .iter()
            .find(|source| source.name == document.source_name);
        let mut warnings: Vec<Warning> = Vec::new();
        if kind == DocumentKind::Content && !links.has_public_url {
            warnings.extend(unusable_variable(&checked, id));
        } else if kind == DocumentKind::Policy {
            warnings = of_default_purpose(links, catalogs, id);
        } else if kind == DocumentKind::Journey
            && let Some(plan) = JourneyId::new(id)
                .ok()
                .and_then(|it| catalogs[0].newest_plan(&it))
        {
            match source.and_then(|source| rejection::of_broadcast(links, catalogs, plan, source)) {
                Some(error) => report.diagnostics.push(error),
                None => warnings.extend(missing_link(links, &catalogs, plan)),
            }
            if is_review {
                warnings.extend(missing_address(&catalogs, plan));
            }
        }
        if document.source.contains(IMAGE_PATH)
            && let Some((cause, advice)) = crate::images::unreachable(links)
        {
            warnings.push((format!("{kind} `{id}` has an image, but {cause}"), advice));
        }
        let missing = crate::images::missing(node, &document.source).into_iter();
        warnings.extend(missing.map(|(_, message, advice)| (message, advice)));
        warnings.extend(missing_confirm_link(catalogs, kind, id));
        if kind == DocumentKind::Content {
            warnings.extend(missing_brand_field(catalogs, id));
        }
        if let Some(source) = source {
            // The warning points at the document's first key, not at its separator.
            let text = document.source.trim_start_matches("---").trim_start();
            for (message, advice) in warnings {
                let warning = Diagnostic::of_document(source, text, message, advice);
                report.diagnostics.push(warning);
            }
        }
    }
}

/// The warnings about a published journey.
pub(crate) fn of_journey(node: &Node, catalog: &Catalog, id: &JourneyId) -> Vec<String> {
    let catalog = catalog.around(catalog.owners.of(DocumentKind::Journey, id.as_str()));
    let plan = catalog.newest_plan(id);
    in_words(plan.and_then(|plan| missing_link(node.link_check(), &[catalog], plan)))
}

/// The warnings about the journeys that an operation launches.
pub(crate) fn of_launches(node: &Node, directives: &[wire::Directive]) -> Vec<String> {
    let catalog = node.catalog();
    launched(directives)
        .flat_map(|id| of_journey(node, &catalog, &id))
        .collect()
}

fn launched(directives: &[wire::Directive]) -> impl Iterator<Item = JourneyId> {
    let launches = directives.iter();
    launches
        .filter(|it| matches!(it.verb, Some(wire::directive::Verb::Launch(_))))
        .filter_map(|it| JourneyId::new(&it.journey).ok())
}

/// The warnings about a transactional message that goes out on `channel`.
pub(crate) fn of_send(node: &Node, asked: &wire::SendMessageRequest, channel: &str) -> Vec<String> {
    let purpose = asked.purpose.as_str();
    if purpose.is_empty() || purpose == SERVICE_PURPOSE {
        return Vec::new();
    }
    let (catalog, workspace) = (node.catalog(), workspace_id(&asked.workspace).ok());
    let catalog = catalog.around(workspace.as_ref());
    let content = catalog.contents.get(asked.content.as_str());
    let channel = Channel::new(channel).ok();
    let cause = channel
        .filter(|it| catalog.policies.is_email(it))
        .and_then(|channel| {
            let is_request = content.is_some_and(|it| it.has_request_without_link(&channel));
            node.link_check().missing(is_request)
        });
    let mut warnings = in_words(cause.map(|it| warning("this call", purpose, it)));
    if !asked.cc.is_empty() || !asked.bcc.is_empty() {
        warnings.push(format!(
            "the copies of this email for the purpose `{purpose}` have the main recipient's unsubscribe link; send one message to each recipient"
        ));
    }
    warnings
}

fn in_words(warning: Option<Warning>) -> Vec<String> {
    Vec::from_iter(warning.map(|(message, advice)| format!("{message}; {advice}")))
}

fn warning(sender: &str, purpose: &str, cause: MissingLink) -> Warning {
    let message = format!("{sender} sends email for the purpose `{purpose}`, but {cause}");
    (message, cause.advice())
}

fn missing_brand_field(catalogs: [&Catalog; 2], id: &str) -> Option<Warning> {
    let brands = catalogs.map(|catalog| &catalog.brand);
    let field = catalogs[0].contents.get(id)?.missing_brand_field(&brands)?;
    let message =
        format!("content `{id}` prints `brand.{field}`, which is not set and stays empty");
    Some((
        message,
        "set it in the brand, or remove it from the template",
    ))
}

/// A checked content can read a link variable in a partial that is already published.
fn published_partials(node: &Node) -> Vec<PublishedDocument> {
    let (metadata, kind) = (node.metadata().current(), DocumentKind::Partial);
    let partials = metadata.documents().filter(|it| it.kind == kind.word());
    let partials = partials.map(|it| PublishedDocument {
        kind,
        id: it.id.clone(),
        version: it.version,
        hash: it.hash.clone(),
        source_name: it.source_name.clone(),
        source: it.source.clone(),
    });
    partials.collect()
}

fn unusable_variable(checked: &Catalog, id: &str) -> Option<Warning> {
    let variable = checked.contents.get(id)?.link_variable()?;
    let message = format!(
        "content `{id}` uses `{variable}`, but the node has no public URL, so these messages are not sent"
    );
    Some((message, MissingLink::NoPublicUrl.advice()))
}

/// The warning about a form, or about a form's confirmation, that nobody can confirm.
fn missing_confirm_link(catalogs: [&Catalog; 2], kind: DocumentKind, id: &str) -> Option<Warning> {
    let forms = catalogs.iter().flat_map(|it| it.forms.values());
    let form = forms.filter_map(|it| it.last()).find(|it| {
        (kind, id) == (DocumentKind::Form, it.id.as_str())
            || (kind, id) == (DocumentKind::Content, it.confirmation.as_str())
    })?;
    let mut contents = catalogs.iter();
    let content = contents.find_map(|it| it.contents.get(&form.confirmation))?;
    let emails = content.variants.iter();
    let emails =
        emails.filter(|(channel, _)| catalogs.iter().any(|it| it.policies.is_email(channel)));
    let mut sources = emails.flat_map(|it| it.1).flat_map(|it| it.fields.values());
    let message = format!(
        "content `{}` has no email with `confirm_url`, so nobody can confirm form `{}`",
        content.id, form.id
    );
    let advice = "add a link to `{{ confirm_url }}`";
    (!sources.any(|it| it.contains("confirm_url"))).then_some((message, advice))
}

/// The warnings about the published journeys that a new `default_purpose` turns into marketing.
fn of_default_purpose(links: LinkCheck<'_>, catalogs: [&Catalog; 2], policy: &str) -> Vec<Warning> {
    let [checked, published] = catalogs;
    let own = checked.policy_documents.get(policy);
    let purpose = own.and_then(|it| it.rules.default_purpose.as_ref());
    if purpose.is_none() || purpose == published.policies.default_purpose.as_ref() {
        return Vec::new();
    }
    let workspace = checked.owners.of(DocumentKind::Policy, policy);
    let journeys = published.journeys.keys();
    journeys
        .filter(|id| !checked.journeys.contains_key(*id))
        .filter(|id| {
            published
                .owners
                .serves(DocumentKind::Journey, id.as_str(), workspace)
        })
        .filter_map(|id| published.newest_plan(id).filter(|it| it.lacks_purpose()))
        .filter_map(|plan| missing_link(links, &catalogs, plan))
        .collect()
}

/// A document of an earlier catalog replaces that of a later one.
fn missing_link(links: LinkCheck<'_>, catalogs: &[&Catalog], plan: &Plan) -> Option<Warning> {
    let purpose = marketing_purpose(catalogs, plan)?;
    let cause = emails(catalogs, plan)
        .into_iter()
        .find_map(|(id, channel)| {
            let content = catalogs.iter().find_map(|it| it.contents.get(id));
            links.missing(content.is_some_and(|it| it.has_request_without_link(channel)))
        })?;
    Some(warning(
        &format!("journey `{}`", plan.journey),
        purpose,
        cause,
    ))
}

fn missing_address(catalogs: &[&Catalog], plan: &Plan) -> Option<Warning> {
    marketing_purpose(catalogs, plan)?;
    let mut emails = emails(catalogs, plan).into_iter();
    let (id, _) =
        emails.find(|(id, channel)| Catalog::lacks_postal_address(catalogs, id, channel))?;
    let message =
        format!("the marketing email `{id}` shows no postal address, which many countries require");
    let advice = if catalogs.iter().any(|it| it.brand.address.is_some()) {
        "write the address in its footer, or use a layout that shows the brand's address"
    } else {
        "set the brand's postal address, or write the address in the footer"
    };
    Some((message, advice))
}

/// The purpose of a journey's messages, unless it is `service`.
fn marketing_purpose<'p>(catalogs: &[&'p Catalog], plan: &'p Plan) -> Option<&'p str> {
    let default = catalogs
        .iter()
        .find_map(|it| it.policies.default_purpose.as_ref());
    let purpose = default.filter(|_| !plan.names_purpose);
    Some(purpose.unwrap_or(&plan.policy.purpose).as_str()).filter(|it| *it != SERVICE_PURPOSE)
}

/// The content and the channel of each email that the journey can send.
fn emails<'p>(catalogs: &[&Catalog], plan: &'p Plan) -> Vec<(&'p ContentId, &'p Channel)> {
    let mut emails = Vec::new();
    for step in &plan.steps {
        if let StepKind::Message(message) = &step.kind {
            let channels = message.channels.iter();
            let channels =
                channels.filter(|name| catalogs.iter().any(|it| it.policies.is_email(name)));
            emails.extend(channels.map(|channel| (&message.content, channel)));
        }
    }
    emails
}
