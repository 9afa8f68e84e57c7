import { type Finding, finding, nodeProblemKey, type Problem } from "@pi-controller/feature/problems";
import { asSentence } from "@pi-controller/feature/sentence";
import type { Clock } from "@pi-controller/runtime";
import type { MeshAddress } from "./contract/index.ts";

type AddressNode = MeshAddress["nodes"][number];

const KEY = "virtual address";
/** Enough for keepalived to start and elect a holder, and for that news to arrive. */
const TAKEOVER_MS = 30_000;
const COMMON = {
  page: "mesh",
  manual: "guides/names#a-virtual-address",
  right: { verb: "get", resource: "mesh" },
} as const;

/** Reports a virtual address that no node holds. */
export class VacancyWatch {
  readonly #clock: Pick<Clock, "monotonic">;
  /** Undefined until the first check. */
  #latest: MeshAddress | undefined;
  /** By the monotonic clock; undefined while a node holds the address. */
  #vacantSinceMs: number | undefined;

  constructor(clock: Pick<Clock, "monotonic">) {
    this.#clock = clock;
  }

  /** Call it every few seconds while there is an address. */
  record(view: MeshAddress): void {
    if (!isVacant(view) || view.address !== this.#latest?.address) this.#vacantSinceMs = undefined;
    if (isVacant(view)) this.#vacantSinceMs ??= this.#clock.monotonic();
    this.#latest = view;
  }

  findings(): Finding[] {
    if (this.#latest === undefined) return [{ undecided: KEY }];
    const { address, nodes } = this.#latest;
    if (address === null) return [];
    const problem: Problem = {
      ...COMMON,
      key: KEY,
      severity: "warning",
      title: `No node answers at the virtual address ${address}`,
      remedy:
        "The page Mesh settings shows why each node does not hold it. If your network has changed, choose a new address.",
      causes: causesOf(nodes),
      isMeshWide: true,
      alert: { topic: "nodes" },
    };
    return [finding(this.#isOverdue(), problem, `The virtual address ${address} answers again`)];
  }

  /** @returns undefined while a takeover may still be under way */
  #isOverdue(): boolean | undefined {
    if (this.#vacantSinceMs === undefined) return false;
    return this.#clock.monotonic() - this.#vacantSinceMs >= TAKEOVER_MS ? true : undefined;
  }
}

/** Simulated machines share no network, so none of them ever holds the address. */
function isVacant({ nodes }: MeshAddress): boolean {
  return nodes.some(({ simulated }) => !simulated) && !nodes.some(({ state }) => state === "has-it");
}

/** Nodes that are down explain the vacancy only if no other is ready to take over. */
function causesOf(nodes: readonly AddressNode[]): string[] {
  if (nodes.some(({ state }) => state === "ready")) return [];
  return nodes.filter(({ state }) => state === "unknown").map(({ id }) => nodeProblemKey(id));
}

/**
 * Only advice, because users leave a node out by not installing keepalived on it.
 *
 * @param failure see `VirtualAddressReconciler.failure`
 */
export function keepalivedFindings(nodeName: string, failure: string | null | undefined): Finding[] {
  const key = "keepalived";
  if (failure === undefined) return [{ undecided: key }];
  if (failure === null) return [];
  const problem: Problem = {
    ...COMMON,
    key,
    severity: "info",
    title: `${nodeName} cannot apply the virtual address setting`,
    text: asSentence(failure),
    remedy: "If this node should take part, fix that there. It tries again every half minute.",
    causes: ["storage", KEY],
  };
  return [problem];
}
