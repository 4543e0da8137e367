//! String ids, validated on construction. `Display` is the wire form.

use std::borrow::Cow;
use std::fmt;

use smol_str::SmolStr;

use crate::error::InvalidId;
use crate::limits::{AUTHORED_ID_SIZE_BYTES_MAX, EVENT_NAME_SIZE_BYTES_MAX, ID_SIZE_BYTES_MAX};
use crate::nfc::normalized_name;

fn check_free(kind: &'static str, text: &str, size_bytes_max: usize) -> Result<(), InvalidId> {
    if text.is_empty() {
        return Err(InvalidId::Empty { kind });
    }
    if text.len() > size_bytes_max {
        return Err(InvalidId::TooLong {
            kind,
            size_bytes: text.len(),
            size_bytes_max,
        });
    }
    // Fast path: nearly every id is printable ASCII, which can be checked without UTF-8 decoding or
    // a branch per byte.
    let are_printable = text.bytes().map(|byte| matches!(byte, b' '..=b'~'));
    let is_printable = are_printable.fold(true, |all, one| all & one);
    if !is_printable && text.chars().any(char::is_control) {
        let form = "text without control characters";
        return Err(InvalidId::Malformed {
            kind,
            text: text.to_owned(),
            form,
        });
    }
    Ok(())
}

fn check_authored(kind: &'static str, text: &str) -> Result<(), InvalidId> {
    let part_is_fine = |part: &[u8]| {
        let is_allowed = |byte: &u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_');
        part.first().is_some_and(u8::is_ascii_lowercase) && part.iter().all(is_allowed)
    };
    let mut parts = text.as_bytes().split(|byte| *byte == b'/');
    if text.len() <= AUTHORED_ID_SIZE_BYTES_MAX && parts.all(part_is_fine) {
        return Ok(());
    }
    check_free(kind, text, AUTHORED_ID_SIZE_BYTES_MAX)?;
    let form = "[a-z][a-z0-9_]*(/[a-z][a-z0-9_]*)*";
    Err(InvalidId::Malformed {
        kind,
        text: text.to_owned(),
        form,
    })
}

/// The text of [`JourneyId::text_scoring`]. No authored id contains a colon.
const TEXT_SCORING: &str = "journeyd:sentiment";

fn check_journey(text: &str) -> Result<(), InvalidId> {
    if text == TEXT_SCORING {
        return Ok(());
    }
    let Some((content, purpose)) = split_transactional(text) else {
        return check_authored("journey id", text);
    };
    check_authored("content id", content)?;
    purpose.map_or(Ok(()), |it| check_free("purpose", it, ID_SIZE_BYTES_MAX))
}

/// The content and the purpose in `transactional:CONTENT` or `transactional:CONTENT:PURPOSE`.
fn split_transactional(text: &str) -> Option<(&str, Option<&str>)> {
    let rest = text.strip_prefix(JourneyId::TRANSACTIONAL_PREFIX)?;
    let parts = rest.split_once(':');
    Some(parts.map_or((rest, None), |(content, purpose)| (content, Some(purpose))))
}

const fn as_it_is(text: &str) -> Cow<'_, str> {
    Cow::Borrowed(text)
}

macro_rules! text_id {
    ($(#[$doc:meta])* $name:ident, $check:expr) => {
        text_id!($(#[$doc])* $name, $check, as_it_is);
    };
    ($(#[$doc:meta])* $name:ident, $check:expr, $form:expr) => {
        $(#[$doc])*
        ///
        /// Cheap to clone and compare: up to 23 bytes are stored inline, and longer ids are shared.
        #[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub struct $name(SmolStr);

        impl $name {
            /// Validates the text and creates the id.
            ///
            /// # Errors
            /// [`InvalidId`] if the text is empty, too long or malformed.
            pub fn new(text: impl AsRef<str>) -> Result<Self, InvalidId> {
                let form: fn(&str) -> Cow<'_, str> = $form;
                Self::checked(&form(text.as_ref()))
            }

            fn checked(text: &str) -> Result<Self, InvalidId> {
                let check: fn(&str) -> Result<(), InvalidId> = $check;
                check(text)?;
                Ok(Self(SmolStr::new(text)))
            }

            /// The text.
            #[inline]
            #[must_use]
            pub fn as_str(&self) -> &str {
                &self.0
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(&self.0)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(formatter, "{}({:?})", stringify!($name), &*self.0)
            }
        }

        impl std::str::FromStr for $name {
            type Err = InvalidId;
            fn from_str(text: &str) -> Result<Self, InvalidId> {
                Self::new(text)
            }
        }

        impl std::borrow::Borrow<str> for $name {
            fn borrow(&self) -> &str {
                &self.0
            }
        }
    };
}

text_id!(
    /// A tenant, whose customers are isolated from those of other workspaces. 1 to 256 bytes;
    /// `default` if unspecified.
    WorkspaceId,
    |text| check_free("workspace id", text, ID_SIZE_BYTES_MAX)
);
text_id!(
    /// The id of a customer within a workspace. 1 to 256 bytes.
    CustomerId,
    |text| check_free("customer id", text, ID_SIZE_BYTES_MAX)
);
text_id!(
    /// The producer's id of one event: the idempotency key of ingest, with its source. 1 to 256
    /// bytes.
    EventId,
    |text| check_free("event id", text, ID_SIZE_BYTES_MAX)
);
text_id!(
    /// A producer that numbers its events, such as a source of a node. 1 to 64 bytes.
    ProducerId,
    |text| check_free("producer", text, AUTHORED_ID_SIZE_BYTES_MAX)
);
text_id!(
    /// The caller's id of one enroll call for one customer. With the journey, it forms the
    /// idempotency key. 1 to 256 bytes.
    EnrollmentId,
    |text| check_free("enroll id", text, ID_SIZE_BYTES_MAX)
);
text_id!(
    /// The source of an event. 1 to 256 bytes; `default` if unspecified.
    SourceName,
    |text| check_free("source", text, ID_SIZE_BYTES_MAX)
);
text_id!(
    /// An event name of 1 to 128 bytes. It is trimmed and normalized to NFC, so that names that
    /// look the same match. Matching is otherwise exact.
    EventName,
    |text| check_free("event name", text, EVENT_NAME_SIZE_BYTES_MAX),
    normalized_name
);
text_id!(
    /// An authored journey, over all its versions, or the built-in journey of transactional messages.
    JourneyId,
    check_journey
);
text_id!(
    /// One step of a journey; `end` is built in.
    StepId,
    |text| check_authored("step id", text)
);
text_id!(
    /// A piece of content, over all its versions and variants.
    ContentId,
    |text| check_authored("content id", text)
);
text_id!(
    /// A `layout`, `partial` or `brand` document.
    TemplateId,
    |text| check_authored("document id", text)
);
text_id!(
    /// A schema document.
    SchemaId,
    |text| check_authored("schema id", text)
);
text_id!(
    /// A map document: how a delimited file is read.
    MapId,
    |text| check_authored("map id", text)
);
text_id!(
    /// An `inbound_webhook` document, which maps a sender's requests to events.
    InboundWebhookId,
    |text| check_authored("inbound webhook id", text)
);
text_id!(
    /// A `touchpoint_map` document: the intended experience of a persona.
    TouchpointMapId,
    |text| check_authored("touchpoint map id", text)
);
text_id!(
    /// A policy document: rules that apply to all journeys.
    PolicyId,
    |text| check_authored("policy id", text)
);
text_id!(
    /// An identity document: which identifiers identify a person, and which sources may link them.
    IdentityId,
    |text| check_authored("identity id", text)
);
text_id!(
    /// A segment: a named condition whose result is maintained for every customer.
    SegmentId,
    |text| check_authored("segment id", text)
);
text_id!(
    /// A frequency cap: the maximum number of messages per customer in a period.
    CapId,
    |text| check_authored("cap id", text)
);
text_id!(
    /// A way to reach a customer, such as `email` or `push`.
    Channel,
    |text| check_authored("channel", text)
);
text_id!(
    /// A named queue of work that workers subscribe to.
    QueueId,
    |text| check_authored("queue", text)
);
text_id!(
    /// A connector that the node itself runs, by its name in the node's configuration.
    ConnectorId,
    |text| check_authored("connector", text)
);

impl WorkspaceId {
    /// The workspace of events that do not specify one.
    #[must_use]
    pub fn default_workspace() -> Self {
        Self(SmolStr::new_inline("default"))
    }
}

impl EventName {
    /// Reads a name from a journal unchanged, because earlier releases did not normalize names.
    ///
    /// # Errors
    /// As [`EventName::new`].
    pub fn stored(text: &str) -> Result<Self, InvalidId> {
        Self::checked(text)
    }
}

impl JourneyId {
    const TOTALS_PREFIX: &str = "journeyd/totals/of_";

    /// The start of the ids under which transactional messages are sent and counted. Documents
    /// cannot use it.
    pub const TRANSACTIONAL_PREFIX: &str = "transactional:";

    /// The start of the id of every broadcast.
    pub const BROADCAST_PREFIX: &str = "broadcast/";

    /// The id for the transactional messages of a content. `purpose` is `None` for `service`.
    #[must_use]
    pub fn transactional(content: &ContentId, purpose: Option<&str>) -> Self {
        let prefix = Self::TRANSACTIONAL_PREFIX;
        Self(SmolStr::new(match purpose {
            Some(purpose) => format!("{prefix}{content}:{purpose}"),
            None => format!("{prefix}{content}"),
        }))
    }

    /// The arguments of [`Self::transactional`]; `None` for an authored journey.
    #[must_use]
    pub fn transactional_parts(&self) -> Option<(&str, Option<&str>)> {
        split_transactional(&self.0)
    }

    /// The id under which calls to the text scorer are dispatched. Documents cannot use it.
    #[must_use]
    pub fn text_scoring() -> Self {
        Self(SmolStr::new_inline(TEXT_SCORING))
    }

    /// Whether the id is [`Self::text_scoring`].
    #[must_use]
    pub fn is_text_scoring(&self) -> bool {
        self.0 == TEXT_SCORING
    }

    /// Whether the id is that of transactional messages.
    #[must_use]
    pub fn is_transactional(&self) -> bool {
        self.0.starts_with(Self::TRANSACTIONAL_PREFIX)
    }

    /// Whether the id is that of transactional messages with the purpose `service`, to which no
    /// cap, quiet hours or struggle applies.
    #[must_use]
    pub fn is_transactional_service(&self) -> bool {
        matches!(self.transactional_parts(), Some((_, None)))
    }

    /// The id under which the orders and subscribers of a workspace are counted. It includes the
    /// workspace's latest deletion, so that a new workspace of that name starts from zero.
    #[must_use]
    pub fn of_workspace_totals(
        workspace: &WorkspaceId,
        deleted_at: Option<crate::Timestamp>,
    ) -> Self {
        let deleted_at = deleted_at.map(|at| at.to_string()).unwrap_or_default();
        let hash = crate::draw([workspace.as_str(), &deleted_at]);
        Self(format!("{}{hash:016x}", Self::TOTALS_PREFIX).into())
    }

    /// Whether the id is one of [`Self::of_workspace_totals`].
    #[must_use]
    pub fn is_workspace_totals(&self) -> bool {
        self.0.starts_with(Self::TOTALS_PREFIX)
    }
}

impl StepId {
    /// The built-in last step, at which an instance completes.
    #[must_use]
    pub fn end() -> Self {
        Self(SmolStr::new_inline("end"))
    }
}

/// The address of a customer actor.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CustomerKey {
    /// The tenant.
    pub workspace: WorkspaceId,
    /// The customer in it.
    pub customer: CustomerId,
}

impl fmt::Display for CustomerKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.workspace, self.customer)
    }
}
