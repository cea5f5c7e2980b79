# shellcheck shell=bash
# Runs Kubernetes on the simulated machines of machines.sh, which the calling script has to source first. The programs
# must have been unpacked by .ci/install-kubernetes.
#
#   start_control      starts etcd, the API server, the controllers and the scheduler on the machine `control`
#   start_node nodeN   boots a machine with containerd, the images in $machines/images.tar and a kubelet; N is 1 to 9
#   kubectl, helm      run these programs on `control`, in its /srv
#
# There is no DNS, and no kube-proxy because it would change settings of the host. The only Kubernetes service that pods
# can reach is the API server.
# shellcheck disable=SC2154 # the variables of machines.sh

layers=$root/target/kubernetes/machine:$layers
services=198.51.100
api_server=$services.1

kubectl() { on control kubectl --kubeconfig kubeconfig "$@"; }

helm() { on control helm --kubeconfig kubeconfig "$@"; }

# daemon MACHINE PROGRAM ARGUMENT...: runs the program in the background, and restarts it whenever it exits. A kubelet
# relies on this, because its systemd unit has Restart=always.
daemon() {
  # shellcheck disable=SC2016 # expanded on the machine
  on "$1" sh -c 'while :; do "$@"; echo "$1 has ended with status $?"; sleep 1; done' sh "${@:2}" \
    </dev/null >>"$machines/$1/$2.log" 2>&1 &
}

start_control() {
  local token
  start_machine control
  on control ip address add "$api_server" dev lo
  on control openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=control -addext "subjectAltName=IP:$api_server" \
    -keyout key.pem -out certificate.pem 2>/dev/null
  token=$(on control openssl rand -hex 16)
  echo "$token,administrator,1,system:masters" >"$machines/control/srv/tokens.csv"
  install -m 600 /dev/stdin "$machines/control/srv/kubeconfig" <<END
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: "https://$api_server", certificate-authority: certificate.pem}}]
users: [{name: test, user: {token: "$token"}}]
END
  daemon control etcd --data-dir /var/lib/etcd --unsafe-no-fsync
  daemon control kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address "${address_of[control]}" --secure-port 443 \
    --tls-cert-file certificate.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
    --service-account-issuer "https://$api_server" --service-account-key-file key.pem --service-account-signing-key-file key.pem \
    --service-cluster-ip-range "$services.0/24" --kubelet-preferred-address-types InternalIP --allow-privileged
  await "the API server is ready" kubectl get --raw /readyz
  daemon control kube-scheduler --kubeconfig kubeconfig --leader-elect=false
  daemon control kube-controller-manager --kubeconfig kubeconfig --leader-elect=false \
    --service-account-private-key-file key.pem --root-ca-file certificate.pem
  await "the controllers work" kubectl get serviceaccount default
}

start_node() {
  start_machine "$1"
  on "$1" ip route add "$api_server" via "${address_of[control]}"
  on "$1" bash -euc "$(declare -f equip); equip"
  start_containerd "$1"
  cp "$machines"/control/srv/{certificate.pem,kubeconfig} "$machines/$1/srv"
  # The kubelet must not raise resource limits or manage disk space, because both belong to the host.
  cat >"$machines/$1/srv/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
failSwapOn: false
makeIPTablesUtilChains: false
protectKernelDefaults: true
maxOpenFiles: $(ulimit -Hn)
oomScoreAdj: $(</proc/self/oom_score_adj)
evictionHard: {nodefs.available: 0%}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
END
  daemon "$1" kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip "${address_of[$1]}"
  await "$1 is a ready node" kubectl wait --for condition=Ready "node/$1" --timeout 10s
}

# Runs inside a machine, and sets up what a kubelet needs in addition to what Docker needs.
equip() {
  local setting copy
  mount -t tmpfs -o mode=755 tmpfs /run
  mount --mkdir -t devpts -o newinstance devpts /dev/pts
  ln -s pts/ptmx /dev/ptmx
  ln -s null /dev/kmsg
  [ -s /etc/machine-id ] || openssl rand -hex 16 >/etc/machine-id
  # A kubelet starts only with these kernel settings. They are faked with bind-mounted files, so that the host's
  # settings remain unchanged.
  for setting in kernel/keys/root_maxbytes=25000000 kernel/keys/root_maxkeys=1000000 kernel/panic=10 kernel/panic_on_oops=1 \
    vm/overcommit_memory=1 vm/panic_on_oom=0; do
    copy=$(mktemp --tmpdir=/run)
    echo "${setting#*=}" >"$copy"
    mount --bind "$copy" "/proc/sys/${setting%=*}"
  done
}

start_containerd() {
  local srv=$machines/$1/srv
  mkdir -p "$srv/cni"
  cat >"$srv/cni/pods.conflist" <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "ptp",
  "ipam": {"type": "host-local", "subnet": "10.244.${1#node}.0/24", "routes": [{"dst": "0.0.0.0/0"}], "dataDir": "/run/cni"}}]}
END
  cat >"$srv/containerd.toml" <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
cni = {bin_dir = "/usr/lib/cni", conf_dir = "/srv/cni"}
disable_apparmor = true
restrict_oom_score_adj = true
END
  daemon "$1" containerd --config containerd.toml
  await "containerd answers on $1" on "$1" ctr version
  if [ ! -e "$srv/.imported" ]; then
    on "$1" ctr --namespace k8s.io images import - <"$machines/images.tar" >/dev/null
    touch "$srv/.imported"
  fi
}
