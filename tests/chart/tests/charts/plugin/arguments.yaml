# Arguments as typed in a shell, and a part of the output. The namespaces default and prod have a release each.
# kubectl prints each of its arguments in angle brackets.

a command of onepod:
  arguments: host check
  prints: <--namespace><default><exec><--stdin><one-0><--container><opennebula><--><env><KUBECTL_OPENNEBULA=kubectl opennebula><onepod><host><check>
a command copied from a message: {arguments: onepod logs -n 5, prints: opennebula><onepod><logs><-n><5>}
blanks, quotes and empty arguments:
  arguments: onevm 'a  b' "it's" '"c"' '' '*' '$HOME'
  prints: <--><onevm><a  b><it's><"c"><><*><$HOME>
another program keeps all options:
  arguments: exec -n prod -- ls -n a --namespace b --help
  prints: <prod><exec><--stdin><one-0><--container><opennebula><--><ls><-n><a><--namespace><b><--help>
exec without dashes: {arguments: exec ls -n prod, code: 64, prints: exec needs --}
options before the command:
  arguments: --kubeconfig 'a b' --context=c -n prod status
  prints: <--kubeconfig><a b><--context><c><--namespace><prod><exec>
options after the command: {arguments: status --context c -n prod, prints: <--context><c><--namespace><prod><exec>}
a value joined to -n: {arguments: status -nprod, prints: <--namespace><prod><exec>}
a value after -n=: {arguments: status -n=prod, prints: <--namespace><prod><exec>}
a namespace after OpenNebula's command: {arguments: onevm list --namespace=prod, prints: <--namespace><prod><exec>}
lines and a namespace:
  arguments: logs -n 50 -n prod oned
  prints: <prod><exec><--stdin><one-0><--container><opennebula><--><env><KUBECTL_OPENNEBULA=kubectl opennebula --namespace=prod><onepod><logs><-n><50><oned>
OpenNebula's -n: {arguments: onevm list -n --csv, prints: <onevm><list><-n><--csv>}
OpenNebula's --context: {arguments: onevm create --context A=b, prints: <create><--context><A=b>}
OneKS's --kubeconfig: {arguments: oneks show cluster 1 --kubeconfig, prints: <1><--kubeconfig>}
an ambiguous -n: {arguments: onevm terminate 1 -n prod, code: 64, prints: -n after onevm is ambiguous}
an ambiguous --context: {arguments: onevm create --context=prod, code: 64, prints: --context after onevm is ambiguous}
an empty value: {arguments: "--namespace '' status", code: 64, prints: --namespace needs a value}
an option in place of a value: {arguments: --context --pod one-0 status, code: 64, prints: --context needs a value}
no value at the end: {arguments: status --release, code: 64, prints: --release needs a value}
an unknown option: {arguments: --zone a status, code: 64, prints: unknown option --zone}
impersonation: {arguments: --as admin onevm list --as-group=ops, prints: <--as><admin><--as-group><ops><--namespace>}
an option without a value: {arguments: --insecure-skip-tls-verify -v6 status, prints: <--insecure-skip-tls-verify=true><-v><6>}
OpenNebula's --cluster and --user:
  arguments: --cluster k --user me onehost create a --cluster 0 --user anna -v kvm
  prints: <--><onehost><create><a><--cluster><0><--user><anna><-v><kvm>
advice for the same cloud, without a token:
  arguments: --token secret -n prod status
  prints: <KUBECTL_OPENNEBULA=kubectl opennebula --token=HIDDEN --namespace=prod>
a local disk: {arguments: upload --name a front-ends, prints: <onepod><upload><--size>}
a disk in the pod: {arguments: upload /var/tmp/absent --name front-ends, prints: <onepod><upload></var/tmp/absent>}
a disk from a pipe: {arguments: upload /dev/stdin < <(yes), code: 64, prints: "/dev/stdin is no regular file, so add --size"}
a disk from a dash: {arguments: upload - < <(yes), code: 64, prints: add --size}
a disk from a process: {arguments: upload <(yes), code: 64, prints: add --size}
a device: {arguments: upload /dev/zero, code: 64, prints: add --size}
a pipe with its size: {arguments: upload --size 9 <(seq 100) --name large, prints: "292"}
the input with its size: {arguments: upload --size 9 large < <(seq 100), prints: "292"}
a folder as a disk: {arguments: upload ., code: 64, prints: is a folder}
advice of an upload: {arguments: -n prod upload front-ends, prints: <KUBECTL_OPENNEBULA=kubectl opennebula --namespace=prod>}
a local archive: {arguments: import front-ends, prints: "write: - < front-ends"}
an import whose exit code is lost: {arguments: import --compare - <front-ends, code: 1, prints: has not reported a success}
a declaration whose exit code is lost: {arguments: cloud apply --file=- <front-ends, code: 1, prints: has not reported a success}
a local disk after --path: {arguments: oneimage create --path front-ends, prints: "run: kubectl opennebula upload front-ends"}
an object that is named like a file: {arguments: onevm show front-ends, prints: <--><onevm><show><front-ends>}
a template that does not arrive: {arguments: onevm create front-ends, code: 1, prints: did not arrive whole}
the copy of such a template: {arguments: onevm create front-ends, code: 1, prints: <rm><-rf></tmp/kubectl-opennebula-}
a template after a flag: {arguments: onevm update 0 --append ./front-ends, code: 1, prints: did not arrive whole}
a template after a short flag: {arguments: onevm update 0 -a ./front-ends, code: 1, prints: did not arrive whole}
a template after a rare flag: {arguments: onevm create --vnc ./front-ends, code: 1, prints: did not arrive whole}
a short option's value that is also a path: {arguments: onevm create -m ./front-ends, prints: <--><onevm><create><-m><./front-ends>}
a value that is also a path: {arguments: onevm create --init ./front-ends, prints: <--><onevm><create><--init><./front-ends>}
a password that is also a path: {arguments: oneuser create a ./front-ends, prints: <--><oneuser><create><a><./front-ends>}
a password in a file: {arguments: oneuser passwd tom front-ends --read-file, code: 1, prints: did not arrive whole}
a password in a file for another driver: {arguments: oneuser chauth tom core front-ends -r, code: 1, prints: did not arrive whole}
a proxy certificate: {arguments: oneuser login tom --proxy front-ends, code: 1, prints: did not arrive whole}
an endless template: {arguments: onevm create <(yes), prints: "is not sent, because it is larger than 8 MiB"}
a file that a failed command has not got:
  arguments: onedb restore front-ends --fail
  code: 3
  prints: exec -- sh -c 'cat >/tmp/input' <front-ends
a pipe that a failed command has not got: {arguments: onedb restore <(echo) --fail, code: 3, prints: and was not sent}
no command: {arguments: -n prod, code: 64, prints: Usage}
the plugin's help: {arguments: --help, prints: Usage}
a command's help: {arguments: status --help, prints: <status><--help>}
the usual port: {arguments: ui, prints: "<port-forward><pod/one-0><2616:2616>"}
another port: {arguments: ui 8080, prints: "<8080:2616>"}
an invalid port: {arguments: ui 65536, code: 64, prints: only a port}
the login of the same cloud:
  arguments: ui --context c -n prod
  prints: kubectl opennebula --context c --namespace prod --pod one-0 status --credentials
an output that is named like a file: {arguments: onedb backup -f front-ends, prints: <--><onedb><backup><-f><front-ends>}
the help of a move needs no pod: {arguments: -n none move --help, prints: "[STEP] USER@OLD"}
a move without its machine: {arguments: move check --chart c, code: 64, prints: needs the old machine}
a machine that ssh would take for an option: {arguments: move -oProxyCommand=x --chart c, code: 64, prints: needs the old machine}
a move without a chart: {arguments: move root@old, code: 64, prints: either --chart CHART}
a move with a chart and GitOps: {arguments: move root@old --chart=c --gitops, code: 64, prints: either --chart CHART}
a move with values that do not exist: {arguments: move root@old --chart c -f none, code: 64, prints: none is no file}
an option that would not reach Helm: {arguments: --user u move root@old --chart c, code: 64, prints: Helm has no option like --user}
a mistyped step installs nothing: {arguments: move chek root@old --chart c, code: 64, prints: "has got: chek root@old"}
