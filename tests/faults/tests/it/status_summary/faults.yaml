# Faults that users notice. The status must show `words` after the script `cause`, and no problem after `repair`.
# The last case of a series can leave a warning, `remains`, which lasts as long as its alert.
# The cloud has the dummy host 0, and the system datastore 100 with real transfers. The cases of one `series` share a cloud.
# `driver SIGNAL NAME` signals a driver, `vm NAME [ATTRIBUTES]` creates a machine on hold, and `reach KIND NAME STATE` waits.

serveradmin's password is changed:
  series: quick
  cause: oneuser passwd serveradmin another
  words: [oned rejects serveradmin's secret]
  repair: onepod restart credentials
an image fails:
  series: quick
  cause: echo text >/var/tmp/file; printf 'NAME=bad\nPATH=/var/tmp/file\nMD5=00' | oneimage create -d 1 --no_check_capacity
  words: [1 image failed]
  repair: oneimage delete bad
an image loses its file:
  series: quick
  cause: |
    oneimage create -d 1 --no_check_capacity --name debian --path /var/tmp/file; reach image debian rdy
    mv datastores/1 away
  words: [1 image without a file, debian]
  repair: mv -T away datastores/1
an undeployed guest loses its disk:
  series: quick
  # The front-end is its own host, so the transfer back finds the disk at its destination.
  cause: |
    vm web; onevm deploy web 0 100; reach vm web runn; onevm undeploy --hard web; reach vm web unde
    rm -rf datastores/100/*
  words: [1 VM without a disk, web, disk.0]
  repair: onevm recover --delete web
the zone is disabled:
  series: quick
  cause: onezone disable 0
  words: [onezone enable]
  repair: onezone enable 0
the only host is disabled:
  series: quick
  cause: onehost disable 0
  words: [every host is disabled]
  repair: onehost enable 0
a transfer fails:
  series: quick
  cause: chmod -x remotes/tm/ssh/mkimage; vm broken; onevm deploy broken 0 100
  words: [1 VM failed]
  repair: chmod +x remotes/tm/ssh/mkimage; onevm recover --delete broken
a network has no free address:
  series: quick
  cause: |
    printf 'NAME=full\nVN_MAD=dummy\nBRIDGE=br0\nAR=[TYPE=IP4,IP=192.0.2.1,SIZE=50]' | onevnet create; reach vnet full rdy
    onevnet reserve full --name taken --size 50
  words: [nearly full address range]
  repair: reach vnet taken rdy; onevnet delete taken
oneadmin's password is changed:
  series: quick
  cause: cp .one/one_auth /tmp/login; ONE_AUTH=/tmp/login oneuser passwd 0 another
  words: ["oned: unready"]
  # oneuser would have the password in its arguments.
  repair: |
    values=$(printf '<param><value>%s</value></param>' oneadmin:another '<i4>0</i4>' "$(cut -d ':' -f 2- .one/one_auth)")
    echo "<methodCall><methodName>one.user.passwd</methodName><params>$values</params></methodCall>" |
      curl --silent --header 'Content-Type: text/xml' --data-binary @- http://127.0.0.1:2633/RPC2
OneFlow does not start:
  series: quick
  cause: |
    echo ':broken: [' >>/etc/one/oneflow-server.conf; timeout 5 onepod restart oneflow || true
  words: [oneflow is failing, "Restarting again and again: oneflow"]
  repair: sed -i '$d' /etc/one/oneflow-server.conf
  remains: "Restarting again and again: oneflow"

the transfer driver is frozen:
  series: drivers
  cause: driver STOP one_tm.rb; for name in a b c; do vm $name; onevm deploy $name 0 100; done
  words: [3 VMs waiting for a driver, 3 busy for up to]
  repair: driver CONT one_tm.rb
a copy takes long:
  series: drivers
  cause: |
    for name in a b c; do reach vm $name runn; done
    mkfifo /tmp/copy; sed -i '1a read </tmp/copy' remotes/tm/ssh/mkimage; vm slow; onevm deploy slow 0 100
  words: [No problems found, 1 busy for up to 3m]
  repair: echo >/tmp/copy

the scheduler is frozen:
  series: scheduler
  cause: driver STOP one_sched.rb; onevm create --name fits --cpu 0.1 --memory 32
  words: [without an answer of the scheduler]
  repair: onevm recover --delete fits; driver CONT one_sched.rb
no host fits:
  series: scheduler
  cause: vm picky 'SCHED_REQUIREMENTS="ID=9999"'; onevm release picky
  words: [without a suitable host]
  repair: onevm recover --delete picky
a datastore is full:
  series: scheduler
  cause: sed -i '1a printf "TOTAL_MB=10000\\nUSED_MB=9999\\nFREE_MB=1\\n"; exit' remotes/datastore/fs/monitor
  words: [datastores full]
  repair: sed -i 2d remotes/datastore/fs/monitor

monitord is frozen:
  series: monitoring
  cause: driver STOP onemonitord
  words: [1 host without new monitoring data]
  repair: driver CONT onemonitord
a host's monitoring driver is absent:
  series: monitoring
  cause: echo IM_MAD=absent | onehost update 0 --append; pkill -f 'monitord-client[.]rb'
  words: [1 host, onepod host check]
  repair: onehost delete 0
