//! The calls between nodes require the admin role.

use journey_client::wire::Role;
use journey_proto::internal::RelayRequest;
use tests::wait_until;
use tonic::client::Grpc;
use tonic::transport::Endpoint;
use tonic::{Code, Request};
use tonic_prost::ProstCodec;

use super::{ADMIN, ClosedNode};

const PATHS: [&str; 3] = [
    "/journey.internal.v1.NodeService/Relay",
    "/journey.internal.v1.NodeService/GetSums",
    "/journey.internal.v1.NodeService/GetEvidence",
];

/// Makes a call as another node does, and returns its status code.
async fn call(closed: &ClosedNode, path: &str, token: Option<&str>) -> anyhow::Result<Code> {
    let endpoint = Endpoint::from_shared(closed.node.address().to_owned())?;
    let mut grpc = Grpc::new(endpoint.connect().await?);
    grpc.ready().await?;
    // The requests of the other two calls have no fields, so they ignore this one.
    let mut request = Request::new(RelayRequest {
        erased_of: Some(0),
        ..Default::default()
    });
    request.metadata_mut().insert("journey-hop", "2".parse()?);
    if let Some(token) = token {
        let bearer = format!("Bearer {token}").parse()?;
        request.metadata_mut().insert("authorization", bearer);
    }
    let response = grpc.unary::<_, (), _>(request, path.parse()?, ProstCodec::default());
    let response = response.await;
    Ok(response.map_or_else(|status| status.code(), |_| Code::Ok))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn calls_between_nodes_require_the_admin_role() -> anyhow::Result<()> {
    let closed = ClosedNode::start().await?;
    let roles = [
        Role::Ingest,
        Role::Worker,
        Role::Author,
        Role::Operator,
        Role::Care,
    ];
    let (_, not_admin) = closed.caller(&roles, &[]).await?;
    for path in PATHS {
        for (token, expected) in [
            (None, Code::Unauthenticated),
            (Some("not-a-token-of-this-cluster"), Code::Unauthenticated),
            (Some(not_admin.text.as_str()), Code::PermissionDenied),
        ] {
            assert_eq!(call(&closed, path, token).await?, expected, "{path}");
        }
        let code = wait_until("the partitions to have a leader", || async {
            let code = call(&closed, path, Some(ADMIN)).await.ok()?;
            (code != Code::Unavailable).then_some(code)
        });
        assert_eq!(code.await?, Code::Ok, "{path}");
    }
    Ok(())
}
