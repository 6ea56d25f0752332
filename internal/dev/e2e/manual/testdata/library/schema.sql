CREATE TABLE books (id int PRIMARY KEY, copies int, reminded bool);
INSERT INTO books VALUES (1, 1, false);
CREATE TABLE visits (address text, port int, took text, at text);
CREATE TABLE loans (id serial PRIMARY KEY, book int REFERENCES books);
CREATE VIEW available AS SELECT id FROM books WHERE copies > 0;
CREATE FUNCTION take() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE books SET copies = copies - 1; RETURN NEW; END';
CREATE TRIGGER take AFTER INSERT ON loans FOR EACH ROW EXECUTE FUNCTION take();
CREATE TABLE cards (number int);
