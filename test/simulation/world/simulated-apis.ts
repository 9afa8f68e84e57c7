import type { SimulatedNetwork } from "@pi-controller/mesh/simulated";
import type { Clock } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type { Enrolment } from "@pi-controller/trust";

/** The part of the `World` that requests travel through. */
interface ApiWorld {
  readonly clock: Clock;
  readonly hub: SimulatedNetwork;
  readonly machines: readonly {
    readonly id: NodeId;
    readonly state: string;
    readonly peer: { readonly enrolment: Enrolment } | undefined;
  }[];
}

type Machine = { readonly id: NodeId };

const ROUND_TRIP_MS = 10;
const TIMEOUT_MS = 4_000;

/** Members' HTTP APIs, through which peers that are not, or no longer, admitted can contact the mesh. */
export class SimulatedApis {
  readonly #world: ApiWorld;

  constructor(world: ApiWorld) {
    this.#world = world;
  }

  originOf(machine: Machine): string {
    return originOf(this.#world.hub.addressOf(machine.id));
  }

  /** @throws MeshError UNAVAILABLE if no member answers there, or the member's own error */
  async ask<Answer>(
    from: Machine,
    origin: string,
    ask: (enrolment: Enrolment, address: string) => Answer,
  ): Promise<Answer> {
    const { links } = this.#world.hub;
    const to = this.#world.machines.find((machine) => this.originOf(machine) === origin);
    const isThere = () => to?.state === "running" && links.open(from.id, to.id) && links.open(to.id, from.id);
    await this.#wait(isThere() ? ROUND_TRIP_MS : TIMEOUT_MS);
    const enrolment = to?.peer?.enrolment;
    if (!isThere() || enrolment === undefined)
      throw new MeshError("UNAVAILABLE", `Nobody answers at ${origin}`);
    return ask(enrolment, new URL(this.originOf(from)).hostname);
  }

  #wait(durationMs: number): Promise<void> {
    return new Promise((resolve) => void this.#world.clock.setTimer(resolve, durationMs));
  }
}

/** @param address of a peer, as a multiaddr */
export function originOf(address: string): string {
  const [, , host] = address.split("/");
  return `https://${host}:8080`;
}
