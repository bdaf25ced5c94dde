# A file, and the same file with the address that listens everywhere.
- ["---\n:host: a\n", "---\n:host: '::'\n"]
- [":host:   \"a b\"   # c\n", ":host:   \"::\"   # c\n"]
- [":host: ::1", ":host: '::'"]
- [":hostname: x\n:host: a#b\n", ":hostname: x\n:host: '::'\n"]
- [":log:\n  :host: x\n:host: a\n", ":log:\n  :host: x\n:host: '::'\n"]
- [":x:\n  :bind: x\n:server:\n\n# y\n    :bind: a\n", ":x:\n  :bind: x\n:server:\n\n# y\n    :bind: '::'\n"]
