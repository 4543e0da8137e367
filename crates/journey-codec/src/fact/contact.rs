//! Contact policy: consent, addresses and frequency cap counters.

use journey_customer::messaging::inbox::InboxMessage;
use journey_customer::messaging::{
    Attribution, BatchedMessage, ConsentAnswer, ConsentScope, Contact, ContactFact, CountedMessage,
    Digest, DigestItems, LogEntry, MessageBlock, MessageDetails, MessageHistory, Order, SendRecord,
    Suppression, Touch, TrackedMessage,
};
use journey_types::MessageStatus;

use crate::wire::field::Plain;
use crate::wire::message::{kinds, message, self_contained, shared};
use crate::wire::{Fault, Wire, Writer};

kinds! {
    ContactFact as "Fact" {
        structs {
            47 => ConsentAnswered as "ConsentAnswered" {
                1 => scope,
                2 => answer,
            },
            48 => AddressSuppressed as "AddressSuppressed" {
                1 => channel,
                2 => address,
                3 => cause,
            },
            49 => SuppressionLifted as "SuppressionLifted" {
                1 => channel,
            },
            50 => MessageCounted as "MessageCounted" {
                1 => effect,
                2 => until,
                3 => journey,
                4 => purpose,
                5 => channel,
            },
            53 => MessageBatched as "MessageGathered" {
                1 => cap,
                2 => due_at,
                3 => reason,
                4 => message,
            },
            54 => DigestDue as "DigestDue" {
                1 => cap,
            },
            55 => BatchedWithdrawn as "GatheredWithdrawn" {
                1 => instance,
            },
            136 => ItemsWithdrawn as "DigestItemsWithdrawn" {
                1 => instance,
                2 => steps,
                3 => reason,
                4 => created_since,
            },
            137 => StatusChanged as "MessageStatusChanged" {
                1 => effect,
                2 => from,
                3 => message,
                4 => is_complaint,
                20 => new_metrics,
                21 => keep_days,
                22 => provider,
            },
            238 => MessageRecalled as "MessageRecalled" {
                1 => effect,
                2 => message,
                3 => keep_days,
            },
            239 => MessagesBackfilled as "MessagesBackfilled" {
                1 => aggregates,
            },
            631 => MessageTouched as "MessageTouched" {
                1 => effect,
                2 => touch,
                3 => at,
            },
            632 => OrderRecorded as "OrderRecorded" {
                1 => totals,
                2 => order,
            },
            633 => OrderAttributed as "OrderAttributed" {
                1 => position,
                2 => order,
                3 => is_removed,
            },
            634 => SubscriberCounted as "SubscriberCounted" {
                1 => totals,
                2 => is_lost,
                3 => reason,
            },
            139 => AnswerKeptForSplit as "ConsentAnswered" {
                1 => scope,
                2 => answer,
            },
            200 => DeviceSet as "DeviceSet" {
                1 => id,
                2 => entry,
                3 => note,
            },
            201 => DeviceReached as "DeviceReached" {
                1 => id,
                2 => tag,
            },
            210 => InboxChanged as "InboxChanged" {
                1 => effect,
                2 => message,
            },
            220 => SendAccepted as "SendAccepted" {
                1 => instance,
                2 => record,
            },
            230 => ReservationSet as "ReservationSet" {
                1 => reservation,
                2 => keep_since,
            },
            231 => ReservationDenied as "ReservationDenied" {
                1 => sender,
                2 => purpose,
                3 => channels,
                4 => reason,
            },
            236 => RunRecorded as "RunRecorded" {
                1 => instance,
                2 => record,
            },
            237 => RunRecordsExpired as "RunRecordsExpired" {
                1 => journey,
            },
            138 => OptOutWidened as "OptOutWidened" {
                1 => warning,
            },
        }
    }
}

/// A status is stored as its position in this list, counted from 1.
const STATUSES: [MessageStatus; 8] = [
    MessageStatus::Queued,
    MessageStatus::Dispatched,
    MessageStatus::Sent,
    MessageStatus::Delivered,
    MessageStatus::Bounced,
    MessageStatus::Failed,
    MessageStatus::Suppressed,
    MessageStatus::Withdrawn,
];

impl Plain for MessageStatus {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        let before = STATUSES.iter().take_while(|it| *it != self).count();
        out.varint(number, before as u64 + 1);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let stored = usize::from(u8::take(wire)?);
        let status = stored.checked_sub(1).and_then(|idx| STATUSES.get(idx));
        status
            .copied()
            .ok_or_else(|| Fault::new(format!("unknown message status {stored}")))
    }
}

self_contained!(TrackedMessage);
message! {
    TrackedMessage as "TrackedMessage" {
        1 => status,
        2 => since,
        3 => reason,
        4 => instance,
        5 => journey,
        6 => version,
        7 => content,
        8 => channel,
        9 => address,
        10 => fallback,
        11 => cohort,
        12 => has_complaint,
        13 => log,
        14 => depth,
        15 => created_at,
        19 => n_soft_bounces,
        20 => step,
        21 => arms,
        22 => metrics,
        23 => clicked_links,
        24 => details,
        220 => send,
        350 => tone,
    }
}

shared!(MessageDetails, MessageHistory);
message! {
    MessageDetails as "MessageDetails" {
        1 => content_version,
        2 => subject,
        3 => address,
        4 => has_other_recipients,
        5 => sent_at,
        6 => delivered_at,
        7 => opened_at,
        8 => clicked_at,
        9 => opens,
        10 => clicks,
    }
}

message! {
    MessageHistory as "MessageHistory" {
        1 => first_segment,
        2 => next_segment,
        3 => blocks,
        4 => keep_days,
        5 => backfilled,
    }
}

impl Plain for MessageBlock {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.length_led(number, &self.0);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        Ok(Self(wire.bytes()?.to_vec()))
    }
}

shared!(Order, Attribution);
message! {
    Order as "Order" {
        1 => id,
        2 => occurred_at,
        3 => value_micros,
        4 => currency,
        5 => member,
        6 => attribution,
    }
}

message! {
    Attribution as "Attribution" {
        1 => touch,
        2 => touched_at,
        3 => journey,
        4 => content,
        5 => step,
        6 => channel,
        7 => arms,
    }
}

impl Plain for Touch {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        out.varint(number, *self as u64 + 1);
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        let stored = usize::from(u8::take(wire)?);
        let touch = stored.checked_sub(1).and_then(|idx| Self::ALL.get(idx));
        touch
            .copied()
            .ok_or_else(|| Fault::new(format!("unknown touch {stored}")))
    }
}

shared!(SendRecord);
message! {
    SendRecord as "SendRecord" {
        1 => id,
        2 => request_hash,
        3 => accepted_at,
        4 => attempt,
        5 => allows_log,
        6 => is_for_other,
        7 => copies,
    }
}

shared!(InboxMessage);
message! {
    InboxMessage as "InboxMessage" {
        1 => generation,
        2 => created_at,
        3 => delivered_at,
        4 => expires_at,
        5 => purpose,
        6 => rendered,
        7 => read_at,
        8 => archived_at,
    }
}

shared!(LogEntry);
message! {
    LogEntry as "LogEntry" {
        1 => until,
        2 => revision,
        3 => address,
        4 => rendered,
        5 => is_service,
    }
}

message! {
    DigestItems as "DigestItems" {
        1 => cap,
        2 => messages,
        3 => is_stale,
    }
}

shared!(BatchedMessage);
message! {
    BatchedMessage as "GatheredMessage" {
        1 => instance,
        2 => step,
        3 => scope,
        4 => depth,
        5 => failed_channels,
    }
}

message! {
    Digest as "Digest" {
        1 => due_at,
        2 => messages,
    }
}

message! {
    ConsentScope as "ConsentScope" {
        1 => purpose,
        2 => channel,
        3 => is_implicit,
    }
}

message! {
    ConsentAnswer as "ConsentAnswer" {
        1 => is_granted,
        2 => answered_at,
    }
}

message! {
    Contact as "Contact" {
        1 => consents,
        2 => suppressed,
        3 => counted,
        4 => digests,
        5 => messages,
        6 => history,
        7 => orders,
        230 => reservations,
        210 => inbox,
        200 => devices,
        236 => run_records,
    }
}

message! {
    Suppression as "Suppression" {
        1 => since,
        2 => address,
        3 => cause,
    }
}

message! {
    CountedMessage as "CountedMessage" {
        1 => at,
        2 => until,
        3 => journey,
        4 => purpose,
        5 => channel,
    }
}
