CREATE TABLE vouchers (code text PRIMARY KEY, used boolean);
CREATE TABLE accounts (id int PRIMARY KEY, credit int);
INSERT INTO vouchers VALUES ('c1', false);
INSERT INTO accounts VALUES (1, 0);
