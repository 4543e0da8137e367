//! What a status poll of the cluster asks of this node and, through it, of the others.

use std::sync::Weak;

use futures::FutureExt as _;
use futures::future::BoxFuture;
use journey_consensus::{MetadataHandle, ReplicaId};
use journey_node::member_calls;
use journey_node::status_source::StatusSource;
use journey_proto::internal::{DrainLeadersAnswer, NodeReport};
use journey_types::PartitionId;
use tonic::{Code, Status};

use crate::leadership_drain::drain_leaders;
use crate::leadership_transfer::{may_lead, transfer};
use crate::local_member::LocalMember;
use crate::report::report;

impl StatusSource for LocalMember {
    fn drain_leaders(
        &self,
        peer_address: Option<String>,
        ends: bool,
    ) -> BoxFuture<'_, Result<DrainLeadersAnswer, Status>> {
        async move {
            match peer_address {
                Some(address) => {
                    let dialer = self.directory.dialer();
                    member_calls::drain_leaders(&dialer, &address, ends).await
                }
                None => Ok(drain_leaders(self, !ends).await),
            }
        }
        .boxed()
    }

    fn own(&self) -> NodeReport {
        report(self, true)
    }

    fn ask(&self, peer_address: String) -> BoxFuture<'static, Result<NodeReport, String>> {
        let dialer = self.directory.dialer();
        async move {
            let asked = member_calls::report(&dialer, &peer_address, true).await;
            asked.map_err(|status| {
                if [Code::Cancelled, Code::DeadlineExceeded].contains(&status.code()) {
                    format!(
                        "{peer_address} accepts connections but does not respond: frozen or cut off"
                    )
                } else {
                    status.message().to_owned()
                }
            })
        }
        .boxed()
    }

    fn transfer(
        &self,
        partition: PartitionId,
        to: ReplicaId,
    ) -> BoxFuture<'static, Result<(), String>> {
        let partitions = self.partitions.get().and_then(Weak::upgrade);
        let known = self.metadata.get().map(MetadataHandle::current);
        let dialer = self.directory.dialer();
        async move {
            let local = partitions
                .as_ref()
                .and_then(|all| all.all().get(&partition).cloned());
            let (Some(partitions), Some(local), Some(known)) = (&partitions, local, known) else {
                return Err("this node no longer has a replica of it".to_owned());
            };
            may_lead(&dialer, &known, local.group.group(), to).await?;
            let transferred = transfer(partitions, &local, to).await;
            transferred.map_err(|error| error.to_string())
        }
        .boxed()
    }
}
