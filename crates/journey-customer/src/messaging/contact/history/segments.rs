//! Moves the messages of the history between blocks in the state and segments.

use std::ops::Range;
use std::sync::Arc;

use journey_model::Catalog;
use journey_types::{EffectKey, Timestamp};

use super::{MessageBlock, MessageHistory, Messages, retention};
use crate::kernel::stored_constants::MESSAGE_SEGMENTS_MAX;
use crate::kernel::{CustomerState, TimelineSegment};
use crate::messaging::contact::{Contact, TrackedMessage};

/// Each fact reserves this many bits of segment numbers, so a new range never overlaps an old one.
const SEGMENT_BITS_PER_FACT: u32 = 16;

impl Contact {
    /// The numbers of the segments that hold this customer's older messages.
    #[must_use]
    pub fn message_segments(&self) -> Range<u64> {
        let bit = TimelineSegment::MESSAGES_BIT;
        self.history.as_ref().map_or(bit..bit, |history| {
            bit | history.first_segment..bit | history.next_segment
        })
    }

    /// Moves an evicted message to the history. Part of `apply`.
    pub(in crate::messaging::contact) fn archive(
        &mut self,
        effect: EffectKey,
        message: Arc<TrackedMessage>,
        keep_days: u32,
        now: Timestamp,
    ) {
        let history = Arc::make_mut(self.history.get_or_insert_default());
        history.keep_days = keep_days;
        history.push(effect, message, now);
    }

    /// The messages of the blocks in the state, without those that are recent again.
    pub(super) fn archived(&self) -> Messages {
        let blocks = self.history.iter().flat_map(|history| &history.blocks);
        let mut archived = Messages::new();
        archived.extend(blocks.flat_map(MessageBlock::messages));
        archived.retain(|effect, _| !self.messages.contains_key(effect));
        archived
    }

    /// Replaces the segments with their blocks, so that the value holds the whole history.
    /// `segments` may repeat a segment, and may include others.
    pub(super) fn inline<'s>(&mut self, segments: impl Iterator<Item = &'s Arc<TimelineSegment>>) {
        let numbers = self.message_segments();
        let Some(history) = self.history.as_mut().filter(|_| !numbers.is_empty()) else {
            return;
        };
        let mut own: Vec<_> = segments.collect();
        own.retain(|segment| numbers.contains(&segment.number));
        own.sort_by_key(|segment| segment.number);
        own.dedup_by_key(|segment| segment.number);
        let blocks = own.iter().map(|own| MessageBlock(own.packed.clone()));
        let history = Arc::make_mut(history);
        history.blocks.splice(..0, blocks);
        (history.first_segment, history.next_segment) = (0, 0);
    }

    /// Changes the messages of the blocks in the state. The caller includes the segments first.
    pub(crate) fn rewrite_history(&mut self, change: impl FnOnce(&mut Messages)) {
        let mut archived = self.archived();
        if let Some(history) = self.history.as_mut().map(Arc::make_mut) {
            change(&mut archived);
            history.blocks = MessageBlock::pack(&archived);
            history.backfilled = 0;
        }
    }

    /// Moves the earlier messages of the identifiers that leave in a split to `gone`.
    pub(crate) fn split_history(&mut self, gone: &mut Self, leaves: impl Fn(EffectKey) -> bool) {
        let mut moved = Messages::new();
        self.rewrite_history(|archived| {
            moved = archived.extract_if(.., |key, _| leaves(*key)).collect();
        });
        if let Some(history) = self.history.as_ref().filter(|_| !moved.is_empty()) {
            gone.history = Some(Arc::new(MessageHistory {
                blocks: MessageBlock::pack(&moved),
                keep_days: history.keep_days,
                ..MessageHistory::default()
            }));
        }
    }

    /// Adds the history of a merged identifier, which has no segments.
    pub(crate) fn merge_history(&mut self, other: &MessageHistory) {
        let history = Arc::make_mut(self.history.get_or_insert_default());
        history.blocks.extend(other.blocks.iter().cloned());
        history.keep_days = history.keep_days.max(other.keep_days);
        history.backfilled = 0;
    }
}

impl CustomerState {
    /// Makes this copy of a customer hold the whole message history, for reading. `stored` are the
    /// rows of [`Contact::message_segments`]. The copy must not be the source of a stored turn.
    pub fn include_messages(&mut self, stored: &[Arc<TimelineSegment>]) {
        if !self.contact.message_segments().is_empty() {
            let unwritten = self.timeline.segments_to_write();
            self.contact.inline(stored.iter().chain(unwritten));
        }
    }

    /// The unexpired messages of the history. The result is complete only after
    /// [`Self::include_messages`].
    #[must_use]
    pub fn earlier_messages(&self, catalog: &Catalog, now: Timestamp) -> Messages {
        let (mut archived, kept_since) = (self.contact.archived(), now.minus(retention(catalog)));
        archived.retain(|_, message| message.since >= kept_since);
        archived
    }

    /// The recent and the [earlier](Self::earlier_messages) messages.
    #[must_use]
    pub fn all_messages(&self, catalog: &Catalog, now: Timestamp) -> Messages {
        let mut messages = self.earlier_messages(catalog, now);
        messages.extend(self.contact.messages.clone());
        messages
    }

    /// Turns every block but an open last one into a segment. Part of `apply`.
    pub(in crate::messaging::contact) fn close_message_blocks(&mut self) {
        let n_closed = self.contact.history.as_ref().map_or(0, |history| {
            let is_open = history.blocks.last().is_some_and(|last| !last.is_full());
            history.blocks.len() - usize::from(is_open)
        });
        if n_closed == 0 {
            return;
        }
        let history = Arc::make_mut(self.contact.history.get_or_insert_default());
        if history.first_segment == history.next_segment {
            let first = self.last_sequence.get() << SEGMENT_BITS_PER_FACT;
            (history.first_segment, history.next_segment) = (first, first);
        }
        for block in history.blocks.drain(..n_closed) {
            let number = TimelineSegment::MESSAGES_BIT | history.next_segment;
            self.timeline.attach(TimelineSegment::new(number, block.0));
            history.next_segment += 1;
        }
        let oldest = history.next_segment.saturating_sub(MESSAGE_SEGMENTS_MAX);
        history.first_segment = history.first_segment.max(oldest);
    }

    /// Stores the history of new holdings. `before` are the segments of the old ones. Part of
    /// `apply`.
    pub(crate) fn store_message_history(&mut self, before: &Range<u64>) {
        if !before.is_empty() && *before != self.contact.message_segments() {
            self.timeline.discard_message_segments();
        }
        self.close_message_blocks();
    }
}
