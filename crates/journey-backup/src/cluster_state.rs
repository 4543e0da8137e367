//! The cluster's metadata as a backup stores it.

use serde::{Deserialize, Serialize};

/// The contents of a backup's `cluster` file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClusterRecords {
    /// The cluster's identity and settings.
    pub state: ClusterState,
    /// All versions of all published documents.
    pub documents: Vec<Document>,
    /// The audit log, oldest entry first.
    pub audit: Vec<AuditRecord>,
    /// The uploaded images. Together with the other settings, they would not fit a frame.
    pub images: Vec<NamedSetting>,
}

/// The cluster's identity and settings.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterState {
    /// The cluster ID.
    pub cluster_id: u64,
    /// The current incarnation.
    pub incarnation: u32,
    /// The key of the hash that assigns customers to slots.
    pub key: [u8; 16],
    /// The number of partitions at founding. The manifest lists the current ones.
    pub n_partitions: u32,
    /// The creation time, in Unix milliseconds.
    pub founded_at_ms: i64,
    /// The last timestamp of each former incarnation, in Unix milliseconds.
    #[serde(default)]
    pub former_lives_ms: Vec<i64>,
    /// The numbers of those incarnations. Empty if they count up to the present one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_incarnations: Vec<u32>,
    /// The catalog revision: the number of publishes that changed a document.
    pub revision: u64,
    /// The cluster-wide settings.
    pub settings: Vec<NamedSetting>,
}

/// A cluster-wide setting.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedSetting {
    /// The kind of setting, such as `quota` or `gate`.
    pub kind: String,
    /// The name within that kind.
    pub name: String,
    /// The encoded value.
    pub value: String,
}

/// A version of a published document.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    /// The kind of document.
    pub kind: String,
    /// The document ID.
    pub id: String,
    /// The version number.
    pub version: u32,
    /// The content hash.
    pub hash: String,
    /// The revision that published it.
    pub revision: u64,
    /// The position among the documents of that revision.
    pub ordinal: u32,
    /// The name of the source file.
    pub source_name: String,
    /// The source text.
    pub source: String,
    /// The publication time, in Unix milliseconds.
    pub published_at_ms: i64,
}

/// An entry of the hash-chained audit log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// The sequence number.
    pub number: u64,
    /// The time of the request, in Unix milliseconds.
    pub at_ms: i64,
    /// The caller's identity.
    pub caller: String,
    /// The call.
    pub call: String,
    /// The object of the call.
    pub subject: String,
    /// The ID of a call whose outcome is tracked. Since stored format 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub call_id: Option<std::num::NonZeroU64>,
    /// The digest of the previous entry, in hexadecimal.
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
