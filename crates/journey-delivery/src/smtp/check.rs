//! Tests an SMTP connector stage by stage.

use journey_types::Timestamp;
use tokio::time::timeout;

use super::judgement::{attempt_after, attempt_without_end};
use super::login::Authenticator;
use super::session::Stage;
use super::{Smtp, SmtpFault, SmtpTls};
use crate::check::{CONNECT_FIX, CheckStage, StageFailure, StagePlan, StageResult, TLS_FIX};
use crate::delivery::Delivery;
use crate::limits::TEST_TIMEOUT;
use crate::mail::Mail;

const TOKEN_FIX: &str = "check the keys under `oauth`; renew an expired secret or refresh token";
const LOGIN_FIX: &str = "check `user` and its password or OAuth client";
const SENDER_FIX: &str =
    "set a login if the server needs one, and verify `from` and `return-path` with the provider";
const SEND_FIX: &str =
    "check the recipient, that `from` is verified, and that the account is not in a sandbox";

impl Smtp {
    /// Opens a new connection with a new token. Without `sends`, it stops after `MAIL FROM`.
    pub(crate) async fn check(
        &self,
        delivery: &Delivery,
        sends: bool,
        now: Timestamp,
    ) -> Vec<StageResult> {
        let tokens = self.login.as_ref().and_then(Authenticator::tokens);
        let mut plan = StagePlan::default();
        if tokens.is_some() {
            plan.add(CheckStage::Credentials.passed("obtained an OAuth access token"));
        }
        plan.add(CheckStage::Connect.passed(format!("connected to {}", self.pool.server)));
        plan.add_tls(self.tls != SmtpTls::None);
        plan.add(match self.login {
            Some(_) => CheckStage::Login.passed("the server accepted the login"),
            None => CheckStage::Login.skipped("no login is configured", ""),
        });
        plan.add(CheckStage::Sender.passed("the server accepted MAIL FROM"));
        plan.add_send(sends, "the server accepted the test email");
        let mail = match self.write(delivery, now) {
            Ok(mail) => mail,
            Err(reason) => return StagePlan::invalid_recipient(reason),
        };
        let (mut stage, limit) = (Stage::Token, self.timeout.min(TEST_TIMEOUT));
        let attempt = match timeout(limit, self.probe(&mail, sends, &mut stage)).await {
            Ok(Ok(())) => return plan.results(Ok(())),
            Ok(Err(fault)) => attempt_after(fault, stage, &mail, self.provider.is_some()),
            Err(_) => attempt_without_end(limit, stage, self.tls),
        };
        let (stage, fix) = self.stage_and_fix(stage);
        plan.results(StageFailure::of_attempt(&attempt, stage, fix).map_or(Ok(()), Err))
    }

    async fn probe(&self, mail: &Mail, sends: bool, stage: &mut Stage) -> Result<(), SmtpFault> {
        if let Some(tokens) = self.login.as_ref().and_then(Authenticator::tokens) {
            tokens.forget().await;
        }
        let mut session = self.open(&self.pool.server, stage).await?;
        let result = if sends {
            session.submit(mail, stage).await.map(drop)
        } else {
            *stage = Stage::Sender;
            let command = format!("MAIL FROM:<{}>", mail.return_path);
            session.command(&command, 2).await.map(drop)
        };
        session.quit().await;
        result
    }

    fn stage_and_fix(&self, stage: Stage) -> (CheckStage, &'static str) {
        match stage {
            Stage::Token => (CheckStage::Credentials, TOKEN_FIX),
            Stage::Connecting | Stage::Greeting | Stage::Hello => {
                (CheckStage::Connect, CONNECT_FIX)
            }
            Stage::Securing => (CheckStage::Tls, TLS_FIX),
            Stage::Login => {
                let fix = self.provider.as_ref().map(|it| it.provider.login_fix());
                (CheckStage::Login, fix.unwrap_or(LOGIN_FIX))
            }
            Stage::Sender => (CheckStage::Sender, SENDER_FIX),
            Stage::Recipient | Stage::Content | Stage::Accepting => (CheckStage::Send, SEND_FIX),
        }
    }
}
