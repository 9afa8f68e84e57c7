import { X509Certificate } from "node:crypto";
import { connect } from "node:tls";
import type { HostFacts, K3sState } from "@pi-controller/hosts";
import { parseKubeconfig } from "@pi-controller/kube";
import { SerialQueue, type Unsubscribe } from "@pi-controller/runtime";
import { clustersCollection, disabledIn, type KubeNodeRecord, kubeHealthCollection } from "../records.ts";
import type { K3sClient } from "../root/index.ts";
import type { NodeComponents } from "../steps/run-k3s.ts";
import { ingressFindings } from "../survey/ingress-ports.ts";
import { addressDrift } from "./address-drift.ts";

const KUBELET_PORT = 10_250;
const API_PORT = 6_443;

/**
 * Compares this machine with what its cluster needs, and publishes the result when it changes.
 *
 * @param reportedProblem returns a problem that another feature has found, if any
 */
export function healthPublisher(
  components: Omit<NodeComponents, "publishHealth" | "reportDrift">,
  reportedProblem: () => readonly string[],
): NodeComponents["publishHealth"] {
  const { documents, host, logger, nodes, own } = components;
  // Checks run in sequence, so that an older result never overwrites a newer one.
  const looks = new SerialQueue();
  return () =>
    looks.run(look).catch((error: unknown) => {
      logger.warn({ error }, "Failed to check this node's Kubernetes status");
    });

  /** Programs that have started listening on the ingress ports since the cluster was created. */
  async function blockedPrograms({ cluster }: KubeNodeRecord): Promise<readonly string[]> {
    const settings = documents.mesh.collection(clustersCollection).get(cluster.id);
    if (settings === undefined) return [];
    const findings = ingressFindings(await host.listeners(), disabledIn(settings));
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
    const address = await addressDrift(record, facts, host);
    const blocked = await blockedPrograms(record);
    const template =
      record.template && (await (await import("../templates/node-files.ts")).templateDrift(host));
    const health = documents.own.collection(kubeHealthCollection);
    // It may have left its cluster meanwhile.
    if (own.get() === undefined) return;
    await health.put(nodes.self, {
      node: nodes.self,
      version: facts.k3s.version,
      certificateExpiresAt:
        // K3s does not answer while it restarts, so keep the previous value.
        certificateEndMs === undefined
          ? (health.get(nodes.self)?.certificateExpiresAt ?? null)
          : new Date(certificateEndMs).toISOString(),
      drift: [
        ...findDrift(record, facts, certificateEndMs),
        address,
        ...blocked,
        template?.files,
        template?.manifests,
        ...reportedProblem(),
      ]
        .filter((text) => text !== undefined)
        .map((text) => text.slice(0, 300)),
      ...(template?.files !== undefined && { hasChangedTemplateFiles: true }),
    });
  }
}

/** Publishes this node's health as soon as it has joined, because users look at a new cluster at once. */
export function publishHealthOnJoining({ own, publishHealth }: NodeComponents): Unsubscribe {
  let wasMember = own.get()?.state === "member";
  return own.observe(() => {
    const isMember = own.get()?.state === "member";
    if (isMember && !wasMember) void publishHealth();
    wasMember = isMember;
  });
}

const SOON_MS = 30 * 24 * 3_600_000;
const LEAST_FREE_BYTES = 1024 ** 3;

/**
 * Describes each way in which this machine differs from what its cluster needs; undefined for each check that passes.
 *
 * @param certificateEndMs when the first certificate expires, in ms since 1970
 */
function findDrift(
  record: KubeNodeRecord,
  facts: HostFacts,
  certificateEndMs: number | undefined,
): readonly (string | undefined)[] {
  return [
    k3sDrift(facts.k3s, record),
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
  if (state === "failed") return `K3s failed to start: ${reason ?? "reason unknown"}`;
  if (state === "starting") return `K3s has not finished starting${reason === null ? "" : `: ${reason}`}`;
  if (state === "stopped") return "K3s is stopped: start it with systemctl start k3s or k3s-agent";
  if (state === "removed" || state === "foreign") return "K3s was removed or replaced manually";
  return role === record.role ? undefined : `K3s is running as ${role} instead of ${record.role}`;
}

/**
 * When a server's client certificates expire. K3s issues them together; those on its ports can be much newer.
 *
 * @returns ms since 1970; undefined if there is no kubeconfig
 */
function adminCertificateEnd(host: Pick<K3sClient, "kubeconfig">): Promise<number | undefined> {
  return host.kubeconfig().then(
    (text) =>
      Date.parse(new X509Certificate(Buffer.from(parseKubeconfig(text).certificate, "base64")).validTo),
    () => undefined,
  );
}

const WITHIN_MS = 5_000;

/**
 * When the certificate on a port expires. Nothing is sent or trusted, so its issuer does not matter.
 *
 * @returns ms since 1970; undefined if nothing answers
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
