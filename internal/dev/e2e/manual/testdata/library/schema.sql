CREATE TABLE books (id int PRIMARY KEY, copies int, reminded bool);
INSERT INTO books VALUES (1, 1, false);
CREATE TABLE visits (address text, port int, took text, at text);
