// What a plan is made from, and what its checks find.
import type { NodeId } from "@pi-controller/schema";
import type { NodePlan, PublishedPort } from "../contract/index.ts";
import type { ComposeConfig } from "./compose-config.ts";

export interface UsedPort {
  /** Empty for all of the node's addresses. */
  readonly address: string;
  readonly port: number;
  readonly protocol: PublishedPort["protocol"];
  /** The app that has it, running or not; null for anything else. */
  readonly app: string | null;
  /** What else has it, such as `systemd-resolved`, if that is known. */
  readonly holder?: string;
}

export interface Container {
  readonly name: string;
  /** The Compose project that created it, whether or not that is an app. */
  readonly project: string | null;
  /** Null if we did not start it. */
  readonly app: string | null;
}

export interface NodeFacts {
  readonly id: NodeId;
  readonly name: string;
  /** Docker's platform, such as `linux/arm64`. The kernel's is wrong on a 32-bit system with a 64-bit kernel. */
  readonly platform: string;
  readonly totalMemoryBytes: number;
  /** Includes what the app uses now, because an update stops it first. */
  readonly availableMemoryBytes: number;
  /** Whether the kernel has the memory cgroup. Raspberry Pi OS turns it off. */
  readonly canLimitMemory: boolean;
  readonly freeDiskBytes: number;
  readonly addresses: readonly string[];
  /** The networks that the node reaches without Docker, such as its LAN and its cluster's, in CIDR notation. */
  readonly routes: readonly string[];
  /** Without the ports that the proxy gives up for an app. */
  readonly ports: readonly UsedPort[];
  /** Those of `needsOf(...).paths` that exist. */
  readonly paths: readonly string[];
  readonly containers: readonly Container[];
  readonly networks: readonly string[];
  readonly volumes: readonly string[];
  /** The volumes that are known to hold the data of another app or project. */
  readonly foreignVolumes: readonly string[];
}

export type ImageFacts =
  | {
      /** `present` is on the node already. */
      readonly state: "present" | "available";
      /** Such as `linux/arm/v7`; empty if unknown. */
      readonly platforms: readonly string[];
      readonly downloadBytes?: number;
      /** The TCP ports of its `EXPOSE` instructions. */
      readonly exposedPorts?: readonly number[];
    }
  /** `missing`: the registry does not have it, or refuses access. `unreachable`: the registry did not answer. */
  | { readonly state: "missing" | "unreachable"; readonly reason: string };

/** By the name in the Compose file. An image without an entry is not checked. */
export type Images = ReadonlyMap<string, ImageFacts>;

export interface ComposeApp {
  readonly name: string;
  /** The absolute path of the app's folder on the node. */
  readonly folder: string;
  readonly config: ComposeConfig;
}

/** A refusal, or a remark if it has no cause. */
export interface Finding {
  readonly cause?: NodePlan["refusals"][number]["cause"];
  readonly message: string;
}

export const refusal = (cause: NonNullable<Finding["cause"]>, message: string): Finding => ({
  cause,
  message,
});
export const remark = (message: string): Finding => ({ message });
export const listed = (items: Iterable<string>): string => new Intl.ListFormat("en-GB").format(items);
