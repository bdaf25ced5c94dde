# Modules of the simulated Sunstone; __HOST__ is replaced in the browser by the page's own origin.
---
UtilsModule:
  name: UtilsModule
  entry: '__HOST__/fireedge/modules/UtilsModule/remoteEntry.js'
ContainersModule:
  name: ContainersModule
  entry: '__HOST__/fireedge/modules/ContainersModule/remoteEntry.js'
