import { connect } from "node:tls";
import type { Documents } from "@pi-controller/document";
import type { Host, HostFacts, K3sState } from "@pi-controller/hosts";
import {
  type Clock,
  jitter,
  type Logger,
  type Random,
  repeat,
  SerialQueue,
  type Service,
  type Timer,
  type Unsubscribe,
} from "@pi-controller/runtime";
import type { MeshNodesPort } from "../ports.ts";
import { type KubeNodeRecord, kubeHealthCollection, kubeNodesCollection } from "../records.ts";
import { OwnKubeNode } from "../steps/components.ts";
import { addressOf } from "../survey/find-obstacles.ts";

export interface KubeNodeWatchComponents {
  readonly host: Host;
  readonly nodes: MeshNodesPort;
  readonly documents: Pick<Documents, "own" | "mesh">;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/** A look starts a dozen small programs. */
const EVERY_MS = 120_000;
const KUBELET_PORT = 10_250;
const API_PORT = 6_443;

/** Compares the machine of a kube node with what its cluster needs, and tells the mesh when that changes. */
export class KubeNodeWatch implements Service {
  readonly name = "kube node watch";
  readonly #components: KubeNodeWatchComponents;
  readonly #own: OwnKubeNode;
  /** What was seen later has to be told later. */
  readonly #looks = new SerialQueue();
  #timer: Timer | undefined;
  #unsubscribe: Unsubscribe | undefined;

  constructor(components: KubeNodeWatchComponents) {
    this.#components = components;
    this.#own = new OwnKubeNode(components);
  }

  async start(): Promise<void> {
    const { clock, documents, random } = this.#components;
    const tell = () => this.tell();
    this.#timer = repeat(
      clock,
      () => jitter(random, EVERY_MS, 0.2),
      tell,
      () => undefined,
    );
    // People look at a cluster as soon as it is there, and not in two minutes.
    let wasMember = this.#own.get()?.state === "member";
    this.#unsubscribe = documents.own.collection(kubeNodesCollection).observe(() => {
      const isMember = this.#own.get()?.state === "member";
      if (isMember && !wasMember) void this.tell();
      wasMember = isMember;
    });
  }

  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#unsubscribe?.();
  }

  /** Looks now, and tells the mesh what it sees. Never throws. */
  async tell(): Promise<void> {
    try {
      await this.#looks.run(() => this.#look());
    } catch (error) {
      this.#components.logger.warn({ error }, "This node's Kubernetes could not be looked at");
    }
  }

  /** Costs nothing on a node that is in no cluster. */
  async #look(): Promise<void> {
    const { documents, host, nodes } = this.#components;
    const record = this.#own.get();
    if (record?.state !== "member" || record.address === null) return;
    const facts = await host.facts();
    const ports = record.role === "server" ? [KUBELET_PORT, API_PORT] : [KUBELET_PORT];
    const ends = await Promise.all(ports.map((port) => certificateEnd(record.address as string, port)));
    const certificateEndMs = ends.filter((end) => end !== undefined).sort((a, b) => a - b)[0];
    const health = documents.own.collection(kubeHealthCollection);
    // It may have left its cluster meanwhile.
    if (this.#own.get() === undefined) return;
    await health.put(nodes.self, {
      node: nodes.self,
      version: facts.k3s.version,
      certificateExpiresAt:
        // While K3s restarts nobody answers; its certificates are the same.
        certificateEndMs === undefined
          ? (health.get(nodes.self)?.certificateExpiresAt ?? null)
          : new Date(certificateEndMs).toISOString(),
      drift: findDrift(record, { facts, certificateEndMs }),
    });
  }
}

const SOON_MS = 30 * 24 * 3_600_000;
const LEAST_FREE_BYTES = 1024 ** 3;

export interface OwnMachine {
  readonly facts: HostFacts;
  /** The first end of a certificate, ms since 1970. */
  readonly certificateEndMs: number | undefined;
}

/** What on the machine of a kube node is not as its cluster needs it, for people. */
function findDrift(record: KubeNodeRecord, { facts, certificateEndMs }: OwnMachine): string[] {
  const address = addressOf(facts);
  const found = [
    k3sDrift(facts.k3s, record),
    address !== record.address && record.address !== null
      ? `Its address changed from ${record.address} to ${address ?? "none"}: assign the old address permanently in your router`
      : undefined,
    facts.disk.freeBytes < LEAST_FREE_BYTES
      ? "Its disk is nearly full: Kubernetes will soon move pods away"
      : undefined,
    // K3s renews what ends within 120 days, but only when it starts.
    certificateEndMs !== undefined && certificateEndMs - facts.nowMs < SOON_MS
      ? "Its certificates expire soon: restart K3s on this node to renew them"
      : undefined,
  ];
  return found.filter((text) => text !== undefined).map((text) => text.slice(0, 300));
}

function k3sDrift({ state, role, reason }: K3sState, record: KubeNodeRecord): string | undefined {
  if (state === "failed") return `K3s does not start: ${reason ?? "reason unknown"}`;
  if (state === "stopped") return "K3s is stopped: start it with systemctl start k3s or k3s-agent";
  if (state === "removed" || state === "foreign") return "K3s was removed or replaced manually";
  return role === record.role ? undefined : `K3s runs as ${role}, not as ${record.role}`;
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
