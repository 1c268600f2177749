#!/bin/sh
# Starts PostgreSQL with the database `gallery` and its owner, whose password is $DB_PASSWORD.
set -eu

# Runs the statements on stdin while no client can connect.
offline() { postgres --single -c exit_on_error=true postgres >/dev/null; }

if [ ! -e "$PGDATA/PG_VERSION" ]; then
  initdb --encoding UTF8 --auth-local peer --auth-host scram-sha-256
  echo 'host gallery gallery all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  echo 'CREATE USER gallery' | offline
  echo 'CREATE DATABASE gallery OWNER gallery' | offline
fi

# at each start, so that a rotation takes effect. A generated secret has only letters and digits.
echo "ALTER USER gallery PASSWORD '$DB_PASSWORD'" | offline

exec postgres -c listen_addresses='*'
