//! The node serves the manual, and pages and errors link to it.

use std::collections::BTreeMap;
use std::path::{Component, Path, PathBuf};

use tests::{Browser, Ctl, http_get, http_request};

use crate::security::ClosedNode;
use crate::world::{World, programs};

/// The path and the anchor of each link and image in a page's article that stays on the node.
fn targets(page: &str, html: &str) -> Vec<(String, String)> {
    let article = html.split_once("<article").map_or("", |(_, rest)| rest);
    let values = ["<a href=\"", "<img src=\""].map(|start| article.split(start).skip(1));
    let links = values
        .into_iter()
        .flatten()
        .filter_map(|it| it.split('"').next());
    let resolve = |link: &str| {
        let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
        let mut path = PathBuf::from(page);
        if !file.is_empty() {
            path.pop();
        }
        for component in Path::new(file).components() {
            if component == Component::ParentDir {
                path.pop();
            } else {
                path.push(component);
            }
        }
        (path.display().to_string(), anchor.to_owned())
    };
    links
        .filter(|it| !it.starts_with("http"))
        .map(resolve)
        .collect()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_link_anchor_and_image_of_the_manual_works_without_a_session() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let mut bodies = BTreeMap::new();
    let mut open = vec![("/console/docs/README.md".to_owned(), String::new())];
    while let Some((path, anchor)) = open.pop() {
        if !bodies.contains_key(&path) {
            let is_image = path.ends_with(".png");
            let line = format!("{} {path}", if is_image { "HEAD" } else { "GET" });
            let response = http_request(closed.node.http(), &line, &[], &[])?;
            assert_eq!(response.code, 200, "{path}");
            assert_eq!(response.head.contains("image/png"), is_image, "{path}");
            open.extend(targets(&path, &response.body));
            bodies.insert(path.clone(), response.body);
        }
        let has_anchor = anchor.is_empty() || bodies[&path].contains(&format!(" id=\"{anchor}\""));
        assert!(has_anchor, "{path}#{anchor}");
    }
    assert!(bodies.len() > 70, "{:?}", bodies.keys());
    for (path, code) in [("", 303), ("/none.md", 404), ("/..%2FCargo.toml", 404)] {
        let response = http_get(closed.node.http(), &format!("/console/docs{path}"))?;
        assert_eq!(response.code, code, "{path}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_and_errors_link_to_their_subject() -> anyhow::Result<()> {
    let Some(browser) = Browser::start() else {
        return Ok(());
    };
    let world = World::start().await?;
    let console = format!("http://{}/console", world.node.http());
    let tab = browser.tab(&format!("{console}/home")).await?;
    for (page, link, subject) in [
        ("broadcasts", "a.help", "Broadcasts"),
        ("write-keys", "a.help", "Create write keys"),
        ("settings", "a.help", "Brand"),
        ("settings/rules", "a.help", "Policies"),
        ("journeys/none", "main p:last-child a", "API errors"),
    ] {
        tab.visit(&format!("{console}/{page}")).await?;
        let url = tab.evaluate(&format!("document.querySelector('{link}').href"))?;
        tab.visit(url.as_str().unwrap()).await?;
        let heading = "(document.querySelector(':target') ?? document.querySelector('h1'))";
        tab.wait_for(&format!("{heading}.textContent === '{subject}'"))
            .await?;
        for (width, scheme) in [(375, "dark"), (1_440, "light")] {
            tab.set_screen(width, scheme)?;
            tab.check_accessibility().await?;
        }
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn journeyctl_names_the_page_of_an_error() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let ctl = Ctl::new(&programs(), closed.node.address());
    let rejected = ctl.run(&["journey", "list"])?;
    let help = "\nhelp: see docs/operations/security.md#tokens-and-roles (Help in the console)\n";
    assert!(
        rejected.code == 1 && rejected.stderr.ends_with(help),
        "{rejected:?}"
    );

    let text = "journey: a\nentry: [ { event: e } ]\nsteps: { b: { delay: soon, next: none } }\n";
    let file = crate::world::write_file(closed.directory.path(), "a.yaml", text)?;
    let checked = ctl.run(&["journey", "check", &file])?;
    let help = "help: see docs/language/steps.md (Help in the console)\n";
    assert_eq!((checked.code, checked.stderr.as_str()), (1, help));
    assert_eq!(
        ctl.run(&["journey", "check", &file, "-o", "json"])?.stderr,
        ""
    );
    Ok(())
}
