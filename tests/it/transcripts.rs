//! One test for each file in `tests/transcripts`, whose `README.md` describes the format.

use tests::{Comparison, run_transcript};

use crate::world::programs;

macro_rules! transcripts {
    ($($name:ident,)*) => {
        const NAMES: &[&str] = &[$(stringify!($name)),*];
        $(
            #[tokio::test]
            async fn $name() -> anyhow::Result<()> {
                run_transcript(&programs(), stringify!($name)).await
            }
        )*
    };
}

transcripts! {
    backups,
    canaries,
    check,
    command_line_errors,
    contexts,
    controls,
    customers,
    discover,
    event_file_errors,
    exact_numbers,
    explain,
    forecast,
    identities,
    import_list,
    ingest,
    invalid_documents,
    message_log,
    messages,
    migrate,
    operations,
    overviews,
    prune,
    publish,
    publish_risks,
    replay,
    schema,
    search,
    simulate,
    startup,
    stream_consumers,
    struggles,
    suppressions,
    versions,
    worker,
}

#[test]
fn every_file_has_a_test() -> anyhow::Result<()> {
    for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/transcripts"))? {
        let file = entry?.file_name().to_string_lossy().into_owned();
        if let Some(name) = file.strip_suffix(".md").filter(|it| *it != "README") {
            assert!(NAMES.contains(&name), "add {name} to `transcripts!`");
        }
    }
    Ok(())
}

#[test]
fn only_wildcards_may_differ() {
    let matches = |expected, actual| Comparison::Exact.matches(expected, actual);
    assert!(matches("ann … 1 …s", "ann   09:30  1 20 ms\n\n"));
    assert!(matches("…\nend", "one\ntwo\nend"));
    assert!(!matches("ann … 1", "ann 09:30 12"));
    assert!(!matches("at 09:30", "at 09:31"));
    assert!(!matches("  ^", "   ^"));
    assert!(!matches("", "warning"));
}

#[test]
fn an_update_keeps_the_wildcards_that_still_match() {
    let updated = |expected, actual| Comparison::Exact.updated(expected, actual);
    assert_eq!(
        updated("id …\n1 sent\n", "id 9f\n2 sent\n"),
        "id …\n2 sent\n"
    );
    assert_eq!(updated("a\n…\nz\n", "b\na\nx\ny\nz\n"), "b\na\n…\nz\n");
    assert_eq!(updated("…\n1 sent\n", "x\n2 sent\n"), "x\n2 sent\n");
}
