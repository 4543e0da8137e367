//! Default purposes, series at the edge of a cap, and keys that change the hash.

use journey_types::{CatalogRevision, DefinitionVersion, WorkspaceId};

use super::check_text;
use crate::catalog::{Catalog, PublishedDocument};
use crate::check::{CheckReport, check};
use crate::diagnostic::Source;

const CONTENT: &str =
    "content: c\nvariants: [{ channel: email, body: hi }, { channel: sms, body: hi }]\n";
const SEND: &str = "message: { content: c, channels: [email] }";
const SERVICE: &str = "policy: { purpose: service }\n";
const MARKETING_BY_DEFAULT: &str =
    "policy: house\ndefault_purpose: marketing\npurposes: { marketing: { default: denied } }\n";

fn news(extra: &str) -> String {
    format!("journey: news\nentry: [{{ event: e }}]\nsteps: {{ s: {{ {SEND} }} }}\n{extra}")
}

fn messages(report: &CheckReport) -> Vec<&str> {
    assert!(report.is_publishable(), "{}", report.render());
    report.diagnostics.iter().map(|it| &*it.message).collect()
}

/// Published documents. As on a node, an unchanged hash creates no version.
#[derive(Default)]
struct Cluster {
    documents: Vec<PublishedDocument>,
    catalog: Catalog,
}

impl Cluster {
    fn publish(&mut self, texts: &[&str]) -> CheckReport {
        let text = [texts, &[CONTENT]].concat().join("---\n");
        let report = check(&[Source::new("a.yaml", text)], &self.catalog);
        for new in report.documents.clone() {
            let mut versions = self.documents.iter();
            let live = versions.rfind(|it| (it.kind, &it.id) == (new.kind, &new.id));
            if live.is_none_or(|live| live.hash != new.hash) {
                let version = live.map_or(1, |live| live.version + 1);
                self.documents.push(new.published(version));
            }
        }
        self.catalog = Catalog::build(CatalogRevision::new(1), &self.documents).unwrap();
        report
    }

    /// The purpose of each version of `news`.
    fn purposes(&self, workspace: &str) -> Vec<&str> {
        let catalog = self.catalog.within(&WorkspaceId::new(workspace).unwrap());
        let plans = catalog.journeys["news"].versions.values();
        plans.map(|plan| &*plan.policy.purpose).collect()
    }

    fn newest(&self) -> DefinitionVersion {
        self.catalog.journeys["news"].newest
    }
}

#[test]
fn the_warning_for_an_earlier_journey_says_that_it_counts_as_service() {
    let mut cluster = Cluster::default();
    cluster.publish(&[&news("")]);
    let earlier = cluster.catalog.journeys.keys().cloned().collect();
    cluster.catalog = cluster.catalog.with_earlier_journeys(earlier);
    let report = cluster.publish(&[&news("policy: { priority: 9 }\n")]);
    assert!(messages(&report)[0].contains("counts as `service` until"));
}

#[test]
fn a_journey_without_a_purpose_gets_a_warning() {
    let mut cluster = Cluster::default();
    insta::assert_snapshot!(cluster.publish(&[&news("")]).render(), @r"
    warning: journey `news` names no purpose, so its messages need no opt-in, and only an opt-out of everything stops them
     --> a.yaml:1:10
      |
    1 | journey: news
      |          ^^^^
      = add `policy: { purpose: marketing }`, or `policy: { purpose: service }` for transactional messages; or set `default_purpose` in a policy
    ");
    assert_eq!(cluster.purposes("default"), ["service"]);
    let with_priority = cluster.publish(&[&news("policy: { priority: 9 }\n")]);
    assert_eq!(messages(&with_priority).len(), 1);
    let silent = "journey: silent\nentry: [{ event: e }]\nsteps: { s: { delay: 1d } }\n";
    assert_eq!(cluster.publish(&[&news(SERVICE), silent]).render(), "");
}

#[test]
fn the_default_purpose_applies_to_published_journeys() {
    let mut cluster = Cluster::default();
    cluster.publish(&[&news("")]);
    assert_eq!(
        messages(&cluster.publish(&[MARKETING_BY_DEFAULT])),
        [
            "this policy changes the purpose of published journeys that name none: `news` (`service` to `marketing`)"
        ]
    );
    assert_eq!(cluster.purposes("default"), ["marketing"]);
    let again = cluster.publish(&[MARKETING_BY_DEFAULT, &news("")]);
    assert_eq!((&*again.render(), cluster.newest().get()), ("", 1));
    let removed = cluster.publish(&["policy: house\n"]);
    assert!(messages(&removed)[0].ends_with("(`marketing` to `service`)"));
    assert_eq!(cluster.purposes("default"), ["service"]);
}

#[test]
fn a_workspace_has_its_own_default_purpose() {
    let mut cluster = Cluster::default();
    let own = format!("{MARKETING_BY_DEFAULT}workspace: shop\n");
    cluster.publish(&[&news(""), &own]);
    assert_eq!(cluster.purposes("shop"), ["marketing"]);
    assert_eq!(cluster.purposes("default"), ["service"]);
}

#[test]
fn naming_service_creates_a_version_that_no_default_changes() {
    let hash_of = |extra| {
        Cluster::default().publish(&[&news(extra)]).documents[0]
            .hash
            .clone()
    };
    assert_eq!(hash_of(""), hash_of(SERVICE), "released hashes stay valid");
    let mut cluster = Cluster::default();
    for (extra, version) in [("", 1), ("", 1), (SERVICE, 2), (SERVICE, 2)] {
        cluster.publish(&[&news(extra)]);
        assert_eq!(cluster.newest().get(), version);
    }
    assert_eq!(cluster.publish(&[MARKETING_BY_DEFAULT]).render(), "");
    assert_eq!(cluster.purposes("default"), ["service", "service"]);
    cluster.publish(&[&news("")]);
    assert_eq!(
        cluster.purposes("default"),
        ["marketing", "service", "marketing"]
    );
}

#[test]
fn a_default_purpose_is_declared_and_set_once() {
    let undeclared = check_text("policy: a\ndefault_purpose: marketting\n");
    assert!(!undeclared.is_publishable());
    let message = &undeclared.diagnostics[0].message;
    assert!(message.starts_with("no policy declares the purpose `marketting`"));
    let twice = format!("{MARKETING_BY_DEFAULT}---\npolicy: b\ndefault_purpose: service\n");
    assert!(!check_text(&twice).is_publishable());
}

#[test]
fn new_keys_change_the_hash() {
    let journey = "journey: a\nentry: [{ event: e }]\nsteps:\n  s:\n    delay: 1d\n";
    let segment = "segment: a\nwhen: history.count('e') > 0\n";
    let cap = "policy: a\ncaps:\n  c:\n    max: 1\n    per: ";
    for (common, old, new, key) in [
        (journey, "", "public_title: A", "public_title"),
        (journey, "", "    public_title: A", "public_title"),
        (segment, "", "public_title: A", "public_title"),
        (
            "policy: a\n",
            "",
            "default_purpose: service",
            "default_purpose",
        ),
        (cap, "1d", "calendar_day", "calendar_day"),
    ] {
        let [old, new] =
            [old, new].map(|it| check_text(&format!("{common}{it}\n")).documents.remove(0));
        assert_ne!(old.hash, new.hash, "{key}");
    }
    let unknown = check_text(&format!("{cap}calendar_year\n")).render();
    assert!(
        unknown.contains("write `calendar_day`, `calendar_week` or"),
        "{unknown}"
    );
}

fn capped(cap: &str) -> String {
    format!("policy: house\ncaps: {{ limit: {{ {cap}, then: skip }} }}\n")
}

/// Three messages with the same step before the second and the third.
fn course(pause: &str) -> String {
    format!(
        "journey: course\nentry: [{{ event: e }}]\n{SERVICE}steps:\n  a: {{ {SEND}, next: p }}\n  \
         p: {{ {pause}, next: b }}\n  b: {{ {SEND}, next: q }}\n  q: {{ {pause}, next: c }}\n  \
         c: {{ {SEND} }}\n"
    )
}

fn scheduled(cron: &str) -> String {
    news(SERVICE).replace(
        "event: e",
        &format!("schedule: '{cron}', zone: Europe/Berlin"),
    )
}

#[test]
fn a_series_at_the_edge_of_a_rolling_cap_gets_a_warning() {
    let (daily, by_delay) = (scheduled("0 9 * * *"), course("delay: 1d"));
    let awaiting = by_delay.replace("[email]", "[email], await: sent");
    for (cap, journey, is_at_edge) in [
        ("max: 1, per: 1d", &daily, true),
        ("max: 7, per: 7d", &daily, true),
        ("max: 1, per: 7d", &scheduled("0 9 * * mon"), true),
        ("max: 1, per: 24h", &by_delay, true),
        ("max: 2, per: 2d", &by_delay, true),
        (
            "max: 1, per: 1d",
            &course("delay: { until_local: '09:00' }"),
            true,
        ),
        (
            "max: 1, per: 1d",
            &course("wait_until: [{ after: 1d }]"),
            true,
        ),
        ("max: 1, per: calendar_day", &daily, false),
        ("max: 1, per: 20h", &daily, false),
        ("max: 2, per: 1d", &daily, false),
        ("max: 1, per: 1d, purposes: [marketing]", &daily, false),
        ("max: 1, per: 1d, channels: [sms]", &by_delay, false),
        ("max: 1, per: 1d, opt_in: true", &by_delay, false),
        ("max: 3, per: 2d", &by_delay, false),
        ("max: 1, per: 1d", &course("delay: 25h"), false),
        ("max: 1, per: 1d", &awaiting, false),
    ] {
        let report = Cluster::default().publish(&[&capped(cap), journey]);
        assert_eq!(
            messages(&report).len(),
            usize::from(is_at_edge),
            "{cap}\n{journey}"
        );
    }
}

#[test]
fn a_new_cap_is_checked_against_published_journeys() {
    let mut cluster = Cluster::default();
    cluster.publish(&[&scheduled("0 9 * * *")]);
    insta::assert_snapshot!(cluster.publish(&[&capped("max: 1, per: 1d")]).render(), @r"
    warning: journey `news` runs at the edge of cap `limit` (1 per 1d): its schedule matches the cap's window, so a message is skipped whenever an earlier one was sent late
     --> a.yaml:1:9
      |
    1 | policy: house
      |         ^^^^^
      = write `per: calendar_day` in the cap, or make the cap's `per` shorter than the interval of the series
    ");
    assert_eq!(
        cluster.publish(&[]).render(),
        "",
        "neither document changes"
    );
}
