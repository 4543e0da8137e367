//! The packed form of the message history. It is part of stored format 6.
//!
//! ```text
//!   message: origin, sequence, flags, creation (from the previous message), instance, version,
//!            content version, metrics, six times (from the creation), nine texts, arms, links,
//!            times of opens and clicks
//!   text:    2 × index + 1 of an earlier text of the block, or else
//!            2 × length of the suffix, length of the prefix, [index of the text with it], suffix
//! ```
//!
//! Numbers are varints. An absent text is empty. Most messages repeat the step, the channel and the
//! address of an earlier one, and the start of its journey's id.

use std::sync::Arc;

use journey_types::{
    AddressId, ContentVersion, DefinitionVersion, EffectKey, InstanceNumber, MessageStatus,
    Sequence, TimeSpan, Timestamp, push_varint, take_canonical_varint, unzigzag, zigzag,
};

use super::Messages;
use crate::journeys::ArmRef;
use crate::kernel::stored_constants::{MESSAGE_ARMS_MAX, MESSAGE_BLOCK_SIZE_BYTES};
use crate::messaging::contact::{MessageDetails, TrackedMessage};

/// The flags hold the index of the status in their lowest bits.
const STATUS_MASK: u64 = 0b111;
const HAS_COMPLAINT: u64 = 1 << 3;
const HAS_OTHER_RECIPIENTS: u64 = 1 << 4;
const SOFT_BOUNCES_SHIFT: u32 = 5;
/// A shorter prefix takes more bytes as a reference than as text.
const PREFIX_SIZE_BYTES_MIN: usize = 2;

/// A few packed messages, without their logged text, their fallback and their request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MessageBlock(pub Vec<u8>);

impl MessageBlock {
    /// Packs messages in the order of their creation. Every block but the last is full.
    pub(super) fn pack(messages: &Messages) -> Vec<Self> {
        let mut ordered: Vec<_> = messages.iter().collect();
        ordered.sort_by_key(|(_, message)| message.created_at);
        let (mut blocks, mut writer) = (Vec::new(), Writer::default());
        for (effect, message) in ordered {
            writer.message(*effect, message);
            if writer.bytes.len() >= MESSAGE_BLOCK_SIZE_BYTES {
                blocks.push(Self(std::mem::take(&mut writer).bytes));
            }
        }
        if !writer.bytes.is_empty() {
            blocks.push(Self(writer.bytes));
        }
        blocks
    }

    pub(super) const fn is_full(&self) -> bool {
        self.0.len() >= MESSAGE_BLOCK_SIZE_BYTES
    }

    /// Unpacks the messages, oldest first.
    pub fn messages(&self) -> impl Iterator<Item = (EffectKey, Arc<TrackedMessage>)> {
        let mut reader = Reader {
            rest: &self.0,
            texts: vec![Vec::new()],
            created_at: Timestamp::EPOCH,
        };
        std::iter::from_fn(move || reader.message())
    }
}

struct Writer<'m> {
    bytes: Vec<u8>,
    /// The distinct texts so far. The first is empty.
    texts: Vec<&'m [u8]>,
    /// The creation of the previous message.
    created_at: Timestamp,
}

impl Default for Writer<'_> {
    fn default() -> Self {
        Self {
            bytes: Vec::new(),
            texts: vec![&[]],
            created_at: Timestamp::EPOCH,
        }
    }
}

impl<'m> Writer<'m> {
    fn message(&mut self, effect: EffectKey, message: &'m TrackedMessage) {
        let details = message.details();
        let flags = message.status as u64
            | (u64::from(message.has_complaint) * HAS_COMPLAINT)
            | (u64::from(details.has_other_recipients) * HAS_OTHER_RECIPIENTS)
            | (u64::from(message.n_soft_bounces) << SOFT_BOUNCES_SHIFT);
        let numbers = [
            effect.origin.into(),
            effect.sequence.get(),
            flags,
            zigzag(message.created_at.since(self.created_at).ms()),
            message.instance.get(),
            message.version.get().into(),
            details.content_version.get().into(),
            message.metrics.into(),
        ];
        for number in numbers {
            self.number(number);
        }
        self.created_at = message.created_at;
        let times = [
            Some(message.since),
            message.cohort,
            details.sent_at,
            details.delivered_at,
            details.opened_at,
            details.clicked_at,
        ];
        for time in times {
            self.number(time.map_or(0, |at| zigzag(at.since(message.created_at).ms()) + 1));
        }
        let texts = [
            message.journey.as_str(),
            message.content.as_str(),
            message.step.as_ref().map_or("", |step| step.as_str()),
            message.channel.as_ref().map_or("", |name| name.as_str()),
            &message.reason,
            message.tone.as_deref().unwrap_or_default(),
            &details.subject,
            &details.address,
        ];
        for text in texts {
            self.text(text.as_bytes());
        }
        self.text(message.address.as_ref().map_or(&[], |id| id.bytes()));
        self.lists(message);
    }

    fn lists(&mut self, message: &'m TrackedMessage) {
        let arms = &message.arms[..message.arms.len().min(MESSAGE_ARMS_MAX)];
        self.number(arms.len() as u64);
        for arm in arms {
            self.text(arm.experiment.as_bytes());
            self.number(arm.phase.into());
            self.text(arm.arm.as_bytes());
        }
        self.number(message.clicked_links.len() as u64);
        for link in &message.clicked_links {
            self.text(link.as_bytes());
        }
        for times in [&message.details().opens, &message.details().clicks] {
            self.number(times.len() as u64);
            for at in times {
                self.number(zigzag(at.since(message.created_at).ms()) + 1);
            }
        }
    }

    fn number(&mut self, number: u64) {
        push_varint(&mut self.bytes, number);
    }

    fn text(&mut self, text: &'m [u8]) {
        if let Some(idx) = self.texts.iter().position(|known| *known == text) {
            return self.number(2 * idx as u64 + 1);
        }
        let shared = |known: &&[u8]| known.iter().zip(text).take_while(|(a, b)| a == b).count();
        let longest = self.texts.iter().map(shared).zip(0..).max();
        let longest = longest.filter(|(n_shared, _)| *n_shared >= PREFIX_SIZE_BYTES_MIN);
        let n_shared = longest.map_or(0, |(n_shared, _)| n_shared);
        self.number(2 * (text.len() - n_shared) as u64);
        self.number(n_shared as u64);
        if let Some((_, idx)) = longest {
            self.number(idx);
        }
        self.bytes.extend_from_slice(&text[n_shared..]);
        self.texts.push(text);
    }
}

/// Reverses [`Writer`]. Each method returns `None` at the end of the block.
struct Reader<'b> {
    rest: &'b [u8],
    texts: Vec<Vec<u8>>,
    created_at: Timestamp,
}

impl Reader<'_> {
    fn message(&mut self) -> Option<(EffectKey, Arc<TrackedMessage>)> {
        let effect = EffectKey {
            origin: self.number()?,
            sequence: Sequence::new(self.number()?),
        };
        let flags: u64 = self.number()?;
        let distance = self.number()?;
        self.created_at = self.shifted(distance);
        let instance = InstanceNumber::new(self.number()?);
        let version = DefinitionVersion::new(self.number()?);
        let content_version = ContentVersion::new(self.number()?);
        let metrics = self.number()?;
        let (since, cohort) = (self.time()??, self.time()?);
        let (sent_at, delivered_at) = (self.time()?, self.time()?);
        let (opened_at, clicked_at) = (self.time()?, self.time()?);
        let (journey, content) = (self.text()?, self.text()?);
        let (step, channel) = (self.text()?, self.text()?);
        let (reason, tone) = (self.text()?, self.text()?);
        let mut details = MessageDetails {
            content_version,
            subject: self.text()?,
            address: self.text()?,
            has_other_recipients: flags & HAS_OTHER_RECIPIENTS != 0,
            sent_at,
            delivered_at,
            opened_at,
            clicked_at,
            ..MessageDetails::NONE.clone()
        };
        let mut message = TrackedMessage {
            status: MessageStatus::ALL[usize::try_from(flags & STATUS_MASK).ok()?],
            since,
            created_at: self.created_at,
            reason,
            instance,
            journey: journey.parse().ok()?,
            version,
            content: content.parse().ok()?,
            channel: channel.parse().ok(),
            address: self.bytes()?.try_into().ok().map(AddressId::new),
            fallback: None,
            cohort,
            has_complaint: flags & HAS_COMPLAINT != 0,
            n_soft_bounces: u8::try_from(flags >> SOFT_BOUNCES_SHIFT).ok()?,
            depth: 0,
            step: step.parse().ok(),
            arms: self.list(Self::arm)?,
            metrics,
            clicked_links: self.list(Self::text)?,
            log: None,
            send: None,
            tone: Some(tone).filter(|tone| !tone.is_empty()),
            details: None,
        };
        details.opens = self.list(|reader| reader.time()?)?;
        details.clicks = self.list(|reader| reader.time()?)?;
        message.details = details.into_stored();
        Some((effect, Arc::new(message)))
    }

    fn arm(&mut self) -> Option<ArmRef> {
        Some(ArmRef {
            experiment: self.text()?,
            phase: self.number()?,
            arm: self.text()?,
        })
    }

    fn list<T>(&mut self, item: fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let n_items: usize = self.number()?;
        (0..n_items).map(|_| item(self)).collect()
    }

    fn number<T: TryFrom<u64>>(&mut self) -> Option<T> {
        T::try_from(take_canonical_varint(&mut self.rest)?).ok()
    }

    const fn shifted(&self, distance: u64) -> Timestamp {
        self.created_at.plus(TimeSpan::from_ms(unzigzag(distance)))
    }

    /// The inner value is `None` for an absent time.
    fn time(&mut self) -> Option<Option<Timestamp>> {
        let distance = self.number::<u64>()?.checked_sub(1);
        Some(distance.map(|distance| self.shifted(distance)))
    }

    fn bytes(&mut self) -> Option<Vec<u8>> {
        let head: usize = self.number()?;
        if head % 2 == 1 {
            return self.texts.get(head / 2).cloned();
        }
        let n_shared: usize = self.number()?;
        let base: usize = if n_shared > 0 { self.number()? } else { 0 };
        let prefix = self.texts.get(base)?.get(..n_shared)?;
        let text = [prefix, self.rest.split_off(..head / 2)?].concat();
        self.texts.push(text.clone());
        Some(text)
    }

    fn text(&mut self) -> Option<String> {
        String::from_utf8(self.bytes()?).ok()
    }
}
