CREATE TABLE accounts (name text PRIMARY KEY, balance int NOT NULL);

COPY accounts FROM stdin;
ann	100
\.
