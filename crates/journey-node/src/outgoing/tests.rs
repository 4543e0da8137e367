//! The payload of a consent link.

use journey_types::Channel;

use super::LinkScope;

fn scope<'p>(purposes: impl IntoIterator<Item = &'p str>) -> LinkScope {
    LinkScope::new(&Channel::new("email").unwrap(), purposes)
}

#[test]
fn a_payload_lists_each_purpose_once_and_never_service() {
    let digest = scope(["tips, tricks", "service", "news", "news"]);
    assert_eq!(digest.payload(), "email\nnews\ntips, tricks");
    assert_eq!(LinkScope::from_payload(&digest.payload()), Some(digest));
}

#[test]
fn too_many_purposes_become_all_purposes() {
    let names: Vec<String> = (0..7).map(|idx| format!("{idx:064}")).collect();
    let payload = scope(names.iter().map(String::as_str)).payload();
    assert_eq!(LinkScope::from_payload(&payload), Some(scope([])));
}
