//! The shop's tasks in PostgreSQL: traits as JSONB, with an index on the addresses and one on the
//! events.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use journey_node::clock::monotonic_now;

use super::data::{COLUMNS, EVENTS_FILE, LIST_FILE};
use super::task::Task;
use crate::peer::Postgres;

/// Runs the tasks on the files in `directory`. Returns the duration of each.
pub(super) fn measure(directory: &Path) -> anyhow::Result<BTreeMap<Task, Duration>> {
    let postgres = Postgres::start()?;
    let list = postgres.copy_in(&directory.join(LIST_FILE))?;
    let events = postgres.copy_in(&directory.join(EVENTS_FILE))?;
    let mut durations = BTreeMap::new();
    let mut time = |task, sql: &str| {
        let began = monotonic_now();
        postgres.run(sql)?;
        durations.insert(task, began.elapsed());
        anyhow::Ok(())
    };
    let columns = COLUMNS.replace('.', "_").replace(',', " text, ");
    time(
        Task::ImportList,
        &format!(
            "create temp table raw ({columns} text);
         copy raw from '{list}' csv header;
         create table customers (id text primary key, email text unique, traits jsonb);
         insert into customers select customer_id, email, to_jsonb(raw) from raw"
        ),
    )?;
    time(
        Task::ImportEvents,
        &format!(
            "create temp table raw (j jsonb);
         copy raw from '{events}';
         create table events
           (id text primary key, customer text, name text, at timestamptz, properties jsonb);
         create index on events (customer, name, at);
         insert into events select j->>'id', j->>'customer_id', j->>'name',
           (j->>'occurred_at')::timestamptz, j->'properties' from raw"
        ),
    )?;
    postgres.run(
        "create table members (segment text, customer text, primary key (segment, customer));
         analyze",
    )?;
    time(
        Task::TraitSegment,
        "insert into members select 'a', id from customers
         where traits->>'plan' = 'pro' and traits->>'country' = 'UK'",
    )?;
    time(
        Task::EventSegment,
        "insert into members select 'b', customer from events
         where name = 'product_viewed' and at > now() - interval '14d'
           and (properties->>'price')::float > 30
         group by customer having count(*) >= 2",
    )?;
    time(
        Task::ListSegment,
        "select id from customers where traits->>'country' = 'Germany'",
    )?;
    time(
        Task::Search,
        "select id from customers where traits->>'first_name' ilike '%nobody%'
           or traits->>'last_name' ilike '%nobody%' or email ilike '%nobody%' limit 50",
    )?;
    time(
        Task::Export,
        "copy (select to_json(events) from events) to stdout",
    )?;
    Ok(durations)
}
