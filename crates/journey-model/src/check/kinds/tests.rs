//! How a channel gets its kind, and what a publish reports about it.

use journey_types::{CatalogRevision, ChannelKind};

use crate::{Catalog, CheckReport, Source, Surroundings, check_within};

/// `relay` has an email connector.
fn checked(yaml: &str) -> CheckReport {
    let surroundings = Surroundings {
        connector_kinds: [("relay".parse().unwrap(), ChannelKind::Email)].into(),
        ..Surroundings::default()
    };
    check_within(
        &[Source::new("a.yaml", yaml)],
        &Catalog::default(),
        &surroundings,
    )
}

fn documents(channel: &str, rule: &str, variant: &str) -> String {
    format!(
        "policy: p\nchannels: {{ {channel}: {{ {rule} }} }}\n---\n\
         content: c\nvariants: [ {{ channel: {channel}, {variant} }} ]"
    )
}

#[test]
fn the_kind_is_declared_or_inferred() {
    for (channel, rule, expected) in [
        ("bulk_email", "", ChannelKind::Email),
        (
            "news",
            "address: customer.traits.workEmail",
            ChannelKind::Email,
        ),
        ("news", "kind: email", ChannelKind::Email),
        (
            "crm",
            "address: customer.traits.email, kind: other",
            ChannelKind::Other,
        ),
        (
            "promo_sms",
            "address: customer.traits.phone",
            ChannelKind::Sms,
        ),
        (
            "phone_call",
            "address: customer.traits.phone",
            ChannelKind::Other,
        ),
        ("tablets", "devices: true", ChannelKind::Push),
        ("web_push", "devices: true", ChannelKind::WebPush),
        ("email_copies", "inbox: {}", ChannelKind::Other),
    ] {
        let report = checked(&documents(channel, rule, "body: Hi"));
        assert!(report.diagnostics.is_empty(), "{}", report.render());
        let published: Vec<_> = report
            .documents
            .into_iter()
            .map(|it| it.published(1))
            .collect();
        let catalog = Catalog::build(CatalogRevision::new(1), &published).unwrap();
        assert_eq!(
            catalog.policies.kind_of(channel),
            expected,
            "{channel}: {rule}"
        );
    }
}

#[test]
fn an_unclear_kind_is_a_warning_until_it_is_declared() {
    for (channel, rule, variant, kind) in [
        ("relay", "cost: 1", "body: Hi", "email"),
        ("news", "cost: 1", "subject: Hi, html: <p>Hi</p>", "email"),
        (
            "alerts",
            "address: customer.traits.phone",
            "body: Hi",
            "sms",
        ),
    ] {
        let report = checked(&documents(channel, rule, variant));
        let fix = format!("{channel}: {{ kind: {kind} }}");
        assert!(
            report.is_publishable() && report.render().contains(&fix),
            "{channel}"
        );
        let declared = checked(&documents(
            channel,
            &format!("{rule}, kind: other"),
            variant,
        ));
        assert!(declared.diagnostics.is_empty(), "{}", declared.render());
    }
}

#[test]
fn a_main_channel_keeps_its_kind() {
    let report = checked(&documents("sms", "kind: email", "body: Hi"));
    assert!(report.render().contains("always of the kind `sms`"));
}

#[test]
fn email_formats_need_an_email_channel() {
    let rejected = checked(&documents("news", "", "markdown: Hi"));
    assert!(!rejected.is_publishable());
    assert!(rejected.render().contains("news: { kind: email }"));

    let accepted = checked(&documents("news", "kind: email", "markdown: Hi"));
    assert!(accepted.is_publishable(), "{}", accepted.render());
}
