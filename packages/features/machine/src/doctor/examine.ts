import { networkInterfaces } from "node:os";
import { localAccess } from "@pi-controller/hosts";
import { isLoopback } from "@pi-controller/runtime";
import type { MachineClient } from "../root/index.ts";
import type { ExaminedMachine } from "./examined-machine.ts";
import { countMulticastNeighbours } from "./multicast-probe.ts";

/** How the peer on this machine is built and configured. */
export interface PeerSetup
  extends Pick<ExaminedMachine["peer"], "buildDateMs" | "dataDirectory" | "memory" | "version"> {
  readonly listen: readonly string[];
  readonly mdns: boolean;
}

/** Facts that a running peer already has, and that `pi-controller doctor` must look up itself. */
export interface KnownFacts
  extends Pick<ExaminedMachine, "board" | "hasRootHelper" | "nowMs" | "sample">,
    Pick<ExaminedMachine["peer"], "isCopied" | "isRunning" | "ports" | "user"> {
  readonly host: Pick<MachineClient, "interfaces">;
}

/** Collects everything about this machine that the checks look at. */
export async function examineMachine(
  { listen, mdns, ...setup }: PeerSetup,
  { host, isCopied, isRunning, ports, user, ...facts }: KnownFacts,
): Promise<ExaminedMachine> {
  const usesMulticast = mdns && !listen.every(isLoopback);
  return {
    ...facts,
    interfaces: await host.interfaces(),
    access: localAccess(),
    peer: {
      ...setup,
      isCopied,
      isRunning,
      ports,
      user,
    },
    countMulticastNeighbours: usesMulticast ? () => countMulticastNeighbours(ownAddresses()) : undefined,
  };
}

function ownAddresses(): readonly string[] {
  return Object.values(networkInterfaces())
    .flatMap((infos) => infos ?? [])
    .filter(({ family, internal }) => family === "IPv4" && !internal)
    .map(({ address }) => address);
}
