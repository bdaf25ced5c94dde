/*M!999999\- enable the sandbox mode */ 
-- MariaDB dump 10.19  Distrib 10.11.19-MariaDB, for debian-linux-gnu (x86_64)
--
-- Host: localhost    Database: one_test
-- ------------------------------------------------------
-- Server version	10.11.19-MariaDB-0+deb12u1

/*!40101 SET @OLD_CHARACTER_SET_CLIENT=@@CHARACTER_SET_CLIENT */;
/*!40101 SET @OLD_CHARACTER_SET_RESULTS=@@CHARACTER_SET_RESULTS */;
/*!40101 SET @OLD_COLLATION_CONNECTION=@@COLLATION_CONNECTION */;
/*!40101 SET NAMES utf8mb4 */;
/*!40103 SET @OLD_TIME_ZONE=@@TIME_ZONE */;
/*!40103 SET TIME_ZONE='+00:00' */;
/*!40014 SET @OLD_UNIQUE_CHECKS=@@UNIQUE_CHECKS, UNIQUE_CHECKS=0 */;
/*!40014 SET @OLD_FOREIGN_KEY_CHECKS=@@FOREIGN_KEY_CHECKS, FOREIGN_KEY_CHECKS=0 */;
/*!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE='NO_AUTO_VALUE_ON_ZERO' */;
/*!40111 SET @OLD_SQL_NOTES=@@SQL_NOTES, SQL_NOTES=0 */;

--
-- Table structure for table `cluster_pool`
--

DROP TABLE IF EXISTS `cluster_pool`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `cluster_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `cluster_pool`
--

LOCK TABLES `cluster_pool` WRITE;
/*!40000 ALTER TABLE `cluster_pool` DISABLE KEYS */;
INSERT INTO `cluster_pool` VALUES
(0,'cluster_pool','');
/*!40000 ALTER TABLE `cluster_pool` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `db_versioning`
--

DROP TABLE IF EXISTS `db_versioning`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `db_versioning` (
  `oid` int(11) NOT NULL,
  `version` varchar(256) DEFAULT NULL,
  `timestamp` int(11) DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `db_versioning`
--

LOCK TABLES `db_versioning` WRITE;
/*!40000 ALTER TABLE `db_versioning` DISABLE KEYS */;
INSERT INTO `db_versioning` VALUES
(0,'6.10.0',0);
/*!40000 ALTER TABLE `db_versioning` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `group_pool`
--

DROP TABLE IF EXISTS `group_pool`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `group_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `group_pool`
--

LOCK TABLES `group_pool` WRITE;
/*!40000 ALTER TABLE `group_pool` DISABLE KEYS */;
INSERT INTO `group_pool` VALUES
(0,'group_pool','');
/*!40000 ALTER TABLE `group_pool` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `local_db_versioning`
--

DROP TABLE IF EXISTS `local_db_versioning`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `local_db_versioning` (
  `oid` int(11) NOT NULL,
  `version` varchar(256) DEFAULT NULL,
  `timestamp` int(11) DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `local_db_versioning`
--

LOCK TABLES `local_db_versioning` WRITE;
/*!40000 ALTER TABLE `local_db_versioning` DISABLE KEYS */;
INSERT INTO `local_db_versioning` VALUES
(0,'6.10.0',0);
/*!40000 ALTER TABLE `local_db_versioning` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `onepod_handover`
--

DROP TABLE IF EXISTS `onepod_handover`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `onepod_handover` (
  `pod` varchar(64) NOT NULL,
  `holds` tinyint(1) NOT NULL,
  `lease` varbinary(128) NOT NULL,
  `obstacle` varchar(32) NOT NULL,
  `written` datetime(6) NOT NULL,
  PRIMARY KEY (`pod`,`holds`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `onepod_handover`
--

LOCK TABLES `onepod_handover` WRITE;
/*!40000 ALTER TABLE `onepod_handover` DISABLE KEYS */;
/*!40000 ALTER TABLE `onepod_handover` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `user_pool`
--

DROP TABLE IF EXISTS `user_pool`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `user_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `user_pool`
--

LOCK TABLES `user_pool` WRITE;
/*!40000 ALTER TABLE `user_pool` DISABLE KEYS */;
INSERT INTO `user_pool` VALUES
(0,'user_pool','');
/*!40000 ALTER TABLE `user_pool` ENABLE KEYS */;
UNLOCK TABLES;

--
-- Table structure for table `zone_pool`
--

DROP TABLE IF EXISTS `zone_pool`;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `zone_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;

--
-- Dumping data for table `zone_pool`
--

LOCK TABLES `zone_pool` WRITE;
/*!40000 ALTER TABLE `zone_pool` DISABLE KEYS */;
INSERT INTO `zone_pool` VALUES
(0,'zone_pool','');
/*!40000 ALTER TABLE `zone_pool` ENABLE KEYS */;
UNLOCK TABLES;
/*!40103 SET TIME_ZONE=@OLD_TIME_ZONE */;

/*!40101 SET SQL_MODE=@OLD_SQL_MODE */;
/*!40014 SET FOREIGN_KEY_CHECKS=@OLD_FOREIGN_KEY_CHECKS */;
/*!40014 SET UNIQUE_CHECKS=@OLD_UNIQUE_CHECKS */;
/*!40101 SET CHARACTER_SET_CLIENT=@OLD_CHARACTER_SET_CLIENT */;
/*!40101 SET CHARACTER_SET_RESULTS=@OLD_CHARACTER_SET_RESULTS */;
/*!40101 SET COLLATION_CONNECTION=@OLD_COLLATION_CONNECTION */;
/*!40111 SET SQL_NOTES=@OLD_SQL_NOTES */;

-- Dump completed on 2027-01-10  3:58:58
