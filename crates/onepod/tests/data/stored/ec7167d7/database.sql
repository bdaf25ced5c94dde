/*M!999999\- enable the sandbox mode */ 
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `cluster_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `cluster_pool` VALUES
(0,'cluster_pool','');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `db_versioning` (
  `oid` int(11) NOT NULL,
  `version` varchar(256) DEFAULT NULL,
  `timestamp` int(11) DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `db_versioning` VALUES
(0,'6.10.0',0),
(1,'7.0.0',0);
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `group_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `group_pool` VALUES
(0,'group_pool','');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `half` (
  `x` int(11) DEFAULT NULL
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `local_db_versioning` (
  `oid` int(11) NOT NULL,
  `version` varchar(256) DEFAULT NULL,
  `timestamp` int(11) DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `local_db_versioning` VALUES
(0,'6.10.0',0);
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
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `onepod_installation` (
  `id` int(11) NOT NULL,
  `state` text DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `onepod_installation` VALUES
(1,'{\n  \"version\": 1,\n  \"id\": \"76b4d04b\",\n  \"name\": null,\n  \"is_clone\": false,\n  \"restored_from\": null,\n  \"adopted\": {},\n  \"requests\": [],\n  \"loading\": null,\n  \"attempts\": [],\n  \"runs\": [\n    \"c3d2926dc86be80b\",\n    \"d083e74b965d2874\"\n  ]\n}\n'),
(4,'{\n  \"version\": 1,\n  \"timers\": {\n    \"showback\": {\n      \"time\": \"2027-01-10T03:58:56.251391932Z\",\n      \"has_run\": true\n    }\n  }\n}\n');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `onepod_lease` (
  `id` tinyint(3) unsigned NOT NULL,
  `generation` bigint(20) unsigned NOT NULL,
  `beat` bigint(20) unsigned NOT NULL,
  `token` varchar(32) NOT NULL,
  `pod` varchar(64) NOT NULL,
  `place` varchar(128) NOT NULL,
  `address` varchar(255) NOT NULL,
  `since` varchar(40) NOT NULL,
  `valid_until` datetime(6) NOT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `onepod_lease` VALUES
(1,2,90071992547409925,'p0075c64626c7f5d5d75d11803d999f8','opennebula-0','','localhost','2027-01-10T03:58:58Z','2027-01-10 03:59:07.430509');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `onepod_migration` (
  `id` int(11) NOT NULL,
  `state` text DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `onepod_migration` VALUES
(1,'{\n  \"version\": 1,\n  \"database\": \"database \\\"one_test\\\" on 127.0.0.1:33084\",\n  \"from\": \"6.10.0\",\n  \"to\": \"7.0.0\",\n  \"dump\": \"/tmp/front-end/var/lib/one/backups/db/6.10.0-to-7.0.0-20270110T035858Z.sql\",\n  \"pod\": \"opennebula-0\",\n  \"state\": \"changing\",\n  \"failures\": 0,\n  \"last\": null\n}\n');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `onepod_settings` (
  `id` int(11) NOT NULL,
  `token` varchar(32) DEFAULT NULL,
  `digests` mediumblob DEFAULT NULL,
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `onepod_settings` VALUES
(1,'p0075c64626c7f5d5d75d11803d999f8','{\"DB_BACKEND\":\"430005175c4c7810996d3481f0dbc3ec01103d6abcc5beec5db4b3f1eae35047\",\"DB_CACHE\":\"8a798890fe93817163b10b5f7bd2ca4d25d84c52739a645a889c173eee7d9d3d\",\"DB_HOST\":\"12ca17b49af2289436f303e0166030a21e525d266e209267433801a8fd4071a0\",\"DB_MONITORING_INDEXES\":\"8a798890fe93817163b10b5f7bd2ca4d25d84c52739a645a889c173eee7d9d3d\",\"DB_NAME\":\"1a3272e74eecf1d7110666f1021e7cb07c17270b324495774409bb378684b854\",\"DB_PASSWORD\":\"08ffaad62fba2a1f48881beb77bd8230d2859fdb2a7a7eeed7f97988183bded9\",\"DB_PORT\":\"c9f62c84bd12fd5f7f1cc4b9da4b4f9741c89697500cb28ee3fe287ce9d34446\",\"DB_TLS\":\"17eb3c0168d0d7b21ede5481150f17233427d89833ec121b4dbc4fb96cfab71e\",\"DB_TLS_CA\":\"e2ef5923b383253a4b29317d2afa260bdfd6afdf22f1117ee13fcfeeeef9e67f\",\"DB_TLS_CERT\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"DB_TLS_KEY\":\"134f5a1213208d10846d1525c5da766a63cb27cb0a6bed30b784d101d4bda937\",\"DB_USER\":\"7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed\",\"FIREEDGE_KEY\":\"08ffaad62fba2a1f48881beb77bd8230d2859fdb2a7a7eeed7f97988183bded9\",\"ONEADMIN_PASSWORD\":\"08ffaad62fba2a1f48881beb77bd8230d2859fdb2a7a7eeed7f97988183bded9\",\"ONEPOD_BACKUP_ACCESS_KEY_ID\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_BACKUP_INCLUDE\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_BACKUP_KEEP\":\"bf2ebaaf77a86f7578d1a008f3bd1305bd9b22910c4a30d850ff0126b89590a7\",\"ONEPOD_BACKUP_PASSWORD\":\"8a99b9b7ee5296b8ba09530c6c07bccbbc20b369382f402d383a89fa7168cfed\",\"ONEPOD_BACKUP_REPOSITORY\":\"7541194990eff14c0e57b11620ff9a58331b47065bba30eb37aed84be21c2974\",\"ONEPOD_BACKUP_SCHEDULE\":\"746248f886e0afd63da61afcf947746693713428e43bdc840b615aacebc2a113\",\"ONEPOD_BACKUP_SECRET_ACCESS_KEY\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_BACKUP_SSH_KEY\":\"e8768a59ad5e60fe84308455297f2d959726704d9b512e11740b5751d5725e45\",\"ONEPOD_CLOUD\":\"4f6f047a099986615a55f87fdbb509df3d421d289118e4647ac2953942a7b29f\",\"ONEPOD_CLOUD_SECRETS\":\"146fca8818447d0685c06fdda8d8e729dd8dc04686b9d1c2003d4c52cda2abdb\",\"ONEPOD_CONFIG\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_CONVERT_CHARSET\":\"8a798890fe93817163b10b5f7bd2ca4d25d84c52739a645a889c173eee7d9d3d\",\"ONEPOD_DISABLE\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_ENABLE\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_EXTRA_CAS\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_FENCING_SILENCE\":\"cd3b6e0d6a99a9ee4ba7f95b35a08ca18a7ff5a5f57ec4c91729ee9ae2e8ac51\",\"ONEPOD_FILES\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_KEEP_DUMPS\":\"4e07408562bedb8b60ce05c1decfe3ad16b72230967de01f640b7e4729b49fce\",\"ONEPOD_LEASE_DURATION\":\"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\",\"ONEPOD_LOG_FORMAT\":\"982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1\",\"ONEPOD_LOG_LEVEL\":\"06271baf49532c879aa3c58b48671884bcc858f09197412d682750496c33e1e1\",\"ONEPOD_METRICS_INTERVAL\":\"24b1be5645d0dd1a1efa02431f5f7b0dd98d18d8142acbee070ba9b95b1b3929\",\"ONEPOD_METRICS_PORT\":\"24dbfa684c2b7efc7f9ff0af7cefecce6d57ae8cbbdf565c80007f108a4fff40\",\"ONEPOD_METRICS_VM_LABELS\":\"a96b039aadc2e51a7735a9ee8fb76cb864221180f3616685fdbc1f39c1fcbd28\",\"ONEPOD_OWN_VOLUME\":\"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59\",\"ONEPOD_PURGE_AFTER_DAYS\":\"2994c1ace1ca11df222db92edaad12b621c184af033bef8d102daa6cc779053e\",\"ONEPOD_PURGE_HISTORY\":\"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59\",\"ONEPOD_PURGE_SCHEDULE\":\"0ba863fe7a89c09267261378d0106f6af89b006ef6c572e34a04a7c730c841a2\",\"ONEPOD_RESTORE_CLONE\":\"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59\",\"ONEPOD_RESTORE_OVERWRITE\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_RESTORE_SNAPSHOT\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_RESTORE_TOKEN\":\"2a9a4b07153b4eac75d5e347e82e0b51c6b9a2b13da2279098cbd1e50708eb19\",\"ONEPOD_RESTORE_VOLUME_ONLY\":\"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59\",\"ONEPOD_STANDBY\":\"8a798890fe93817163b10b5f7bd2ca4d25d84c52739a645a889c173eee7d9d3d\",\"ONEPOD_START_EMPTY\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_STOP_TIMEOUT\":\"b7a56873cd771f2c446d369b649430b65a756ba278ff97ec81bb6f55b2e73569\",\"ONEPOD_ZONE_ADDRESS\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_ZONE_LINK\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_ZONE_NAME\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONEPOD_ZONE_ROLE\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"ONE_KEY\":\"08ffaad62fba2a1f48881beb77bd8230d2859fdb2a7a7eeed7f97988183bded9\",\"OPENNEBULA_ADVERTISED_ONEGATE_PORT\":\"cead18006a4de84ec2152071abe3deaf2bb386a00070f29f69c6e534c3d386f0\",\"OPENNEBULA_ADVERTISED_SSH_PORT\":\"785f3ec7eb32f30b90cd0fcf3657d388b5ff4297f2f9716ff66e9b69c05ddd09\",\"OPENNEBULA_HOSTNAME\":\"7692c3ad3540bb803c020b3aee66cd8887123234ea0c6e7143c0add73ff431ed\",\"OPENNEBULA_HYPERVISOR_DRIVERS\":\"4f3f60cbc02ca0e7a91cad5950ee7ba108bd5d036a68e0052bd3549850d79fe0\",\"OPENNEBULA_INSTALLATION_NAME\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"OPENNEBULA_ONEGATE_PROXY\":\"9390298f3fb0c5b160498935d79cb139aef28e1c47358b4bbba61862b9c26e59\",\"OPENNEBULA_SERVICE_URL\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"SERVERADMIN_SECRET\":\"08ffaad62fba2a1f48881beb77bd8230d2859fdb2a7a7eeed7f97988183bded9\",\"SSH_KNOWN_HOSTS\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"SSH_PRIVATE_KEY\":\"0a58863055cc6ec6a2114e3a7671a80fc5c3d756dc7805e9e98a3645303d9413\",\"STATEFULSET_REVISION\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"STATEFULSET_UPDATED_FIRST\":\"140bedbf9c3f6d56a9846d2ba7088798683f4da0c248231336e6a05679e4fdfe\",\"the release of OpenNebula\":\"ed3b89f186cf610a92d0d5db03cf327dca05cf7f2be7a576ef2c20c73eba4788\"}');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `user_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `user_pool` VALUES
(0,'user_pool','');
/*!40101 SET @saved_cs_client     = @@character_set_client */;
/*!40101 SET character_set_client = utf8mb4 */;
CREATE TABLE `zone_pool` (
  `oid` int(11) NOT NULL,
  `name` varchar(256) DEFAULT NULL,
  `body` text DEFAULT NULL,
  PRIMARY KEY (`oid`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_general_ci;
/*!40101 SET character_set_client = @saved_cs_client */;
INSERT INTO `zone_pool` VALUES
(0,'zone_pool','');
