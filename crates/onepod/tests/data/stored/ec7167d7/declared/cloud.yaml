cloud:
  clusters:
    east: {}
  templates:
    small: {CPU: 1, MEMORY: 64, CONTEXT: {NETWORK: "YES", GREETING: hello}}
    old: {ensure: absent}
