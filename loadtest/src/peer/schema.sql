/* What a backend team would keep: customers, the event ids seen, running journeys with their next timer, an outbox. */
create table customers (id bigint primary key, profile jsonb not null, state jsonb not null, updated timestamptz not null) with (fillfactor = 70);
create table seen (customer bigint not null, event_id text not null, at timestamptz not null default now(), primary key (customer, event_id));
create table instances (customer bigint not null, journey int not null, step text not null, moves bigint not null default 0, next_timer timestamptz, primary key (customer, journey)) with (fillfactor = 70);
create index due on instances (next_timer) where next_timer is not null;
create table outbox (id bigserial primary key, customer bigint not null, kind text not null, payload jsonb not null, at timestamptz not null default now());

create function fill(n int, due_after interval) returns void language sql as $$
  insert into customers select id, '{"lifecycle":"active"}', '{"sum":0}', now() from generate_series(1, n) id;
  insert into instances select id, 1, 'left', 0, now() + due_after from generate_series(1, n) id;
$$;

/* One event in one round trip. A repeat changes nothing. */
create function take_event(who bigint, id_of_event text, amount int) returns boolean language plpgsql as $$
begin
  insert into seen (customer, event_id) values (who, id_of_event) on conflict do nothing;
  if not found then return false; end if;
  insert into customers values (who, '{"lifecycle":"active"}', jsonb_build_object('last', id_of_event, 'sum', amount), now())
    on conflict (id) do update
    set state = jsonb_build_object('last', id_of_event, 'sum', (customers.state->>'sum')::numeric + amount), updated = now();
  update instances set step = case step when 'left' then 'right' else 'left' end, moves = moves + 1, next_timer = now() + interval '365 days'
    where customer = who and journey = 1;
  insert into outbox (customer, kind, payload) values (who, 'moved', jsonb_build_object('event', id_of_event, 'value', amount));
  return true;
end $$;

/* A batch as sets. The server makes the events up, which spares it their transfer; rows are locked in order against deadlocks. */
create function take_batch(n int, n_customers int) returns void language plpgsql as $$
declare whos bigint[]; ids text[];
begin
  select array_agg((random() * (n_customers - 1))::bigint + 1), array_agg(gen_random_uuid()::text) into whos, ids from generate_series(1, n);
  perform 1 from customers where id = any(whos) order by id for update;
  with fresh as (
    insert into seen (customer, event_id) select * from unnest(whos, ids) on conflict do nothing returning customer, event_id
  ), summed as materialized (
    select customer, count(*) as n_events, max(event_id) as last from fresh group by customer
  ), profiles as (
    update customers set state = jsonb_build_object('last', last, 'sum', (state->>'sum')::numeric + n_events), updated = now()
    from summed where id = summed.customer
  ), moved as (
    update instances
    set step = case when n_events % 2 = 0 then step when step = 'left' then 'right' else 'left' end,
        moves = moves + n_events, next_timer = now() + interval '365 days'
    from summed where instances.customer = summed.customer and journey = 1
  )
  insert into outbox (customer, kind, payload) select customer, 'moved', jsonb_build_object('event', event_id, 'value', 1) from fresh;
end $$;

/* One poll: ends up to so many due instances that no other poller holds. */
create function fire_timers(n int) returns void language plpgsql as $$
begin
  with taken as materialized (
    select customer, journey from instances where next_timer <= now() order by next_timer limit n for update skip locked
  ), ended as (
    update instances set step = 'end', next_timer = null
    from taken where instances.customer = taken.customer and instances.journey = taken.journey returning instances.customer
  )
  insert into outbox (customer, kind, payload) select customer, 'timer', '{"step":"end"}' from ended;
end $$;
