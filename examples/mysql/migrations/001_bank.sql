CREATE TABLE accounts (name varchar(20) PRIMARY KEY, balance int NOT NULL);

CREATE TABLE entries (
  id bigint AUTO_INCREMENT PRIMARY KEY,
  account varchar(20) NOT NULL,
  receipt char(36) NOT NULL,
  created datetime(6) NOT NULL DEFAULT NOW(6)
);

CREATE TABLE charges (id int AUTO_INCREMENT PRIMARY KEY, order_id varchar(20) UNIQUE, amount int NOT NULL);

INSERT INTO accounts VALUES ('ann', 100), ('bob', 100);
