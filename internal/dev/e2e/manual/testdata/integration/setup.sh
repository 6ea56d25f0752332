set -e
psql -q -v ON_ERROR_STOP=1 -c 'CREATE TABLE accounts (name text PRIMARY KEY, balance int)' -c 'SELECT pg_sleep(0.1)'
"$(command -v redis-cli || echo valkey-cli)" SET visits 41
echo ran >>setups.txt
