// The programs of a Valkey replica. The scripts need only a POSIX shell and valkey-cli, and take the password from
// REDISCLI_AUTH, so that it appears on no command line.
import { majorityOf } from "../engines.ts";
import type { StoreContainer, Topology } from "../topology.ts";

/** The name under which the Sentinels monitor the store. */
export const MONITOR_NAME = "store";
export const PASSWORD_VARIABLE = "REDISCLI_AUTH";

export interface ValkeyOptions extends Topology {
  readonly maxMemoryBytes: number;
  /** How long the primary may be silent before the Sentinels replace it. */
  readonly downAfterMs: number;
}

export function valkeyContainers(options: ValkeyOptions): StoreContainer[] {
  const isSynced = `valkey-cli -p ${options.clientPort} info replication | grep -q -e role:master -e master_link_status:up`;
  const server: StoreContainer = {
    name: "valkey",
    command: ["sh", "-c", serverScript(options)],
    // Not a readiness probe, which would keep starting a process every few seconds. A large store may take an hour to sync.
    startupProbe: {
      exec: { command: ["sh", "-c", isSynced] },
      periodSeconds: 2,
      timeoutSeconds: 5,
      failureThreshold: 1_800,
    },
  };
  if (options.hosts.length === 1) return [server];
  return [server, { name: "sentinel", command: ["sh", "-c", sentinelScript(options)] }];
}

function serverScript(options: ValkeyOptions): string {
  const { hosts, listenAddress, clientPort, maxMemoryBytes } = options;
  const isReplicated = hosts.length > 1;
  return `umask 077
${isReplicated ? chooseRole(options) : ""}
exec valkey-server - <<EOF
bind ${listenAddress}
port ${clientPort}
requirepass $${PASSWORD_VARIABLE}
appendonly yes
appendfsync always
save ""
maxmemory ${maxMemoryBytes}
maxmemory-policy noeviction
${isReplicated ? replicationConfig(options) : ""}
EOF
`;
}

function replicationConfig({ hosts }: ValkeyOptions): string {
  return `masterauth $${PASSWORD_VARIABLE}
replica-announce-ip $POD_NAME
replica-serve-stale-data no
min-replicas-to-write ${majorityOf(hosts.length) - 1}
min-replicas-max-lag 10
repl-diskless-sync-delay 0
repl-ping-replica-period 2
repl-timeout 20
$role`;
}

/** Waits until it is safe to start, and sets `role` to the matching lines of the configuration. */
function chooseRole({ hosts, clientPort, peerPort }: ValkeyOptions): string {
  return `trap 'exit 1' TERM
ask() { host=$1; port=$2; shift 2; timeout 3 valkey-cli -h "$host" -p "$port" "$@" 2>/dev/null; }

agreed_primary() {
  votes=$(for host in ${hosts.join(" ")}; do ask $host ${peerPort} sentinel get-master-addr-by-name ${MONITOR_NAME} & done; wait)
  for host in ${hosts.join(" ")}; do
    if [ "$(echo "$votes" | grep -c -x -F $host)" -ge ${majorityOf(hosts.length)} ]; then echo $host; fi
  done
}

others_are_empty() {
  for host in ${hosts.join(" ")}; do
    [ $host = "$POD_NAME" ] && continue
    info=$(ask $host ${clientPort} info persistence keyspace)
    echo "$info" | grep -q ^loading:0 || return 1
    echo "$info" | grep -q :keys= && return 1
  done
  return 0
}

echo "Waiting for a majority of the Sentinels to name the primary"
while :; do
  primary=$(agreed_primary)
  [ -n "$primary" ] && [ "$primary" != "$POD_NAME" ] && break
  # A primary that has lost its volume would empty the replicas, so it waits for a failover instead.
  [ "$primary" = "$POD_NAME" ] && { [ -d appendonlydir ] || others_are_empty; } && break
  sleep 1
done

role=
if [ "$primary" != "$POD_NAME" ]; then
  # A restarted replica does not know how far behind it is, so it cannot be promoted until it has caught up.
  role="replicaof $primary ${clientPort}
replica-priority 0"
  # Without a timeout, because BusyBox's leaves a process behind that Valkey, as PID 1, would never reap.
  own() { valkey-cli -h "$POD_NAME" -p ${clientPort} "$@" 2>/dev/null; }
  (
    until own info replication | grep -q master_link_status:up &&
      own config set replica-priority 100 | grep -q OK; do sleep 1; done
  ) &
fi`;
}

/**
 * Sentinel keeps its state in its configuration file. Only the primary and the epochs are carried over, and everything else is
 * written anew. Listing all members lets a Sentinel that starts while the primary is down take part in the failover.
 */
function sentinelScript({ hosts, listenAddress, clientPort, peerPort, downAfterMs }: ValkeyOptions): string {
  return `set -e
umask 077
[ -f sentinel.conf ] || : >sentinel.conf
primary=$(sed -n 's/^sentinel monitor ${MONITOR_NAME} \\([^ ]*\\) .*/\\1/p' sentinel.conf)
[ -n "$primary" ] || primary=${hosts[0]}
{
  cat <<EOF
bind ${listenAddress}
port ${peerPort}
requirepass $${PASSWORD_VARIABLE}
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $POD_NAME
sentinel monitor ${MONITOR_NAME} $primary ${clientPort} ${majorityOf(hosts.length)}
sentinel auth-pass ${MONITOR_NAME} $${PASSWORD_VARIABLE}
sentinel down-after-milliseconds ${MONITOR_NAME} ${downAfterMs}
sentinel failover-timeout ${MONITOR_NAME} ${2 * downAfterMs}
sentinel parallel-syncs ${MONITOR_NAME} ${hosts.length}
EOF
  sed -n '/^sentinel [a-z]*-epoch /p' sentinel.conf
  id=0
  for host in ${hosts.join(" ")}; do
    id=$((id + 1))
    [ $host = "$primary" ] || echo "sentinel known-replica ${MONITOR_NAME} $host ${clientPort}"
    if [ $host = "$POD_NAME" ]; then printf 'sentinel myid %040d\\n' $id
    else printf 'sentinel known-sentinel ${MONITOR_NAME} %s ${peerPort} %040d\\n' $host $id; fi
  done
} >sentinel.new
sync sentinel.new
mv sentinel.new sentinel.conf
exec valkey-server sentinel.conf --sentinel
`;
}
