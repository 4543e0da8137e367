//! Health, reflection, and what a start must have for itself.

use std::collections::BTreeSet;

use tonic::transport::Endpoint;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use crate::world::World;

/// The services that a node lists by one version of reflection.
macro_rules! services {
    ($version:ident, $channel:expr) => {{
        use tonic_reflection::pb::$version::server_reflection_client::ServerReflectionClient;
        use tonic_reflection::pb::$version::server_reflection_request::MessageRequest;
        use tonic_reflection::pb::$version::server_reflection_response::MessageResponse;
        let request = tonic_reflection::pb::$version::ServerReflectionRequest {
            host: String::new(),
            message_request: Some(MessageRequest::ListServices(String::new())),
        };
        let answers = ServerReflectionClient::new($channel.clone())
            .server_reflection_info(tokio_stream::once(request))
            .await?;
        let answer = answers.into_inner().message().await?;
        let answer = answer.and_then(|answer| answer.message_response);
        let Some(MessageResponse::ListServicesResponse(listed)) = answer else {
            anyhow::bail!("no list of services: {answer:?}");
        };
        let names = listed.service.into_iter().map(|service| service.name);
        names.collect::<BTreeSet<String>>()
    }};
}

#[tokio::test]
async fn health_and_reflection_answer() -> anyhow::Result<()> {
    let world = World::start().await?;
    let address = world.node.address().to_owned();
    let channel = Endpoint::from_shared(address)?.connect().await?;
    let mut health = HealthClient::new(channel.clone());
    // Tools that have not learnt the newer name ask by the older one.
    for listed in [services!(v1, &channel), services!(v1alpha, &channel)] {
        let ours: Vec<&str> = listed
            .iter()
            .filter_map(|name| name.strip_prefix("journey."))
            .collect();
        let public = [
            "v1.AccessService",
            "v1.ArchiveService",
            "v1.AtlasService",
            "v1.AudienceService",
            "v1.AuditService",
            "v1.BackupService",
            "v1.CareService",
            "v1.ClusterService",
            "v1.ConnectorService",
            "v1.ContactService",
            "v1.CustomerService",
            "v1.DeadLetterService",
            "v1.DecisionService",
            "v1.DiagnosticsService",
            "v1.DiscoveryService",
            "v1.DocumentService",
            "v1.DraftService",
            "v1.ForecastService",
            "v1.IdentityService",
            "v1.ImageService",
            "v1.IngestService",
            "v1.JourneyService",
            "v1.MessageService",
            "v1.OperationService",
            "v1.OwnViewService",
            "v1.ProducerService",
            "v1.QuarantineService",
            "v1.ReceivedEventService",
            "v1.ReportService",
            "v1.SourceService",
            "v1.StreamService",
            "v1.SuppressionService",
            "v1.UserService",
            "v1.WorkerService",
            "v1.WorkspaceService",
        ];
        assert_eq!(ours, public);
        for name in public {
            let service = format!("journey.{name}");
            let answer = health.check(HealthCheckRequest { service }).await?;
            assert_eq!(answer.into_inner().status, 1, "{name} is serving");
        }
        assert!(listed.contains("grpc.health.v1.Health"), "{listed:?}");
    }
    world.expect_no_warnings();
    Ok(())
}

#[test]
fn an_open_address_needs_a_flag() -> anyhow::Result<()> {
    let output = crate::world::programs()
        .command("journeyd")
        .args(["start", "--listen", "0.0.0.0:0"])
        .output()?;
    let message = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1));
    assert!(
        message.contains("--insecure-listen") && message.contains("needs TLS"),
        "{message}"
    );
    Ok(())
}
