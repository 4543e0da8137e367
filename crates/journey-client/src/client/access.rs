//! Tokens, write keys and users.

use std::net::IpAddr;

use journey_proto::v1 as wire;
use journey_proto::v1::access_service_client::AccessServiceClient;
use journey_proto::v1::user_service_client::UserServiceClient;
use journey_transport::{CallChannel, FORWARDED_FOR};

use super::{Client, bounded};
use crate::error::ClientError;

impl Client {
    fn access_service(&self) -> AccessServiceClient<CallChannel> {
        AccessServiceClient::new(self.channel.clone())
    }

    fn user_service(&self) -> UserServiceClient<CallChannel> {
        UserServiceClient::new(self.channel.clone())
    }

    unary!(
        /// Creates a token. Its secret is returned only once.
        create_token, access_service, CreateTokenRequest => CreateTokenResponse
    );
    unary!(
        /// Lists all tokens.
        list_tokens, access_service, ListTokensRequest => ListTokensResponse
    );
    unary!(
        /// Revokes a token.
        revoke_token, access_service, RevokeTokenRequest => RevokeTokenResponse
    );
    unary!(
        /// Creates a write key. Its secrets are returned only once.
        create_write_key, access_service, CreateWriteKeyRequest => CreateWriteKeyResponse
    );
    unary!(
        /// Lists all write keys.
        list_write_keys, access_service, ListWriteKeysRequest => ListWriteKeysResponse
    );
    unary!(
        /// Revokes a write key.
        revoke_write_key, access_service, RevokeWriteKeyRequest => RevokeWriteKeyResponse
    );
    unary!(
        /// Replaces the key that signs the links in messages.
        rotate_link_key, access_service, RotateLinkKeyRequest => RotateLinkKeyResponse
    );
    unary!(
        /// Returns the caller's identity.
        get_caller, access_service, GetCallerRequest => Caller
    );
    unary!(
        /// Creates a user, and returns the link that sets the password.
        invite_user, user_service, InviteUserRequest => PasswordLink
    );
    unary!(
        /// Lists all users.
        list_users, user_service, ListUsersRequest => ListUsersResponse
    );
    unary!(
        /// Replaces a user's roles.
        set_user_roles, user_service, SetUserRolesRequest => User
    );
    unary!(
        /// Removes a user's credentials, and returns a link for a new password.
        reset_user, user_service, UserAddress => PasswordLink
    );
    unary!(
        /// Removes a user.
        remove_user, user_service, UserAddress => User
    );
    unary!(
        /// Starts a user's session.
        sign_in, user_service, SignInRequest => UserSession
    );

    /// Starts a user's session as the proxy of the client with this address.
    ///
    /// # Errors
    /// [`ClientError::Refused`] with the node's reason and details.
    ///
    /// # Cancel safety
    /// Dropping the future discards the response; the call may have taken effect.
    pub async fn sign_in_for(
        &self,
        client: Option<IpAddr>,
        request: wire::SignInRequest,
    ) -> Result<wire::UserSession, ClientError> {
        let mut request = bounded(request);
        if let Some(client) = client
            && let Ok(address) = client.to_string().parse()
        {
            request.metadata_mut().insert(FORWARDED_FOR, address);
        }
        Ok(self.user_service().sign_in(request).await?.into_inner())
    }

    unary!(
        /// Ends the session of this client's token.
        sign_out, user_service, SignOutRequest => SignOutResponse
    );
    unary!(
        /// Emails a link for a new password.
        request_password_reset, user_service, UserAddress => RequestPasswordResetResponse
    );
    unary!(
        /// Uses up a password link.
        set_password, user_service, SetPasswordRequest => User
    );
    unary!(
        /// Changes the calling user's password or TOTP.
        update_account, user_service, UpdateAccountRequest => UserSession
    );
}
