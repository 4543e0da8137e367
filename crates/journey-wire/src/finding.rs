//! The component that a cluster finding is about.

use journey_proto::v1 as wire;
use journey_proto::v1::finding::Component;

/// The component that a [`wire::Finding`] is about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FindingSubject {
    /// The node with this number.
    Node(u64),
    /// The metadata group as a whole.
    Metadata,
    /// The metadata replica on the node with this number.
    MetadataReplica(u64),
    /// One or more partitions.
    Partitions,
    /// The hold of a restored cluster.
    Restore,
    /// A consumer of the outbound stream.
    Stream,
    /// Messages or calls that no worker or connector can take.
    Delivery,
    /// A channel whose messages do not leave.
    Channel,
    /// Backups and the restore log.
    Backup,
    /// A component that this version does not know.
    Unknown,
}

/// Whether the findings leave the cluster itself healthy, so that at most deliveries or backups
/// fail. A deployment waits for this, because it may start its workers afterwards.
#[must_use]
pub fn are_nodes_healthy(findings: &[wire::Finding]) -> bool {
    findings.iter().all(|it| {
        it.severity() == wire::ClusterHealth::Healthy
            || matches!(
                FindingSubject::of(it),
                FindingSubject::Delivery | FindingSubject::Channel | FindingSubject::Backup
            )
    })
}

/// Names the source of a held cluster's data. After a recovery, `backup` is empty.
#[must_use]
pub fn restore_source(backup: &str) -> String {
    if backup.is_empty() {
        "a surviving replica".to_owned()
    } else {
        format!("backup {backup}")
    }
}

impl FindingSubject {
    /// Returns the subject of a finding.
    #[must_use]
    pub fn of(finding: &wire::Finding) -> Self {
        match Component::try_from(finding.component) {
            Ok(Component::Node) => Self::Node(finding.node),
            Ok(Component::Metadata) if finding.node == 0 => Self::Metadata,
            Ok(Component::Metadata) => Self::MetadataReplica(finding.node),
            Ok(Component::Partitions) => Self::Partitions,
            Ok(Component::Restore) => Self::Restore,
            Ok(Component::Stream) => Self::Stream,
            Ok(Component::Delivery) => Self::Delivery,
            Ok(Component::Channel) => Self::Channel,
            Ok(Component::Backup) => Self::Backup,
            Ok(Component::Unspecified) | Err(_) => Self::Unknown,
        }
    }

    /// Creates a finding about this subject. `label` names the subject for people.
    #[must_use]
    pub fn finding(
        self,
        severity: wire::ClusterHealth,
        label: String,
        text: String,
        advice: &str,
    ) -> wire::Finding {
        let (component, node) = match self {
            Self::Node(node) => (Component::Node, node),
            Self::Metadata => (Component::Metadata, 0),
            Self::MetadataReplica(node) => (Component::Metadata, node),
            Self::Partitions => (Component::Partitions, 0),
            Self::Restore => (Component::Restore, 0),
            Self::Stream => (Component::Stream, 0),
            Self::Delivery => (Component::Delivery, 0),
            Self::Channel => (Component::Channel, 0),
            Self::Backup => (Component::Backup, 0),
            Self::Unknown => (Component::Unspecified, 0),
        };
        wire::Finding {
            severity: severity.into(),
            subject: label,
            text,
            advice: advice.to_owned(),
            component: component.into(),
            node,
        }
    }
}
