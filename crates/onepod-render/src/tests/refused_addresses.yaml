# A file whose address cannot be changed, and a part of the error.
- [":port: 1\n", "the file must have one of the keys server/bind, host"]
- [":server:\n  :port: 1\n", "the file must have one of the keys server/bind, host"]
- [":host: &a 127.0.0.1\n:other: *a\n", "line 1: the value of `:host`"]
- [":port: 1\n:host: >\n  127.0.0.1\n", "line 2: the value of `:host`"]
- [":host:\n  127.0.0.1\n", "line 1: the value of `:host`"]
- [":host: 127.0.0.1\n  and more\n", "line 1: the value of `:host`"]
- [":host: [\n", "the file is not the expected YAML"]
- [":host: a\n:host: b\n", "the file is not the expected YAML"]
