import type { PeerSetup } from "@pi-controller/machine/doctor";
import type { Config } from "../config/config.ts";
import { memoryProfile } from "../machine/memory-profile.ts";
import { buildDateMs, productVersion } from "../version.ts";

/** Describes this peer's build and settings to the doctor. */
export function peerSetup({ dataDir, listen, mdns }: Pick<Config, "dataDir" | "listen" | "mdns">): PeerSetup {
  return {
    version: productVersion(),
    buildDateMs: buildDateMs(),
    dataDirectory: dataDir,
    listen,
    mdns,
    memory: memoryProfile(),
  };
}
