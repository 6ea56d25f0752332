/*M!999999\- enable the sandbox mode */
-- This file has the form of a dump.

/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
LOCK TABLES `odd;name` WRITE;
/*!40000 ALTER TABLE `odd;name` DISABLE KEYS */;
INSERT INTO `odd;name` VALUES
(7);
UNLOCK TABLES;
DELIMITER ;;
/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ /*!50003 TRIGGER lower BEFORE INSERT ON log FOR EACH ROW BEGIN
  SET NEW.text = lower(NEW.text);
END */;;
DELIMITER ;
/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;
INSERT INTO log (text) VALUES ('DUMP');
