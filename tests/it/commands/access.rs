//! The access and settings commands, and their RPCs.

/// Command or RPC, and the test that shows it.
pub(super) const SHOWN_BY: &[(&str, &str)] = &[
    (
        "journeyctl audit list",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "journeyctl audit verify",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "AuditService/ListAudit",
        "security/audit::every_change_has_its_caller_in_a_chain_that_holds",
    ),
    (
        "journeyctl token create",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token list",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token revoke",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl token whoami",
        "security/roles::tokens_are_made_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/CreateToken",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/ListTokens",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/RevokeToken",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "AccessService/GetCaller",
        "security/roles::a_token_ends_when_it_is_revoked_or_its_time_is_up",
    ),
    (
        "journeyctl write-key create",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl write-key list",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl write-key revoke",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/CreateWriteKey",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/ListWriteKeys",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "AccessService/RevokeWriteKey",
        "tracking/keys::keys_are_created_listed_and_revoked_at_the_command_line",
    ),
    (
        "journeyctl config get-contexts",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config current-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config use-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config set-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl config delete-context",
        "contexts::a_cluster_is_named_once_and_used_from_then_on",
    ),
    (
        "journeyctl completion",
        "contexts::a_shell_completes_commands_and_flags",
    ),
    (
        "journeyctl workspace list",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "journeyctl workspace quota",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "WorkspaceService/ListWorkspaces",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "WorkspaceService/SetQuota",
        "quotas::a_full_workspace_takes_no_new_customers_on_any_node",
    ),
    (
        "WorkspaceService/PreviewRetention",
        "retention::inactive_customers_expire_and_return_with_their_opt_outs",
    ),
    (
        "journeyctl workspace delete",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
    ),
    (
        "WorkspaceService/DeleteWorkspace",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
    ),
    (
        "WorkspaceService/GetWorkspaceDeletion",
        "workspace_deletion::a_deleted_workspace_leaves_nothing_behind_for_its_successor",
    ),
];
