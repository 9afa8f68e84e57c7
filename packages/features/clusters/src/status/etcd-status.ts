// K3s always serves etcd's health and metrics on the loopback address, without TLS (pkg/etcd/etcd.go, `listenMetricsURLs`).
// Unlike the Kubernetes API, they also answer without a quorum.
import { get, type IncomingMessage } from "node:http";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import type { KubeNodeRecord } from "../records.ts";

const ETCD_METRICS_PORT = 2_381;
const WITHIN_MS = 10_000;

export interface EtcdStatus {
  readonly hasLeader: boolean;
  /** `NOSPACE` or `CORRUPT`. */
  readonly alarm: string | undefined;
  /** Undefined before etcd 3.6. */
  readonly members: number | undefined;
  /** The members that this one is connected to, including itself. */
  readonly reachable: number;
  readonly databaseBytes: number;
  readonly quotaBytes: number;
}

interface Sample {
  readonly name: string;
  /** The id of the member that it is about. */
  readonly remote: string | undefined;
  readonly value: number;
}

/** Where this server's etcd reports its status. Simulated machines share the loopback address, so each uses its own. */
export function etcdStatusUrl({ address, simulated }: KubeNodeRecord): string {
  return `http://${simulated ? address : "127.0.0.1"}:${ETCD_METRICS_PORT}`;
}

/** @returns undefined if etcd does not answer */
export function readEtcdStatus(url: string): Promise<EtcdStatus | undefined> {
  return Promise.all([readSamples(url), readAlarm(url)]).then(
    ([samples, alarm]) => statusFrom(samples, alarm),
    () => undefined,
  );
}

function statusFrom(samples: readonly Sample[], alarm: string | undefined): EtcdStatus | undefined {
  if (samples.length === 0) return undefined;
  const valueOf = (metric: string): number => samples.find(({ name }) => name === metric)?.value ?? 0;
  const peers = (metric: string): readonly (string | undefined)[] =>
    samples.filter(({ name, value }) => name === metric && value > 0).map(({ remote }) => remote);
  const known = peers("network_known_peers");
  // A removed member can stay listed as active.
  const active = peers("network_active_peers").filter((id) => known.length === 0 || known.includes(id));
  return {
    hasLeader: valueOf("server_has_leader") === 1,
    alarm,
    members: known.length || undefined,
    reachable: active.length + 1,
    databaseBytes: valueOf("mvcc_db_total_size_in_bytes"),
    quotaBytes: valueOf("server_quota_backend_bytes"),
  };
}

/** Reads line by line, because K3s may add megabytes of Kubernetes' metrics. */
async function readSamples(url: string): Promise<readonly Sample[]> {
  const samples: Sample[] = [];
  for await (const line of createInterface({ input: await open(`${url}/metrics`) })) {
    const [, name, labels = "", value] =
      /^etcd_((?:server|network|mvcc)_\w+)(\{.*\})? (\S+)$/.exec(line) ?? [];
    if (name !== undefined)
      samples.push({ name, remote: /Remote="(\w+)"/.exec(labels)?.[1], value: Number(value) });
  }
  return samples;
}

async function readAlarm(url: string): Promise<string | undefined> {
  const { reason = "" } = (await json(await open(`${url}/health?serializable=true`))) as {
    readonly reason?: string;
  };
  return /^ALARM (\w+)/.exec(reason)?.[1];
}

function open(url: string): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    get(url, { agent: false, signal: AbortSignal.timeout(WITHIN_MS) }, resolve).on("error", reject);
  });
}
