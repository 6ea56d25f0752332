INSERT INTO log (text) VALUES ('repeatable');
