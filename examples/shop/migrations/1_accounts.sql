CREATE TABLE accounts (name text PRIMARY KEY, balance int NOT NULL);
CREATE TABLE audits (id serial PRIMARY KEY, account text NOT NULL, balance int NOT NULL);
CREATE TABLE clerks (name text PRIMARY KEY, present bool NOT NULL);
CREATE TABLE invoices (latest int NOT NULL);
INSERT INTO invoices VALUES (0);
