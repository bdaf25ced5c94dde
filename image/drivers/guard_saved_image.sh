# shellcheck shell=bash
# bash reads this file before the commands of tm/local/mvds (BASH_ENV, see ruby_defaults.rb). That script copies the data of a qcow2 disk
# with rsync, and ignores its failure (7.0.2 to 7.4.0). The failure means nothing if the image is no link, and so has its data itself.

rsync() {
  command rsync "$@" && return
  local snapshots=${*: -1}
  # The rest of the script still repairs the image's link.
  [[ ! -L ${snapshots%.snap} ]] || trap 'exit 1' EXIT
}
