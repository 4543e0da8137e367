//! The connectors that are stored in the cluster.

use journey_proto::v1 as wire;
use journey_proto::v1::connector_service_client::ConnectorServiceClient;
use journey_transport::CallChannel;

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    fn connector_service(&self) -> ConnectorServiceClient<CallChannel> {
        ConnectorServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Lists the stored connectors and those of the node's configuration, without secrets.
        list_connectors, connector_service, ListConnectorsRequest => ListConnectorsResponse
    );
    unary!(
        /// Creates a connector, or replaces the settings of one version.
        save_connector, connector_service, SaveConnectorRequest => Connector
    );
    unary!(
        /// Deletes a stored connector.
        delete_connector, connector_service, DeleteConnectorRequest => DeleteConnectorResponse
    );
}
