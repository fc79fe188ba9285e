-- A minimal ledger: unique transfer ids, and balances that are updated in the same transaction.
create table accounts (
  id integer primary key,
  balance bigint not null default 0
) with (fillfactor = 50);

create table transfers (
  id bigint generated always as identity primary key,
  debit_account integer not null,
  credit_account integer not null,
  amount bigint not null,
  created_at timestamptz not null default now()
);

-- The buyer pays a seller, and the accounts for fees (1) and taxes (2) that every sale shares.
create function sale(buyer integer, seller integer) returns void language plpgsql as $$
begin
  insert into transfers (debit_account, credit_account, amount)
  values (buyer, seller, 900), (buyer, 1, 30), (buyer, 2, 70);
  -- Rows are locked in descending order. That prevents deadlocks, and locks the shared accounts for the shortest time.
  update accounts set balance = balance + case when id = buyer then -1000 else 900 end
  where id = greatest(buyer, seller);
  update accounts set balance = balance + case when id = buyer then -1000 else 900 end
  where id = least(buyer, seller);
  update accounts set balance = balance + 70 where id = 2;
  update accounts set balance = balance + 30 where id = 1;
end
$$;
