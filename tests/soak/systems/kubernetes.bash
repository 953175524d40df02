# SPDX-License-Identifier: MIT
# shellcheck shell=bash
# A Kubernetes of one machine, for engines: server, controllers, scheduler, kubelet, containerd, name server and proxy. It
# runs in network, process and mount namespaces of its own.

: "${work:?}"  # a folder for its files
node=10.9.0.1 # this machine, on the bridge of the pods.

write_settings() {
  cat >kubeconfig <<YAML
apiVersion: v1
kind: Config
clusters: [{name: here, cluster: {server: "https://$node:6443", insecure-skip-tls-verify: true}}]
users: [{name: admin, user: {token: admin}}]
contexts: [{name: here, context: {cluster: here, user: admin}}]
current-context: here
YAML
  echo 'admin,admin,1,"system:masters"' >tokens
  cat >kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
evictionHard: {memory.available: 1Mi}
clusterDNS: [$node]
clusterDomain: cluster.local
containerRuntimeEndpoint: unix:///run/containerd.sock
failSwapOn: false
YAML
  cat >containerd.toml <<TOML
version = 2
root = "$PWD/containerd"
state = "/run/containerd"
[grpc]
address = "/run/containerd.sock"
[plugins."io.containerd.internal.v1.opt"]
path = "$PWD/opt"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "example.org/pause:1"
restrict_oom_score_adj = true
disable_cgroup = true
disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "$work/tools/lib/cni"
conf_dir = "$PWD/cni"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc.options]
BinaryName = "$PWD/runtime"
TOML
  printf '%s\n' '#!/bin/sh' "exec '$work/tools/bin/crun' --cgroup-manager=disabled \"\$@\"" >runtime
  chmod +x runtime
  mkdir cni
  cat >cni/pods.conflist <<JSON
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isGateway": true, "ipam": {
  "type": "host-local", "dataDir": "/run/cni", "ranges": [[{"subnet": "10.9.0.0/24", "rangeStart": "10.9.0.10"}]],
  "routes": [{"dst": "0.0.0.0/0"}]}}]}
JSON
  # As kubeadm sets it up: names and their absence are kept for 30 s.
  cat >names <<CONF
cluster.local {
  bind $node
  kubernetes cluster.local {
    kubeconfig $PWD/kubeconfig here
    ttl 30
  }
  cache 30
}
. {
  bind $node
  template ANY ANY . {
    rcode NXDOMAIN
  }
}
CONF
}

# run NAME COMMAND..: in the background; NAME.log has what it says.
run() { "${@:2}" >"$1.log" 2>&1 & }

# A disk for each node. The kubelet sets the kernel's parameters, which belong to the whole machine: it gets copies.
make_disks() {
  local number file
  for number in 1 2 3 4; do
    mkdir "disk$number"
    cat <<YAML
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk$number}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $PWD/disk$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [here]}]}]}}
---
YAML
  done >disks.yaml
  for file in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    cat "/proc/sys/$file" >"${file##*/}"
    mount --bind "${file##*/}" "/proc/sys/$file"
  done
}

open_kubernetes() {
  mkdir "$work/machine/kubernetes"
  cd "$work/machine/kubernetes" || return
  export KUBECONFIG=$PWD/kubeconfig PATH=$PATH:$work/debian/usr/bin:$work/debian/usr/sbin
  write_settings
  make_disks
  ip link add pods type bridge
  ip addr add $node/24 dev pods
  ip link set pods up
  ip route add default dev pods
  look_up $node default.svc.cluster.local
  openssl genrsa -out account.key 2048 2>/dev/null
  run etcd etcd --data-dir etcd --unsafe-no-fsync
  run server kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certificates --advertise-address $node \
    --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer https://$node --service-account-key-file account.key \
    --service-account-signing-key-file account.key --token-auth-file tokens --authorization-mode RBAC \
    --kubelet-preferred-address-types InternalIP
  until kubectl get --raw /readyz >/dev/null 2>&1; do kill -0 $!; done
  run controllers kube-controller-manager --kubeconfig kubeconfig --service-account-private-key-file account.key --leader-elect=false
  run scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false
  run names coredns -conf names
  run containerd containerd --config containerd.toml
  until ctr -a /run/containerd.sock -n k8s.io images import "$work/images.tar" >/dev/null 2>&1; do kill -0 $!; done
  run kubelet kubelet --kubeconfig kubeconfig --config kubelet.yaml --hostname-override here --node-ip $node
  LD_LIBRARY_PATH=$(echo "$work"/debian/usr/lib/*/) run proxy kube-proxy --kubeconfig kubeconfig --proxy-mode nftables \
    --conntrack-max-per-core 0 --hostname-override here --cluster-cidr 10.9.0.0/24
  kubectl apply -f disks.yaml
}
