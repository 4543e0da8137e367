//! Every route of the console, with its parameters and the permission that it needs.
//!
//! Each line defines a constant with the path. A route with parameters also has a function that
//! returns its URL. A permission is that of an RPC, so the `.proto` files remain the only list of
//! roles. A request for a route that is not listed gets 404.

#[macro_use]
mod definition;

pub(crate) use self::definition::{Need, need_of};

routes! {
    // Sign-in and the shell
    ROOT = "/": get Public;
    CONSOLE = "/console": get Read(ListJourneys);
    ASSET = "/console/assets/{*path}": get Public;
    MANUAL = "/console/docs": get Public;
    MANUAL_DIRECTORY = "/console/docs/": get Public;
    MANUAL_FILE = "/console/docs/{*path}": get Public;
    SIGN_IN = "/console/sign-in": get Public, post Public;
    SIGN_IN_LINK = "/console/open": get Public, post Public;
    SIGN_OUT = "/console/sign-out": post Public;
    SSO_START = "/console/oidc/start": get Public;
    SSO_CALLBACK = "/console/oidc/callback": get Public;
    SSO_SIGN_OUT = "/console/oidc/sign-out": get Public;
    SETUP = "/console/setup": get Public, post Public;
    FORGOT_PASSWORD = "/console/forgot-password": get Public, post Public;
    SET_PASSWORD = "/console/password": get Public, post Public;
    ACCOUNT = "/console/account": get Read(GetCaller), post Change(UpdateAccount);
    SET_USER_NAME = "/console/user-name": post Change(GetCaller);

    // Home and reports
    HOME = "/console/home": get Read(ListJourneys);
    REPORTS = "/console/reports": get Read(GetReport);
    RECIPIENTS = "/console/recipients": get Read(GetReport);
    FORECAST = "/console/forecast": get Read(Forecast);
    FORECAST_CHANGE = "/console/forecast/change": post Read(Forecast);
    PROCESS_MAP = "/console/discovery": get Read(AnalyzeArchive);
    HEAT_MAP = "/console/discovery/zones": get Read(AnalyzeArchive);
    ANOMALIES = "/console/discovery/changes": get Read(ListChanges);

    // Journeys
    JOURNEYS = "/console/journeys": get Read(ListJourneys);
    JOURNEY journey(id) = "/console/journeys/{id}": get Read(GetJourney);
    JOURNEY_CONTROL journey_control(id) = "/console/journeys/{id}/control": get Change(PauseJourney), post Change(PauseJourney);
    JOURNEY_OPERATION journey_operation(id, action) = "/console/journeys/{id}/operations/{action}": get Change(StartOperation), post Change(StartOperation);
    PARALLEL_RUN parallel_run(id) = "/console/journeys/{id}/parallel-run": post Read(CompareParallelRun);
    PARALLEL_RUN_START parallel_run_start(id) = "/console/journeys/{id}/parallel-run/start": get Change(CreateDraft), post Change(CreateDraft);
    PARALLEL_RUN_LOG parallel_run_log(id) = "/console/journeys/{id}/parallel-run/log": get Change(Ingest), post Change(Ingest);
    PARALLEL_RUN_GO_LIVE parallel_run_go_live(id) = "/console/journeys/{id}/parallel-run/go-live": get Change(CreateDraft), post Change(CreateDraft);
    JOURNEY_REPORT journey_report(id) = "/console/journeys/{id}/report": get Read(GetReport);
    JOURNEY_REPORT_CSV journey_report_csv(id) = "/console/journeys/{id}/report.csv": get Read(GetReport);
    STEP step(id, step) = "/console/journeys/{id}/steps/{step}": get Read(GetJourneyCounts);
    STEP_RETRY step_retry(id, step) = "/console/journeys/{id}/steps/{step}/retry": get Change(RetryJourney), post Change(RetryJourney);
    ARCHIVED = "/console/archived": get Read(ListArchivedDocuments);
    ARCHIVE_DOCUMENT archive_document(kind, id) = "/console/documents/{kind}/{id}": get Change(ArchiveDocuments), post Change(ArchiveDocuments);

    // Broadcasts
    BROADCASTS = "/console/broadcasts": get Read(ListJourneys);
    NEW_BROADCAST = "/console/new/broadcast": get Change(CreateDraft), post Change(CreateDraft);
    BROADCAST broadcast(name) = "/console/broadcasts/{name}": get Read(GetJourney), post Change(PauseJourney);
    BROADCAST_DUPLICATE broadcast_duplicate(name) = "/console/broadcasts/{name}/duplicate": post Change(CreateDraft);
    BROADCAST_EDIT broadcast_edit(name) = "/console/broadcasts/{name}/edit": post Change(CreateDraft);
    BROADCAST_RESEND broadcast_resend(name) = "/console/broadcasts/{name}/resend": post Change(CreateDraft);
    WIZARD_AUDIENCE wizard_audience(draft) = "/console/drafts/{draft}/broadcast/audience": get Read(GetDraft), post Change(SaveDraft);
    WIZARD_COUNT wizard_count(draft) = "/console/drafts/{draft}/broadcast/count": post Read(CountAudience);
    WIZARD_SCHEDULE wizard_schedule(draft) = "/console/drafts/{draft}/broadcast/schedule": get Read(GetDraft), post Change(SaveDraft);
    WIZARD_GOAL wizard_goal(draft) = "/console/drafts/{draft}/broadcast/goal": get Read(GetDraft), post Change(SaveDraft);
    WIZARD_REVIEW wizard_review(draft) = "/console/drafts/{draft}/broadcast/review": get Read(GetDraft), post Change(PublishJourneys);
    WIZARD_PROOFREAD wizard_proofread(draft) = "/console/drafts/{draft}/broadcast/proofread": post Read(Proofread);
    WIZARD_EXCLUDE wizard_exclude(draft) = "/console/drafts/{draft}/broadcast/exclude": post Change(SaveDraft);
    WIZARD_COPY wizard_copy(draft) = "/console/drafts/{draft}/broadcast/copy": get Read(GetCustomer);
    WIZARD_APPROVE wizard_approve(draft) = "/console/drafts/{draft}/broadcast/approve": post Change(ApproveJourneys);
    WIZARD_DUPLICATE wizard_duplicate(draft) = "/console/drafts/{draft}/broadcast/duplicate": post Change(CreateDraft);
    WIZARD_DISCARD wizard_discard(draft) = "/console/drafts/{draft}/broadcast/discard": post Change(DeleteDraft);

    // Drafts and the canvas
    GALLERY = "/console/new": get Change(CreateDraft), post Change(CreateDraft);
    DRAFTS = "/console/drafts": get Read(ListDrafts);
    EDIT_DOCUMENT = "/console/drafts/edit": post Change(CreateDraft);
    DRAFT draft(draft) = "/console/drafts/{draft}": get Read(GetDraft);
    DRAFT_INCLUDE draft_include(draft) = "/console/drafts/{draft}/include": post Change(SaveDraft);
    DRAFT_UNDO draft_undo(draft) = "/console/drafts/{draft}/undo": post Change(UndoDraft);
    DRAFT_REDO draft_redo(draft) = "/console/drafts/{draft}/redo": post Change(RedoDraft);
    DRAFT_DISCARD draft_discard(draft) = "/console/drafts/{draft}/discard": get Change(DeleteDraft), post Change(DeleteDraft);
    DRAFT_REVIEW draft_review(draft) = "/console/drafts/{draft}/review": get Read(CheckJourneys);
    DRAFT_PUBLISH draft_publish(draft) = "/console/drafts/{draft}/publish": post Change(PublishJourneys);
    DRAFT_APPROVE draft_approve(draft) = "/console/drafts/{draft}/approve": post Change(ApproveJourneys);
    CANVAS canvas(draft) = "/console/drafts/{draft}/canvas": get Read(GetDraft);
    CANVAS_ADD canvas_add(draft) = "/console/drafts/{draft}/canvas/add": post Change(SaveDraft);
    CANVAS_CONNECT canvas_connect(draft) = "/console/drafts/{draft}/canvas/connect": post Change(SaveDraft);
    CANVAS_DELETE canvas_delete(draft) = "/console/drafts/{draft}/canvas/delete": post Change(SaveDraft);
    CANVAS_REMOVE_TEST canvas_remove_test(draft) = "/console/drafts/{draft}/canvas/remove-test": post Change(SaveDraft);
    CANVAS_SAVE canvas_save(draft) = "/console/drafts/{draft}/canvas/save": post Change(SaveDraft);

    // The YAML editor
    YAML = "/console/write": get Read(ListDocuments), post Read(ListDocuments);
    YAML_SIMULATE = "/console/write/simulate": post Read(CheckJourneys);
    YAML_TEST = "/console/write/test": post Change(SendTestMessage);
    YAML_REVIEW = "/console/write/review": post Change(CreateDraft);
    YAML_PUBLISH = "/console/write/publish": post Change(PublishJourneys);
    DRAFT_YAML draft_yaml(draft) = "/console/drafts/{draft}/yaml": get Read(GetDraft), post Read(GetDraft);
    DRAFT_YAML_SIMULATE draft_yaml_simulate(draft) = "/console/drafts/{draft}/yaml/simulate": post Read(CheckJourneys);
    DRAFT_YAML_TEST draft_yaml_test(draft) = "/console/drafts/{draft}/yaml/test": post Change(SendTestMessage);
    DRAFT_YAML_COPY draft_yaml_copy(draft) = "/console/drafts/{draft}/yaml/copy": post Change(CreateDraft);

    // The message editor
    NEW_MESSAGE = "/console/new/message": post Change(CreateDraft);
    MESSAGE_EDITOR message_editor(draft) = "/console/drafts/{draft}/message": get Read(GetDraft), post Change(SaveDraft);
    MESSAGE_PREVIEW message_preview(draft) = "/console/drafts/{draft}/message/preview": post Read(GetDraft);
    EMAIL_TEMPLATES = "/console/email-templates": get Read(ListDocuments);
    PASTE = "/console/paste": post Read(ListDocuments);

    // Messages and images
    MESSAGES = "/console/messages": get Read(ListDocuments);
    MESSAGE message(id) = "/console/messages/{id}": get Read(GetDocument);
    MESSAGE_TEST message_test(id) = "/console/messages/{id}/test": post Change(SendTestMessage);
    TRANSACTIONAL = "/console/transactional": get Read(GetReport);
    INBOX = "/console/inbox": get Read(ListInboxEmails);
    INBOX_EMAIL inbox_email(id) = "/console/inbox/{id}": get Read(GetInboxEmail);
    EMAIL_FRAME email_frame(id) = "/console/frames/{id}": get Read(GetCaller);
    IMAGES = "/console/images": get Read(ListImages);
    IMAGE_LIST = "/console/images/list": get Read(ListImages);
    IMAGE_UPLOAD = "/console/images/upload": post Change(UploadImage);
    IMAGE_HIDE = "/console/images/hide": post Change(HideImage);
    IMAGE_DELETE = "/console/images/delete": get Change(DeleteImage), post Change(DeleteImage);

    // Customers
    CUSTOMERS = "/console/customers": get Read(ListCustomers);
    CUSTOMERS_DOWNLOAD = "/console/customers/download": get Read(ListCustomers);
    CUSTOMER customer(workspace, id) = "/console/customers/{workspace}/{id}": get Read(GetCustomer);
    CUSTOMER_EDIT customer_edit(workspace, id) = "/console/customers/{workspace}/{id}/edit": get Change(Ingest), post Change(Ingest);
    CUSTOMER_CONSENT customer_consent(workspace, id) = "/console/customers/{workspace}/{id}/consent": post Change(Ingest);
    CUSTOMER_RELEASE customer_release(workspace, id) = "/console/customers/{workspace}/{id}/release": post Change(ReleaseCustomer);
    CUSTOMER_MESSAGE customer_message(workspace, id, effect) = "/console/customers/{workspace}/{id}/messages/{effect}": get Read(GetMessage);
    CUSTOMER_EXPORT customer_export(workspace, id) = "/console/customers/{workspace}/{id}/export": get Read(Export);
    CUSTOMER_ERASE customer_erase(workspace, id) = "/console/customers/{workspace}/{id}/erase": get Change(Erase), post Change(Erase);
    CUSTOMER_MERGE customer_merge(workspace, id) = "/console/customers/{workspace}/{id}/merge": get Change(Merge), post Change(Merge);
    CUSTOMER_PRIVACY_LINK customer_privacy_link(workspace, id) = "/console/customers/{workspace}/{id}/privacy-link": post Change(CreateLink);
    TIMELINE timeline(workspace, id) = "/console/customers/{workspace}/{id}/timeline": get Read(GetTimeline);
    TIMELINE_DOWNLOAD timeline_download(workspace, id) = "/console/customers/{workspace}/{id}/timeline/download": get Read(GetTimeline);
    MESSAGE_LOG = "/console/message-log": get Read(ListMessages);
    QUEUES = "/console/queues": get Read(ListQueues);
    TASK_CLAIM = "/console/queues/claim": post Change(ClaimTask);
    TASK_RELEASE = "/console/queues/release": post Change(ReleaseTask);
    TASK_COMPLETE = "/console/queues/done": post Change(CompleteTask);

    // Imports and segments
    IMPORT = "/console/import": get Read(Ingest), post Change(Ingest);
    IMPORT_STATUS import_status(upload) = "/console/import/{upload}": get Read(Ingest);
    IMPORT_COLUMNS import_columns(upload) = "/console/import/{upload}/columns": get Read(Ingest), post Change(Ingest);
    IMPORT_START import_start(upload) = "/console/import/{upload}/start": post Change(Ingest);
    IMPORT_DISCARD import_discard(upload) = "/console/import/{upload}/discard": post Change(Ingest);
    SEGMENTS = "/console/segments": get Read(ListSegments);
    SEGMENT segment(id) = "/console/segments/{id}": get Read(ListSegments);
    NEW_SEGMENT = "/console/new/segment": get Change(CreateDraft), post Change(CreateDraft);
    SEGMENT_BUILDER segment_builder(draft) = "/console/drafts/{draft}/segment": get Read(GetDraft), post Change(SaveDraft);
    SEGMENT_ESTIMATE segment_estimate(draft) = "/console/drafts/{draft}/segment/estimate": post Read(CountAudience);

    // Settings and keys
    SENDER = "/console/settings": get Read(ListDocuments), post Change(SaveDraft);
    RULES = "/console/settings/rules": get Read(ListDocuments), post Change(SaveDraft);
    FORMS = "/console/forms": get Read(ListDocuments), post Change(CreateDraft);
    FORM_EDITOR = "/console/forms/edit": get Read(ListDocuments), post Change(SaveDraft);
    PROVIDERS = "/console/settings/providers": get Read(ListConnectors);
    NEW_PROVIDER = "/console/settings/providers/new": get Change(SaveConnector);
    PROVIDER = "/console/settings/providers/details": get Read(ListConnectors);
    PROVIDER_SAVE = "/console/settings/providers/save": post Change(SaveConnector);
    PROVIDER_TEST = "/console/settings/providers/test": post Change(TestConnector);
    PROVIDER_DELETE = "/console/settings/providers/delete": post Change(DeleteConnector);
    TEAM = "/console/settings/team": get Read(ListUsers);
    USER_INVITE = "/console/settings/team/invite": post Change(InviteUser);
    USER_ROLES = "/console/settings/team/roles": post Change(SetUserRoles);
    USER_RESET = "/console/settings/team/reset": post Change(ResetUser);
    USER_LINK = "/console/settings/team/link": get Change(ResetUser);
    USER_REMOVE = "/console/settings/team/remove": post Change(RemoveUser);
    TOKENS = "/console/keys": get Read(ListTokens);
    TOKEN_CREATE = "/console/keys/create": post Change(CreateToken);
    TOKEN_REVOKE = "/console/keys/revoke": post Change(RevokeToken);
    WRITE_KEYS = "/console/write-keys": get Read(ListWriteKeys);
    WRITE_KEY write_key(id) = "/console/write-keys/{id}": get Read(ListWriteKeys);
    WRITE_KEY_CREATE = "/console/write-keys/create": post Change(CreateWriteKey);
    WRITE_KEY_REVOKE = "/console/write-keys/revoke": post Change(RevokeWriteKey);

    // Operations and policies
    OPERATIONS = "/console/operations": get Read(ListOperations);
    NEW_OPERATION = "/console/operations/new": get Change(PauseJourney);
    OPERATION_DRY_RUN operation_dry_run(key) = "/console/operations/new/{key}": get Change(PauseJourney), post Change(PauseJourney);
    OPERATION operation(number) = "/console/operations/{number}": get Read(ListOperations);
    OPERATION_CANCEL operation_cancel(number) = "/console/operations/{number}/cancel": get Change(CancelOperation), post Change(CancelOperation);
    RECOMMENDATIONS = "/console/atlas": get Read(GetAtlas);
    TOUCHPOINT_MAP touchpoint_map(id) = "/console/atlas/maps/{id}": get Read(GetTouchpointMap);
    POLICIES = "/console/policies": get Read(ListDocuments);
    SKIPPED_DOWNLOAD = "/console/policies/held-back/download": get Read(ListObstacles);
    GLOBAL_VARIABLES = "/console/policies/facts": post Change(SetContext);
    GLOBAL_HOLDOUT = "/console/global-holdout": get Read(GetGlobalHoldoutReport);
    BAD_OUTCOMES = "/console/bad-outcomes": get Read(GetLearned);

    // Events and delivery
    EVENTS = "/console/events": get Read(TailEvents);
    REJECTED_EVENTS = "/console/events/rejected": get Read(ListRejectedEvents);
    REJECTED_EVENT rejected_event(id) = "/console/events/rejected/{id}": get Read(GetRejectedEvent);
    EVENTS_REPLAY = "/console/events/replay": post Change(ReplayRejectedEvents);
    EVENTS_DISCARD = "/console/events/discard": post Change(DiscardRejectedEvents);
    SOURCES = "/console/sources": get Read(ListSources);
    DELIVERY = "/console/delivery": get Read(GetDeliveryStatus);
    DELIVERY_TEST = "/console/delivery/test": post Change(TestConnector);
    DEAD_LETTERS = "/console/dead-letters": get Read(ListDeadLetters);
    DEAD_LETTER dead_letter(id) = "/console/dead-letters/{id}": get Read(GetDeadLetter);
    REPLAY_RESULTS = "/console/dead-letters/afterwards": get Read(GetTimeline);
    QUARANTINE = "/console/quarantine": get Read(ListQuarantined);
    QUARANTINED_COMMAND quarantined_command(id) = "/console/quarantine/{id}": get Read(GetQuarantined);
    DEAD_LETTERS_REPLAY = "/console/dead-letters/replay": post Change(ReplayDeadLetters);
    DEAD_LETTERS_REPLAY_CONFIRMED = "/console/dead-letters/replay/sure": post Change(ReplayDeadLetters);
    DEAD_LETTERS_DISCARD = "/console/dead-letters/discard": post Change(DiscardDeadLetters);
    DEAD_LETTERS_DISCARD_CONFIRMED = "/console/dead-letters/discard/sure": post Change(DiscardDeadLetters);
    QUARANTINE_REPLAY = "/console/quarantine/replay": post Change(ReplayQuarantined);
    QUARANTINE_REPLAY_CONFIRMED = "/console/quarantine/replay/sure": post Change(ReplayQuarantined);
    QUARANTINE_DISCARD = "/console/quarantine/discard": post Change(DiscardQuarantined);
    QUARANTINE_DISCARD_CONFIRMED = "/console/quarantine/discard/sure": post Change(DiscardQuarantined);

    // The cluster
    CLUSTER = "/console/cluster": get Read(GetStatus);
    NODE node(node) = "/console/cluster/nodes/{node}": get Read(ListNodes), post Change(DrainNode);
    PARTITION partition(partition) = "/console/cluster/partitions/{partition}": get Read(DescribePartition), post Change(TransferLeader);
    UPGRADE = "/console/cluster/upgrade": get Read(GetUpgrade), post Change(FinalizeUpgrade);
    BACKUPS = "/console/backups": get Read(GetBackupStatus), post Change(CreateBackup);
    RESTORE = "/console/backups/restore": get Read(ReviewRestore), post Change(ReleaseRestore);
    RESTORE_REVIEW restore_review(key) = "/console/backups/restore/{key}": get Read(ReviewRestore);
    AUDIT = "/console/audit": get Read(ListAudit);
}
