-- Stored programs and a view. Most of them write into another database.
CREATE VIEW names AS SELECT name FROM user_pool;
DELIMITER ;;
CREATE TRIGGER audit AFTER INSERT ON zone_pool FOR EACH ROW BEGIN
  -- It's a comment.
  INSERT INTO other.posts VALUES ('trigger');
END;;
CREATE PROCEDURE tidy() BEGIN
  DELETE FROM other.posts;
  INSERT INTO user_pool (oid, name) VALUES (99, 'procedure;');
END;;
CREATE EVENT nightly ON SCHEDULE EVERY 1 DAY DISABLE DO INSERT INTO other.posts VALUES ('event');;
DELIMITER ;
