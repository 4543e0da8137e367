//! Tests an SES connector stage by stage.

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use journey_types::Timestamp;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use tokio::time::timeout;

use super::Ses;
use super::response::{attempt_of, error_type};
use crate::check::{CheckStage, StageFailure, StagePlan, StageResult};
use crate::delivery::Delivery;
use crate::http_client::HttpFault;
use crate::limits::TEST_TIMEOUT;
use crate::mail::Mail;
use crate::verdict::Attempt;

/// The characters that AWS expects to be percent-encoded in a path segment.
const ENCODED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

const CREDENTIALS_FIX: &str = "check the access key, or the role of the pod, task or instance";
const LOGIN_FIX: &str = "check the access key, `region` and the node's clock";
const SENDER_FIX: &str = "verify the sender's address or its domain in this SES region";
const SEND_FIX: &str = "allow ses:SendEmail and ses:SendRawEmail, and check `configuration-set`; \
                        in the sandbox, the recipient must be verified too";

impl Ses {
    /// Without `sends`, it only looks up the sender's identity.
    pub(crate) async fn check(
        &self,
        delivery: &Delivery,
        sends: bool,
        now: Timestamp,
    ) -> Vec<StageResult> {
        let mail = match self.writer.write(delivery, now) {
            Ok(mail) => mail,
            Err(reason) => return StagePlan::invalid_recipient(reason),
        };
        let mut sender = CheckStage::Sender.skipped("", "");
        let mut stage = CheckStage::Credentials;
        let checked = async {
            let signed = match Request::get(self.client.uri.clone()).body(Bytes::new()) {
                Ok(request) => self.sign(request).await,
                Err(error) => Err(error.into()),
            };
            signed.map_err(|fault| failure(stage, fault.reason, CREDENTIALS_FIX))?;
            stage = CheckStage::Connect;
            self.client.check().await?;
            stage = CheckStage::Login;
            sender = self.check_sender(&mail).await?;
            if !sends {
                return Ok(());
            }
            stage = CheckStage::Send;
            let attempt = self.deliver(delivery, now).await;
            StageFailure::of_attempt(&attempt, stage, SEND_FIX).map_or(Ok(()), Err)
        };
        let checked = timeout(TEST_TIMEOUT, checked).await;
        let mut plan = StagePlan::default();
        plan.add(CheckStage::Credentials.passed("found AWS credentials"));
        plan.add_connection(&self.client.uri);
        plan.add(CheckStage::Login.passed("SES accepted the signature"));
        plan.add(sender);
        plan.add_send(sends, "SES accepted the test email");
        plan.results(checked.unwrap_or_else(|_| Err(StageFailure::timed_out(stage))))
    }

    /// SES accepts a sender if its address, its domain or a parent domain is verified.
    async fn check_sender(&self, mail: &Mail) -> Result<StageResult, StageFailure> {
        let mut identities = vec![mail.sender.as_str()];
        let mut domain = mail.sender.domain();
        while let Some((_, parent)) = domain.split_once('.') {
            identities.push(domain);
            domain = parent;
        }
        for identity in identities {
            let response = self.get_identity(identity).await;
            let response = response.map_err(|it| login_failure(&it.into()))?;
            let json: Value = serde_json::from_slice(response.body()).unwrap_or_default();
            if json["VerifiedForSendingStatus"] == true {
                return Ok(CheckStage::Sender.passed(format!("{identity} is verified")));
            }
            if error_type(&response) == "AccessDeniedException" {
                let fix = "allow ses:GetEmailIdentity, or pass --to ADDRESS";
                return Ok(CheckStage::Sender.skipped("the key cannot read identities", fix));
            }
            if ![StatusCode::OK, StatusCode::NOT_FOUND].contains(&response.status()) {
                return Err(login_failure(&attempt_of(&response, None)));
            }
        }
        let reason = format!("{} is not verified", mail.sender.as_str());
        Err(failure(CheckStage::Sender, reason, SENDER_FIX))
    }

    async fn get_identity(&self, identity: &str) -> Result<Response<Bytes>, HttpFault> {
        let identity = utf8_percent_encode(identity, ENCODED).to_string();
        let url = self.client.url_of("v2/email/identities/") + &identity;
        let request = Request::get(url).body(Bytes::new())?;
        self.client.send(self.sign(request).await?).await
    }
}

const fn failure(stage: CheckStage, reason: String, fix: &'static str) -> StageFailure {
    StageFailure { stage, reason, fix }
}

fn login_failure(attempt: &Attempt) -> StageFailure {
    let reason = attempt.verdict.failure().unwrap_or_default().to_owned();
    failure(CheckStage::Login, reason, LOGIN_FIX)
}
