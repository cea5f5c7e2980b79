#!/usr/bin/env bash
# Installs the Helm chart on real kubelets, and checks the statements in docs/kubernetes.md, including each row of its
# table of failures. The step `database` follows the failover recipe in docs/databases.md, and needs sqlite3.
#
#   sudo scripts/tests/kubernetes.sh DIRECTORY [STEP...]
#
# Run .ci/install-kubernetes first, and `mvn -Pdist package` in DIRECTORY. Without a STEP, the script runs all of
# $steps. Each step begins and ends with three healthy nodes. Exit status 0 means that all checks passed.
#
# A killed machine loses its processes, but not the data in the host's page cache. PowerLossIT tests that loss.
# shellcheck disable=SC2016 # commands in single quotes are expanded in containers
set -eu -o pipefail

root=$(cd -- "$(dirname -- "$(readlink -f -- "$0")")/../.." && pwd)
# shellcheck source=scripts/tests/machines.sh
. "$root/scripts/tests/machines.sh"
# shellcheck source=scripts/tests/kubernetes_cluster.sh
. "$root/scripts/tests/kubernetes_cluster.sh"
# shellcheck source=scripts/tests/failover_checks.sh
. "$root/scripts/tests/failover_checks.sh"

steps=(sharing refusal moving reading deleted_pod halted_deletions killed_node empty_disk cut_off no_majority deleted_claim
  full_disk other_nodes database application uninstall manifest recovery replacement)
nodes=(node1 node2 node3)

# --- checks ---

# soon WHAT PATTERN COMMAND...: like `check`, but retries for five minutes, because a kubelet waits up to two minutes
# between its own retries.
soon() {
  local limit=$((SECONDS + 300))
  until (check "$@") >"$machines/checked"; do
    ((SECONDS < limit)) || { cat "$machines/checked"; exit 1; }
    sleep 1
  done
  cat "$machines/checked"
}

# Shows the output of the last check.
tell() { echo "              $output"; }

finish() {
  [[ $? -ne 0 && -e $machines/control/srv/kubeconfig ]] || return 0
  grep --before-context 3 ' has ended with status ' "$machines"/*/*.log | tail -n 20 || true
  kubectl get nodes,pods,persistentvolumeclaims --all-namespaces --output wide || true
  kubectl events --all-namespaces --types Warning | tail -n 20 || true
  kubectl logs --namespace lockstep --selector app.kubernetes.io/name=lockstep --all-containers --prefix --tail 20
}

# --- Lockstep ---

# ask NODE PATH: sends a GET request to the node's API as an administrator, which needs the Unix socket.
ask() {
  env --chdir "$machines/$1/lib/lockstep/.lockstep/shared" \
    curl --noproxy '*' --silent --show-error --fail --max-time 20 --unix-socket api.sock "http://localhost$2"
}

# own_pods ARGUMENT...: lists the pods of the DaemonSet, without the guards.
own_pods() { kubectl get pods --namespace lockstep --selector app.kubernetes.io/name=lockstep "$@"; }

pod_on() { own_pods --field-selector "spec.nodeName=$1" --output name; }

# Prints the machines on which a guard is running.
guarded() {
  kubectl get pods --namespace lockstep --selector app.kubernetes.io/name=lockstep-drain-guard \
    --field-selector status.phase=Running --output 'jsonpath={.items[*].spec.nodeName}'
}

lockstep() { kubectl exec --namespace lockstep "$(pod_on "$1")" -- lockstep "${@:2}"; }

log_on() { kubectl logs --namespace lockstep "$(pod_on "$1")"; }

# members NODE: prints the members that NODE knows. A non-voter is in parentheses, and a member that does not respond
# has a question mark.
members() {
  ask "$1" /v1/cluster | jq --raw-output '.nodes | sort_by(.node) |
    map(if .votes then .node else "(\(.node))" end + if .answers then "" else "?" end) | join(" ")'
}

readiness() { kubectl get --namespace lockstep "$(pod_on "$1")" --output 'jsonpath={.status.containerStatuses[*].ready}'; }

rolled_out() { kubectl rollout status --namespace lockstep daemonset/lockstep --timeout 10m; }

healthy() {
  local node
  for node in "${nodes[@]}"; do
    await "$node answers" ask "$node" /healthz
  done
  soon "three nodes vote and answer" "${nodes[*]}" members "${nodes[0]}"
  soon "each has a guard" "${nodes[*]}" guarded
  check "their pods are ready" '.*' rolled_out
}

install_chart() { helm install lockstep deploy/helm/lockstep --namespace lockstep --create-namespace "$@"; }

# directory NODE CLAIM: prints the host's path to the claim's volume on that node.
directory() { compgen -G "$machines/$1/lib/lockstep/shared/volumes/default/$2-*"; }

wipe() { find "$machines/$1/lib/lockstep" -mindepth 1 -delete; }

# routes add|delete NODE: adds or deletes blackhole routes that partition NODE from the other nodes. Its kubelet can
# still reach the API server.
routes() {
  local other
  for other in "${nodes[@]}"; do
    [ "$other" = "$2" ] || on "$2" ip route "$1" blackhole "${address_of[$other]}"
  done
}

# --- claims and pods ---

# ask_for CLAIM [CLASS [MODE]]: creates a PersistentVolumeClaim.
ask_for() {
  kubectl apply --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {storageClassName: ${2:-lockstep}, accessModes: [${3:-ReadWriteMany}], resources: {requests: {storage: 1Gi}}}
END
}

claim() {
  ask_for "$@" >/dev/null
  check "the claim $1 is bound" '.*' kubectl wait --for 'jsonpath={.status.phase}=Bound' "persistentvolumeclaim/$1" --timeout 3m
}

# pod NAME NODE CLAIM [SCRIPT]: starts a pod that runs the script as user 33 in the volume, and then keeps running. The
# script's output is the pod's log. $security replaces the pod's securityContext, and $mount adds fields to its
# volumeMount. $own names a directory of the machine, which is mounted at /own.
pod() {
  kubectl apply --filename - >/dev/null <<END
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: $2
  terminationGracePeriodSeconds: 1
  securityContext: {${security:-runAsUser: 33, runAsGroup: 33}}
  containers:
    - name: main
      image: debian:bookworm-slim
      workingDir: /data
      command: [bash, -c, $(jq --null-input --arg script "${4:-:}; exec sleep infinity" '$script')]
      volumeMounts: [{name: data, mountPath: /data, ${mount:-}}, ${own:+"{name: own, mountPath: /own}"}]
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: $3}}
    ${own:+"- {name: own, hostPath: {path: $own, type: DirectoryOrCreate}\}"}
END
}

inside() { kubectl exec "$1" -- bash -ec "$2"; }

runs() {
  local name
  for name in "$@"; do
    soon "the pod $name runs" '' inside "$name" true
  done
}

# trio CLAIM: creates a claim, and the pods CLAIM1 to CLAIM3 that use it on node1 to node3.
trio() {
  claim "$1"
  pod "${1}1" node1 "$1"
  pod "${1}2" node2 "$1"
  pod "${1}3" node3 "$1"
  runs "$1"{1,2,3}
}

# events NAME REASON: prints the messages of an object's events that have this reason.
events() { kubectl get events --field-selector "involvedObject.name=$1,reason=$2" --output 'jsonpath={.items[*].message}'; }

phase() { kubectl get "$1" --output 'jsonpath={.status.phase}'; }

tidy() {
  check "the pods and claims of this step are deleted" '.*' kubectl delete deployments,pods,persistentvolumeclaims --all --timeout 5m
  soon "and so are their volumes" '' kubectl get persistentvolumes --output name
  kubectl delete --raw /api/v1/namespaces/default/events >/dev/null
}

# --- steps: volumes ---

sharing() {
  local n
  trio site
  for n in 1 2 3; do
    check "user 33 writes on node$n" '' inside "site$n" "echo $n >from$n"
  done
  for n in 1 2 3; do
    soon "node$n has all three files, with their owner" '1 2 3 33 33 33' inside "site$n" 'echo $(cat from?; stat -c %u from?)'
  done
  soon "the list names the volume and its pods" '.*default/site-[0-9a-f]{8} +3 .*site1 on node1.*' lockstep node2 volumes

  check "a pod makes a directory" '' inside site1 'mkdir part; echo inner >part/file'
  mount='readOnly: true' pod reader node2 site
  mount='subPath: part' pod part node3 site
  mount='subPath: new/part' pod new-part node2 site
  runs reader part new-part
  check "other users of a machine cannot reach the volume" '.*Permission denied.*' \
    fails on node1 setpriv --reuid 65534 --regid 65534 --clear-groups ls /var/lib/lockstep/shared/volumes/default
  check "a read-only mount is read" inner inside reader 'cat part/file'
  check "and not written" '.*Read-only file system.*' fails inside reader 'echo no >from1'
  check "a subPath shows its directory alone" 'file inner' inside part 'echo $(ls; cat file); echo back >answer'
  check "a missing subPath is made" '' inside new-part 'echo new >file'
  soon "their files reach another node" 'back new' inside site1 'echo $(cat part/answer new/part/file)'

  claim team
  security='runAsUser: 1001, runAsGroup: 1001, fsGroup: 2000' pod first node1 team 'umask 022; mkdir -m 770 plans; echo first >plans/a; echo written'
  soon "a pod with fsGroup writes" written kubectl logs first
  security='runAsUser: 1002, runAsGroup: 1002, fsGroup: 2000' pod second node2 team
  pod stranger node3 team
  runs second stranger
  check "another user with that fsGroup writes on another node" '1001:2000 1002:2000' \
    inside second 'echo second >>plans/a; touch plans/b; echo $(stat -c %u:%g plans/{a,b})'
  soon "the first reads it" 'first.second' inside first 'cat plans/a'
  check "a user without the group does not" '.*Permission denied.*' fails inside stranger 'cat plans/a'
}

refusal() {
  ask_for database lockstep ReadWriteOnce >/dev/null
  soon "ReadWriteOnce is refused with the reason" '.*ReadWriteOnce.*database.*' events database ProvisioningFailed
  check "the claim gets no volume" Pending phase persistentvolumeclaim/database
  check "the driver may not create a privileged pod" '.*only unprivileged pods.*' fails kubectl run rogue --namespace lockstep \
    --as system:serviceaccount:lockstep:lockstep --image debian:bookworm-slim --privileged
}

moving() {
  local digest='cat $(ls) | sha256sum' written
  claim job
  # The link to node3 is throttled, so that the large file cannot arrive before the next pod is due to start.
  tc qdisc add dev node3 root tbf rate 8mbit burst 64k latency 100ms
  pod before node1 job
  runs before
  check "a pod writes 1,000 files and 400 MB" '[0-9a-f]{64}  -' \
    inside before 'for n in {1..1000}; do echo $n >$n; done; head -c 400M /dev/urandom >large; '"$digest"
  written=$output
  kubectl delete pod before --wait=false >/dev/null
  pod after node3 job "$digest"
  soon "the next pod waits on another node, and its events name the file" '.*waiting for the files.*large.*' events after FailedMount
  output=$(events after FailedMount) && tell
  check "it has not started" Pending phase pod/after
  tc qdisc delete dev node3 root
  soon "it starts" '.+' kubectl logs after
  check "its first read finds every byte" "$written" kubectl logs after
}

reading() {
  claim small
  pod writer node1 small 'for d in {1..100}; do mkdir $d; for f in {1..100}; do printf "%2000s" $d.$f >$d/$f; done; done; echo written'
  soon "a pod writes 10,000 files of 2 kB" written kubectl logs writer
  own=/var/lib/plain security='runAsUser: 0' pod reader node2 small
  runs reader
  check "they are copied to the other node's own disk" 10000 inside reader 'rm -rf /own/*; cp -r . /own; find /own -type f | wc -l'
  check "the nodes are idle" '.*' lockstep node2 sync --all --timeout 5m
  # The two directories are read alternately, so that other load on the host affects both equally. The files are in the
  # page cache.
  check "both are read 31 times" '[0-9]+ [0-9]+' inside reader '
    for round in {1..31}; do
      for place in data own; do
        begun=${EPOCHREALTIME/.}
        find /$place -type f -exec cat {} + >/dev/null
        echo $((${EPOCHREALTIME/.} - begun)) >>/tmp/$place
      done
    done
    echo $(sort -n /tmp/data | sed -n 16p) $(sort -n /tmp/own | sed -n 16p)'
  local volume_micros=${output% *} disk_micros=${output#* }
  check "medians: $((volume_micros / 1000)) ms in the volume, $((disk_micros / 1000)) ms on the disk, \
$((100 * volume_micros / disk_micros)) %" '' test $((100 * volume_micros)) -le $((120 * disk_micros))
}

# --- steps: failures ---

deleted_pod() {
  trio app
  check "a pod writes" '' inside app1 'echo old >old'
  soon "another reads it" old inside app2 'cat old'
  # The taint prevents the DaemonSet from replacing the pod immediately.
  kubectl taint node node2 test=away:NoSchedule >/dev/null
  check "Lockstep's pod on node2 is deleted" '.*' kubectl delete --namespace lockstep "$(pod_on node2)"
  check "its node is gone" '.*' fails ask node2 /healthz
  check "the application there reads and writes" old inside app2 'cat old; echo two >two'
  check "so does one elsewhere" '' inside app1 'echo one >one'
  kubectl taint node node2 test- >/dev/null
  soon "the changes follow to node2" one inside app2 'cat one'
  soon "and from it" two inside app1 'cat two'
  check "no application was restarted" '0 0 0' kubectl get pods --output 'jsonpath={.items[*].status.containerStatuses[*].restartCount}'
}

halted_deletions() {
  claim app
  pod cleaner node2 app 'for n in {1..500}; do echo $n >$n; done; echo written'
  soon "a pod writes 500 files" written kubectl logs cleaner
  check "all nodes have them" '.*' lockstep node2 sync --all --timeout 5m
  kubectl taint node node2 test=away:NoSchedule >/dev/null
  check "Lockstep's pod on node2 is deleted" '.*' kubectl delete --namespace lockstep "$(pod_on node2)"
  check "the pod deletes its files meanwhile" '' inside cleaner 'rm ./*'
  kubectl taint node node2 test- >/dev/null
  soon "the node is back, and halts the deletions" '.*entries are missing.*' ask node2 /v1/status
  pod new node1 app 'ls | wc -l'
  soon "a new pod on another node waits, and says why" '.*node2.*deletions are halted.*' events new FailedMount
  check "the deletions are confirmed" '.*' lockstep node2 resume --deletions
  soon "it starts, without the files" 0 kubectl logs new
}

killed_node() {
  trio app
  routes add node3
  check "a pod writes a file that its node cannot send" '' inside app3 'echo unsent >unsent'
  kill_machine node3
  check "node3 is killed, and a pod elsewhere writes" '' inside app1 'echo later >later'
  soon "the other nodes replicate" later inside app2 'cat later'
  pod new node2 app ls
  soon "a new pod starts, without the unsent file" later kubectl logs new
  start_node node3
  soon "that file arrives when node3 is back" unsent inside app1 'cat unsent'
  soon "the pod of node3 runs again, with both files" later.unsent inside app3 'cat later unsent'
}

empty_disk() {
  local founder other=node1
  check "the Secret names the founder" 'node[123]' kubectl get secret --namespace lockstep lockstep-cluster \
    --output 'go-template={{slice (.data.founder | base64decode) 0 5}}'
  founder=$output
  [ "$founder" != node1 ] || other=node2
  claim app
  pod writer "$other" app
  runs writer
  check "a pod writes 3,000 files" '' inside writer 'for n in {1..3000}; do echo $n >$n; done'
  check "all nodes have them" '.*' lockstep "$other" sync --all --timeout 5m
  kill_machine "$founder"
  wipe "$founder"
  pod counter "$founder" app 'cat * | wc -l'
  start_node "$founder"
  soon "$founder, the founder, is back with an empty disk, and a pod starts there" '.+' kubectl logs counter
  check "its first read finds all files" 3000 kubectl logs counter
  check "it writes" '' inside counter 'echo back >back'
  soon "into the same cluster" back inside writer 'cat back'
}

cut_off() {
  trio app
  check "a pod writes" '' inside app1 'echo before >both'
  soon "node2 has the file" before inside app2 'cat both'
  routes add node2
  soon "node2 is cut off, and its pod is not ready" 'false false' readiness node2
  check "the file is changed there" '' inside app2 'echo minority >both'
  check "and on the other side" '' inside app1 'echo majority >both'
  soon "which replicates" majority inside app3 'cat both'
  pod new node2 app 'cat both'
  soon "a new pod on node2 waits, and says why" '.*is waiting for a majority.*' events new FailedMount
  check "it has not started" Pending phase pod/new
  routes delete node2
  soon "after the cut, there is a conflict copy" 'majority.minority' inside app3 'cat both both*conflict\ node2*'
  soon "the new pod starts" '.+' kubectl logs new
  check "with the majority's version" majority kubectl logs new
}

no_majority() {
  kubectl apply --filename - >/dev/null <<END
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: stale}, provisioner: csi.lockstep.dev, parameters: {staleStart: "true"}}
END
  claim app
  claim cache stale
  pod running node1 app 'echo old >old'
  pod filler node1 cache 'echo cached >cached'
  runs running filler
  kill_machine node2
  kill_machine node3
  soon "two nodes are killed, and the third is not ready" 'false false' readiness node1
  check "a running pod reads and writes" old inside running 'cat old; echo alone >alone'
  pod careful node1 app 'cat alone'
  pod bold node1 cache 'cat cached'
  soon "a new pod waits, and says why" '.*is waiting for a majority.*' events careful FailedMount
  soon "one with staleStart starts" cached kubectl logs bold
  check "the first still waits" Pending phase pod/careful
  start_node node2
  soon "it starts with the second node" alone kubectl logs careful
  soon "which gets the file" alone cat "$(directory node2 app)/alone"
  start_node node3
}

deleted_claim() {
  local node
  claim notes
  pod writer node1 notes 'mkdir -m 750 kept; echo last words >kept/file; echo written'
  soon "a pod writes" written kubectl logs writer
  check "the volume is on the machine" '.+' directory node1 notes
  check "the PersistentVolume is deleted first" '.*' kubectl delete persistentvolumes --all --wait=false
  check "pod and claim are deleted" '.*' kubectl delete pod/writer persistentvolumeclaim/notes --timeout 3m
  soon "the PersistentVolume follows" '' kubectl get persistentvolumes --output name
  for node in "${nodes[@]}"; do
    soon "the directory is gone on $node" '' fails directory "$node" notes
  done
  check "the volume is restored" 'default/notes-.* was restored' lockstep node2 volumes restore default/notes
  claim notes
  pod reader node3 notes 'echo $(cat kept/file; stat -c "%a %u" kept)'
  soon "a new claim of that name has its files" 'last words 750 33' kubectl logs reader
}

# overflows POD: fills the disk of node3, and expects a write in POD to fail. The node frees space by pruning old
# versions, so the caller may have to repeat this.
overflows() {
  fallocate --length 8G "$(mktemp "$machines/node3/lib/lockstep/filler.XXXXXX")" 2>/dev/null || true
  fails inside "$1" 'trap "rm -f more" EXIT; head -c 10M /dev/urandom >more'
}

full_disk() {
  trio app
  claim other
  pod other node3 other
  runs other
  soon "the disk of node3 is full, and a pod there cannot write" '.*No space left.*' overflows app3
  soon "nor can that of another volume" '.*No space left.*' overflows other
  check "a pod elsewhere writes 100 MB" '' inside app1 'head -c 100M /dev/urandom >large; sha256sum large >digest'
  soon "the other nodes replicate" 'large: OK' inside app2 'sha256sum --check digest'
  rm "$machines"/node3/lib/lockstep/filler.*
  soon "with room, node3 has the file" 'large: OK' inside app3 'sha256sum --check digest'
  check "its pod writes" '' inside app3 'echo again >again'
  soon "and the others get that" again inside app1 'cat again'
}

retire() {
  kill_machine "$1"
  kubectl delete node "$1" >/dev/null
}

# Removes a machine and its disk, so that the next machine with this name starts as a new one, also for its kubelet.
discard() {
  retire "$1"
  rm -rf -- "${machines:?}/${1:?}"
}

other_nodes() {
  claim app
  pod old node1 app 'echo old >old'
  runs old
  start_node node4
  pod fourth node4 app 'cat old; echo fourth >fourth'
  soon "a pod starts on a fourth node" old kubectl logs fourth
  soon "which does not vote" 'node1 node2 node3 \(node4\)' members node1
  soon "and writes" fourth inside old 'cat fourth'
  retire node2
  soon "the Node object of a voter is deleted, and the fourth takes its seat" 'node1 node3 node4' members node1
  start_node node2
  soon "that machine returns with its old disk, and is told that it was removed" '.*removed.*' log_on node2
  check "its pod is not ready" 'false false' readiness node2
  wipe node2
  kubectl delete --namespace lockstep "$(pod_on node2)" >/dev/null
  soon "with an empty directory it joins" 'node1 \(node2\) node3 node4' members node1
  soon "its pod is ready" 'true true' readiness node2
  discard node4
}

# --- steps: an application ---

# visitors ORDER...: sends a command to kubernetes_visitors.py, and prints the response.
visitors() {
  local answer
  echo "$*" >&"$orders"
  read -r answer <&"$answers"
  echo "$answer"
}

images() { own_pods --output 'jsonpath={.items[*].status.containerStatuses[*].image}'; }

# Starts the sample application and its visitors. The caller declares the variables $orders and $answers.
start_application() {
  local node
  claim uploads
  kubectl apply --filename - <"$root/scripts/tests/kubernetes_application.yaml" >/dev/null
  check "three pods run nginx and PHP" '.*' kubectl rollout status deployment/web --timeout 5m
  coproc "$root/scripts/tests/kubernetes_visitors.py"
  exec {orders}>&"${COPROC[1]}" {answers}<&"${COPROC[0]}"
  for node in "${nodes[@]}"; do
    check "visitors upload and read on $node" ok visitors begin "${address_of[$node]}"
  done
  check "every pod has every upload" ok visitors compare
}

end_application() {
  check "every pod has every upload" ok visitors compare
  check "no read has failed, and no upload is lost" 'ok: .*' visitors end
  tell
  exec {orders}>&- {answers}<&-
  kubectl delete deployment web --cascade=foreground >/dev/null
}

drain() { kubectl drain "$@" --ignore-daemonsets --delete-emptydir-data --timeout 10m; }

application() {
  local orders answers
  start_application

  check "Lockstep is upgraded" '.*' helm upgrade lockstep deploy/helm/lockstep --namespace lockstep --set image.tag=next
  check "on all nodes" '.*' rolled_out
  check "with the new image" '([^ ]*lockstep:next ?){6}' images
  check "every pod has every upload" ok visitors compare
  check "no pod was restarted" '(0 ?){6}' kubectl get pods --output 'jsonpath={.items[*].status.containerStatuses[*].restartCount}'

  check "node2 is about to be killed" ok visitors excuse "${address_of[node2]}"
  kill_machine node2
  check "the other pods have every confirmed upload, also those to node2" ok visitors compare
  start_node node2
  check "its pod is back, and has them at its first answer" ok visitors begin "${address_of[node2]}"
  healthy

  start_node node4
  soon "a fourth node is ready" 'true true' readiness node4
  check "node1 is about to be drained" ok visitors excuse "${address_of[node1]}"
  check "it is drained" '.*' drain node1
  check "its vote has moved to node4" '\(node1\) node2 node3 node4' members node2
  check "its pod has moved to node4, and has the uploads at its first answer" ok visitors begin "${address_of[node4]}"
  end_application
  kubectl uncordon node1 >/dev/null
  discard node4
}

# Replaces all three machines, as an upgrade of a node pool does. This step changes $nodes, so it comes last.
replacement() {
  local orders answers node round indexes=() digests=() digest='cat $(ls) | sha256sum'
  claim archive
  pod author node1 archive
  runs author
  for round in 0 1 2; do
    check "a pod writes version $round of 200 files" '[0-9a-f]{64}  -' \
      inside author 'for n in {1..200}; do head -c 40000 /dev/urandom >new; mv new $n; done; '"$digest"
    digests+=("$output")
    check "it is committed" '.*' lockstep node1 sync --timeout 3m
    indexes+=("$(ask node1 /v1/status | jq .commitIndex)")
  done
  check "the pod deletes its files" '' inside author 'rm ./*'
  kubectl delete pod author >/dev/null
  start_application

  # The first drain does not wait for Lockstep on the new machine, because a cloud provider does not either.
  start_node node4
  check "node1 is about to be drained" ok visitors excuse "${address_of[node1]}"
  check "it is drained" '.*' drain node1
  retire node1
  wipe node1
  check "its pod has moved to node4, and has the uploads at its first answer" ok visitors begin "${address_of[node4]}"

  kubectl cordon node2 node3 >/dev/null
  check "without more machines, two cannot be drained" '.*disruption budget.*' \
    fails kubectl drain node2 node3 --ignore-daemonsets --timeout 25s --pod-selector app.kubernetes.io/name=lockstep-drain-guard
  start_node node5
  start_node node6
  for node in node2 node3; do
    check "$node is about to be drained" ok visitors excuse "${address_of[$node]}"
    check "it is drained" '.*' drain "$node"
    retire "$node"
    wipe "$node"
  done
  for node in node5 node6; do
    check "a pod has moved to $node, and has the uploads at its first answer" ok visitors begin "${address_of[$node]}"
  done
  nodes=(node4 node5 node6)
  healthy
  end_application

  pod reader node5 archive
  runs reader
  for round in 0 1 2; do
    check "the volume is rewound to version $round" '.*' lockstep node5 rewind --volume default/archive --to "${indexes[round]}" --yes
    soon "it has every byte of that version" "${digests[round]}" inside reader "$digest"
  done
}

# --- steps: a SQLite database ---

reports() { echo "$machines/node$1/lib/app"; }

has_all_until() { has_transactions 0 "$2" "$(directory "node$1" orders)"/*.db; }

# Creates a Deployment of failover_application.sh, with the fields from the manual.
deploy_recipe() {
  kubectl patch --local --filename - --patch "$(recipe yaml)" --output yaml <<END | kubectl apply --filename -
apiVersion: apps/v1
kind: Deployment
metadata: {name: app}
spec:
  selector: {matchLabels: {app: app}}
  template:
    metadata: {labels: {app: app}}
    spec:
      securityContext: {runAsUser: 33, runAsGroup: 33}
      containers:
        - name: main
          image: debian:bookworm-slim
          command: [/own/failover_application.sh, /data/app.db, /own]
          volumeMounts: [{name: data, mountPath: /data}, {name: own, mountPath: /own}]
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: orders}}
        - {name: own, hostPath: {path: /var/lib/app}}
END
}

database() {
  local n old killed
  for n in 1 2 3; do
    install_application "$n"
  done
  claim orders
  check "the recipe is applied" '.*' deploy_recipe
  await "the application runs" is_in_turn 1

  old=$(writer)
  kubectl cordon "node$old" >/dev/null
  kubectl rollout restart deployment/app >/dev/null
  await "the application runs on one other node" is_in_turn 2
  check "a planned move loses nothing" 'integrity ok, 0 .*' last_move
  tell
  kubectl uncordon "node$old" >/dev/null

  old=$(writer)
  kill_machine "node$old"
  killed=$(now)
  await "the application runs on one other node" is_in_turn 3
  check "node$old is killed, and node$(writer) takes over" 'integrity ok, [0-9]{1,2} .*' last_move
  tell
  start_node "node$old"
  healthy
  soon "the last transactions of node$old return with it" '' has_all_until $((6 - old - $(writer))) "$killed"
  check "the application is stopped" '.*' kubectl delete deployment app --cascade=foreground --timeout 3m
  check "the old pod has not written again" '' is_in_turn 3
  for n in 1 2 3; do
    soon "node$n has those after the failure in the database" '' has_transactions "$killed" "$(now)" "$(directory "node$n" orders)/app.db"
    soon "and all $(transactions | wc -l) transactions in the database or a conflict copy" '' has_all_until "$n" "$(now)"
  done
  output=$(ls -m "$(directory node1 orders)") && tell
}

# --- steps: installations ---

gone() { soon "Lockstep's pods have ended" '' kubectl get pods --namespace lockstep --output name; }

uninstall() {
  local node
  trio app
  check "a pod writes" '' inside app1 'echo kept >kept'
  check "all nodes have the file" '.*' lockstep node1 sync --all
  check "the chart is uninstalled" '.*' helm uninstall lockstep --namespace lockstep
  gone
  for node in "${nodes[@]}"; do
    check "the file stays on $node" kept cat "$(directory "$node" app)/kept"
  done
  check "a running pod reads and writes" kept inside app2 'cat kept; echo between >between'
  check "the chart is installed again" '.*' install_chart
  soon "the same cluster replicates again" between inside app3 'cat between'
}

# Removes an installation completely, including its data. All volumes must have been deleted before.
erase() {
  local node
  helm uninstall lockstep --namespace lockstep --ignore-not-found >/dev/null
  kubectl delete --filename deploy/kubernetes.yaml --ignore-not-found >/dev/null
  gone
  for node in "${nodes[@]}"; do
    wipe "$node"
  done
}

manifest() {
  erase
  check "the plain manifest is applied to blank machines" '.*' kubectl apply --filename deploy/kubernetes.yaml
  healthy
  trio plain
  check "a pod writes" '' inside plain1 'echo hello >hello'
  soon "another reads it" hello inside plain3 'cat hello'
  tidy
  erase
  check "the chart is installed again" '.*' install_chart
}

recovery() {
  local node
  claim app
  pod old node1 app 'echo old >old; echo written'
  soon "a pod writes" written kubectl logs old
  for node in node2 node3; do
    kill_machine "$node"
    wipe "$node"
  done
  start_node node2
  start_node node3
  check "two disks are lost, and the third node is stopped" '' kubectl exec --namespace lockstep "$(pod_on node1)" -- \
    sh -c 'touch /srv/.lockstep/kubernetes/hold; kill 1'
  soon "its container has restarted, and waits" '.*does not start until.*' log_on node1
  check "it recovers" '.*' kubectl exec --namespace lockstep "$(pod_on node1)" -- \
    sh -c 'lockstep recover --yes && rm /srv/.lockstep/kubernetes/hold'
  pod new node3 app 'cat old; echo new >new'
  soon "a pod on a blank machine has the file" old kubectl logs new
  soon "and writes to the pod that ran on" new inside old 'cat new'
}

# --- the cluster ---

# build_images DIRECTORY: builds the images and saves them in $machines/images.tar. The image lockstep:next, which is
# used to test upgrades, contains the same program.
build_images() {
  local context=$machines/builder/srv version
  version=$(sed -n 's/^appVersion: //p' "$root/deploy/helm/lockstep/Chart.yaml")
  start_machine builder
  start_docker builder
  mkdir "$context/target"
  cp "$1"/target/lockstep-*-linux-amd64.tar.gz "$context/target"
  (cd "$root" && cp --parents Dockerfile .dockerignore src/dist/container.sh "$context")
  check "the image is built" '.*' on builder docker build --tag "lockstep:$version" .
  check "and one to upgrade to" '.*' on builder docker build --tag lockstep:next --label next=yes .
  check "and one for the pods' sandboxes" '.*' \
    on builder docker build --tag localhost/pause:1 - <<<$'FROM debian:bookworm-slim\nCMD ["sleep", "infinity"]'
  cp -a "$root/target/kubernetes/application" "$context"
  check "and one with nginx and PHP" '.*' \
    on builder docker build --tag localhost/web:1 --file - application <<<$'FROM debian:bookworm-slim\nCOPY . /'
  on builder docker save debian:bookworm-slim lockstep localhost/pause:1 localhost/web:1 >"$machines/images.tar"
  kill_machine builder
}

start_cluster() {
  local node
  start_control
  cp -r "$root/deploy" "$machines/control/srv"
  # On node3, Lockstep gets a separate disk that the step full_disk can fill.
  truncate --size 4G "$machines/disk"
  mkfs.ext4 -q -m 0 "$machines/disk"
  mount --mkdir -o loop "$machines/disk" "$machines/node3/lib/lockstep"
  for node in "${nodes[@]}"; do
    start_node "$node"
  done
}

run_step() {
  echo "--- $1"
  "$1"
  healthy
  tidy
}

# --- main ---

: "${1:?name a checkout in which mvn -Pdist package has run}"
for step in "${@:2}"; do
  [[ " ${steps[*]} " = *" $step "* ]] || { echo "the steps are: ${steps[*]}" >&2; exit 2; }
done
[ -e "$root/target/kubernetes/.complete" ] || { echo "run .ci/install-kubernetes first" >&2; exit 1; }
[ "$#" = 1 ] || steps=("${@:2}")
isolate "$@"
trap finish EXIT
build_images "$1"
start_cluster
check "the chart is installed" '.*' install_chart
healthy
for step in "${steps[@]}"; do
  run_step "$step"
done
