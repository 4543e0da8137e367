//! Builds an email from an effect: recipient, headers, text and HTML.

use std::time::{Duration, SystemTime};

use journey_types::{Timestamp, Value};
use lettre::address::Envelope;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{MultiPart, SinglePart};
use lettre::{Address, Message};

use crate::delivery::Delivery;
use crate::limits::{MESSAGE_ID_SIZE_BYTES_MAX, SUBJECT_SIZE_BYTES_MAX};
use crate::mail::address::{EmailAddress, NamedAddress};
use crate::mail::marks::{EFFECT_ID_HEADER, MESSAGE_TOKEN_HEADER, message_id, token_message_id};
use crate::mail::pattern::{ReturnPath, UnsubscribeLink};
use crate::mail::texts::{is_markup, mail_lines, one_line, unescaped, with_preheader};

/// The purpose of transactional emails, such as receipts, which have no unsubscribe option.
const SERVICE: &str = "service";

/// An email that is ready to submit.
pub(crate) struct Mail {
    /// The address for bounces.
    pub(crate) return_path: String,
    /// The envelope recipient.
    pub(crate) recipient: EmailAddress,
    /// The recipient exactly as the delivery gave it; a bounce names this spelling.
    pub(crate) given_address: String,
    /// Headers and body; lines end with CR LF.
    pub(crate) content: Vec<u8>,
}

/// Writes mails for one connector.
#[derive(Debug, Clone)]
pub(crate) struct MailWriter {
    sender: NamedAddress,
    return_path: ReturnPath,
    unsubscribe: Option<UnsubscribeLink>,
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
        }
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
            .subject(subject(delivery));
        if let Some(reply_to) = said(delivery, "reply_to") {
            let reply_to = NamedAddress::parse(reply_to)
                .map_err(|reason| format!("the content's `reply_to` {reason}"))?;
            message = message.reply_to(reply_to.to_lettre());
        }
        for (name, value) in self.own_headers(delivery) {
            let header = HeaderValue::dangerous_new_pre_encoded(name, value.clone(), value);
            message = message.raw_header(header);
        }
        let message = match body(delivery) {
            Body::Text(text) => message.singlepart(SinglePart::plain(text)),
            Body::Html(html) => message.singlepart(SinglePart::html(html)),
            Body::Both { text, html } => {
                message.multipart(MultiPart::alternative_plain_html(text, html))
            }
        };
        let message =
            message.map_err(|error| format!("it cannot be written as a mail: {error}"))?;
        Ok(Mail {
            return_path,
            recipient: recipient.address,
            given_address: given_address.to_owned(),
            content: message.formatted(),
        })
    }

    /// Applies the content's `sender`: an address with an optional name, or only a name.
    fn sender_of(&self, delivery: &Delivery) -> Result<NamedAddress, String> {
        let Some(said) = said(delivery, "sender") else {
            return Ok(self.sender.clone());
        };
        if said.contains('@') {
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
fn subject(delivery: &Delivery) -> String {
    let subject = said(delivery, "subject").or_else(|| said(delivery, "title"));
    let mut subject = one_line(subject.unwrap_or_default());
    subject.truncate(subject.floor_char_boundary(SUBJECT_SIZE_BYTES_MAX));
    subject
}

enum Body {
    Text(String),
    Html(String),
    Both { text: String, html: String },
}

/// Selects the text part from `body` and the HTML part from `html`. A `body` with markup is sent as
/// HTML unless `html` is set, and `text` holds its generated text part.
fn body(delivery: &Delivery) -> Body {
    let body = said(delivery, "body");
    let text = body.filter(|body| !is_markup(body));
    let html = said(delivery, "html").or_else(|| body.filter(|body| is_markup(body)));
    // Earlier releases escaped the text body too, and did not mark it.
    let is_plain = said(delivery, "body_format") == Some("text");
    let text = text.map(|text| match is_plain {
        true => mail_lines(text),
        false => mail_lines(&unescaped(text)),
    });
    let text = said(delivery, "text").map(mail_lines).or(text);
    let html = html.map(|html| match said(delivery, "preheader") {
        Some(preheader) => mail_lines(&with_preheader(html, &one_line(preheader))),
        None => mail_lines(html),
    });
    match (text, html) {
        (Some(text), Some(html)) => Body::Both { text, html },
        (None, Some(html)) => Body::Html(html),
        (text, None) => Body::Text(text.unwrap_or_default()),
    }
}

#[cfg(test)]
pub(super) mod tests;
