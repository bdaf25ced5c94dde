# A key that server.conf lacks, its value, and the added lines.
- ["name_template", "x", "+:name_template: x\n"]
- ["proxy", "http://p:1", "+:proxy: http://p:1\n"]
- ["log/file", "x", "+  :file: x\n"]
- ["permissions/service/scale", true, "+    :scale: true\n"]
- ["permissions/vm/update", true, "+    :update: true\n"]
- ["permissions/vnet/show", true, "+  :vnet:\n+    :show: true\n"]
- ["new/key/list", ["a", 1], "+:new:\n+  :key:\n+    :list:\n+      - a\n+      - 1\n"]
- ["none", [], "+:none: []\n"]
