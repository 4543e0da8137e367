//! Merges, splits and erasures, and the relay messages that carry them.

use bytes::Bytes;
use journey_customer::identity::{
    Assignment, AwaitedMerge, Erasure, Holdings, Identity, IdentityChange, IdentityFact, Link,
    Member, MergePeriod, Merges, MovedEffect, Share, TombstoneData,
};
use journey_customer::kernel::{Join, RelayBody, RelayMessage, Transfer};
use journey_customer::profile::CountedGoal;
use journey_customer::profile::RecentEvent;

use crate::error::CodecError;
use crate::stored;
use crate::wire::message::{Message, kinds, message, self_contained, shared};

/// Encodes a relay message for another node.
#[must_use]
pub fn encode_relay_message(message: &RelayMessage) -> Bytes {
    stored::encode(None, |out| message.write_fields(out))
}

/// Reverses [`encode_relay_message`].
///
/// # Errors
/// When the bytes are not a relay message of a known format.
pub fn decode_relay_message(bytes: &[u8]) -> Result<RelayMessage, CodecError> {
    RelayMessage::read_fields(stored::fields(bytes, RelayMessage::NAME, None)?)
}

self_contained!(RelayMessage, Holdings);
shared!(Share);
shared!(TombstoneData);

kinds! { IdentityFact as "Fact" {
    units {
        83 => Forgotten,
    }
    newtypes {
        71 => Sent,
        82 => ErasureSet,
        121 => Pseudonymized,
        122 => TombstoneSet,
    }
    structs {
        72 => ResendArmed as "ResendArmed" {
            1 => at,
        },
        73 => Delivered as "RelayMessagesDelivered" {
            1 => numbers,
        },
        74 => Received as "RelayMessageReceived" {
            1 => sender,
            2 => number,
        },
        75 => LinkSet as "LinkSet" {
            1 => link,
        },
        76 => HoldingsSet as "HoldingsSet" {
            1 => holdings,
            2 => next_instance,
        },
        77 => InstanceTransferred as "InstanceTransferred" {
            1 => instance,
            2 => incoming,
            3 => step,
            4 => is_parked,
            5 => is_secondary,
            6 => is_branch,
        },
        78 => IdsRemembered as "IdsRemembered" {
            1 => ids,
        },
        79 => Attributed as "Attributed" {
            1 => to,
        },
        80 => Awaited as "MergeAwaited" {
            1 => identifier,
            2 => until,
        },
        81 => EventMissed as "EventMissed" {
            1 => event,
        },
        84 => Changed as "IdentityChanged" {
            1 => change,
            2 => detail,
        },
        120 => Redacted as "Disowned" {
            1 => identifiers,
            2 => named,
        },
        123 => EventsForwarded as "HandedOn" {
            1 => down_to,
        },
        621 => SummariesBackfilled as "SummariesBackfilled" {
            1 => down_to,
        },
        124 => RecentEventsChanged as "RecentEventsChanged" {
            1 => added,
            2 => evicted,
        },
        125 => AssignmentRecorded as "AssignmentRecorded" {
            1 => journey,
            2 => experiment,
            3 => instance,
        },
    }
}}

kinds! { IdentityChange as "IdentityChange" {
    units {
        1 => Merged,
        2 => NotMerged,
        3 => Unlinked,
        4 => Split,
        5 => Imported,
    }
}}

message! { Link as "Link" {
    1 => to,
    2 => number,
    3 => since,
    4 => login_at,
    5 => is_leaving,
    6 => is_by_address,
}}

message! { Erasure as "Erasure" {
    1 => is_tombstone,
    2 => erased_at,
    3 => forgets_after,
    4 => forgotten,
    5 => is_expiry,
}}

message! { Identity as "Identity" {
    1 => link,
    2 => merges,
    3 => speaker,
    4 => outgoing,
    5 => resend_at,
    6 => received,
    7 => moved_effects,
    8 => moved_versions,
    9 => erasure,
    11 => is_pseudonymized,
    12 => hosted,
    13 => disowned,
    14 => parted_at,
    15 => handed_on,
    16 => summarized_down_to,
}}

message! { MergePeriod as "Stretch" {
    1 => since,
    2 => until,
    3 => through,
}}

message! { TombstoneData as "Remains" {
    1 => generation,
    2 => next_instance,
    3 => next_id_segment,
    4 => operation,
    5 => erasure,
    6 => received,
    7 => moved_versions,
    8 => opt_outs,
    9 => addresses,
}}

message! { Merges as "Merges" {
    1 => members,
    2 => own,
    3 => emitters,
    4 => awaited,
    5 => split_from,
    6 => split_off,
    7 => recent,
    8 => splits,
    9 => assignments,
}}

message! { RecentEvent as "RecentEvent" {
    1 => event,
    2 => received_at,
    3 => member,
    4 => goals,
}}

message! { CountedGoal as "CountedGoal" {
    1 => journey,
    2 => goal,
    3 => value_micros,
}}

message! { Assignment as "Assignment" {
    1 => journey,
    2 => experiment,
    3 => drawn_at,
    4 => member,
    5 => superseded,
}}

message! { Member as "Member" {
    1 => via,
    2 => link,
    3 => since,
    4 => has_past,
    5 => is_former,
    6 => share,
    7 => unproved_address,
}}

message! { AwaitedMerge as "AwaitedMerge" {
    1 => until,
    2 => events,
}}

message! { MovedEffect as "MovedEffect" {
    1 => emitter,
    2 => sequence,
    3 => to,
}}

message! { Share as "Share" {
    1 => profile,
    2 => history,
    3 => contact,
    4 => instances,
    5 => journeys,
    6 => keeps_ended,
    7 => summaries,
    240 => global_holdout,
}}

message! { Holdings as "Holdings" {
    1 => profile,
    2 => history,
    3 => contact,
    4 => journeys,
    5 => instances,
    6 => outbox,
    7 => dead_letters,
    8 => overrides,
    9 => merges,
    10 => care,
    11 => learning,
    12 => summaries,
}}

message! { Transfer as "Transfer" {
    1 => holdings,
    2 => met,
    3 => operation,
    4 => ids,
    5 => id_segments_end,
}}

message! { RelayMessage as "RelayMessage" {
    1 => from,
    2 => to,
    3 => number,
    4 => after,
    5 => revision,
    6 => body,
}}

kinds! { RelayBody as "RelayBody" {
    units {
        8 => Split,
        11 => Erase,
        13 => Readmit,
        22 => FindOwner,
    }
    newtypes {
        1 => Join,
        9 => Leave,
        10 => Return,
        18 => ToAddress,
        19 => FromAddress,
    }
    structs {
        2 => Declined as "JoinDeclined" {
            1 => named,
            2 => reason,
        },
        3 => Merge as "Merge" {
            1 => member,
            2 => via,
            3 => link,
            4 => transfer,
            5 => old_age,
            6 => address,
        },
        4 => Event as "ForwardedEvent" {
            1 => event,
            2 => mode,
            3 => depth,
        },
        5 => Enroll as "ForwardedEnrollment" {
            1 => member,
            2 => enrollment,
        },
        6 => Settle as "ForwardedOutcome" {
            1 => emitter,
            2 => sequence,
            3 => attempt,
            4 => outcome,
        },
        7 => Unlink as "Unlink" {
            1 => member,
            2 => link,
        },
        12 => Forget as "Forget" {
            1 => link,
        },
        14 => Import as "ImportedShare" {
            1 => origin,
            2 => share,
        },
        15 => Delivered as "DeliveredRelayMessages" {
            1 => numbers,
        },
        16 => Redact as "Disown" {
            1 => identifiers,
        },
        17 => Earlier as "EarlierEvents" {
            1 => member,
            2 => is_historical,
            3 => counted,
            4 => summarized,
        },
        20 => Expire as "Expire" {
            1 => link,
            2 => opt_outs,
        },
        21 => Detach as "Detach" {
            1 => link,
            2 => may_rejoin,
        },
    }
}}

message! { Join as "Join" {
    1 => named,
    2 => with,
    3 => login_at,
    4 => is_asked,
    5 => size_bytes,
    6 => old_age,
    7 => address,
}}
