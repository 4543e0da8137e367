//! Checks that the sender's domain has the SPF, DKIM and DMARC records that large mailbox providers
//! require.

use std::net::SocketAddr;

use futures::future::{join3, try_join_all};
use tokio::time::timeout;

use crate::check::{CheckStage, StageResult};
use crate::dns::{system_server, txt_records};
use crate::limits::{SPF_LOOKUPS_MAX, TEST_TIMEOUT};
use crate::mail::{MailOptions, NamedAddress};
use crate::provider::Provider;
use crate::said::shortened;

/// Names that never have records in the public DNS (RFC 2606).
const RESERVED: [&str; 7] = [
    "example",
    "invalid",
    "localhost",
    "test",
    "example.com",
    "example.net",
    "example.org",
];
const DNS_FIX: &str = "set `dns-server` to a name server that this node can reach";

type Checked = Result<StageResult, String>;

/// The results of the stages `spf`, `dkim` and `dmarc`.
///
/// An address in the email's `sender` field replaces the connector's, as it does at dispatch. SPF
/// covers the return path, which that field does not change.
pub async fn check_sender_domain(
    mail: &MailOptions,
    sender: Option<&str>,
    provider: Option<Provider>,
) -> Vec<StageResult> {
    let stages = [CheckStage::Spf, CheckStage::Dkim, CheckStage::Dmarc];
    let skipped = |detail: &str, fix: &str| stages.map(|it| it.skipped(detail, fix)).into();
    let domain_of = |text: &str| {
        let sender = NamedAddress::parse(text).ok()?;
        Some(sender.address.domain().to_ascii_lowercase())
    };
    let Some(own_domain) = &domain_of(&mail.sender) else {
        return Vec::new();
    };
    let domain = sender.and_then(domain_of);
    let domain = domain.as_ref().unwrap_or(own_domain);
    if mail.dns_server.is_none() && with_parents(domain).any(|it| RESERVED.contains(&it)) {
        return skipped(&format!("{domain} is reserved for examples"), "");
    }
    let Some(server) = mail.dns_server.or_else(system_server) else {
        return skipped("the system has no name server", DNS_FIX);
    };
    let bounce_domain = mail.return_path.as_ref().and_then(|it| it.rsplit_once('@'));
    let checks = join3(
        spf(
            server,
            bounce_domain.map_or(own_domain, |it| it.1),
            provider,
        ),
        dkim(server, domain, mail.dkim_selector.as_deref(), provider),
        dmarc(server, domain),
    );
    let Ok(checked) = timeout(TEST_TIMEOUT, checks).await else {
        return skipped("the name server is too slow", DNS_FIX);
    };
    let results = stages.into_iter().zip(<[Checked; 3]>::from(checked));
    let results = results.map(|(stage, it)| it.unwrap_or_else(|why| stage.skipped(why, DNS_FIX)));
    results.collect()
}

async fn spf(server: SocketAddr, domain: &str, provider: Option<Provider>) -> Checked {
    let stage = CheckStage::Spf;
    let include = provider.map(Provider::spf_include);
    match &records(server, domain, "v=spf1").await?[..] {
        [] => {
            let senders =
                include.map_or("ip4:RELAY_ADDRESS".to_owned(), |it| format!("include:{it}"));
            let fix = format!("add the TXT record {domain} \"v=spf1 {senders} ~all\"");
            Ok(stage.warning(format!("{domain} has no SPF record"), fix))
        }
        [record] => {
            if let Some(include) =
                include.filter(|_| !provider.is_some_and(Provider::has_bounce_domain))
                && !includes(server, record, include).await?
            {
                let fix = format!("add include:{include} to the TXT record {domain}");
                return Ok(stage.warning(format!("{domain} does not allow the provider"), fix));
            }
            Ok(stage.passed(format!("{domain}: {}", shortened(record.as_bytes()))))
        }
        [..] => Ok(stage.warning(
            format!("{domain} has several SPF records, so receivers ignore them all"),
            "merge them into one record",
        )),
    }
}

/// Whether an SPF record includes a domain, directly or through other records.
async fn includes(server: SocketAddr, record: &str, wanted: &str) -> Result<bool, String> {
    let names_in = |record: &str| -> Vec<String> {
        let terms = record
            .split_whitespace()
            .map(|it| it.trim_start_matches('+'));
        let names =
            terms.filter_map(|it| it.strip_prefix("include:").or(it.strip_prefix("redirect=")));
        // A name with a macro depends on the email.
        let names = names.filter(|it| !it.contains('%'));
        names.map(str::to_ascii_lowercase).collect()
    };
    let mut names = names_in(record);
    for idx in 0..SPF_LOOKUPS_MAX {
        if names
            .iter()
            .any(|it| with_parents(it).any(|it| it == wanted))
        {
            return Ok(true);
        }
        let Some(name) = names.get(idx) else { break };
        let included = records(server, name, "v=spf1").await?;
        names.extend(included.iter().flat_map(|it| names_in(it)));
    }
    Ok(false)
}

/// DNS cannot list a domain's keys, so this tries the configured or the usual selectors.
async fn dkim(
    server: SocketAddr,
    domain: &str,
    selector: Option<&str>,
    provider: Option<Provider>,
) -> Checked {
    const SELECTOR_FIX: &str =
        "set `dkim-selector` to the `s=` of an email's DKIM-Signature header";
    let stage = CheckStage::Dkim;
    let usual = provider.map_or(&["default", "mail", "dkim"][..], Provider::dkim_selectors);
    let selectors = selector.as_ref().map_or(usual, std::slice::from_ref);
    let names: Vec<String> = (selectors.iter())
        .map(|it| format!("{it}._domainkey.{domain}"))
        .collect();
    let Some(first) = names.first() else {
        return Ok(stage.skipped("each account has its own selector", SELECTOR_FIX));
    };
    let found = try_join_all(names.iter().map(|it| txt_records(server, it))).await?;
    // An empty key has been revoked.
    let has_key = |records: &Vec<String>| records.iter().any(|it| tag(it, "p").is_some());
    Ok(match names.iter().zip(found).find(|(_, it)| has_key(it)) {
        Some((name, _)) => stage.passed(format!("{name} has a key")),
        None => stage.warning(
            format!("{first} has no key"),
            format!("add the DKIM record that your provider shows, or {SELECTOR_FIX}"),
        ),
    })
}

/// A subdomain without a record inherits that of its parent.
async fn dmarc(server: SocketAddr, domain: &str) -> Checked {
    const RECORD: &str = "\"v=DMARC1; p=none\"";
    let stage = CheckStage::Dmarc;
    for parent in with_parents(domain).filter(|it| it.contains('.')) {
        let name = format!("_dmarc.{parent}");
        match &records(server, &name, "v=dmarc1").await?[..] {
            [] => {}
            [record] if tag(record, "p").is_some() => {
                return Ok(stage.passed(format!("{name}: {}", shortened(record.as_bytes()))));
            }
            [..] => {
                let fix = format!("keep one TXT record {name} with a policy, such as {RECORD}");
                return Ok(stage.warning(format!("{name} is invalid"), fix));
            }
        }
    }
    let fix = format!("add the TXT record _dmarc.{domain} {RECORD}");
    Ok(stage.warning(format!("{domain} has no DMARC record"), fix))
}

/// The TXT records that start with a version such as `v=spf1`.
async fn records(server: SocketAddr, name: &str, version: &str) -> Result<Vec<String>, String> {
    let mut records = txt_records(server, name).await?;
    records.retain(|it| {
        let first = it.split([' ', ';']).next();
        first.is_some_and(|it| it.eq_ignore_ascii_case(version))
    });
    Ok(records)
}

/// A non-empty value in a list such as `v=DKIM1; p=MIIB`.
fn tag<'r>(record: &'r str, name: &str) -> Option<&'r str> {
    let mut tags = record.split(';').filter_map(|it| it.split_once('='));
    let (_, value) = tags.find(|(it, _)| it.trim() == name)?;
    Some(value.trim()).filter(|it| !it.is_empty())
}

fn with_parents(domain: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(domain), |it| Some(it.split_once('.')?.1))
}

#[cfg(test)]
mod tests;
