import type { RestoreSecrets } from "@pi-controller/backups";
import type { TestableGuard } from "@pi-controller/hardware";
import type { libp2pNetwork } from "@pi-controller/mesh/libp2p";
import type { MachineTime } from "@pi-controller/pins";
import type { Clock, KeyCipher, Logger, Random } from "@pi-controller/runtime";
import type { ClockMachine } from "@pi-controller/trust";
import type { OwnCertificates } from "@pi-controller/trust/own-certificates";
import type { LogComponent } from "./config/log-levels.ts";
import type { Log } from "./log.ts";
import type { MemoryProfile } from "./machine/memory-profile.ts";
import type { MemoryDirectory } from "./storage/memory-directory.ts";

/** The environment that the process passes to its peer. */
export interface PeerEnvironment {
  readonly log: Log;
  readonly version: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Only simulations set it. */
  readonly platform?: Platform;
}

/** Replacements for the parts of a machine that cannot follow a virtual clock. */
export interface Platform {
  readonly clock: Clock;
  readonly time: MachineTime;
  readonly clockSource: ClockMachine["source"];
  /** Whether a time server has set the clock since the boot. */
  readonly isSynchronised: () => boolean;
  readonly connectGuard: () => TestableGuard;
  readonly openNetwork: (
    ...args: Parameters<typeof libp2pNetwork>
  ) => Pick<ReturnType<typeof libp2pNetwork>, "circuits" | "gossip" | "inventory" | "network">;
}

/** Returns the dependencies that every component needs, with a logger that tags its lines with `name`. */
export type Component = (name: LogComponent) => {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
};

/** Dependencies that last as long as the process. */
export interface PeerContext extends PeerEnvironment {
  readonly clock: Clock;
  readonly random: Random;
  readonly component: Component;
  /** Creates a connection to this peer's output guard. Only one can be open at a time. */
  readonly connectGuard: () => TestableGuard;
  readonly memory: MemoryProfile;
  /** Passes a restore's password and key from the unclaimed stage to the member, because no card may store them. */
  readonly restoreSecrets: { current?: RestoreSecrets | undefined };
  /** Undefined without the setting `tls-cert`. */
  readonly ownCertificates?: OwnCertificates | undefined;
}

/** Dependencies of one stage of a peer's life. */
export interface StageContext extends PeerContext {
  /** Encrypts and decrypts this node's private key files. */
  readonly keys: KeyCipher;
  /** Holds what the disk refuses. */
  readonly memoryDirectory: MemoryDirectory;
}
