-- The data with which journey.yaml begins.
INSERT INTO accounts VALUES ('ann', 100), ('bob', 100);
INSERT INTO clerks VALUES ('ann', true), ('bob', true);
INSERT INTO items (name, price) VALUES ('tea', '4');
