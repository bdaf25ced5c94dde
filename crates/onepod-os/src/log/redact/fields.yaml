# Records with the hashes and tokens of users.

JSON that is cut off before the next line:
  record: |-
    worker: user.info, []: {"USER":{"NAME":"oneadmin","PASSWORD":"a086ccc0d1e2f3a4b5c...
    next
  redacted: |-
    worker: user.info, []: {"USER":{"NAME":"oneadmin","PASSWORD":"(secret)
    next

nested and empty fields of JSON:
  record: '{"PASSWORD":"a0","LOGIN_TOKEN":{"TOKEN":"b1"},"TOKEN_PASSWORD":"c2"},{"PASSWORD":""}'
  redacted: '{"PASSWORD":"(secret)","LOGIN_TOKEN":{"TOKEN":"(secret)"},"TOKEN_PASSWORD":"(secret)"},{"PASSWORD":""}'

XML that is cut off:
  record: "<PASSWORD><![CDATA[a0]]></PASSWORD><LOGIN_TOKEN><TOKEN>b1</TOKEN></LOGIN_TOKEN><TOKEN_PASSWORD><![CDATA[c..."
  redacted: "<PASSWORD>(secret)</PASSWORD><LOGIN_TOKEN><TOKEN>(secret)</TOKEN></LOGIN_TOKEN><TOKEN_PASSWORD>(secret)"

escaped quotes and backslashes:
  record: '{"PASSWORD":"a\"b\\\"c","TOKEN":"d\\","NAME":"e","TOKEN_PASSWORD":"\"f\'
  redacted: '{"PASSWORD":"(secret)","TOKEN":"(secret)","NAME":"e","TOKEN_PASSWORD":"(secret)'

the name of a setting:
  record: DB_PASSWORD has a blank
  redacted: DB_PASSWORD has a blank
