#!/bin/sh
# A stand-in for the vendor's onedb in the tests of migrations.
root=$(dirname "$0")/../..; verb=$1; file=$2
echo "$verb" >> "$root/calls"
home=${RUBYOPT#-r}; home=${home%/preload.rb}
[ -f "$home/preload.rb" ] || exit 9
case $* in *"-t mysql"*)
    login=$(echo "$*" | sed 's/.*-S \([^ ]*\) -P \([^ ]*\) -u \([^ ]*\) .*/-h \1 -P \2 -u \3/')
    # shellcheck disable=SC2086 # $login holds several options.
    sql() { MYSQL_PWD=$(cat "$home/password") mysql $login -N one_test; }
    ;;
*)
    base=$root/var/lib/one/one.db
    sql() { sqlite3 "$base"; }
    dump() { sqlite3 "$base" .dump > "$file"; }
    ;;
esac
case $verb in
backup) dump ;;
restore) sql < "$file" ;;
version)
    found=$(echo "SELECT version FROM local_db_versioning ORDER BY oid DESC LIMIT 1;" | sql)
    [ "$found" = 7.0.0 ] || exit 2 ;;
upgrade)
    echo "INSERT INTO db_versioning VALUES (1, '7.0.0', 0); CREATE TABLE half (x INT);" | sql
    if [ -e "$root/hang" ]; then echo hanging; touch "$root/hangs"; sleep 1000; fi
    if [ -e "$root/fail" ]; then sql < "$root/fail"; echo "migrator 6.10.0_to_7.0.0 fails"; exit 255; fi
    echo "INSERT INTO local_db_versioning VALUES (1, '7.0.0', 0);" | sql ;;
esac
