#!/bin/bash
# The first process in the namespaces of run.sh. It confines itself, starts Kubernetes in the directory `work`, and runs the command.
set -euo pipefail
[ $$ = 1 ] || { echo "only run.sh may start this" >&2 && exit 64; }
ADDRESS=10.244.0.1
PODS=10.244.0.0/24
SERVICES=10.96.0.0/24
VOLUMES=80

# ---- confinement ----

confine_files() {
  mount --bind "$work" "$work"
  mkdir "$work"/{lib,log,home,tmp,cni,volumes}
  mount --bind "$work/lib" /var/lib
  mount --bind "$work/log" /var/log
  mount -t tmpfs tmpfs /run
  export HOME=$work/home TMPDIR=$work/tmp PYTHONDONTWRITEBYTECODE=1
}

# In the namespace of control groups, the hierarchies show only the groups of this run.
confine_groups() {
  local controllers name
  umount --recursive --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controllers in $(cut -d: -f2 /proc/self/cgroup); do
    name=${controllers#name=}
    [[ ,$name, =~ ,(cpu|cpuacct|cpuset|memory|devices|freezer|blkio|pids|systemd), ]] || continue
    mkdir "/sys/fs/cgroup/$name"
    [ "$name" = "$controllers" ] || controllers=none,$controllers
    mount -t cgroup -o "$controllers" cgroup "/sys/fs/cgroup/$name"
    [[ $name != *,* ]] || for controllers in ${name//,/ }; do ln -s "$name" "/sys/fs/cgroup/$controllers"; done
  done
}

# The kubelet finds the values that it wants, and the kernel keeps its own.
confine_kernel_settings() {
  local directory setting
  for directory in /proc/sys/*/; do
    [ "$directory" = /proc/sys/net/ ] || mount -o bind,ro "$directory" "$directory"
  done
  for setting in vm/overcommit_memory=1 kernel/panic=10 kernel/panic_on_oops=1; do
    echo "${setting#*=}" >"$work/${setting//[\/=]/_}"
    mount --bind "$work/${setting//[\/=]/_}" "/proc/sys/${setting%=*}"
  done
}

confine() {
  confine_files
  confine_groups
  confine_kernel_settings
  mount -o remount,bind,ro /
  mount --make-rshared /
  hostname machine
  ip link set lo up
  ip link add cni0 address 02:00:00:00:00:01 type bridge
  ip address add "$ADDRESS/24" dev cni0
  ip link set cni0 up
  ip route add "$SERVICES" dev cni0
}

# ---- Kubernetes ----

daemon() { "$@" >"$work/log/$1.log" 2>&1 </dev/null & }

eventually() {
  local deadline=$((SECONDS + 180))
  until "$@" >"$work/last.log" 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { tail -n 10 "$work"/log/*.log "$work/last.log" >&2 && exit 1; }
    sleep 0.5
  done
}

start_control_plane() {
  local token key=$work/accounts.key
  token=$(openssl rand -hex 16)
  echo "$token,admin,1,system:masters" >"$work/tokens.csv"
  openssl genrsa -out "$key" 2048 2>/dev/null
  export KUBECONFIG=$work/kubeconfig
  {
    kubectl config set-cluster test --server "https://$ADDRESS:6443" --insecure-skip-tls-verify
    kubectl config set-credentials admin --token "$token"
    kubectl config set-context test --cluster test --user admin
    kubectl config use-context test
  } >/dev/null
  daemon etcd --data-dir "$work/etcd" --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 \
    --advertise-client-urls http://127.0.0.1:2379
  daemon kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir "$work/certificates" --token-auth-file "$work/tokens.csv" \
    --advertise-address "$ADDRESS" --service-cluster-ip-range "$SERVICES" --authorization-mode RBAC \
    --service-account-key-file "$key" --service-account-signing-key-file "$key" \
    --service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP
  eventually kubectl get --raw /readyz
  daemon kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
    --service-account-private-key-file "$key" --root-ca-file "$work/certificates/apiserver.crt" --flex-volume-plugin-dir "$work/flex"
  daemon kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
}

start_containerd() {
  cat >"$work/containerd.toml" <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$work/cni"}
[plugins."io.containerd.internal.v1.opt"]
path = "$work/opt"
END
  cat >"$work/cni/bridge.conflist" <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "$PODS", "routes": [{"dst": "$SERVICES"}]}}]}
END
  daemon containerd --config "$work/containerd.toml"
  eventually ctr --namespace k8s.io images import build/image/pause.tar
  eventually ctr --namespace k8s.io images import build/image/warren.tar
}

start_node() {
  cat >"$work/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
enforceNodeAllocatable: []
evictionHard: {memory.available: 0%, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0%}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
clusterDNS: [$ADDRESS]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $work/flex
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
END
  # The cache serves the old address of a pod for a while, as in many clusters.
  cat >"$work/Corefile" <<END
.:53 {
  bind $ADDRESS
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG test
    ttl 30
  }
  cache ${DNS_CACHE_S:-5}
}
END
  daemon kubelet --config "$work/kubelet.yaml" --kubeconfig "$KUBECONFIG" --node-ip "$ADDRESS"
  daemon kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode iptables --cluster-cidr "$PODS" --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  daemon coredns -conf "$work/Corefile"
}

# A volume that was released is not used again.
describe_volumes() {
  local number
  cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for number in $(seq "$VOLUMES"); do
    mkdir "$work/volumes/$number"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$number}
spec:
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: local
  local: {path: $work/volumes/$number}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
END
  done
}

confine
start_control_plane
start_containerd
start_node
describe_volumes | kubectl create --filename - >/dev/null
eventually kubectl wait --for condition=Ready node/machine
eventually kubectl get serviceaccount default
"$@"
