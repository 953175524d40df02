#!/bin/bash
# SPDX-License-Identifier: MIT
# tarball [systems [SYSTEM...] | tests [ARGUMENT...]]
#     the tarball on bare systems (needs root; tests/soak/systems/bare), and `bin/test cli tui` or `bin/test ARGUMENT...`
#     against its programs; RAFTCTL_TARBALL is a tarball to use instead of building one

# shellcheck source=tests/soak/common.bash
source "$(dirname "$0")/common.bash"
[[ ${1-} =~ ^(systems|tests)?$ ]] || fail "tarball: choose systems or tests"

check_contents() {
  local bytes library
  bytes=$(stat -c %s "$tarball")
  echo "tarball: $bytes bytes"
  ((bytes <= 15000000)) || fail "tarball: that is more than 15 MB"

  ! readelf --dynamic "$unpacked"/bin/* | grep NEEDED || fail "tarball: a program needs a shared library"
  for library in curl glibc jansson libevent libsodium libyaml lmdb msgpack-c ncurses nghttp2 openssl pcre2; do
    [[ -s $unpacked/share/doc/raftctl/licences/$library.copyright ]] || fail "tarball: it lacks the licence of $library"
  done
}

# The archive of sources must have the glibc that the tarball names, and what bin/tarball needs.
check_sources() {
  local version file listing
  version=$(sed -n 's/^glibc=//p' "$unpacked/share/doc/raftctl/licences/README")
  listing=$(tar -tf "$(sed 's/-linux-\([^/]*\)[.]gz$/-sources-\1.xz/' <<<"$tarball")")
  for file in "glibc/glibc_$version.dsc" "glibc/glibc_${version%-*}.orig.tar.xz" raftctl/bin/tarball README; do
    grep -qF "/$file" <<<"$listing" || fail "tarball: its archive of sources lacks $file"
  done
}

# Alpine has a bundle of certificate authorities and no hashed links, and CentOS gives that bundle another name.
check_authorities() (
  local bundle
  cd "$work"
  export RAFTCTL_HOME=$work/home
  unset CURL_CA_BUNDLE SSL_CERT_FILE SSL_CERT_DIR
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=test \
    -addext subjectAltName=IP:127.0.0.1 2>/dev/null
  cat >tls.yaml <<END
run: openssl s_server -accept {host}:{port} -WWW -cert $work/cert.pem -key $work/key.pem
files: {status: '{"role": "leader", "term": 1}'}
probe: {http: 'GET https://{host}:{port}/status', role: .role, term: .term}
END

  for bundle in ca-certificates.crt ca-bundle.crt; do
    install -D cert.pem "only-$bundle/$bundle"
    # shellcheck disable=SC2016 # The inner shell expands them.
    unshare -rm sh -c 'mount --bind "$1" /etc/ssl/certs && "$0" test 1 -f tls.yaml -- "$0" wait leader -t 10' \
      "$unpacked/bin/raftctl" "only-$bundle" || fail "tarball: it does not trust /etc/ssl/certs/$bundle"
  done
)

# hand_over FIRST SECOND: one raftctl uses, extends and restarts the cluster that the other has created.
hand_over() {
  local -x RAFTCTL_HOME=$work/home
  "$1" up 3 -d --timing wan
  "$1" put colour green
  "$2" member add
  "$2" put shape round
  "$2" down

  "$2" up -d
  [[ $("$1" get colour)/$("$1" get shape) == green/round ]] || fail "tarball: $2 has lost a write of $1"
  "$1" down --wipe --yes
}

# The tests look for their own programs, such as load generators, beside raftctl.
run_tests() {
  local program
  [[ $# -gt 0 ]] || set -- cli tui
  "$root/bin/setup" test
  "$root/bin/raftctl" version >/dev/null
  cmake -S "$root" -B "$build" >/dev/null # It may have been configured before cmocka was installed.
  flock "$build/lock" ninja --quiet -C "$build" cli
  for program in "$build"/bin/*; do
    [[ -e $unpacked/bin/${program##*/} ]] || ln -s "$program" "$unpacked/bin/"
  done

  RAFTCTL_PROGRAMS=$unpacked/bin "$root/bin/test" "$@"
}

tarball=${RAFTCTL_TARBALL:-$("$root/bin/tarball")}
make_work_folder
unpacked=$work/raftctl
mkdir "$unpacked"
tar -xzf "$tarball" -C "$unpacked" --strip-components=1
check_contents

if [[ ${1-} != tests ]]; then
  check_sources
  check_authorities
  hand_over "$unpacked/bin/raftctl" "$root/bin/raftctl" >/dev/null
  hand_over "$root/bin/raftctl" "$unpacked/bin/raftctl" >/dev/null
  echo "tarball: it shares clusters with a build from the sources"
  "$root/tests/soak/systems/bare" "$tarball" "${@:2}"
fi

if [[ ${1-} != systems ]]; then
  run_tests "${@:2}"
fi
