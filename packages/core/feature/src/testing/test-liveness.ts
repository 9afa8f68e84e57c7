import type { MembershipState, NodeId } from "@pi-controller/schema";

/** Who is up, and who can reach whom. It replaces the failure detector, so it is right at once and needs no timers. */
export class TestLiveness {
  readonly #onChange: (nodes: readonly NodeId[]) => void;
  readonly #states = new Map<NodeId, MembershipState>();
  /** Keyed by the observed node, and then by the observer. The key undefined stands for all observers. */
  readonly #overrides = new Map<NodeId, Map<NodeId | undefined, MembershipState | undefined>>();
  #sides: readonly (readonly NodeId[])[] = [];

  /** @param onChange gets the nodes whose state may have changed for some observer */
  constructor(onChange: (nodes: readonly NodeId[]) => void) {
    this.#onChange = onChange;
  }

  stateOf(node: NodeId, observer: NodeId): MembershipState {
    if (node === observer) return "alive";
    const overrides = this.#overrides.get(node);
    const state = this.#states.get(node) ?? "unknown";
    const isCutOff = state === "alive" && this.sideOf(node) !== this.sideOf(observer);
    return overrides?.get(observer) ?? overrides?.get(undefined) ?? (isCutOff ? "dead" : state);
  }

  /** Equal for nodes that no partition separates. */
  sideOf(node: NodeId): number {
    return this.#sides.findIndex((side) => side.includes(node));
  }

  setState(node: NodeId, state: MembershipState): void {
    this.#states.set(node, state);
    this.#onChange([node]);
  }

  setSides(sides: readonly (readonly NodeId[])[]): void {
    this.#sides = sides;
    this.#onChange([...this.#states.keys()]);
  }

  override(node: NodeId, state: MembershipState | undefined, observer: NodeId | undefined): void {
    this.#overrides.set(node, new Map(this.#overrides.get(node)).set(observer, state));
    this.#onChange([node]);
  }
}
