import type { DeviceDirectory } from "@pi-controller/device-model";
import type { FeatureContext } from "@pi-controller/feature";
import type { ProblemSource } from "@pi-controller/feature/problems";
import type { ResourceContext } from "@pi-controller/feature/resources";
import type { SecretsContext } from "@pi-controller/feature/secrets";
import type { Unsubscribe } from "@pi-controller/runtime";
import type { MeshEvent, NodeId } from "@pi-controller/schema";
import type { CustomAlert, LastingAlarm } from "./contract/index.ts";
import type { manifest } from "./manifest.ts";

/** The port through which rules send alerts. */
export interface AlertSender {
  /** Queues an alert for every channel with the topic `rules`. Does nothing if there is none, and does not wait for delivery. */
  readonly send: (alert: CustomAlert) => Promise<void>;
  /** Whether an alert of this node's rules has yet to be delivered. */
  readonly isSending: () => boolean;
  /**
   * Reports an alarm at once to every channel with the topic `rules`, unless its key is already raised on this node, even from
   * before a restart; then it only updates the reminders. Does nothing in a mesh without channels.
   */
  readonly raise: (alarm: LastingAlarm) => Promise<void>;
  /**
   * Sends an all-clear to the channels that got the alarm. Does nothing unless the key is raised.
   *
   * @param reason why it ended, if the problem itself may not have, such as "The rule was deleted."
   * @param detail for an all-clear, such as the readings
   */
  readonly clear: (key: string, reason?: string, detail?: string) => Promise<void>;
  /** The keys that are raised on this node, so that a caller can clear those whose cause is gone. */
  readonly raisedKeys: () => Promise<readonly string[]>;
}

export interface PageAddress {
  /** Without a trailing slash. */
  readonly url: string;
  /** Whether it follows from the owner's settings. Other nodes then prefer it to their own IP addresses. */
  readonly isConfigured: boolean;
}

export interface AlertsPorts {
  /** The findings of all features on this node. */
  readonly findings: Required<Pick<ProblemSource, "current" | "observe">>;
  readonly devices: Pick<DeviceDirectory, "get" | "list">;
  /** Where people open this node's web UI. Undefined while that is not known. */
  readonly pageAddress: () => PageAddress | undefined;
  /** Calls back with the events of all features and nodes. */
  readonly observeEvents: (listener: (event: MeshEvent) => void) => Unsubscribe;
  /** The restart or shutdown that a node has announced, and not come back from. */
  readonly downtimeOf: (node: NodeId) => "restart" | "shutdown" | undefined;
}

/** The part of a node's view that alerts depend on. */
export interface NodeFacts {
  readonly membership: { readonly bootEpoch: number };
}

export interface AlertsContext
  extends ResourceContext,
    SecretsContext,
    Pick<FeatureContext<typeof manifest>, "newId" | "state" | "timeZone"> {
  /** `get` throws NOT_FOUND for a member that is not in the roster yet. */
  readonly roster: { get(id: NodeId): { readonly value: NodeFacts } };
}
