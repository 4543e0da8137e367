//! Follows the console's links, and checks one page of each kind for accessibility.

use std::collections::{BTreeSet, VecDeque};

use tests::Browser;

/// The links of the page that lead to other pages of the console, without downloads.
const LINKS: &str = "[...document.querySelectorAll('a[href^=\"/console/\"]:not([download])')]
    .map((link) => new URL(link.getAttribute('href').split('#')[0], location.href).href)";
/// The path segments that are followed by an id, and how many segments the id has.
const COLLECTIONS: [(&str, usize); 14] = [
    ("journeys", 1),
    ("steps", 1),
    ("customers", 2),
    ("segments", 1),
    ("messages", 1),
    ("inbox", 1),
    ("drafts", 1),
    ("broadcasts", 1),
    ("operations", 1),
    ("dead-letters", 3),
    ("rejected", 3),
    ("nodes", 1),
    ("partitions", 1),
    ("docs", 2),
];
/// The sidebar alone has 23 pages. A crawl that finds few more has failed.
const KINDS_MIN: usize = 35;

/// The route of a URL, without its ids and its query.
fn kind_of(url: &str) -> String {
    let path = url.split('?').next().unwrap_or_default();
    let (mut kind, mut n_ids) = (String::new(), 0);
    for segment in path.split('/').skip(4) {
        kind.push('/');
        if n_ids > 0 {
            n_ids -= 1;
            kind.push('*');
        } else {
            kind.push_str(segment);
            let collection = COLLECTIONS.iter().find(|(name, _)| *name == segment);
            n_ids = collection.map_or(0, |(_, n)| *n);
        }
    }
    kind
}

/// Checks each kind of page on a desktop in light mode, and on a phone in dark mode.
pub(super) async fn crawl(browser: &Browser, sign_in_url: &str) -> anyhow::Result<()> {
    let tab = browser.tab(sign_in_url).await?;
    tab.wait_for_text("Needs attention").await?;
    let home: String = serde_json::from_value(tab.evaluate("location.href")?)?;
    let mut kinds = BTreeSet::from([kind_of(&home)]);
    let (mut urls, mut problems) = (VecDeque::from([home]), Vec::new());
    while let Some(url) = urls.pop_front() {
        tab.visit(&url).await?;
        let status =
            tab.evaluate("performance.getEntriesByType('navigation')[0].responseStatus")?;
        if status != 200 {
            problems.push(format!("{url}: status {status}"));
        }
        for (width, scheme) in [(375, "dark"), (1_440, "light")] {
            tab.set_screen(width, scheme)?;
            if let Err(error) = tab.check_accessibility().await {
                problems.push(format!("{width} pixels, {scheme}: {error:#}"));
            }
        }
        let links: Vec<String> = serde_json::from_value(tab.evaluate(LINKS)?)?;
        urls.extend(links.into_iter().filter(|link| kinds.insert(kind_of(link))));
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
    assert!(kinds.len() >= KINDS_MIN, "{kinds:#?}");
    Ok(())
}
