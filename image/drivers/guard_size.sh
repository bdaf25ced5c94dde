# shellcheck shell=bash
# bash reads this file before the script that estimates an image's size (BASH_ENV, see guard_image.rb). That script calculates with
# the Content-Length of a server that the tenant has chosen, so it sees the header only if its value is a number.

curl() {
  if [[ ${1-} == -LIk ]]; then
    command curl "$@" | LC_ALL=C grep --text --ignore-case --extended-regexp '^Content-Length:[[:space:]]*[0-9]+[[:space:]]*$'
    return "${PIPESTATUS[0]}"
  fi 2>/dev/null
  command curl "$@"
}
