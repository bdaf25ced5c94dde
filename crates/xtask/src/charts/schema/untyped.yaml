# Values without a usable type, and the error.
- ["x: 1\na: {}\n", "values.yaml:2: a is an empty map"]
- ["a:\n  b: []\n", "values.yaml:2: a.b is an empty list"]
- ["a: [{b: 1}]\n", "values.yaml:1: a is an empty list or a list of maps"]
- ["a: null\n", "values.yaml:1: a is null"]
- ["# @schema prot\na: 1\n", "values.yaml:1: @schema prot: there is no such type"]
- ["# @schema port\n# @schema seconds\na: 1\n", "values.yaml:2: a must have one type"]
