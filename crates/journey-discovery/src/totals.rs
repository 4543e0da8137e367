//! The totals of a study, which add up over disjoint sets of customers. Nodes compute them for
//! their partitions, and a client turns their sum into the report.

use journey_proto::v1 as wire;
use journey_wire::timestamp_to_wire;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::analysis::Study;
use crate::error::{DiscoveryError, check_limit};
use crate::limits::NAMES_MAX;
use crate::names::Names;
use crate::selection::Selection;

/// Maximum number of fields in an attribution or preference study on a node. Each takes memory for
/// every event. With more, the client runs the study.
pub(crate) const NODE_FIELDS_MAX: usize = 16;

/// A study that can run on the nodes.
pub trait Mergeable: Study + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// Names the study and its JSON format. Raise the number when the format or the meaning of a
    /// total changes: a client then runs the study itself until all nodes are upgraded.
    const KIND: &'static str;

    /// A study with the same options and no totals.
    #[must_use]
    fn empty(&self) -> Self;

    /// Whether the options are within the memory limits of a node.
    fn fits_node(&self) -> bool {
        true
    }

    /// Adds the totals of other customers.
    ///
    /// # Errors
    /// When the totals exceed their limits.
    fn merge(&mut self, other: Self) -> Result<(), DiscoveryError>;

    /// Removes data that the report must not reveal, before the totals leave the cluster.
    fn conceal(&mut self, _names: &mut Names) {}
}

/// The request that a client sends to the nodes.
#[derive(Debug, Serialize, Deserialize)]
pub struct Question<S> {
    /// The study, without totals.
    pub study: S,
    /// The events to analyze.
    pub selection: Selection,
}

impl<S: Mergeable> Question<S> {
    /// The request that asks a workspace's nodes this question.
    ///
    /// # Errors
    /// When the question cannot be encoded.
    pub fn request(&self, workspace: &str) -> serde_json::Result<wire::AnalyzeArchiveRequest> {
        Ok(wire::AnalyzeArchiveRequest {
            workspace: workspace.to_owned(),
            kind: S::KIND.to_owned(),
            question: serde_json::to_vec(self)?.into(),
            since: self.selection.received_since().map(timestamp_to_wire),
            until: None,
        })
    }

    /// Builds the report from the result of [`Self::request`].
    ///
    /// # Errors
    /// When the result cannot be decoded.
    pub fn report(&self, result: &[u8]) -> serde_json::Result<S::Report> {
        serde_json::from_slice(result).map(Totals::<S>::report)
    }
}

/// A study with its totals, after all events were processed.
#[derive(Debug, Serialize, Deserialize)]
pub struct Totals<S> {
    pub(crate) study: S,
    pub(crate) names: Names,
}

impl<S: Study> Totals<S> {
    /// The report on all customers in the totals.
    pub fn report(self) -> S::Report {
        self.study.report(&self.names)
    }
}

impl<S: Mergeable> Totals<S> {
    /// Empty totals.
    pub fn empty(study: &S) -> Self {
        Self {
            study: study.empty(),
            names: Names::default(),
        }
    }

    /// Adds the totals of other customers.
    ///
    /// # Errors
    /// When the totals exceed their limits.
    pub fn merge(&mut self, other: Self) -> Result<(), DiscoveryError> {
        self.names.add(other.names);
        check_limit(self.names.len(), NAMES_MAX, "names and values")?;
        self.study.merge(other.study)
    }

    /// See [`Mergeable::conceal`].
    pub fn conceal(&mut self) {
        self.study.conceal(&mut self.names);
    }
}
