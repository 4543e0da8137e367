//! Address books, address records, and the messages between them.

use journey_customer::messaging::{
    AddressBook, AddressChange, AddressFact, AddressLookup, AddressRecord, AddressRequest,
    AddressStatus, AddressSuppression, Addresses, Holder, Restrictions, SendClaim,
    SuppressionReason,
};
use journey_types::AddressId;

use crate::wire::field::Plain;
use crate::wire::message::{kinds, message};
use crate::wire::{Fault, Wire, Writer};

/// Follows the hash in the id of a file chunk. Stored format 6.
const FILE_CHUNK_MARKER: u8 = 1;

impl Plain for AddressId {
    fn put(&self, number: u32, out: &mut Writer<'_>) {
        if self.is_file_chunk() {
            out.length_led_parts(number, &[self.bytes().as_slice(), &[FILE_CHUNK_MARKER]]);
        } else {
            self.bytes().put(number, out);
        }
    }

    fn take(wire: Wire<'_>) -> Result<Self, Fault> {
        if let Some((hash, [FILE_CHUNK_MARKER])) = wire.bytes()?.split_first_chunk() {
            return Ok(Self::new(*hash).for_file_chunk());
        }
        Plain::take(wire).map(Self::new)
    }
}

kinds! { AddressFact as "Fact" {
    newtypes {
        130 => BookSet,
        131 => RecordSet,
    }
    structs {
        132 => HolderSet as "HolderSet" {
            1 => customer,
            2 => holder,
        },
        133 => SuppressionChanged as "SuppressionChanged" {
            1 => channel,
            2 => address,
            3 => reason,
        },
        134 => SuppressionMigrated as "SuppressionMigrated" {
            1 => channel,
        },
        140 => SendClaimed as "SendClaimed" {
            1 => address,
            2 => claim,
        },
    }
}}

message! { Addresses as "Addresses" {
    1 => book,
    2 => record,
    3 => holders,
}}

message! { AddressBook as "AddressBook" {
    1 => current,
    2 => former,
    3 => replacements,
    30 => watched,
    31 => unwatched,
    32 => from_browser,
    33 => proved,
    34 => may_rejoin,
}}

message! { AddressLookup as "AddressLookup" {
    1 => version,
    2 => is_untracked,
    3 => address,
    4 => restrictions,
    5 => claim,
    6 => is_delegated,
    7 => own_claims,
}}

message! { SendClaim as "SendClaim" {
    1 => send,
    2 => sender,
}}

message! { AddressRecord as "AddressRecord" {
    1 => workspace,
    2 => address,
    3 => restrictions,
    260 => keywords,
    261 => claims,
    330 => chunk,
    4 => joins_holders,
    5 => erased_at,
}}

message! { Holder as "Holder" {
    1 => released_at,
    2 => delegated_until,
}}

message! { Restrictions as "Restrictions" {
    1 => suppressions,
    2 => opt_outs,
    200 => registered_at,
}}

message! { AddressSuppression as "AddressSuppression" {
    1 => channel,
    2 => reason,
    3 => since,
}}

kinds! { SuppressionReason as "SuppressionReason" {
    units {
        1 => Bounced,
        2 => Manual,
        3 => Complained,
        4 => OptedOut,
    }
}}

message! { AddressRequest as "AddressRequest" {
    1 => id,
    2 => workspace,
    3 => address,
    4 => change,
}}

kinds! { AddressChange as "AddressChange" {
    units {
        1 => Register,
        2 => Release,
        3 => Erase,
        7 => Expire,
        9 => EraseOwner,
        30 => Watch,
    }
    newtypes {
        4 => Suppress,
        8 => Claim,
        31 => Store,
    }
    structs {
        200 => RegisterDevice as "RegisterDevice" {
            1 => at,
        },
        10 => ReturnClaims as "ReturnClaims" {
            1 => claims,
        },
        5 => Lift as "AddressLift" {
            1 => channel,
            2 => reason,
        },
        6 => OptOut as "AddressOptOut" {
            1 => scopes,
            2 => at,
            3 => unless_shared,
        },
        260 => Keyword as "AddressKeyword" {
            1 => channel,
            2 => is_opt_out,
            3 => message,
        },
    }
}}

message! { AddressStatus as "AddressStatus" {
    1 => id,
    2 => workspace,
    3 => acknowledges,
    4 => lookup,
    5 => same_person,
    6 => erased_at,
    7 => recalls_claims,
}}
