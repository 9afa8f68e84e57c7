import type {
  BrokerUse,
  DeviceBroker,
  DeviceNames,
  DeviceUse,
  MeshAlarms,
  Renaming,
  Sensors,
} from "@pi-controller/device-model";
import type { FeatureContext, MeshContext } from "@pi-controller/feature";
import type { SignedCollectionComponents } from "@pi-controller/feature/signed-collection";
import type { SupervisedOutputs } from "@pi-controller/hardware";
import type {
  BootLevel,
  GpioChange,
  GpioValue,
  NodeGpio,
  Observed,
  ReservationRecord,
  ReservationRequest,
} from "@pi-controller/hardware/schemas";
import type {
  CallContext,
  CallOrigin,
  Feed,
  ProcedureDefinition,
  Procedures,
  Requester,
} from "@pi-controller/procedures";
import type { NodeClock, Unsubscribe } from "@pi-controller/runtime";
import type { Access, ErrorCode, MeshEvent, NodeId } from "@pi-controller/schema";
import type { manifest } from "./manifest.ts";
import type { EditableNames } from "./names/feature.ts";

interface Reserved {
  readonly record: ReservationRecord;
}

type WriteResult =
  | { readonly observed: Observed }
  | {
      readonly error: {
        readonly code: ErrorCode;
        readonly reason?: string | undefined;
        readonly detail: string;
      };
    };

/** The owner of this node's pins, which treats devices like any other holder. */
export interface PinOwner {
  describe(): Promise<Pick<NodeGpio, "header" | "lastStopAt">>;
  list(ids: readonly string[] | undefined, origin: CallOrigin): Promise<readonly Reserved[]>;
  reserve(request: Omit<ReservationRequest, "node">, origin: CallOrigin): Promise<Reserved>;
  rename(
    id: string,
    to: { readonly name: string; readonly token: string },
    origin: CallOrigin,
  ): Promise<void>;
  release(
    id: string,
    options: { readonly token: string | undefined; readonly force: boolean },
    origin: CallOrigin,
  ): Promise<void>;
  read(ids: readonly string[], origin: CallOrigin): Promise<readonly Observed[]>;
  write(
    writes: readonly { id: string; token: string; value: GpioValue }[],
    origin: CallOrigin,
  ): Promise<readonly WriteResult[]>;
}

export interface DevicePins {
  /** Resolves once the pins are restored, which takes seconds after a start. @throws why they never will be */
  readonly owner: () => Promise<PinOwner>;
  /** Why `owner` has not resolved yet, as a sentence for users; undefined if there is no special reason. */
  readonly waitReason?: () => string | undefined;
  /** Resolves as soon as the drivers run. @throws as `owner` */
  readonly outputs: () => Promise<SupervisedOutputs>;
  readonly changes: () => Feed<GpioChange>;
  /** Calls back when a reservation or an emergency stop changes. */
  readonly observe: (listener: () => void) => Unsubscribe;
}

/** The machine's monotonic clock, which keeps running while the peer restarts. */
export interface MachineTime {
  readonly bootId: string;
  uptimeMs(): number;
}

/** Everything about a device's command that its signature covers. */
export interface SensorCommand {
  readonly sensor: string;
  readonly node: NodeId;
  readonly command: string;
  /** Undefined for a command that runs once for each reading. The others keep running, except for `set`. */
  readonly mode: "stream" | "presses" | "set" | "set-stream" | undefined;
  /** With 0, a stream may stay silent. */
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  readonly busDevices: readonly string[];
  readonly serialPorts: readonly string[];
  readonly deviceFiles: readonly string[];
  readonly gpios: readonly number[];
}

/** A value for an output's command. Its id has no spaces, and its text at most 1,000 characters. */
export interface SetRequest {
  readonly id: string;
  readonly value: number;
  readonly text?: string | undefined;
  /** Whether the value stays when the service stops. Otherwise the command is then told to go off. */
  readonly isLasting?: boolean;
  /**
   * The service sets 0 after this time, and reports that as the request `ID-0`. Sending the same id again before then only
   * moves the deadline, and afterwards does nothing.
   */
  readonly leaseMs?: number | undefined;
}

/** An execution that ended with 0 or 1 and printed no error, which is how programs such as `test` say yes and no. */
interface QuietExit {
  readonly code: 0 | 1;
  readonly output: string;
  readonly ageMs: number;
}

/**
 * The output of one execution or a stream's latest lines, also without secrets, and its age; or why there is none. A button's lines
 * are `short`, `long`, `double` or `unknown`. An output gets `send` whenever its service has started, and then the outcomes of its requests.
 */
export type CommandResult =
  | {
      readonly output: string;
      readonly maskedOutput: string;
      readonly ageMs: number;
      readonly request?: string;
      readonly quietExit?: QuietExit;
    }
  | { readonly problem: string; readonly request?: string; readonly quietExit?: QuietExit }
  | { readonly send: (request: SetRequest) => Promise<void> };

/** Runs the commands of devices, with the rights, signatures and sandbox of jobs. */
export interface SensorCommands {
  /** The command that a user has signed for a sensor, as this node has verified it. */
  signed(
    sensor: string,
  ): Promise<{ readonly command: SensorCommand; readonly secretNames: readonly string[] } | undefined>;
  /**
   * Checks that the caller may sign a command, or with `undefined` remove it.
   *
   * @returns a function that does it
   * @throws MeshError PERMISSION_DENIED, INVALID_ARGUMENT, ALREADY_EXISTS
   */
  prepare(
    sensor: string,
    wanted:
      | { readonly command: SensorCommand; readonly secrets: Readonly<Record<string, string>> }
      | undefined,
    call: CallContext,
  ): Promise<() => Promise<unknown>>;
  /** The results of a command on this node. It never starts one. */
  follow(command: SensorCommand, signal: AbortSignal): AsyncIterable<CommandResult>;
  /** Without it, node templates cannot have commands. */
  readonly templates?: {
    /** @throws MeshError INVALID_ARGUMENT; PERMISSION_DENIED unless the user may run it */
    check(command: SensorCommand, requester: Requester): unknown;
    /** Runs the `wanted` commands under the template's signature, leaves the `kept` ones as they are, and ends its others. */
    run(services: {
      readonly template: string;
      readonly signature: string;
      readonly signer: () => Promise<Requester>;
      readonly wanted: readonly SensorCommand[];
      readonly kept: readonly SensorCommand[];
    }): Promise<void>;
  };
}

export interface ReportUrlPorts extends Pick<MeshContext, "signer"> {
  /** The URLs of this node's API. */
  readonly apiUrls: () => readonly string[];
  /** Whether what a user set up at that time goes on. It does not after a theft, or if an earlier release has ended their access. */
  readonly isInForce: (userId: string, atMs: number) => boolean;
}

export interface BlockingRule {
  readonly name: string;
  /** The outputs, covers and thermostats that it blocks. */
  readonly targets: readonly string[];
  /** The devices without which it stops blocking, because it has `whileUnknown: allow`. */
  readonly needs: readonly string[];
}

export interface RuleReferences {
  readonly node: NodeId;
  /** All that the rule names. */
  readonly devices: readonly string[];
  /** Those that it sets or blocks on this node. Empty if the rule is disabled. */
  readonly outputs: readonly string[];
}

export interface DeviceRules {
  /** One entry for each rule and each node that has it, with the pending changes. */
  references(): readonly RuleReferences[];
  /** The enabled blocks of all nodes, with their pending changes. @param removedNode adds those that were waiting for it */
  blocks(removedNode?: NodeId): readonly BlockingRule[];
  /** Saves again, as the caller, the rules that now need other nodes or the new name. @returns a warning for each failure */
  follow(
    change: {
      readonly devices: readonly string[];
      readonly renaming?: Renaming;
      readonly removedNode?: NodeId | undefined;
      readonly absentNodes?: readonly NodeId[];
    },
    call: CallContext,
  ): Promise<string[]>;
  /** Resolves once this node has tried the pending changes of rules. Never rejects. */
  catchUp(): Promise<void>;
}

/** Roles, API tokens and views, which refer to a node's sensor by the node's name. */
export interface NameReferences {
  /** Saves the views as the caller. Never rejects. @returns a warning for each view that keeps the old name */
  views(renaming: Renaming, call: CallContext): Promise<string[]>;
  /** Which of the three name a device. */
  using(name: string): { readonly roles: boolean; readonly tokens: boolean; readonly views: boolean };
}

export interface DevicesPorts {
  /** Without it, devices cannot be renamed. */
  readonly deviceNames?: EditableNames;
  /** Without it, rules stay as they are when a device is moved, or a node is renamed. */
  readonly rules?: DeviceRules;
  /** Without it, views keep a node's old name. */
  readonly renameIn?: NameReferences;
  /** Without it, no device can be on MQTT. */
  readonly broker?: (use: BrokerUse) => Promise<DeviceBroker>;
  /** Without it, sensors cannot have a report URL. */
  readonly reportUrls?: ReportUrlPorts;
  /** Without it, devices cannot have a command. */
  readonly commands?: () => Promise<SensorCommands>;
  /** Changes the levels that the firmware drives at boot. It does nothing without a config.txt. */
  readonly editBootLevels?: (edit: (levels: readonly BootLevel[]) => readonly BootLevel[]) => Promise<void>;
  readonly pins: DevicePins;
  /** The reservations that a node has published. Without it, only other devices keep a pin of a node that is down. */
  readonly reservationsOf?: (node: NodeId) => readonly ReservationRecord[];
  readonly sensors: Sensors;
  readonly machineTime: MachineTime;
  /** When this node was last running before this start, in ms since 1970. It can be an hour too early. */
  readonly lastRanAtMs?: number | undefined;
  /** Follows the events of all nodes. Without it, a node that restarts counts as offline. */
  readonly observeEvents?: (listener: (event: MeshEvent) => void) => Unsubscribe;
  /** Resolves once the rules that this node had stored have made their demands. */
  readonly rulesStarted: () => Promise<void>;
  /** Resolves once this node has tried the latest version of the node template that has made a device. Never rejects. */
  readonly catchUpOnTemplate?: (name: string) => Promise<void>;
  readonly alarms: () => MeshAlarms;
  /**
   * Whether what a user has saved at a time still has one of their rights. After a theft, it never has.
   * Without this port, a formula's rights are only checked when it is saved.
   */
  readonly userMay?: (userId: string, access: Access, savedAtMs: number) => boolean;
  readonly ruleUses: () => readonly DeviceUse[];
  /** Takes a deleted device's name out of all roles and token scopes. */
  readonly endGrants?: (name: string) => Promise<void>;
  /** Without it, the node takes no batches. */
  readonly batches?: BatchPorts;
}

export interface BatchPorts {
  /** Authorizes and audits each call like a request of its own. */
  readonly auditedCalls: Pick<Procedures, "call">;
  readonly createRule: ProcedureDefinition;
  readonly updateRule: ProcedureDefinition;
}

export interface DevicesContext
  extends Pick<
    MeshContext,
    | "boardOf"
    | "calls"
    | "clock"
    | "evidence"
    | "location"
    | "logger"
    | "membership"
    | "network"
    | "newId"
    | "nodes"
    | "now"
    | "random"
    | "timeZone"
  > {
  readonly documents: Pick<MeshContext["documents"], "mesh" | "node" | "own">;
  readonly events: Pick<MeshContext<typeof manifest>["events"], "emit">;
  readonly names: DeviceNames;
  readonly roster: Pick<MeshContext["roster"], "lastMetrics" | "observe">;
  readonly signatures: SignedCollectionComponents["signatures"];
  readonly state: FeatureContext<typeof manifest>["state"];
  readonly vault: FeatureContext<typeof manifest>["vault"];
  readonly trust: SignedCollectionComponents["trust"] & {
    readonly clock: Pick<NodeClock, "isKnown" | "observe">;
  };
}
