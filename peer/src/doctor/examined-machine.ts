import { networkInterfaces } from "node:os";
import { localAccess } from "@pi-controller/hosts";
import type { ExaminedMachine } from "@pi-controller/machine/doctor";
import type { MachineClient } from "@pi-controller/machine/root";
import { isLoopback } from "@pi-controller/runtime";
import type { Config } from "../config/config.ts";
import { buildDateMs, productVersion } from "../version.ts";
import { countMulticastNeighbours } from "./multicast-probe.ts";

/** Facts that a running peer already has, and that `pi-controller doctor` must look up itself. */
export interface KnownFacts
  extends Pick<ExaminedMachine, "board" | "hasRootHelper" | "nowMs" | "sample">,
    Pick<ExaminedMachine["peer"], "isCopied" | "isRunning" | "ports" | "user"> {
  readonly host: Pick<MachineClient, "interfaces">;
}

/** This machine, as the doctor sees it. */
export async function examinedMachine(
  { dataDir, listen, mdns }: Pick<Config, "dataDir" | "listen" | "mdns">,
  { host, isCopied, isRunning, ports, user, ...facts }: KnownFacts,
): Promise<ExaminedMachine> {
  const usesMulticast = mdns && !listen.every(isLoopback);
  return {
    ...facts,
    interfaces: await host.interfaces(),
    access: localAccess(),
    peer: {
      version: productVersion(),
      buildDateMs: buildDateMs(),
      dataDirectory: dataDir,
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
