//! The file as people write it, and as it is after a change.

use super::*;

fn file(text: &str) -> (tempfile::TempDir, PathBuf) {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("config.toml");
    std::fs::write(&path, text).unwrap();
    (directory, path)
}

fn context(address: &str, workspace: Option<&str>) -> Context {
    Context {
        address: address.to_owned(),
        workspace: workspace.map(str::to_owned),
        ..Context::default()
    }
}

#[test]
fn a_change_leaves_comments_and_everything_else_as_it_was() {
    let (_directory, path) = file(
        "# of the care team\n\n[contexts.\"the shop\"] # old\naddress = \"a:1\"\nworkspace = \"shop\"\n",
    );
    let mut contexts = Contexts::open(Some(&path)).unwrap();
    let (test, shop) = (context("b:1,b:2", None), context("c:1", Some("shop")));
    contexts.set("test", &test).unwrap();
    contexts.set("the shop", &shop).unwrap();
    contexts.use_context("the shop").unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    for kept in ["# of the care team\n", "[contexts.\"the shop\"] # old\n"] {
        assert!(text.contains(kept), "{kept} is gone:\n{text}");
    }
    let mut contexts = Contexts::open(Some(&path)).unwrap();
    assert_eq!(contexts.name_in_use(), Some("the shop"));
    assert_eq!(contexts.in_use().unwrap(), Some(&shop));
    assert_eq!(contexts.get("test").unwrap(), &test);
    contexts.delete("the shop").unwrap();
    let contexts = Contexts::open(Some(&path)).unwrap();
    assert_eq!(contexts.in_use().unwrap(), None);
    assert_eq!(contexts.all().len(), 1);
}

#[test]
fn the_first_context_makes_the_file_and_its_directory() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("journeyctl/config.toml");
    let mut contexts = Contexts::open(Some(&path)).unwrap();
    assert!(contexts.in_use().unwrap().is_none());
    contexts.set("a.b", &context("a:1", Some("w"))).unwrap();
    let text = std::fs::read_to_string(&path).unwrap();
    let expected = "[contexts.\"a.b\"]\naddress = \"a:1\"\nworkspace = \"w\"\n";
    assert_eq!(text, expected);
}

#[cfg(unix)]
#[test]
fn a_link_stays_a_link_and_what_is_no_file_stays_what_it_is() {
    let (directory, path) = file("");
    let link = directory.path().join("link.toml");
    std::os::unix::fs::symlink(&path, &link).unwrap();
    let mut contexts = Contexts::open(Some(&link)).unwrap();
    contexts.set("a", &context("a:1", None)).unwrap();
    assert!(link.is_symlink());
    assert!(Contexts::open(Some(&path)).unwrap().get("a").is_ok());

    let pipe = directory.path().join("socket");
    let _listening = std::os::unix::net::UnixListener::bind(&pipe).unwrap();
    assert!(write(&pipe, "").is_err());
}

#[test]
fn what_is_wrong_is_told_with_file_and_line() {
    let told = |text: &str| {
        let (directory, path) = file(text);
        let error = match Contexts::open(Some(&path)) {
            Ok(contexts) => contexts.in_use().unwrap_err(),
            Err(error) => error,
        };
        let place = directory.path().display().to_string();
        format!("{error:#}").replace(&place, "FOLDER")
    };
    for (text, expected) in [
        (
            "[contexts.a]\naddres = \"a:1\"\n",
            &["line 2", "unknown field `addres`"][..],
        ),
        (
            "\n[contexts.a]\nworkspace = \"shop\"\n",
            &["line 2", "missing field `address`"],
        ),
        ("[contexts.a\n", &["line 1", "[contexts.a"]),
        (
            "# mine\ncurrent-context = \"b\"\n[contexts.a]\naddress = \"a:1\"\n",
            &[
                "config.toml:2: `current-context` names `b`, which is not a defined context: there are a",
            ],
        ),
    ] {
        let told = told(text);
        assert!(told.starts_with("FOLDER/config.toml:"), "{told}");
        for part in expected {
            assert!(told.contains(part), "no {part:?} in: {told}");
        }
    }
}
