# Stack traces. `headline` is the index of the line that names the error.

Ruby:
  headline: 0
  trace: |-
    /usr/lib/one/oneflow/oneflow-server.rb:61:in `initialize': No such file or directory @ rb_sysopen (Errno::ENOENT)
    	from /usr/lib/one/oneflow/oneflow-server.rb:61:in `open'
    	from /usr/lib/one/oneflow/oneflow-server.rb:61:in `<main>'

Ruby since 3.1, with the source line:
  headline: 0
  trace: |-
    /usr/lib/one/oneflow/lib/models/role.rb:22:in `<top (required)>': undefined method `version' for nil:NilClass (NoMethodError)

    if Gem::Version.create('1.6.3') >= Gem.loaded_specs['treetop'].version
                                                                  ^^^^^^^^
    	from /usr/lib/one/oneflow/lib/models.rb:31:in `<top (required)>'
    	from /usr/lib/one/oneflow/oneflow-server.rb:54:in `<main>'

Node without a module:
  headline: 4
  trace: |-
    node:internal/modules/cjs/loader:1080
      throw err;
      ^

    Error: Cannot find module 'express'
    Require stack:
    - /usr/lib/one/fireedge/dist/index.js
        at Module._resolveFilename (node:internal/modules/cjs/loader:1077:15)
        at Module._load (node:internal/modules/cjs/loader:922:27) {
      code: 'MODULE_NOT_FOUND',
      requireStack: [ '/usr/lib/one/fireedge/dist/index.js' ]
    }

    Node.js v20.19.2

Node with an uncaught exception:
  headline: 4
  trace: |-
    /usr/lib/one/fireedge/dist/index.js:2
    const a = () => { throw new TypeError('x') }
                      ^

    TypeError: x
        at a (/usr/lib/one/fireedge/dist/index.js:2:25)

    Node.js v20.19.2

Node with the properties of an error:
  headline: 0
  trace: |-
    Error: connect ECONNREFUSED 127.0.0.1:2633
        at TCPConnectWrap.afterConnect [as oncomplete] (node:net:1555:16) {
      errno: -111
    }

Python:
  headline: 3
  trace: |-
    Traceback (most recent call last):
      File "/var/lib/one/remotes/scheduler/one_drs/optimize", line 3, in <module>
        main()
    ValueError: no host
