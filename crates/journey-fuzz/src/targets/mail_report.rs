//! Mails that come to a return path: whoever knows the address can write there.

use journey_delivery::{ReadReport, read_mail_report};
use journey_types::Timestamp;

use crate::target::{Target, outcome_of};

/// One mail.
#[derive(Debug)]
pub(crate) struct MailReport;

const BOUNCE: &str = "\
To: bounces@shop.example
Content-Type: multipart/report; boundary=\"b\"

--b

Sorry.
--b
Content-Type: message/delivery-status

Reporting-MTA: dns; mx.example

Final-Recipient: rfc822; ann@mail.example
Action: failed
Status: 5.1.1
Diagnostic-Code: smtp; 550 no such user

--b
Content-Type: text/rfc822-headers
Content-Transfer-Encoding: quoted-printable

Message-ID: <e1~00000000c0ffee01~1~default~ann~1~7~0@shop.example>
--b--
";
const PLAIN_BOUNCE: &str = "\
From: MAILER-DAEMON@mail.example
To: bounces+abcdefghijklmnopqrstuvwxyz234567abcdefghijklmnop@shop.example

<ann@mail.example>: 550 5.1.1 no such user (in reply to RCPT TO command)

--- Below this line is a copy of the message.

X-Journeyd-Effect-Id: e1~00000000c0ffee01~1~default~ann~1~7~0
";
const DICTIONARY: &[&str] = &[
    "Content-Type: ",
    "multipart/mixed; boundary=",
    "message/rfc822",
    "message/feedback-report",
    "message/global-delivery-status",
    "Content-Transfer-Encoding: base64\n",
    "Feedback-Type: abuse\n",
    "Original-Rcpt-To: ",
    "Action: delayed\n",
    "Action: delivered\n",
    "Status: 4.4.7\n",
    "Content-Type: text/html\n",
    "X-Journeyd-Message-Token: ",
    "X-HmXmrOriginalRecipient: ",
    "Message-ID: <",
    "~default~",
    "%F0%9F%99%82",
    "=?utf-8?b?",
    "?=",
    "\n\n",
    "\r\n",
    "--b",
    "--b--",
    "\0",
];

impl Target for MailReport {
    fn name(&self) -> &'static str {
        "mail-report"
    }

    fn about(&self) -> &'static str {
        "mails that come to a return path"
    }

    fn seeds(&self) -> Vec<Vec<u8>> {
        let complaint = BOUNCE.replace("delivery-status", "feedback-report");
        let complaint = complaint.replace("Reporting-MTA:", "Feedback-Type: abuse\nX:");
        vec![BOUNCE.into(), complaint.into(), PLAIN_BOUNCE.into()]
    }

    fn dictionary(&self) -> &'static [&'static str] {
        DICTIONARY
    }

    fn run(&self, input: &[u8]) -> u64 {
        match read_mail_report(input) {
            ReadReport::Report { references, report } => {
                let Some(effect) = references.effect else {
                    let token = references.message_token.expect("a report has a reference");
                    return outcome_of(&("token", token.len()));
                };
                // Whatever it says becomes an event that a node can take.
                let at = Timestamp::from_unix_ms(1_772_359_200_000);
                let event = report.event(&effect, at).expect("its ids fit");
                event.validate(at).expect("it is small");
                outcome_of(&("report", event.name.as_str(), event.properties.len()))
            }
            ReadReport::OfAnotherMail => outcome_of(&"another"),
            ReadReport::NothingToTell { said } => outcome_of(&("nothing", said.len().min(8))),
            ReadReport::NoReport => outcome_of(&"none"),
        }
    }
}
