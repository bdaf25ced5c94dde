# A message, and what the status shows of it. Without `shown`, the message stays as it is.
a refused statement:
  message: |-
    mysql failed with exit code 1; its last lines:
      --------------
      INSERT INTO `user_pool` VALUES
      (2,'canary','<USER/>')
      --------------
      ERROR 1153 (08S01) at line 45: Got a packet bigger than 'max_allowed_packet' bytes
  shown: "mysql failed with exit code 1: ERROR 1153 (08S01) at line 45: Got a packet bigger than 'max_allowed_packet' bytes"
output that begins within a row:
  message: "mysql failed with exit code 1; its last lines:canary')\n  ERROR 2013 (HY000) at line 9: Lost connection to server during query"
  shown: "mysql failed with exit code 1: ERROR 2013 (HY000) at line 9: Lost connection to server during query"
output that was cut off before the error:
  message: "mysql failed with exit code 1; its last lines:\n  (2,'canary: cana"
  shown: mysql failed with exit code 1; the log has its output
a duplicate:
  message: "mysql failed with exit code 1; its last lines:\n  ERROR 1062 (23000) at line 7: Duplicate entry 'o'canary' for key 'name'"
  shown: "mysql failed with exit code 1: ERROR 1062 (23000) at line 7: Duplicate entry (omitted)"
a syntax error that quotes several lines:
  message: "mysql failed with exit code 1; its last lines:\n  ERROR 1064 (42000) at line 7: the right syntax to use near 'canary),\n  (3,canary' at line 2"
  shown: "mysql failed with exit code 1: ERROR 1064 (42000) at line 7: the right syntax to use near (omitted)"
a value in another character set:
  message: "mysql failed with exit code 1; its last lines:\n  ERROR 1366 (22007) at line 7: Incorrect string value: '\\xF0canary' for column `body` at row 1"
  shown: "mysql failed with exit code 1: ERROR 1366 (22007) at line 7: Incorrect string value (omitted)"
a line that the client cannot read:
  message: "mysql failed with exit code 1; its last lines:\n  ERROR at line 7: Unknown command '\\canary'."
  shown: "mysql failed with exit code 1: ERROR at line 7: Unknown command (omitted)"
sqlite3:
  message: "sqlite3 failed with exit code 1; its last lines:\n  Parse error near line 3: no such column: canary\n  INSERT INTO t VALUES (canary);\n  ^--- error here"
  shown: "sqlite3 failed with exit code 1: Parse error near line 3: no such column (omitted)"
onedb with an error of the server:
  message: "onedb failed with exit code 255; its last lines:\n  Mysql2::Error: Duplicate entry 'canary' for key 'name'\n  The database will be restored"
  shown: "onedb failed with exit code 255: Mysql2::Error: Duplicate entry (omitted)"
onedb with an object:
  message: "the last failure: onedb did not finish within 9 s and was killed; its last lines:\n  ERROR in VM 7: canary"
  shown: "the last failure: onedb did not finish within 9 s and was killed; the log has its output"
the log of oned:
  message: "oned has stopped; the end of its log: SQL command was: INSERT INTO t VALUES ('canary')"
  shown: oned has stopped; the log has its output
the last line of a service:
  message: "oned: failed 5 times; its last line: canary; its last lines:\ncanary"
  shown: "oned: failed 5 times; the log has its output"
restic:
  message: "cannot restore: restic failed with exit code 1; its last lines:\n  Fatal: ciphertext verification failed"
another program after restic:
  message: "restic failed with exit code 1; its last lines:\n  Fatal: no; mysql failed with exit code 1; its last lines:\n  (2,'canary')"
  shown: "restic failed with exit code 1; its last lines:\n  Fatal: no; mysql failed with exit code 1; the log has its output"
a stored error of the server:
  message: "database db:3306: the server says: Duplicate entry 'canary (error 1114)' for key 'name' (error 1062). Try again"
  shown: "database db:3306: the server says: Duplicate entry (omitted) (error 1062). Try again"
a stored error of the server that was cut off:
  message: "database db:3306: the server says: Duplicate entry 'cana"
  shown: "database db:3306: the server says: Duplicate entry (omitted)"
an error of the server without data:
  message: "database db:3306: the server says: The table 'vm_pool' is full (error 1114)"
