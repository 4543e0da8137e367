//! What a cluster knows beside its customers, as a backup keeps it.

use serde::{Deserialize, Serialize};

/// Everything that a cluster knows beside its customers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterRecords {
    /// Who it is, and its settings.
    pub state: ClusterState,
    /// Every version of its documents.
    pub documents: Vec<Document>,
    /// The chain of changes that people asked for, the oldest first.
    pub audit: Vec<AuditRecord>,
}

/// Who the cluster is, and its settings.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterState {
    /// Its id.
    pub cluster_id: u64,
    /// Its incarnation.
    pub incarnation: u32,
    /// Its key, by which customers have their slots.
    pub key: [u8; 16],
    /// The number of partitions at founding. The manifest lists the current ones.
    pub n_partitions: u32,
    /// When it was founded, UTC milliseconds.
    pub founded_at_ms: i64,
    /// The last stamp of each incarnation before this one, UTC milliseconds.
    #[serde(default)]
    pub former_lives_ms: Vec<i64>,
    /// The numbers of those incarnations. Empty if they count up to the present one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_incarnations: Vec<u32>,
    /// How many publishes changed something.
    pub revision: u64,
    /// Quotas and gates.
    pub settings: Vec<NamedSetting>,
}

/// A quota or a gate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedSetting {
    /// `quota` or `gate`.
    pub kind: String,
    /// Its name.
    pub name: String,
    /// Its value.
    pub value: String,
}

/// A version of a published document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// What it is.
    pub kind: String,
    /// Its id.
    pub id: String,
    /// Its version.
    pub version: u32,
    /// What tells two texts apart.
    pub hash: String,
    /// The revision that published it.
    pub revision: u64,
    /// Its place among what that revision published.
    pub ordinal: u32,
    /// Where its text came from.
    pub source_name: String,
    /// Its text.
    pub source: String,
    /// When it was published, UTC milliseconds.
    pub published_at_ms: i64,
}

/// A change that somebody asked for, as a link of the audit chain.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// Its number.
    pub number: u64,
    /// When it was asked for, UTC milliseconds.
    pub at_ms: i64,
    /// Who asked.
    pub caller: String,
    /// The call.
    pub call: String,
    /// What it is about.
    pub subject: String,
    /// The digest of the entry before, hexadecimal.
    pub before: String,
}

impl std::fmt::Debug for ClusterState {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("ClusterState")
            .field("cluster_id", &self.cluster_id)
            .field("incarnation", &self.incarnation)
            .field("revision", &self.revision)
            .finish_non_exhaustive()
    }
}
