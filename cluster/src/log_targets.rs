//! Keeps log filters that were written for version 0.2.0 in effect for modules in other crates.

/// The crates that hold modules which were below `journey_server` or `cluster::node`.
const CRATES: [&str; 3] = ["journey_node", "journey_jobs", "journey_membership"];

/// Modules whose path has changed by more than its prefix: the released path, and today's path.
const RENAMED: [(&str, &str); 13] = [
    ("cluster::node::archiving", "journey_jobs::archive_expiry"),
    (
        "cluster::node::archiving::fetching",
        "journey_jobs::archive_fetch",
    ),
    (
        "cluster::node::local_partitions",
        "journey_membership::partition_leadership",
    ),
    ("cluster::node::members", "cluster::node::peer_server"),
    (
        "cluster::node::handover",
        "journey_membership::bulk_transfer",
    ),
    ("cluster::node::sealing", "journey_jobs::encryption"),
    (
        "journey_server::router::hop",
        "journey_node::router::forward",
    ),
    ("journey_server::archive::filling", "journey_jobs::backfill"),
    (
        "journey_server::discovery",
        "journey_jobs::change_detection",
    ),
    ("journey_server::identity::courier", "journey_jobs::relay"),
    (
        "journey_server::identity::erasures",
        "journey_jobs::backup_erasure",
    ),
    ("journey_server::operations::canary", "journey_jobs::canary"),
    ("journey_server::sources::reading", "journey_jobs::sources"),
];

/// Adds a directive for today's path to each directive that names a released path. The additions
/// come first, so that the filter's own directives override them.
pub(crate) fn with_moved_targets(filter: &str) -> String {
    let mut directives = Vec::new();
    for directive in filter.split(',') {
        let Some((target, level)) = directive.trim().split_once('=') else {
            continue;
        };
        let below = ["journey_server", "cluster::node", "cluster"]
            .iter()
            .find_map(|prefix| target.strip_prefix(prefix));
        let Some(below) = below else { continue };
        directives.extend(CRATES.map(|name| format!("{name}{below}={level}")));
        let renamed = RENAMED.iter().filter(|(old, _)| old.starts_with(target));
        directives.extend(renamed.map(|(_, new)| format!("{new}={level}")));
    }
    directives.push(filter.to_owned());
    directives.join(",")
}

#[cfg(test)]
mod tests {
    use tracing::Level;
    use tracing_subscriber::filter::Targets;

    use super::with_moved_targets;

    fn logs_debug(filter: &str, target: &str) -> bool {
        let targets: Targets = with_moved_targets(filter).parse().unwrap();
        targets.would_enable(target, &Level::DEBUG)
    }

    #[test]
    fn a_released_filter_applies_to_the_modules_that_moved() {
        assert!(logs_debug("info,cluster=debug", "journey_jobs::backups"));
        assert!(logs_debug(
            "info,journey_server=debug",
            "journey_node::router"
        ));
        assert!(logs_debug(
            "info,journey_server::identity=debug",
            "journey_jobs::relay"
        ));
        let reconciler = "info,cluster::node::reconciler=debug";
        assert!(logs_debug(reconciler, "journey_membership::reconciler"));
        assert!(!logs_debug(reconciler, "journey_membership::discovery"));
        assert!(!logs_debug(
            "cluster=debug,journey_node=info",
            "journey_node::router"
        ));
    }
}
