-- migrate:up transaction:false
INSERT INTO log (text) VALUES ('dbmate\'s');
USE mysql;

-- migrate:down
DROP TABLE log;
