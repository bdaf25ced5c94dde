-- Rows for the simulator's schema. Their texts look like parts of a dump.
SET NAMES utf8mb4;
INSERT INTO db_versioning (oid, version) VALUES (0, '7.0.0');
INSERT INTO local_db_versioning (oid, version) VALUES (0, '7.0.0');
INSERT INTO group_pool (oid, name, body) VALUES (0, 'oneadmin', '<GROUP/>');
INSERT INTO cluster_pool (oid, name, body) VALUES (0, 'default', '<CLUSTER/>');
INSERT INTO zone_pool (oid, name, body) VALUES (0, 'OpenNebula', '<ZONE/>');
INSERT INTO user_pool (oid, name, body) VALUES
  (0, 'oneadmin', '`onepod_lease`'),
  (1, 'José 雲 🙂', ') ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_0900_ai_ci; COLLATE utf8mb4_uca1400_ai_ci'),
  (2, 'USE x;', 'a;\nUSE `other`;\nDROP DATABASE other;\r\n\n-- Dump completed\nDELIMITER ;;\nmysqldump: Got error\n'),
  (3, 'it''s "quoted" \\', '/*!40101 SET NAMES latin1 */; /* \\'' # -- \0 \Z \t \\! id DEFINER=`root`@`%` PRAGMA foreign_keys'),
  (4, '', NULL);
INSERT INTO vm_pool (oid, name, body, body_json) VALUES (0, 'vm', '<VM/>', '{"VM": {"NAME": "é \\"🙂\\" \\\\"}}');
INSERT INTO logdb (log_index, sqlcmd, fed_index) VALUES (0, 'REPLACE INTO vm_pool VALUES (0, ''x'');', 18446744073709551615);
-- A table that an administrator has added.
CREATE TABLE notes (
  id INTEGER PRIMARY KEY AUTO_INCREMENT,
  body VARCHAR(64) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin DEFAULT 'COLLATE utf8mb4_0900_ai_ci',
  bytes BLOB
) COMMENT 'it''s (a); note';
INSERT INTO notes (bytes) VALUES (x'00ff275c0d0a1ae25c27f0223b');
