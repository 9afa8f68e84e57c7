import type { DeviceDirectory, MeshAlarms } from "@pi-controller/device-model";
import type { FeatureContext } from "@pi-controller/feature";
import type { ResourceContext } from "@pi-controller/feature/resources";
import type { SecretsContext } from "@pi-controller/feature/secrets";
import type { Requester } from "@pi-controller/procedures";
import type { Access } from "@pi-controller/schema";
import type { manifest } from "./manifest.ts";

/** The origin of a command, for the audit log. */
export interface CommandCaller {
  readonly requester: Requester;
  /** The broker's host. */
  readonly address: string;
}

export interface MqttPorts {
  readonly devices: Pick<DeviceDirectory, "get" | "list" | "observe" | "operate" | "stateOf" | "watchLocal">;
  readonly alarms: Pick<MeshAlarms, "byRule" | "observe">;
  /** Whether another node is taking over from this one, and has not finished. */
  readonly isBeingReplaced?: (node: string) => boolean;
  /** Whether a node was in the mesh that this one was restored from. */
  readonly isOfFormerMesh?: (node: string) => boolean;
  /** The right to see a rule. */
  readonly seeingRule: (rule: string) => Access;
  /** The right to see a device. */
  readonly seeing: (device: string) => Access;
  /** The right to set an output. */
  readonly operating: (device: string) => Access;
  /**
   * Has the gateway authorize and audit `work` as a command to a device.
   *
   * @throws MeshError PERMISSION_DENIED, and whatever `work` throws
   */
  readonly runCommand: (
    caller: CommandCaller,
    device: string,
    work: () => Promise<unknown>,
  ) => Promise<unknown>;
}

export type MqttComponents = MqttPorts &
  ResourceContext &
  SecretsContext &
  Pick<FeatureContext<typeof manifest>, "boardOf" | "roster" | "state">;
