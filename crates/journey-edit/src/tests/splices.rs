//! The exact text after an edit, for each style of YAML.

use crate::{EditError, Value, append, document, id_from_title, locate, remove, replace};

/// Edits `old` so that it means the same as `new`, and expects exactly the text `new`.
#[track_caller]
fn assert_edit(old: &str, new: &str) {
    let [old, new] = [old, new].map(|it| format!("content: a\n{it}\n"));
    let value = document(&new, "content", "a").unwrap().value;
    assert_eq!(replace(&old, "content", "a", &value).unwrap(), new);
}

#[test]
fn a_scalar_keeps_its_quotes_and_its_comment() {
    assert_edit("b: 'x'   # why", "b: 'y'   # why");
    assert_edit("b: { c: \"x\",  d: 1 }", "b: { c: \"y\",  d: 1 }");
    assert_edit("b: # why\nc: 1", "b: 2d # why\nc: 1");
    assert_edit("b: x", "b: \"no\"");
    assert_edit("b: x", "b: \"1e3\"");
    assert_edit("b: [x]", "b: [\"x, y\"]");
}

#[test]
fn text_with_line_breaks_becomes_a_block_scalar() {
    assert_edit("b: x # why\nc: 1", "b: |- # why\n  # One\n\n  Two\nc: 1");
    assert_edit(
        "b: |\n      One\n      Two\n\nc: 1",
        "b: |\n      One\n      Three\n\nc: 1",
    );
    assert_edit("b: >-\n  One\n  two", "b: >-\n  Three");
    assert_edit("b: x", "b: |2\n    indented\n  not");
    assert_edit("b: { c: x }", "b: { c: \"One\\nTwo\" }");
    assert_edit("b: |+\n  x\n\nc: 1", "b: |+\n  x\n\nd: 2\nc: 1");
}

#[test]
fn a_new_child_looks_like_its_neighbors() {
    assert_edit(
        "b:\n  - { c: 1 }  # why",
        "b:\n  - { c: 1 }  # why\n  - { c: 2 }",
    );
    assert_edit("b:\n# why\n- c: 1", "b:\n- d: 2\n  e: 3\n# why\n- c: 1");
    assert_edit(
        "b: [\n  1, # one\n  2 # two\n  ]",
        "b: [\n  1, # one\n  2, # two\n  3\n  ]",
    );
    assert_edit(
        "b: { c: 1,\n     d: 2 }",
        "b: { c: 1,\n     d: 2,\n     e: 3 }",
    );
}

#[test]
fn the_comments_of_a_removed_value_stay() {
    assert_edit(
        "b:\n  # above\n  c: # head\n    d: 1 # inner\n  e: 2",
        "b:\n  # above\n  # head\n  # inner\n  e: 2",
    );
    assert_edit("b:\n  - c: 1 # why\n    d: 2", "b:\n  # why\n  - d: 2");
    assert_edit(
        "b: [\n  1, # one\n  2 # two\n  ]",
        "b: [\n  1 # one\n  # two\n  ]",
    );
    assert_edit("b: |\n  x\nc: 1\n    # deep", "b: |\n  x\n# deep");
}

#[test]
fn json_stays_json() {
    let old = r#"{"content": "a", "b": [{"c": "x"}]}"#;
    let new = r#"{"content": "a", "b": [{"c": "\"y\""}, { "c": "z" }], "d": null}"#;
    let value = document(new, "content", "a").unwrap().value;
    assert_eq!(replace(old, "content", "a", &value).unwrap(), new);
}

#[test]
fn anchors_and_aliases_are_left_untouched() {
    let text = "content: a\nb: &shared { c: 1 }\nd: *shared\ne: 1\n";
    for (key, line) in [("b", 2), ("d", 3)] {
        let mut value = document(text, "content", "a").unwrap().value;
        value.get_mut(key).unwrap().set("c", 2.into());
        assert_eq!(
            replace(text, "content", "a", &value),
            Err(EditError::Shared { line })
        );
        value.remove(key);
        assert_eq!(
            replace(text, "content", "a", &value),
            Err(EditError::Shared { line })
        );
    }
    assert_edit("b: &s [1]\nd: *s\ne: 1", "b: &s [1]\nd: *s\nf: 3\ne: 2");
}

#[test]
fn documents_are_appended_and_removed() {
    let value = Value::map([("segment", "vip".into()), ("when", "a == 1".into())]);
    assert_eq!(append("", &value).unwrap(), "segment: vip\nwhen: a == 1\n");
    let both = append("content: a # why\r\nb: 1", &value).unwrap();
    assert_eq!(
        both,
        "content: a # why\r\nb: 1\r\n---\r\nsegment: vip\r\nwhen: a == 1\r\n"
    );
    assert!(matches!(append(&both, &value), Err(EditError::Invalid(_))));
    assert_eq!(
        remove(&both, "segment", "vip").unwrap(),
        "content: a # why\r\nb: 1\r\n"
    );
    assert!(
        remove(&both, "content", "a")
            .unwrap()
            .starts_with("# why\r\n---\r\nsegment")
    );
    assert!(matches!(
        append("a: [", &value),
        Err(EditError::Syntax { .. })
    ));
}

#[test]
fn a_position_has_a_path() {
    let text = "content: a\n---\njourney: é\nsteps:\n  é: { split: [{ when: x }, { else: y }] }\n";
    let blank = locate("journey: \"\"\ntitle: x\n", &[(1, 10), (2, 8)]).into_iter();
    assert!(blank.map(|it| it.unwrap().is_blank).eq([true, false]));
    let found = locate(text, &[(5, 3), (5, 31), (9, 1)]);
    let paths: Vec<_> = found
        .iter()
        .map(|it| Some(it.as_ref()?.path.join(".")))
        .collect();
    assert_eq!(
        paths,
        [
            Some("steps.é".into()),
            Some("steps.é.split.1.else".into()),
            None
        ]
    );
}

#[test]
fn any_title_has_a_valid_id() {
    let id = |title: &str| id_from_title(title, |id| id == "taken");
    assert_eq!(id("Café Crème: Tom's Größe!"), "cafe_creme_toms_grosse");
    assert_eq!(
        ["🎉!", "🎉 Sale", "2037 sale", "Taken"].map(id),
        ["untitled", "sale", "n2037_sale", "taken_2"]
    );
    assert_eq!(
        ["Добро пожаловать", "欢迎", "Νέα", "Łódź"].map(id),
        ["dobro_pozhalovat", "huan_ying", "nea", "lodz"]
    );
    assert!(journey_types::JourneyId::new(id(&"long ".repeat(99))).is_ok());
}
