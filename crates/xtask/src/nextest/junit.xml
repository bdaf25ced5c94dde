<testsuites><testsuite name="e2e::it">
  <testcase name="a" classname="e2e::it" time="1.500"><system-out>x: passed
skipped: grow: no such volume
| skipped: hooks: needs real packages</system-out></testcase>
  <testcase name="b" classname="e2e::it" time="0.250"><failure type="test failure"/><system-out>| logs
| cause of the failure: ready: not within 30 s
</system-out></testcase>
  <testcase name="c" classname="e2e::it" time="0.000"><error type="execution failure"/></testcase>
  <testcase name="d" classname="e2e::it"><skipped/></testcase>
</testsuite></testsuites>
