# A trigger's body needs no DELIMITER here; the file is one query.
CREATE TABLE `odd;name` (n int);
CREATE TRIGGER doubles BEFORE INSERT ON `odd;name` FOR EACH ROW
  IF NEW.n = 1 THEN SET NEW.n = 2; END IF;
INSERT INTO log (text) VALUES ("migrate"); -- That's all.
