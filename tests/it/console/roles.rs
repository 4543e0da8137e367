//! Visits every route as each role, and finds no raw error, no dead link and no unusable control.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use journey_client::Client;
use journey_client::wire::{self, Role};
use serde::Deserialize;
use serde_json::json;
use tests::{Browser, Tab, http_get, wait_until};

use crate::security::client;
use crate::security::users::join;

const ROUTES: &str = include_str!("../../../crates/journey-console/src/routes.rs");
const SCRIPT: &str = include_str!("roles.js");
/// The admin comes first, and finds a real URL for most routes.
const ROLES: [Role; 5] = [
    Role::Admin,
    Role::Viewer,
    Role::Author,
    Role::Care,
    Role::Operator,
];

/// The result of `inspect` in `roles.js`.
#[derive(Deserialize)]
struct Page {
    status: u16,
    links: Vec<String>,
    problems: Vec<String>,
}

/// The paths of the routes that have a page and need a sign-in.
fn page_routes() -> Vec<&'static str> {
    let lines = ROUTES.lines();
    let lines = lines.filter(|line| line.contains(": get Read") || line.contains(": get Change"));
    lines.filter_map(|line| line.split('"').nth(1)).collect()
}

/// The route of a URL. A fixed segment takes precedence over a parameter.
fn route_of(url: &str) -> Option<&'static str> {
    let path = url.split('?').next()?;
    let matches = |route: &&str| {
        let mut pairs = route.split('/').zip(path.split('/'));
        route.split('/').count() == path.split('/').count()
            && pairs.all(|(wanted, segment)| wanted.starts_with('{') || wanted == segment)
    };
    let candidates = page_routes().into_iter().filter(matches);
    candidates.min_by_key(|route| route.matches('{').count())
}

/// A URL for a route that no page links to, with the parameters of the most similar known route.
fn guess_url(route: &str, known: &BTreeMap<&str, String>) -> String {
    let n_common = |other: &str| {
        let pairs = route.split('/').zip(other.split('/'));
        pairs.take_while(|(own, other)| own == other).count()
    };
    let (similar, url) = known.iter().max_by_key(|it| n_common(it.0)).unwrap();
    let path = url.split('?').next().unwrap();
    let common = path.split('/').take(n_common(similar));
    let rest = route.split('/').skip(n_common(similar));
    let rest = rest.map(|segment| {
        if segment.starts_with('{') {
            "1"
        } else {
            segment
        }
    });
    Vec::from_iter(common.chain(rest)).join("/")
}

fn inspect(tab: &Tab<'_>, url: &str) -> anyhow::Result<Page> {
    let page = tab.evaluate(&format!("inspect({})", json!(url)))?;
    Ok(serde_json::from_value(page)?)
}

/// Follows one link to each route, and then requests the routes that no link has led to.
fn visit_all(tab: &Tab<'_>, known: &mut BTreeMap<&str, String>) -> anyhow::Result<Vec<String>> {
    let (mut seen, mut problems) = (BTreeSet::new(), Vec::new());
    let mut links = VecDeque::from([("/console/home".to_owned(), String::new())]);
    while let Some((url, source)) = links.pop_front() {
        let route = route_of(&url);
        if !seen.insert(route.map_or_else(|| url.clone(), str::to_owned)) {
            continue;
        }
        let page = inspect(tab, &url)?;
        if page.status != 200 {
            problems.push(format!("{source} links to {url}: status {}", page.status));
        }
        problems.extend(page.problems);
        links.extend(page.links.into_iter().map(|link| (link, url.clone())));
        if let Some(route) = route {
            known.entry(route).or_insert(url);
        }
    }
    for route in page_routes().into_iter().filter(|it| !seen.contains(*it)) {
        let url = known.get(route).cloned();
        problems.extend(inspect(tab, &url.unwrap_or_else(|| guess_url(route, known)))?.problems);
    }
    Ok(problems)
}

/// Afterwards, the node rejects callers without a token.
pub(super) async fn visit_every_route(
    browser: &Browser,
    api: &str,
    http: &str,
) -> anyhow::Result<()> {
    let (anonymous, mut tokens) = (Client::connect(api).await?, Vec::new());
    for role in ROLES {
        let created = anonymous.create_token(wire::CreateTokenRequest {
            name: format!("{role:?}"),
            roles: vec![role.into()],
            ..Default::default()
        });
        tokens.push(created.await?.text);
    }
    join(&client(api, &tokens[0]).await?, "ada", Role::Admin).await?;
    let is_closed = async || (http_get(http, "/console/home").ok()?.code == 401).then_some(());
    wait_until("the console to need a sign-in", is_closed).await?;
    let tab = browser
        .tab(&format!("http://{http}/console/sign-in"))
        .await?;
    tab.evaluate(SCRIPT)?;
    let (mut known, mut problems) = (BTreeMap::new(), Vec::new());
    for (role, token) in ROLES.into_iter().zip(tokens) {
        assert_eq!(tab.evaluate(&format!("signIn({})", json!(token)))?, 200);
        let found = visit_all(&tab, &mut known)?;
        problems.extend(found.iter().map(|problem| format!("{role:?}: {problem}")));
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert!(known.len() * 3 > page_routes().len() * 2, "{known:#?}");
    Ok(())
}
