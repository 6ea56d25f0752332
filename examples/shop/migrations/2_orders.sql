CREATE TABLE items (name text PRIMARY KEY, price text NOT NULL, version int NOT NULL DEFAULT 1);
CREATE TABLE orders (name text PRIMARY KEY);
CREATE TABLE outbox (name text PRIMARY KEY);
CREATE TABLE charges (
    id serial PRIMARY KEY,
    order_name text NOT NULL,
    idempotency_key text UNIQUE,
    created timestamptz NOT NULL DEFAULT now()
);
