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
    /// A component that this version does not know.
    Unknown,
}

impl FindingSubject {
    /// Returns the subject of a finding from a node of any version.
    #[must_use]
    pub fn of(finding: &wire::Finding) -> Self {
        match Component::try_from(finding.component) {
            Ok(Component::Node) => Self::Node(finding.node),
            Ok(Component::Metadata) if finding.node == 0 => Self::Metadata,
            Ok(Component::Metadata) => Self::MetadataReplica(finding.node),
            Ok(Component::Partitions) => Self::Partitions,
            Ok(Component::Restore) => Self::Restore,
            Ok(Component::Stream) => Self::Stream,
            Ok(Component::Unspecified) => Self::of_untyped(finding),
            Err(_) => Self::Unknown,
        }
    }

    /// Nodes up to version 0.2.0 send only text. Those versions are released, so it cannot change.
    fn of_untyped(finding: &wire::Finding) -> Self {
        let node = |text: &str| text.strip_prefix("node ")?.parse::<u64>().ok();
        match finding.subject.split(' ').next() {
            Some("partitions") => Self::Partitions,
            Some("metadata") => {
                let replica = finding.text.split(':').next().and_then(node);
                replica.map_or(Self::Metadata, Self::MetadataReplica)
            }
            _ => node(&finding.subject).map_or(Self::Unknown, Self::Node),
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
