//! The descriptions of the audited calls, grouped by area.

/// Each area with its calls and their descriptions.
pub(super) const AREAS: [(&str, &[(&str, &str)]); 6] = [
    (
        "Journeys",
        &[
            ("PublishJourneys", "Published documents"),
            ("PublishEdit", "Published an edit"),
            ("ApproveJourneys", "Approved a publish"),
            ("PauseJourney", "Paused a journey"),
            ("ResumeJourney", "Resumed a journey"),
            ("StopJourney", "Stopped a journey"),
            ("RetryJourney", "Retried parked customers"),
            ("GuardCanary", "Triggered a canary guard"),
            ("ArchiveDocuments", "Archived documents"),
            ("RestoreDocuments", "Restored documents"),
            ("DeleteDocuments", "Deleted documents"),
            ("DeleteDraft", "Deleted a draft"),
            ("StartOperation", "Started an operation"),
            ("CancelOperation", "Cancelled an operation"),
            ("SetContext", "Set a global variable"),
        ],
    ),
    (
        "Customers",
        &[
            ("Erase", "Erased a customer"),
            ("Export", "Exported a customer"),
            ("Import", "Imported a customer"),
            ("Merge", "Merged customers"),
            ("Split", "Split a customer"),
            ("Readmit", "Readmitted a customer"),
            ("CreateLink", "Created a privacy link"),
            ("ListCustomers", "Exported customers"),
            ("Ingest", "Changed consent"),
            ("ReleaseCustomer", "Released a parked customer"),
            ("AddSuppressions", "Suppressed addresses"),
            ("RemoveSuppressions", "Lifted suppressions"),
        ],
    ),
    (
        "Delivery",
        &[
            ("SendTestMessage", "Sent a test message"),
            ("SaveConnector", "Saved a connector"),
            ("DeleteConnector", "Deleted a connector"),
            ("TestConnector", "Tested a connector"),
            ("UploadImage", "Uploaded an image"),
            ("HideImage", "Hid or unhid an image"),
            ("DeleteImage", "Deleted an image"),
            ("ReplayDeadLetters", "Replayed dead letters"),
            ("DiscardDeadLetters", "Discarded dead letters"),
        ],
    ),
    (
        "Events",
        &[
            ("ReplayRejectedEvents", "Replayed rejected events"),
            ("DiscardRejectedEvents", "Discarded rejected events"),
            ("ReplayQuarantined", "Replayed quarantined events"),
            ("DiscardQuarantined", "Discarded quarantined events"),
            ("ReadArchive", "Exported events"),
            ("ResumeSource", "Resumed a source"),
            ("ForgetSource", "Removed a source"),
            ("CreateStreamConsumer", "Created a stream consumer"),
            ("ResetStreamConsumer", "Reset a stream consumer"),
            ("DeleteStreamConsumer", "Deleted a stream consumer"),
        ],
    ),
    (
        "Access",
        &[
            ("InviteUser", "Invited a user"),
            ("SetUserRoles", "Changed a user's roles"),
            ("ResetUser", "Reset a user"),
            ("RemoveUser", "Removed a user"),
            ("SignIn", "Signed in"),
            ("SignInFailed", "Failed to sign in"),
            ("SetPassword", "Set a password"),
            ("UpdateAccount", "Changed a password or second factor"),
            ("CreateToken", "Created a token"),
            ("RevokeToken", "Revoked a token"),
            ("CreateWriteKey", "Created a write key"),
            ("RevokeWriteKey", "Revoked a write key"),
            ("RotateLinkKey", "Rotated the link key"),
            ("CallFailed", "Recorded a failure"),
            ("EntriesOmitted", "Omitted entries"),
            ("SetQuota", "Set a quota"),
            ("DeleteWorkspace", "Deleted a workspace"),
        ],
    ),
    (
        "Cluster",
        &[
            ("CreateBackup", "Started a backup"),
            ("Restore", "Restored a backup"),
            ("ReviewRestore", "Reviewed a restore"),
            ("ReleaseRestore", "Released a restore"),
            ("FinalizeUpgrade", "Finalized an upgrade"),
            ("ResizeCluster", "Resized the cluster"),
            ("DrainNode", "Drained a node"),
            ("UndrainNode", "Undrained a node"),
            ("RemoveNode", "Removed a node"),
            ("DrainLeaders", "Drained the leaders of a node"),
            ("TransferLeader", "Transferred leadership"),
            ("MoveReplica", "Moved a replica"),
            ("RebuildReplica", "Rebuilt a replica"),
            ("AcceptClock", "Accepted the clock"),
            ("SetLogLevel", "Set the log level"),
        ],
    ),
];

/// The area and the description of a call. An unknown call has no area and keeps its name.
pub(super) fn action_of(call: &str) -> (&'static str, &str) {
    let found = AREAS.iter().find_map(|(area, actions)| {
        let (_, action) = actions.iter().find(|(known, _)| *known == call)?;
        Some((*area, *action))
    });
    found.unwrap_or(("", call))
}
