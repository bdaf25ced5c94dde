# shellcheck shell=bash
# bash reads this file before each script that estimates or downloads an image (BASH_ENV, see guard_image.rb). It changes the vendor's two
# uses of curl, and leaves an addon's own calls alone. The scripts discard curl's errors, so a refusal goes to the file ONEPOD_REFUSAL.

curl() {
  if [[ ${1-} == -LIk ]]; then
    # The script calculates with the Content-Length of a server that the tenant has chosen, so it sees the header only if that is a number.
    onepod_download -LI "${@:2}" 2>/dev/null |
      LC_ALL=C grep --text --ignore-case --extended-regexp '^Content-Length:[[:space:]]*[0-9]+[[:space:]]*$'
    return "${PIPESTATUS[0]}"
  elif [[ ${0##*/} == downloader.sh && ${1-} != --version ]]; then
    onepod_download "$@"
  else
    command curl "$@"
  fi
}

onepod_download() {
  local argument arguments=() program=(command curl) code=0 untrusted_certificate=60
  for argument; do
    [[ $argument == -k ]] || arguments+=("$argument")
  done
  [[ ${ONEPOD_ANY_SERVER-} ]] || program=(ruby --disable-gems "${BASH_SOURCE[0]%/*}/tenant_download.rb")
  "${program[@]}" "${arguments[@]}" || code=$?
  if ((code == untrusted_certificate)); then
    echo "The certificate of the image's server is not trusted, has expired, or is for another name." \
      "An administrator can add its authority to ONEPOD_EXTRA_CAS (extraCAs of the chart)." >"$ONEPOD_REFUSAL"
  fi
  return "$code"
}
