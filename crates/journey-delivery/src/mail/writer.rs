//! Builds an email from an effect: recipient, headers, text and HTML.

use std::time::{Duration, SystemTime};

use data_encoding::HEXLOWER;
use journey_types::{Timestamp, Value};
use lettre::address::Envelope;
use lettre::message::header::{Cc, HeaderName, HeaderValue};
use lettre::message::{Mailboxes, MultiPart, MultiPartBuilder, MultiPartKind, SinglePart};
use lettre::{Address, Message};
use ring::digest::{SHA256, digest};

use crate::delivery::Delivery;
use crate::limits::{MESSAGE_ID_SIZE_BYTES_MAX, SUBJECT_SIZE_BYTES_MAX};
use crate::mail::address::{EmailAddress, NamedAddress};
use crate::mail::body::encoded;
use crate::mail::extras::Attachment;
use crate::mail::marks::{EFFECT_ID_HEADER, MESSAGE_TOKEN_HEADER, message_id, token_message_id};
use crate::mail::pattern::{ReturnPath, UnsubscribeLink};
use crate::mail::texts::{encoded_words, is_markup, one_line, unescaped, with_preheader};

/// The purpose of transactional emails, such as receipts, which have no unsubscribe option.
const SERVICE: &str = "service";

/// An email that is ready to submit.
pub(crate) struct Mail {
    /// The address for bounces.
    pub(crate) return_path: String,
    /// The address in `From`.
    pub(crate) sender: EmailAddress,
    /// The envelope recipient.
    pub(crate) recipient: EmailAddress,
    /// The recipient exactly as the delivery gave it; a bounce names this spelling.
    pub(crate) given_address: String,
    /// The envelope recipients of `cc` and `bcc`.
    pub(crate) copies: Vec<EmailAddress>,
    /// Headers and body; lines end with CR LF.
    pub(crate) content: Vec<u8>,
}

/// Writes mails for one connector.
#[derive(Debug, Clone)]
pub(crate) struct MailWriter {
    sender: NamedAddress,
    return_path: ReturnPath,
    unsubscribe: Option<UnsubscribeLink>,
    pub(super) feedback_id: Option<String>,
}

impl MailWriter {
    /// The return path defaults to the sender's address.
    pub(crate) fn new(
        sender: NamedAddress,
        return_path: Option<ReturnPath>,
        unsubscribe: Option<UnsubscribeLink>,
    ) -> Self {
        let return_path = return_path.unwrap_or_else(|| ReturnPath::of_address(&sender.address));
        Self {
            sender,
            return_path,
            unsubscribe,
            feedback_id: None,
        }
    }

    /// The domain of the connector's sender.
    pub(crate) fn domain(&self) -> &str {
        self.sender.address.domain()
    }

    /// Builds the email, or returns the failure reason.
    pub(crate) fn write(&self, delivery: &Delivery, now: Timestamp) -> Result<Mail, String> {
        let given_address = given_address(delivery)?;
        let recipient = NamedAddress::parse(given_address)
            .map_err(|reason| format!("the customer's address {reason}"))?;
        let sender = self.sender_of(delivery)?;
        let return_path = self.return_path.of(delivery);
        let envelope = envelope(&return_path, &recipient.address)?;
        let since_1970 = Duration::from_millis(u64::try_from(now.unix_ms()).unwrap_or_default());
        let mut message = Message::builder()
            .envelope(envelope)
            .date(SystemTime::UNIX_EPOCH + since_1970)
            .from(sender.to_lettre())
            .to(recipient.to_lettre())
            .raw_header(subject(delivery));
        if let Some(reply_to) = said(delivery, "reply_to") {
            let reply_to = NamedAddress::parse(reply_to)
                .map_err(|reason| format!("the content's `reply_to` {reason}"))?;
            message = message.reply_to(reply_to.to_lettre());
        }
        for (name, value) in self.own_headers(delivery) {
            let header = HeaderValue::dangerous_new_pre_encoded(name, value.clone(), value);
            message = message.raw_header(header);
        }
        let extras = &delivery.extras;
        let (cc, bcc) = (copies(&extras.cc)?, copies(&extras.bcc)?);
        if !cc.is_empty() {
            let mailboxes: Mailboxes = cc.iter().map(NamedAddress::to_lettre).collect();
            message = message.header(Cc::from(mailboxes));
        }
        for (name, value) in &extras.headers {
            let name = HeaderName::new_from_ascii(name.clone());
            let name = name.map_err(|error| format!("a custom header is invalid: {error}"))?;
            message = message.raw_header(HeaderValue::new(name, value.clone()));
        }
        let message = match with_attachments(body(delivery), delivery)? {
            Body::Single(part) => message.singlepart(part),
            Body::Multi(parts) => message.multipart(parts),
        };
        let message =
            message.map_err(|error| format!("it cannot be written as a mail: {error}"))?;
        Ok(Mail {
            return_path,
            sender: sender.address,
            recipient: recipient.address,
            given_address: given_address.to_owned(),
            copies: cc.into_iter().chain(bcc).map(|it| it.address).collect(),
            content: message.formatted(),
        })
    }

    /// Applies the content's `sender`: an address with an optional name, or only a name.
    fn sender_of(&self, delivery: &Delivery) -> Result<NamedAddress, String> {
        let Some(said) = said(delivery, "sender") else {
            return Ok(self.sender.clone());
        };
        if journey_types::email::names_address(said) {
            let sender = NamedAddress::parse(said);
            return sender.map_err(|reason| format!("the content's `sender` {reason}"));
        }
        Ok(NamedAddress {
            name: Some(one_line(said)).filter(|name| !name.is_empty()),
            address: self.sender.address.clone(),
        })
    }

    /// Headers that contain IDs and links. They are ASCII without spaces and must not be encoded.
    fn own_headers(&self, delivery: &Delivery) -> Vec<(HeaderName, String)> {
        let name = HeaderName::new_from_ascii_str;
        let (effect_id, domain) = (&delivery.effect_id, self.sender.address.domain());
        let mut headers = Vec::new();
        if let Some(token) = &delivery.message_token {
            let id = token_message_id(token, delivery.created_at, domain);
            headers.push((name("Message-ID"), id));
            headers.push((name(MESSAGE_TOKEN_HEADER), token.clone()));
        } else {
            headers.push((name("Message-ID"), message_id(effect_id, domain)));
            if effect_id.len() <= MESSAGE_ID_SIZE_BYTES_MAX {
                headers.push((name(EFFECT_ID_HEADER), effect_id.clone()));
            }
        }
        if let Some(sender_id) = &self.feedback_id {
            let part = |it: &str| it.replace(|it: char| !it.is_ascii_graphic() || it == ':', "_");
            let (journey, purpose) = (part(&delivery.journey), part(&delivery.purpose));
            let id = format!("{journey}:{purpose}:{sender_id}");
            headers.push((name("Feedback-ID"), id));
        }
        if let Some((url, takes_one_click)) = self.unsubscribe_link(delivery) {
            headers.push((name("List-Unsubscribe"), format!("<{url}>")));
            if takes_one_click {
                let how = "List-Unsubscribe=One-Click".to_owned();
                headers.push((name("List-Unsubscribe-Post"), how));
            }
        }
        headers
    }

    /// The connector's own link, or else the hosted one, and whether it accepts a one-click POST.
    fn unsubscribe_link(&self, delivery: &Delivery) -> Option<(String, bool)> {
        let hosted = delivery.unsubscribe_url.clone();
        // A digest can have the purpose `service` and still contain other purposes.
        let is_needed = hosted.is_some() || delivery.purpose != SERVICE;
        match self.unsubscribe.as_ref().filter(|_| is_needed) {
            Some(link) => Some((link.of(delivery), link.takes_one_click())),
            None => hosted.map(|url| (url, true)),
        }
    }
}

/// The recipient address from the policy, or else from the `email` trait.
fn given_address(delivery: &Delivery) -> Result<&str, String> {
    let by_trait = || delivery.traits.get("email").and_then(Value::as_text);
    let address = delivery.address.as_deref().or_else(by_trait);
    address.ok_or_else(|| "the customer has no trait `email`".to_owned())
}

fn envelope(return_path: &str, recipient: &EmailAddress) -> Result<Envelope, String> {
    let return_path: Address = return_path
        .parse()
        .map_err(|error| format!("the return path is not an address: {error}"))?;
    Envelope::new(Some(return_path), vec![recipient.to_lettre()])
        .map_err(|error| format!("it cannot be addressed: {error}"))
}

/// A rendered field, unless it is missing or blank.
fn said<'d>(delivery: &'d Delivery, field: &str) -> Option<&'d str> {
    let text = delivery.rendered.get(field)?;
    Some(text.as_str()).filter(|text| !text.trim().is_empty())
}

/// The subject on one line, truncated to fit a header line.
fn subject(delivery: &Delivery) -> HeaderValue {
    let subject = said(delivery, "subject").or_else(|| said(delivery, "title"));
    let mut subject = one_line(subject.unwrap_or_default());
    subject.truncate(subject.floor_char_boundary(SUBJECT_SIZE_BYTES_MAX));
    let name = HeaderName::new_from_ascii_str("Subject");
    // A mail client would decode text that looks like an encoded word, unless it is encoded itself.
    if subject.contains("=?") {
        let encoded = encoded_words(&subject);
        return HeaderValue::dangerous_new_pre_encoded(name, subject, encoded);
    }
    HeaderValue::new(name, subject)
}

/// A MIME group whose boundary is the same in every attempt. Content cannot contain the boundary,
/// because it derives from the token, which is unknown when a template is rendered.
fn group(kind: MultiPartKind, level: &str, delivery: &Delivery) -> MultiPartBuilder {
    let id = delivery
        .message_token
        .as_ref()
        .unwrap_or(&delivery.effect_id);
    let hash = digest(&SHA256, id.as_bytes());
    let boundary = format!("{level}_{}", HEXLOWER.encode(&hash.as_ref()[..16]));
    MultiPart::builder().kind(kind).boundary(boundary)
}

enum Body {
    Single(SinglePart),
    Multi(MultiPart),
}

/// Groups the body with its inline images first, and then with the other files.
fn with_attachments(mut body: Body, delivery: &Delivery) -> Result<Body, String> {
    for (is_inline, kind, level) in [
        (true, MultiPartKind::Related, "r"),
        (false, MultiPartKind::Mixed, "m"),
    ] {
        let files = (delivery.extras.attachments)
            .iter()
            .filter(|it| it.content_id.is_empty() != is_inline);
        let files: Vec<_> = files.map(Attachment::to_part).collect::<Result<_, _>>()?;
        if !files.is_empty() {
            let parts = match body {
                Body::Single(part) => group(kind, level, delivery).singlepart(part),
                Body::Multi(parts) => group(kind, level, delivery).multipart(parts),
            };
            body = Body::Multi(files.into_iter().fold(parts, MultiPart::singlepart));
        }
    }
    Ok(body)
}

fn copies(addresses: &[String]) -> Result<Vec<NamedAddress>, String> {
    let parsed: Result<_, _> = addresses.iter().map(|it| NamedAddress::parse(it)).collect();
    parsed.map_err(|reason| format!("the address of a copy {reason}"))
}

/// Selects the text part from `body` and the HTML part from `html`. A `body` with markup is sent as
/// HTML unless `html` is set, and `text` holds its generated text part.
fn body(delivery: &Delivery) -> Body {
    let body = said(delivery, "body");
    let text = body.filter(|body| !is_markup(body));
    let html = said(delivery, "html").or_else(|| body.filter(|body| is_markup(body)));
    // Earlier releases escaped the text body too, and did not mark it.
    let is_plain = said(delivery, "body_format") == Some("text");
    let text = match (said(delivery, "text"), text) {
        (None, Some(text)) if !is_plain => Some(encoded(&unescaped(text), &[])),
        (generated, text) => generated.or(text).map(|text| encoded(text, &[])),
    };
    let fixed_parts = &delivery.extras.fixed_parts;
    let html = html.map(|html| match said(delivery, "preheader") {
        Some(preheader) => encoded(&with_preheader(html, &one_line(preheader)), fixed_parts),
        None => encoded(html, fixed_parts),
    });
    match (text, html) {
        (Some(text), Some(html)) => {
            let parts = group(MultiPartKind::Alternative, "a", delivery);
            let parts = parts.singlepart(SinglePart::plain(text));
            Body::Multi(parts.singlepart(SinglePart::html(html)))
        }
        (None, Some(html)) => Body::Single(SinglePart::html(html)),
        (text, None) => Body::Single(SinglePart::plain(text.unwrap_or_else(|| encoded("", &[])))),
    }
}

#[cfg(test)]
pub(super) mod tests;
