# Without `logged`, the record stays as it is.
a call of 7.0:
  record: "Req:7 UID:2 IP:::1 one.vm.update invoked , 5, \"PASSWORD=canary\nA=1\", 1"
  logged: "Req:7 UID:2 IP:::1 one.vm.update invoked , 5, (omitted)"
a call of 7.4:
  record: "Req:0007 UID:2 IP:::1 one.user.update invoked 2, TOKEN=canary..."
  logged: "Req:0007 UID:2 IP:::1 one.user.update invoked 2, (omitted)"
a call with only numbers:
  record: "Req:7 UID:2 IP:::1 one.vm.info invoked , -1, false"
an action:
  record: "Req:0007 UID:2 IP:::1 one.vm.action invoked terminate, 5"
a new id:
  record: "Req:7 UID:2 one.vm.allocate result SUCCESS, 5"
a token that begins with digits:
  record: "Req:7 UID:2 one.user.login result SUCCESS, 12345678abcdef..."
  logged: "Req:7 UID:2 one.user.login result SUCCESS, (omitted)"
a refusal:
  record: "one.vm.info result FAILURE [one.vm.info] User [2] : Not authorized to perform USE VM [0]."
a slow statement:
  record: "Slow query (0.6s) detected: UPDATE vm_pool SET name = 'a', body = 'canary, error canary'"
  logged: "Slow query (0.6s) detected: UPDATE vm_pool SET name = (omitted)"
a failed statement:
  record: "SQL command was: INSERT INTO t VALUES (1,'canary'), error 1062 : Duplicate entry 'canary'"
  logged: "SQL command was: INSERT INTO t VALUES (1,(omitted), error 1062 : Duplicate entry "
a failed statement without values:
  record: "SQL command was: SELECT 1 FROM t, error 1146 : Table 't' doesn't exist"
the result of a hook:
  record: "Message received: EXECUTE SUCCESS 3 0 PEFSR1VNRU5UUz4="
  logged: "Message received: EXECUTE SUCCESS 3 0 (omitted)"
a call of FireEdge:
  record: "worker: user.passwd, [2,canary]: 2"
  logged: "worker: user.passwd, (omitted)"
a stack trace with two payloads:
  record: "undefined method `a' for {\"canary\"=>1}\n\tfrom a.rb:1\nunexpected token at '{\ncanary'"
  logged: "undefined method `a' for {(omitted)\n\tfrom a.rb:1\nunexpected token at '(omitted)"
