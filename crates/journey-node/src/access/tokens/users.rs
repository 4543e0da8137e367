//! Stores users, and issues their sessions and password links. Both are tokens, so they expire,
//! replicate and stay revoked after a restore as API tokens do.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use journey_consensus::SettingKind;
use journey_types::{TimeSpan, Timestamp};

use super::{Tokens, not_written};
use crate::access::grant::Grant;
use crate::access::token::{Login, Purpose, Token, split};
use crate::access::user::User;
use crate::error::ServerError;
use crate::limits::{LINKS_PER_USER_MAX, SESSIONS_PER_USER_MAX};
use crate::settings::check_room;

impl Tokens {
    /// The user with this email address, in lower case.
    pub fn user(&self, email: &str) -> Option<User> {
        self.now().users.get(email).cloned()
    }

    /// All users, ordered by email address.
    pub fn users(&self) -> Vec<User> {
        self.now().users.values().cloned().collect()
    }

    /// Whether any user has accepted an invitation.
    pub fn has_users(&self) -> bool {
        self.now().users.values().any(|user| user.is_active)
    }

    /// Stores a user, unless the user has changed since it was read.
    ///
    /// # Errors
    /// After a concurrent change, without room, or when the metadata cannot be written.
    pub async fn save_user(&self, user: &User) -> Result<(), ServerError> {
        check_room(&self.metadata.current(), SettingKind::User, &user.email)?;
        let record = serde_json::to_string(user).expect("texts and numbers are JSON");
        self.set_user(user, Some(record)).await
    }

    /// Removes a user, whose sessions and links then stop working.
    ///
    /// # Errors
    /// After a concurrent change, or when the metadata cannot be written.
    pub async fn remove_user(&self, user: &User) -> Result<(), ServerError> {
        self.set_user(user, None).await
    }

    async fn set_user(&self, user: &User, record: Option<String>) -> Result<(), ServerError> {
        let set = (self.metadata).set_setting(SettingKind::User, &user.email, user.version, record);
        set.await.map(drop).map_err(not_written)
    }

    /// Creates a session or a password link, and returns its text.
    ///
    /// # Errors
    /// When there is no room, or the metadata cannot be written.
    pub async fn issue(
        &self,
        user: &User,
        purpose: Purpose,
        now: Timestamp,
        lifetime: TimeSpan,
    ) -> Result<String, ServerError> {
        let login = Login {
            email: user.email.clone(),
            epoch: user.epoch.clone(),
            purpose,
        };
        for id in self.displaced_by(&login) {
            // A concurrent call may have removed it.
            drop(self.remove(&id).await);
        }
        let grant = Grant {
            roles: BTreeSet::new(),
            ..user.grant()
        };
        let (mut token, text) = Token::new(grant, now, Some(now.plus(lifetime)));
        token.login = Some(login);
        self.add(&token).await?;
        Ok(text)
    }

    /// The IDs of the user's invalid tokens, and of those that another one would push over the limit.
    fn displaced_by(&self, new: &Login) -> Vec<String> {
        let read = self.now();
        let epoch = read.users.get(&new.email).map(|user| &user.epoch);
        let (mut ids, mut alike) = (Vec::new(), Vec::new());
        for token in read.by_id.values() {
            match token.login.as_ref().filter(|it| it.email == new.email) {
                Some(login) if login == new => alike.push(token),
                Some(login) if Some(&login.epoch) != epoch => ids.push(token.id.clone()),
                Some(_) | None => {}
            }
        }
        let n_max = match new.purpose {
            Purpose::Session => SESSIONS_PER_USER_MAX,
            Purpose::PasswordLink => LINKS_PER_USER_MAX,
        };
        alike.sort_by_key(|token| Reverse(token.expires_at));
        ids.extend(alike.iter().skip(n_max - 1).map(|token| token.id.clone()));
        ids
    }

    /// The user whose valid session or password link this text is.
    pub fn user_of(&self, text: &str, purpose: Purpose, now: Timestamp) -> Option<User> {
        let (id, secret) = split(text)?;
        let token = self.find(id)?;
        let login = token.login.as_ref().filter(|it| it.purpose == purpose)?;
        let user = self.user(&login.email)?;
        let is_valid = token.has_secret(secret) && !token.has_expired(now);
        (is_valid && user.epoch == login.epoch).then_some(user)
    }
}
