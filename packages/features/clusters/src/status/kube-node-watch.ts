import { X509Certificate } from "node:crypto";
import { connect } from "node:tls";
import type { Host, HostFacts, K3sState } from "@pi-controller/hosts";
import { parseKubeconfig } from "@pi-controller/kube";
import { SerialQueue, type Unsubscribe } from "@pi-controller/runtime";
import { clustersCollection, type KubeNodeRecord, kubeHealthCollection } from "../records.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { addressOf } from "../survey/find-obstacles.ts";
import { ingressFindings } from "../survey/ingress-ports.ts";

const KUBELET_PORT = 10_250;
const API_PORT = 6_443;

/**
 * Compares the machine of a kube node with what its cluster needs, and tells the mesh when that changes.
 *
 * @param reportedProblem what another feature has found wrong, if anything
 */
export function healthTeller(
  components: Omit<NodeComponents, "tellHealth">,
  reportedProblem: () => string | undefined,
): NodeComponents["tellHealth"] {
  const { documents, host, logger, nodes, own } = components;
  // What was seen later has to be told later.
  const looks = new SerialQueue();
  return () =>
    looks.run(look).catch((error: unknown) => {
      logger.warn({ error }, "This node's Kubernetes could not be looked at");
    });

  /** Programs that have moved to the ingress ports since the cluster was created. */
  async function blockedPrograms({ cluster }: KubeNodeRecord): Promise<readonly string[]> {
    const settings = documents.mesh.collection(clustersCollection).get(cluster.id);
    if (settings === undefined) return [];
    const findings = ingressFindings(await host.listeners(), settings.disable);
    return findings.map(({ message }) => `${message}: move that program to another port`);
  }

  /** Costs nothing on a node that is in no cluster. */
  async function look(): Promise<void> {
    const record = own.get();
    if (record?.state !== "member" || record.address === null) return;
    const facts = await host.facts();
    const ports = record.role === "server" ? [KUBELET_PORT, API_PORT] : [KUBELET_PORT];
    const ends = await Promise.all(ports.map((port) => certificateEnd(record.address as string, port)));
    if (record.role === "server" && ends.some((end) => end !== undefined))
      ends.push(await adminCertificateEnd(host));
    const certificateEndMs = ends.filter((end) => end !== undefined).sort((a, b) => a - b)[0];
    const blocked = await blockedPrograms(record);
    const health = documents.own.collection(kubeHealthCollection);
    // It may have left its cluster meanwhile.
    if (own.get() === undefined) return;
    await health.put(nodes.self, {
      node: nodes.self,
      version: facts.k3s.version,
      certificateExpiresAt:
        // While K3s restarts nobody answers; its certificates are the same.
        certificateEndMs === undefined
          ? (health.get(nodes.self)?.certificateExpiresAt ?? null)
          : new Date(certificateEndMs).toISOString(),
      drift: [...findDrift(record, facts, certificateEndMs), ...blocked, reportedProblem()]
        .filter((text) => text !== undefined)
        .map((text) => text.slice(0, 300)),
    });
  }
}

/** People look at a cluster as soon as it is there, and not at the next periodic check. */
export function tellHealthOnJoining({ own, tellHealth }: NodeComponents): Unsubscribe {
  let wasMember = own.get()?.state === "member";
  return own.observe(() => {
    const isMember = own.get()?.state === "member";
    if (isMember && !wasMember) void tellHealth();
    wasMember = isMember;
  });
}

const SOON_MS = 30 * 24 * 3_600_000;
const LEAST_FREE_BYTES = 1024 ** 3;

/**
 * What on the machine of a kube node is not as its cluster needs it, for people; undefined for each check that passes.
 *
 * @param certificateEndMs the first end of a certificate, ms since 1970
 */
function findDrift(
  record: KubeNodeRecord,
  facts: HostFacts,
  certificateEndMs: number | undefined,
): readonly (string | undefined)[] {
  const address = addressOf(facts);
  return [
    k3sDrift(facts.k3s, record),
    address !== record.address && record.address !== null
      ? `Its address changed from ${record.address} to ${address ?? "none"}: assign the old address permanently in your router`
      : undefined,
    facts.disk.freeBytes < LEAST_FREE_BYTES
      ? "Its disk is nearly full: Kubernetes will soon move pods away"
      : undefined,
    // The automatic restart has not happened, or has not helped.
    certificateEndMs !== undefined && certificateEndMs - facts.nowMs < SOON_MS
      ? "Its certificates expire soon: restart K3s on this node to renew them"
      : undefined,
  ];
}

function k3sDrift({ state, role, reason }: K3sState, record: KubeNodeRecord): string | undefined {
  if (state === "failed") return `K3s does not start: ${reason ?? "reason unknown"}`;
  if (state === "starting") return `K3s has not finished starting${reason === null ? "" : `: ${reason}`}`;
  if (state === "stopped") return "K3s is stopped: start it with systemctl start k3s or k3s-agent";
  if (state === "removed" || state === "foreign") return "K3s was removed or replaced manually";
  return role === record.role ? undefined : `K3s runs as ${role}, not as ${record.role}`;
}

/**
 * When a server's client certificates end, which K3s issues together. Those at its ports can be much newer.
 *
 * @returns ms since 1970; undefined when there is no kubeconfig
 */
function adminCertificateEnd(host: Pick<Host, "kubeconfig">): Promise<number | undefined> {
  return host.kubeconfig().then(
    (text) =>
      Date.parse(new X509Certificate(Buffer.from(parseKubeconfig(text).certificate, "base64")).validTo),
    () => undefined,
  );
}

const WITHIN_MS = 5_000;

/**
 * When the certificate ends that a port shows. Nothing is sent there and nothing of it believed, so who has signed it does
 * not matter.
 *
 * @returns ms since 1970; undefined when nobody answers
 */
function certificateEnd(host: string, port: number): Promise<number | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, rejectUnauthorized: false, timeout: WITHIN_MS }, () => {
      finish(Date.parse(socket.getPeerCertificate().valid_to));
    });
    const finish = (endMs: number) => {
      socket.destroy();
      resolve(Number.isNaN(endMs) ? undefined : endMs);
    };
    socket.on("error", () => finish(Number.NaN)).on("timeout", () => finish(Number.NaN));
  });
}
