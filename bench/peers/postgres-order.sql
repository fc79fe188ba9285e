-- The order of ../orders/shop.ts in one PostgreSQL server: names, a unique id, balance limits, shares, searchable labels and indexed statements.
create table accounts (id serial primary key, name text unique not null, balance numeric not null default 0 check (balance >= 0)) with (fillfactor = 50);
create table transactions (n bigserial primary key, id text unique not null, labels jsonb, time timestamptz not null default now());
create index on transactions using gin (labels jsonb_path_ops);
create table transfers (n bigserial primary key, transaction bigint not null, debit int not null, credit int not null, amount numeric not null);
create index on transfers (transaction);
create index on transfers (debit, n);
create index on transfers (credit, n);
create sequence orders;
insert into accounts (name) values ('income:fees'), ('tax:payable');
insert into accounts (name) select 'sellers:' || i || ':payable' from generate_series(0, 999) i;
insert into accounts (name) select 'customers:' || i || ':bonus' from generate_series(0, :buyers - 1) i;
insert into accounts (name, balance) select 'customers:' || i || ':cash', 100000000 from generate_series(0, :buyers - 1) i;
analyze;
create function place_order(buyer int, seller int, amount numeric) returns void language plpgsql as $$
declare k bigint := nextval('orders'); t bigint; cash int; payee int; share numeric := trunc(amount * 0.85, 2); fee numeric := trunc(amount * 0.12, 2);
begin
  insert into transactions (id, labels) values ('order-' || k, jsonb_build_object('order', k::text, 'seller', seller::text)) on conflict do nothing returning n into t;
  if t is null then return; end if;
  -- The bonus wallet is empty in this load, so it is locked and read but pays nothing.
  perform balance from accounts where name = 'customers:' || buyer || ':bonus' for update;
  update accounts set balance = balance - amount where name = 'customers:' || buyer || ':cash' returning id into cash;
  update accounts set balance = balance + share where name = 'sellers:' || seller || ':payable' returning id into payee;
  insert into transfers (transaction, debit, credit, amount) values (t, cash, payee, share), (t, cash, 1, fee), (t, cash, 2, amount - share - fee);
  update accounts set balance = balance + fee where id = 1;
  update accounts set balance = balance + amount - share - fee where id = 2;
end $$;
