// The addresses of a cluster's nodes. Each peer writes its own on its Node with the kubelet's credentials, so the cluster
// vouches for them. The mesh's announcements would not do, because any member can change those.

import { BlockList, isIPv4 } from "node:net";
import type { KubeNode } from "@pi-controller/kube/objects";
import { isLoopback, Reconciler, repeat, type Service, type Timer } from "@pi-controller/runtime";
import { nodeIdSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { OffersComponents } from "./components.ts";
import type { Kube, OfferedPort } from "./ports.ts";
import { MAX_NODE_ADDRESSES, type ReportedNode } from "./reports.ts";

const ANNOTATION = "pi-controller.io/peer-addresses";
/** Reading the machine's addresses is cheap, and the kernel's notifications would need a native module. */
const CHECK_MS = 5_000;
/** How often to write unchanged addresses, in case the Node has been replaced. Kubernetes stores nothing if it has not. */
const REWRITE_MS = 600_000;

const annotationSchema = z.object({
  id: nodeIdSchema,
  addresses: z.array(z.ipv4()),
  filtered: z.array(z.string()).optional(),
  cannotFilter: z.boolean().optional(),
});

/** @param ranges in CIDR notation */
export function isInRanges(address: string, ranges: readonly string[]): boolean {
  const list = new BlockList();
  for (const [network = "", length] of ranges.map((range) => range.split("/")))
    list.addSubnet(network, Number(length));
  return list.check(address);
}

export function isReady({ status }: KubeNode): boolean {
  return status?.conditions?.some((each) => each.type === "Ready" && each.status === "True") ?? false;
}

/** Lists only IPv4 addresses, because node ports exist only in the family of the cluster's Services. */
export function describeNode({ metadata, status }: KubeNode): ReportedNode {
  const own = (status?.addresses ?? [])
    .filter(({ type }) => type === "InternalIP")
    .map(({ address }) => address);
  const annotated = parseAnnotation(metadata.annotations?.[ANNOTATION]);
  // Kubernetes keeps the address that K3s was configured with, even if the machine has lost it.
  const current = annotated?.addresses.length ? annotated.addresses : own;
  const addresses = new Set([...own.filter((address) => current.includes(address)), ...current]);
  return {
    name: metadata.name,
    id: annotated?.id ?? null,
    addresses: [...addresses]
      .filter((each) => isIPv4(each) && !isLoopback(each))
      .slice(0, MAX_NODE_ADDRESSES),
  };
}

/** Whether a node's peer has confirmed that it keeps other machines away from a node port. */
export function isFilteredOn({ metadata }: KubeNode, port: number, protocol: string): boolean {
  return (
    parseAnnotation(metadata.annotations?.[ANNOTATION])?.filtered?.includes(
      `${port}/${protocol.toLowerCase()}`,
    ) === true
  );
}

/** Whether a node's peer has failed to filter. One that has merely restarted confirms nothing for a while, but keeps its filter. */
export function cannotFilter({ metadata }: KubeNode): boolean {
  return parseAnnotation(metadata.annotations?.[ANNOTATION])?.cannotFilter === true;
}

function parseAnnotation(text = "null"): z.infer<typeof annotationSchema> | undefined {
  try {
    return annotationSchema.safeParse(JSON.parse(text)).data;
  } catch {
    return undefined;
  }
}

/** Keeps the annotation on this node's Node up to date. */
export class NodeAnnotator implements Service {
  readonly name = "annotation of this node's addresses";
  readonly #components: OffersComponents;
  readonly #kubeName: string;
  readonly #kube: Kube;
  readonly #writes: Reconciler;
  #checks: Timer | undefined;
  #filter: Pick<z.infer<typeof annotationSchema>, "cannotFilter" | "filtered"> = { filtered: [] };
  #written: { readonly text: string; readonly atMs: number } | undefined;

  constructor(components: OffersComponents, kubeName: string) {
    this.#components = components;
    this.#kubeName = kubeName;
    this.#kube = components.machine.openApi(components.nodeKubeconfig);
    this.#writes = new Reconciler(components, {
      pass: () => this.#write(),
      failureMessage: "Could not tell the cluster this node's addresses; retrying",
      logLevel: "info",
      retry: false,
    });
  }

  async start(): Promise<void> {
    const check = () => this.#writes.trigger();
    this.#checks = repeat(this.#components.clock, CHECK_MS, check, check);
    check();
  }

  async stop(): Promise<void> {
    this.#checks?.cancel();
    this.#writes.stop();
    this.#kube.close();
    await this.#writes.settled();
  }

  noteFiltered(ports: readonly OfferedPort[] | null): void {
    this.#filter =
      ports === null
        ? { cannotFilter: true }
        : { filtered: ports.map(({ port, protocol }) => `${port}/${protocol}`) };
    if (this.#checks !== undefined) this.#writes.trigger();
  }

  async #write(): Promise<void> {
    const { clock, clusters, machine, nodes } = this.#components;
    const { networks } = clusters.reserved();
    const addresses = machine.addresses().filter((address) => !isInRanges(address, networks));
    const text = JSON.stringify({ id: nodes.self, addresses, ...this.#filter });
    if (this.#written?.text === text && clock.monotonic() - this.#written.atMs < REWRITE_MS) return;
    await this.#kube.merge(`/api/v1/nodes/${this.#kubeName}`, {
      metadata: { annotations: { [ANNOTATION]: text } },
    });
    this.#written = { text, atMs: clock.monotonic() };
  }
}
