//! The warnings of the backups page.

use journey_client::{timestamp_to_wire, wire};
use journey_types::{TimeSpan, Timestamp};

use super::render;

const NOW: Timestamp = Timestamp::from_unix_ms(1_800_000_000_000);

fn page(every_hours: u64, age_hours: Option<i64>) -> String {
    let began_at = age_hours.map(|hours| NOW.minus(TimeSpan::from_hours(hours)));
    let status = wire::BackupStatus {
        destination: "/backups".to_owned(),
        has_key: true,
        every_ms: every_hours * 3_600_000,
        last_success_at: began_at.map(timestamp_to_wire),
        ..Default::default()
    };
    let backups = Vec::from_iter(began_at.map(|_| wire::Backup::default()));
    render(&status, Ok(&backups), NOW).into_string()
}

#[test]
fn a_missing_or_old_backup_is_a_warning() {
    assert!(page(6, None).contains("No backup exists yet"));
    assert!(!page(6, Some(11)).contains("callout"));
    assert!(page(6, Some(13)).contains("13 hours old. The schedule has missed"));
    assert!(!page(0, Some(23)).contains("callout"));
    assert!(page(0, Some(49)).contains("2 days old. No schedule"));
}

#[test]
fn a_node_without_a_destination_explains_the_setup() {
    let page = render(&wire::BackupStatus::default(), Ok(&[]), NOW).into_string();
    assert!(page.contains("has no destination"), "{page}");
    assert!(!page.contains("Back up now"), "{page}");
}
