import type { RootAccess } from "@pi-controller/hosts";
import type { Board, MetricsSample } from "@pi-controller/schema";
import type { InterfaceState } from "../contract/interface-types.ts";

/** Port: the machine that the doctor checks. Nothing here needs root, or changes anything. */
export interface ExaminedMachine {
  readonly board: Board;
  /** Null if nothing has been measured yet. */
  readonly sample: Pick<MetricsSample, "temperatureCelsius" | "throttling" | "underVoltage"> | null;
  readonly interfaces: readonly InterfaceState[];
  /** Files and programs, with the rights of this process. */
  readonly access: RootAccess;
  /** The machine's wall clock, in ms since 1970. */
  readonly nowMs: number;
  readonly hasRootHelper: boolean;
  readonly peer: ExaminedPeer;
  /** Sends one multicast DNS query and counts the other machines that answer. Undefined if the peer does not use multicast. */
  readonly countMulticastNeighbours: (() => Promise<number>) | undefined;
}

interface ExaminedPeer {
  readonly version: string;
  /** In ms since 1970. */
  readonly buildDateMs: number;
  /** The Unix user that it runs as; undefined for the user of this process. */
  readonly user: string | undefined;
  readonly isRunning: boolean;
  /** Whether another machine runs with this node's identity; undefined if the mesh was not asked. */
  readonly isCopied: boolean | undefined;
  readonly dataDirectory: string;
  /** The memory settings that the peer has chosen for its available memory. */
  readonly memory: { readonly name: "small" | "normal"; readonly limitBytes: number };
  /** The TCP ports that it listens on. */
  readonly ports: readonly number[];
}
