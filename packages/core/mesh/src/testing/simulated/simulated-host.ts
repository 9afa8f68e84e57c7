import type { NodeId } from "@pi-controller/schema";
import type { Host, Peer } from "./model.ts";
import { MachineCounters } from "./traffic-counters.ts";

/** A machine of a simulated network: its address and its kernel outlive its processes. */
export class SimulatedHost implements Host {
  readonly id: NodeId;
  /** Its zero-based index among all machines. */
  readonly index: number;
  readonly address: string;
  readonly counters = new MachineCounters();
  /** The process that runs there. */
  peer: Peer | undefined;
  state: "on" | "paused" | "off" = "on";
  /** Monotonic ms. */
  stateSinceMs = 0;

  constructor(id: NodeId, index: number, address: string) {
    this.id = id;
    this.index = index;
    this.address = address;
  }

  /** Whether this process is running here, and is neither paused nor dead. */
  runs(peer: Peer): boolean {
    return this.peer === peer && this.state === "on";
  }
}
