-- The peer of a transfer in examples/ledger. Unlike that service, it does not remove old transfers from the history.
create table accounts (
  id int primary key,
  owner text,
  balance bigint not null,
  held bigint not null default 0,
  check (balance >= held)
) with (fillfactor = 70);

-- The indexes serve an account's statement.
create table transfers (id bigint generated always as identity, payer int, payee int, amount bigint);
create index on transfers (payer, id);
create index on transfers (payee, id);

-- The outbox, from which a worker would send webhooks.
create table events (id bigint generated always as identity primary key, name text, value json);

create function transfer(payer int, payee int, amount bigint, caller text default null) returns bigint
language plpgsql as $$
declare
  account int;
  posted bigint;
begin
  if payer = payee then raise 'noPayee'; end if;
  -- Rows are locked in the order of their IDs, so that two transfers cannot deadlock.
  foreach account in array array[least(payer, payee), greatest(payer, payee)] loop
    if account = payer then
      update accounts set balance = balance - amount where id = payer and owner is not distinct from caller;
      if not found then raise 'noAccount'; end if;
    else
      update accounts set balance = balance + amount where id = payee;
      if not found then raise 'noPayee'; end if;
    end if;
  end loop;
  insert into transfers (payer, payee, amount) values (payer, payee, amount) returning id into posted;
  insert into events (name, value)
    values ('posted', json_build_object('id', posted, 'from', payer, 'to', payee, 'amount', amount));
  return posted;
end $$;
