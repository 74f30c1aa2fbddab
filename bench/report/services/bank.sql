-- The peer of bank.mjs. The free space in each page lets an update leave the index alone.
create table accounts (id int primary key, balance bigint not null check (balance >= 0)) with (fillfactor = 70);

create function transfer(payer int, payee int, amount int) returns void language plpgsql as $$
begin
  -- Rows are locked in the order of their IDs, so that two transfers cannot deadlock.
  update accounts set balance = balance + sign(payer - payee)::int * amount where id = least(payer, payee);
  update accounts set balance = balance + sign(payee - payer)::int * amount where id = greatest(payer, payee);
end $$;
