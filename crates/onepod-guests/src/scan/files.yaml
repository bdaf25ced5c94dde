# `host` fills the folder of a guest. The database has one qcow2 disk of 64 MiB, unless `disk` and `vm` say more.
unchanged: {host: chain 0; run, changes: []}
grown: {host: chain 0; qemu-img resize -q disk.0 256M; run, changes: [disk 0 has 256 MiB]}
grown and raw: {host: truncate -s 65M disk.0, disk: &raw <DRIVER>raw</DRIVER><SOURCE>a</SOURCE>, changes: [disk 0 has 65 MiB]}
raw with the driver's extra byte: {host: truncate -s 67108865 disk.0, disk: *raw, changes: []}
raw with a header that its guest has written: {host: image disk.0 1G; truncate -s 64M disk.0, disk: *raw, changes: []}
raw with a damaged header:
  host: (printf 'QFI\373'; tr '\0' '\377' </dev/zero | head -c 5000) >disk.0
  disk: *raw
  changes: []
smaller than its image's estimate: {host: image disk.0 32M, changes: []}
reverted to before a resize: {host: image disk.0 32M, disk: <ORIGINAL_SIZE>32</ORIGINAL_SIZE>, changes: [disk 0 has 32 MiB]}

a forgotten snapshot: {host: chain 0; snap 0 1, changes: &snapshots [disk 0 has other snapshots]}
a forgotten copy: {host: mkdir disk.0.snap; touch disk.0 disk.0.snap/0, disk: *raw, changes: *snapshots}
a snapshot that was made and deleted: {host: chain 0; mv disk.0.snap/0 disk.0.snap/1; ln -sf disk.0.snap/1 disk.0, changes: *snapshots}
known snapshots:
  host: chain 0; snap 0 1; snap 1 2
  vm: &two >-
    <SNAPSHOTS><DISK_ID>0</DISK_ID><NEXT_SNAPSHOT>2</NEXT_SNAPSHOT><SNAPSHOT><ID>0</ID><DATE>1</DATE></SNAPSHOT>
    <SNAPSHOT><ID>1</ID><DATE>1</DATE><ACTIVE>YES</ACTIVE></SNAPSHOT></SNAPSHOTS>
  changes: []
reverted: {host: chain 0; snap 0 1; snap 0 2, vm: *two, changes: *snapshots}
a deleted snapshot: {host: &merged chain 0; snap 0 2; echo $PWD/disk.0.snap/0 >disk.0.snap/1.current, vm: *two, changes: *snapshots}
a snapshot that was deleted before the backup:
  host: *merged
  vm: <SNAPSHOTS><DISK_ID>0</DISK_ID><NEXT_SNAPSHOT>2</NEXT_SNAPSHOT><SNAPSHOT><ID>1</ID><ACTIVE>YES</ACTIVE></SNAPSHOT></SNAPSHOTS>
  changes: []
a copy without the snapshots of its image: {host: chain 0, disk: <CLONE>YES</CLONE>, vm: *two, changes: []}
a forgotten snapshot of a persistent image:
  host: i=${PWD%/0/7}/1/a; image $i 64M; mkdir $i.snap; ln -s $i $i.snap/0; image -F qcow2 -b $i.snap/0 $i.snap/1; ln -s $i.snap/1 disk.0
  disk: <SOURCE>/var/lib/one//datastores/1/a</SOURCE>
  changes: *snapshots
a forgotten system snapshot: {host: chain 0; qemu-img snapshot -c snap-0 disk.0; touch snap-0.xml, changes: [it has other system snapshots]}
the description of a system snapshot that is gone: {host: chain 0; touch snap-0.xml, changes: []}

the known bitmap:
  host: chain 0; qemu-img bitmap --add disk.0 one-7-0; qemu-img bitmap --add disk.0 one-7-1
  vm: &bitmaps <BACKUPS><BACKUP_CONFIG><MODE>INCREMENT</MODE><LAST_INCREMENT_ID>1</LAST_INCREMENT_ID></BACKUP_CONFIG></BACKUPS>
  changes: []
a later bitmap:
  host: chain 0; qemu-img bitmap --add disk.0 one-7-2
  vm: *bitmaps
  changes: &base [disk 0 has an incremental backup that the database lacks]
a later checkpoint: {host: chain 0; qemu-img bitmap --add disk.0 one-7-1; run '' 'one-7-2 one-7-3', vm: *bitmaps, changes: *base}
the known overlay:
  host: chain 0; snap 0 2
  vm: &overlays >-
    <BACKUPS><BACKUP_CONFIG><MODE>INCREMENT</MODE><INCREMENT_MODE>SNAPSHOT</INCREMENT_MODE>
    <LAST_INCREMENT_ID>1</LAST_INCREMENT_ID></BACKUP_CONFIG></BACKUPS>
  changes: []
a later overlay: {host: chain 0; snap 0 3, vm: *overlays, changes: *base}

attached: {host: chain 0; chain 2; run "$(drive 2 vdb)", changes: &attached [disk 2 was attached]}
attached and powered off: {host: chain 0; chain 2, changes: *attached}
detached: {host: "true", changes: [disk 0 was detached]}
replaced under the same id: {host: truncate -s 64M disk.0, changes: [disk 0 was detached, disk 0 was attached]}
a volatile disk beside the chain of a detached one: {host: chain 0; rm disk.0; image disk.0 64M, changes: []}
a raw disk beside the chain of a detached one: {host: chain 0; rm disk.0; truncate -s 64M disk.0, disk: *raw, changes: []}
an attached persistent image: {host: chain 0; image ../../1/a 1M; ln -s ../../1/a disk.2; run "$(drive 2 vdb)", changes: *attached}
the stale link of a running guest: {host: chain 0; image ../../1/a 1M; ln -s ../../1/a disk.2; run, changes: []}
the stale link of a stopped guest: {host: chain 0; image ../../1/a 1M; ln -s ../../1/a disk.2, changes: []}
a dangling link: {host: chain 0; ln -s ../../1/a.snap/0 disk.2, changes: []}
a known disk whose image is gone: {host: ln -s ../../1/a disk.0, changes: [disk 0 was detached]}

# The file 1/a is the persistent image 3, and the restore was at the time 9999999999.
a persistent copy with new data:
  host: truncate -s 64M disk.0 ../../1/a; touch -d @10 ../../1/a
  disk: &persistent <DRIVER>raw</DRIVER><SOURCE>a</SOURCE><IMAGE_ID>3</IMAGE_ID><PERSISTENT>YES</PERSISTENT>
  changes: []
a persistent copy that was never written: {host: truncate -s 64M ../../1/a; copy ../../1/a disk.0, disk: *persistent, changes: []}
a persistent copy that was written back: {host: truncate -s 64M disk.0; copy disk.0 ../../1/a, disk: *persistent, changes: [disk 0 was detached]}
a persistent copy that was never written, after a move of its image with tar:
  host: truncate -s 64M ../../1/a; touch -d @10 ../../1/a; copy ../../1/a disk.0
  disk: *persistent
  vm: <HISTORY_RECORDS><HISTORY><STIME>20</STIME><RETIME>9999999999</RETIME></HISTORY></HISTORY_RECORDS>
  changes: []
a persistent copy whose image was used later:
  host: truncate -s 64M disk.0 ../../1/a; touch -d @10 disk.0
  disk: *persistent
  changes: &older [disk 0 is older than its persistent image]
a persistent chain whose image has the same length:
  host: chain 0; touch -d @10 disk.0; cp disk.0 ../../1/a
  disk: &chain <SOURCE>a</SOURCE><IMAGE_ID>3</IMAGE_ID><PERSISTENT>YES</PERSISTENT>
  changes: *older
an old persistent chain that a domain uses: {host: chain 0; touch -d @10 disk.0; cp disk.0 ../../1/a; run, disk: *chain, changes: []}
a copy that was detached before the backup:
  host: chain 0; chain 2
  vm: <HISTORY_RECORDS><HISTORY><STIME>20</STIME><RETIME>9999999999</RETIME></HISTORY></HISTORY_RECORDS>
  changes: []
a new disk with the time of its image:
  host: chain 0; touch -d @10 disk.2
  vm: <HISTORY_RECORDS><HISTORY><STIME>20</STIME></HISTORY></HISTORY_RECORDS>
  changes: *attached
a new disk of a guest whose end oned has noticed after the restore:
  host: chain 0; chain 2
  vm: <HISTORY_RECORDS><HISTORY><STIME>20</STIME><RETIME>9999999999</RETIME><ACTION>44</ACTION></HISTORY></HISTORY_RECORDS>
  changes: *attached
a new disk of a guest that was operated after the restore:
  host: chain 0; chain 2
  vm: <HISTORY_RECORDS><HISTORY><STIME>20</STIME><RETIME>10000000000</RETIME></HISTORY></HISTORY_RECORDS>
  changes: *attached
