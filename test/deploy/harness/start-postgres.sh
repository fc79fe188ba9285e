# The entry point of the stand-in for the Postgres image; see image.ts.
set -e
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --no-sync --encoding UTF8 --username "$POSTGRES_USER" --pwfile /tmp/password --auth-local trust --auth-host scram-sha-256
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  # As in the real image, the server that runs the first scripts answers only on its Unix socket.
  pg_ctl start --wait --options "-k $PGHOST -h ''"
  createdb --username "$POSTGRES_USER" "$POSTGRES_DB"
  for script in /docker-entrypoint-initdb.d/*.sql; do
    psql --username "$POSTGRES_USER" --dbname "$POSTGRES_DB" --set ON_ERROR_STOP=1 --file "$script"
  done
  pg_ctl stop --wait
fi
exec postgres -k "$PGHOST" -h '*'
