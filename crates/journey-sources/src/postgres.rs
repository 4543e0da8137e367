//! An outbox table of Postgres: one source partition, read in the order of (transaction, id).
//!
//! Ids are drawn before the commit, so the row of a slow transaction turns up behind whoever goes by
//! ids. Rows are read only of transactions older than the oldest that is still open: before those
//! nothing can turn up any more.

mod session;

use std::time::Duration;

use async_trait::async_trait;
use journey_types::{Position, Timestamp};
use tokio::time::{Instant, sleep};

use self::session::{Place, Row, Session, id_of};
use crate::bookmark::Bookmark;
use crate::decode::too_large;
use crate::error::SourceError;
use crate::limits::{HELD_BACK_TOLD_AFTER, POLL_WAIT, STATUS_POLL_INTERVAL};
use crate::options::Connection;
use crate::reader::{
    Bookmarks, Content, Fault, Lag, Reader, Reading, Record, SourcePartitionStatus, no_place,
};

/// A connection to an outbox.
pub(crate) struct Outbox {
    session: Session,
    table: String,
    /// The number that the database has for the table: one that is made anew has another.
    relation: u32,
    /// When its lag was counted.
    counted_at: Option<Instant>,
    /// The open transaction that holds rows back, and since when that is seen.
    holder: Option<(u64, Instant)>,
    is_busy: bool,
}

impl Outbox {
    pub(crate) async fn open(
        connection: &Connection,
        database: &str,
        table: &str,
    ) -> Result<Self, SourceError> {
        let session = Session::connect(connection, database, table).await?;
        Ok(Self {
            relation: session.standing(Place::default()).await?.relation,
            session,
            table: table.to_owned(),
            counted_at: None,
            holder: None,
            is_busy: true,
        })
    }

    async fn fault_of(&self, known: &Bookmark, n_begun: u64) -> Result<Option<Fault>, SourceError> {
        let (table, tx) = (&self.table, known.next.serial);
        if tx > n_begun {
            let what = format!("the database is at transaction {n_begun}, and {tx} was read");
            return Ok(Some(Fault::Replaced(what)));
        }
        let Some((part, tx)) = known.witness else {
            return Ok(None);
        };
        let id = id_of(part);
        let there = self.session.row(id).await?;
        if there.is_some_and(|row| row.place.0 != tx) {
            let what = format!("row {id} of table {table} is not the one that was read");
            return Ok(Some(Fault::Replaced(what)));
        }
        // Ids have gaps anyway: it is a cut where all that was read has gone with them.
        let oldest = self.session.lowest_id_if_all_after((tx, part)).await?;
        let gone = oldest.filter(|oldest| oldest.saturating_sub(id) > 1);
        Ok(gone.map(|oldest| {
            let (first, last) = (id + 1, oldest - 1);
            Fault::Cut(format!(
                "rows {first} to {last} of table {table} were deleted before they were read, or never existed"
            ))
        }))
    }

    async fn lag(&mut self, from: Place) -> Result<Lag, SourceError> {
        let standing = self.session.standing(from).await?;
        if standing.relation != self.relation {
            return Err(SourceError::Changed);
        }
        self.counted_at = Some(Instant::now());
        let oldest = standing.oldest_open;
        let is_held = standing.newest_row.is_some_and(|tx| tx >= oldest);
        let seen = self.holder.filter(|(tx, _)| *tx == oldest);
        self.holder = is_held.then(|| seen.unwrap_or_else(|| (oldest, Instant::now())));
        let mut held_back = None;
        if let Some((_, seen_at)) = self.holder {
            let (process, open_for) = self.session.holder(oldest).await?;
            let age = seen_at.elapsed().max(open_for.unwrap_or(Duration::ZERO));
            let by = process.map_or_else(String::new, |process| format!(" of process {process}"));
            let words = format!(
                "rows wait for transaction {oldest}{by}, which has been open for {} s or more",
                age.as_secs()
            );
            held_back = (age >= HELD_BACK_TOLD_AFTER).then_some((age, words));
        }
        Ok(Lag {
            n_records: standing.n_waiting,
            held_back,
        })
    }
}

#[async_trait]
impl Reader for Outbox {
    async fn poll_status(
        &mut self,
        known: &Bookmarks,
    ) -> Result<Vec<SourcePartitionStatus>, SourceError> {
        let standing = self.session.standing(Place::default()).await?;
        if let Some(tx) = standing.newest_row.filter(|tx| *tx >= standing.n_begun) {
            return Err(SourceError::Failed(format!(
                "table {} contains rows of transaction {tx}, which this database has not reached: they come from another database; delete the rows that were read, and set `tx = DEFAULT` in the others",
                self.table
            )));
        }
        let fault = match known.get(&0) {
            Some(known) => self.fault_of(known, standing.n_begun).await?,
            None => None,
        };
        Ok(vec![SourcePartitionStatus {
            source_partition: 0,
            history: format!("the table with the OID {}", self.relation),
            earliest: Place::default(),
            latest: (standing.oldest_open, 0),
            fault,
        }])
    }

    async fn read(
        &mut self,
        bookmarks: &mut Bookmarks,
        _: Timestamp,
    ) -> Result<Reading, SourceError> {
        let bookmark = bookmarks.get_mut(&0).ok_or(SourceError::Changed)?;
        if !self.is_busy {
            sleep(POLL_WAIT).await;
        }
        let from = (bookmark.next.serial, bookmark.next.part);
        let rows = self.session.rows_from(from).await?;
        if let Some(first) = rows.first() {
            let follows = |(part, _): (u64, u64)| first.place.1 <= part.saturating_add(1);
            let may_be_cut = !bookmark.witness.is_none_or(follows);
            if first.relation != self.relation
                || may_be_cut && self.fault_of(bookmark, u64::MAX).await?.is_some()
            {
                return Err(SourceError::Changed);
            }
        }
        let has_caught_up = self.is_busy && rows.is_empty();
        self.is_busy = !rows.is_empty();
        let mut records = Vec::with_capacity(rows.len());
        for row in rows {
            let (tx, part) = row.place;
            records.push(record_of(bookmark.position_of(tx, part), row));
            let (next_tx, next_part) = part.checked_add(1).map_or((tx + 1, 0), |next| (tx, next));
            bookmark.pass(next_tx, next_part, (part, tx));
        }
        let is_fresh = |at: Instant| at.elapsed() < STATUS_POLL_INTERVAL && !has_caught_up;
        let lag = match self.counted_at.is_some_and(is_fresh) {
            true => None,
            false => Some(self.lag((bookmark.next.serial, bookmark.next.part)).await?),
        };
        Ok(Reading {
            records,
            lag,
            needs_advance: false,
        })
    }

    async fn find(&mut self, place: &str) -> Result<Vec<Record>, SourceError> {
        let id = place.parse().map_err(|_| no_place("1042"))?;
        let row = self.session.row(id).await?;
        let record = row.map(|row| record_of(Position::default(), row));
        Ok(record.into_iter().collect())
    }
}

fn record_of(position: Position, row: Row) -> Record {
    let (tx, part) = row.place;
    Record {
        source_partition: 0,
        position,
        place: id_of(part).to_string(),
        content: match row.body {
            Ok(body) => Content::Raw {
                value: body.into(),
                witness: tx,
                at: None,
            },
            Err(size_bytes) => Content::Read(Box::new(Err(too_large(size_bytes)))),
        },
    }
}
