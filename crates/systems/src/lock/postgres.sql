-- Fencing for PostgreSQL 11 and later, from `quorate fence sql postgres`. It can be run again at any time.
--
-- A process whose lock has expired may not know it: it was paused, or its network was slow. With these objects the
-- database refuses its writes. Begin each transaction that needs the lock `deploy` with this call, and pass the
-- variables that `quorate lock exec` and `quorate elect run` set:
--
--     begin;
--     select fence.check_token('deploy', FENCE_EPOCH, FENCE_TOKEN, 'LOCK_HOLDER');
--     update ...;
--     commit;
--
-- It fails with SQLSTATE FE001 if a newer holder has written before: roll back and end. Until the transaction ends, other
-- holders wait. To refuse writes without the call, add a trigger to each table that the lock protects:
--
--     create trigger needs_lock before insert or update or delete or truncate on accounts
--         for each statement execute function fence.require_token('deploy');
--
-- A statement that names a partition does not fire the trigger of the partitioned table: add one to each partition, too.
--
-- Set idle_in_transaction_session_timeout to less than the TTL of the lock: a paused holder then blocks no other. Use
-- synchronous replication: after a failover to an older copy, an old token would be accepted again.

begin;

create schema if not exists fence;

-- The newest holder of each lock. It is a table of its own: deleting a protected row must not delete the token.
create table if not exists fence.tokens (
    resource text primary key,
    epoch bigint not null,
    token numeric(20) not null,
    holder text not null,
    transaction text not null
);

-- Names one transaction, also after the table was restored into another server.
create or replace function fence.this_transaction() returns text
language sql stable set search_path = pg_catalog, pg_temp
as $$ select extract(epoch from pg_postmaster_start_time())::text || '/' || txid_current() $$;

-- The conflict locks the row before it compares: a concurrent holder sees what was committed.
create or replace function fence.check_token(resource text, epoch bigint, token numeric, holder text) returns void
language plpgsql security definer set search_path = pg_catalog, pg_temp
as $$
begin
    insert into fence.tokens as newest
        values (check_token.resource, check_token.epoch, check_token.token, check_token.holder, fence.this_transaction())
    on conflict on constraint tokens_pkey do update
        set epoch = excluded.epoch, token = excluded.token, holder = excluded.holder, transaction = excluded.transaction
        where (newest.epoch, newest.token) < (excluded.epoch, excluded.token)
            or (newest.epoch, newest.token, newest.holder) = (excluded.epoch, excluded.token, excluded.holder);
    if not found then
        raise exception 'fenced: another holder of "%" has written with a newer token than %', resource, token
            using errcode = 'FE001', hint = 'The lock was lost. Roll back and end.';
    end if;
end
$$;

create or replace function fence.require_token() returns trigger
language plpgsql security definer set search_path = pg_catalog, pg_temp
as $$
begin
    if not exists (
        select from fence.tokens where resource = tg_argv[0] and transaction = fence.this_transaction()
    ) then
        raise exception 'writing to "%" needs the lock "%"', tg_table_name, tg_argv[0]
            using errcode = 'FE002', hint = 'Call fence.check_token first, in the same transaction.';
    end if;
    return null;
end
$$;

-- Any role that can call check_token can lock out all other clients with a high token.
-- To allow one role only:
--     revoke execute on function fence.check_token from public;
--     grant execute on function fence.check_token to ROLE;
grant usage on schema fence to public;

commit;
