// The dependencies of rules on the peer and on other features. `peer/src/wiring/home.ts` connects them.
import type { DeviceDirectory } from "@pi-controller/device-model";
import type { MeshContext, UserSignatures } from "@pi-controller/feature";
import type { CallContext, Requester } from "@pi-controller/procedures";
import type { NodeClock, Unsubscribe } from "@pi-controller/runtime";
import type { MeshEvent, NodeId } from "@pi-controller/schema";
import type { PowerAction, RuleAlert, RuleRights } from "./contract/index.ts";
import type { manifest } from "./manifest.ts";

type Context = MeshContext<typeof manifest>;

type Message = RuleAlert & {
  readonly text: string;
  /** The page of the web UI that it links to. */
  readonly page?: string;
};

interface LastingMessage extends Message {
  readonly key: string;
  readonly remindEverySeconds?: number | undefined;
}

export interface RulesContext
  extends Pick<
    Context,
    | "calls"
    | "caughtUp"
    | "clock"
    | "location"
    | "logger"
    | "membership"
    | "newId"
    | "nodes"
    | "now"
    | "observePlace"
    | "random"
    | "timeZone"
  > {
  readonly documents: {
    readonly mesh: Pick<Context["documents"]["mesh"], "collection">;
    readonly own: Pick<Context["documents"]["own"], "collection">;
    node(node: NodeId): Pick<ReturnType<Context["documents"]["node"]>, "collection">;
  };
  readonly events: Pick<Context["events"], "emit">;
  readonly evidence: Pick<Context["evidence"], "recallIntent" | "verifyIntent">;
  readonly trust: {
    readonly clock: Pick<NodeClock, "isKnown" | "observe">;
    observe(listener: () => void): Unsubscribe;
  };
}

/** A restart or shutdown that a rule has fired. */
interface PowerOrder {
  readonly rule: string;
  readonly author: Requester | undefined;
  readonly action: PowerAction["type"];
  /** Undefined for all. */
  readonly nodes: readonly NodeId[] | undefined;
  /** Whether a person has just pressed a button. */
  readonly isPressed: boolean;
  readonly signal: AbortSignal;
  isWanted(): boolean;
  onWait(reason: string): void;
  onFailure(reason: string): void;
}

export interface RulesPorts {
  /** Without it, no rule can restart or shut down a node. */
  readonly power?: {
    /** Checks the calling user's password. @throws MeshError UNAUTHENTICATED */
    confirm(password: string, call: CallContext): Promise<void>;
    /** Resolves once every node is going down, or has been reported. @throws MeshError CANCELLED if it is no longer wanted */
    run(order: PowerOrder): Promise<void>;
  };
  /** Whether this node has yet to delete one of its devices, as after a move while it was out of reach. */
  readonly isLeaving?: (device: string) => boolean;
  /** Stops the rules whose node templates have changed while this node was off, and adds new blocks. Rules wait for it at a start. */
  readonly prepareTemplates?: () => Promise<void>;
  /** The signature of a node template's latest version, which is the grant for the jobs of its rules. */
  readonly grantOfTemplate?: (template: string) => Promise<string | undefined>;
  readonly devices: DeviceDirectory;
  readonly alerts: {
    send(alert: Message): Promise<void>;
    /** Sends an alarm, unless its key is already raised on this node, even from before a restart. Then it only updates the reminders. */
    raise(alarm: LastingMessage): Promise<void>;
    /** Sends an all-clear or, with a reason, says that the alarm has ended. Does nothing unless the key is raised. */
    clear(key: string, reason?: string, detail?: string): Promise<void>;
    /** Whether an alert of this node's rules has yet to be delivered. */
    isSending?(): boolean;
    raisedKeys(): Promise<readonly string[]>;
  };
  readonly jobs: {
    /** Signs the caller's consent that `node` may run a job. @throws MeshError if a rule cannot run that job */
    grant(job: string, node: NodeId, call: CallContext): Promise<string>;
    /** @throws MeshError as `grant` does about the job */
    check?(job: string): Promise<void>;
    /** The digest that `grant` signs. */
    grantDigestOf?(job: string, node: NodeId): string;
    /** Resolves once the job is submitted. @throws MeshError UNAUTHENTICATED if the grant has lapsed */
    run(job: string, grant: string): Promise<unknown>;
  };
  /** The events of all features. */
  readonly eventLog: {
    types(): readonly string[];
    observe(listener: (event: MeshEvent) => void): Unsubscribe;
  };
  readonly rights: RuleRights;
  /** When this node was last running before this start, in ms since 1970. It can be an hour too early. */
  readonly lastRanAtMs?: number | undefined;
  /** Resolves once the pins have looked for an emergency stop. That waits less than `caughtUp` after a mere restart, and not at all without a wired output. */
  readonly stopsChecked?: () => Promise<unknown>;
  /** Called before the rules look for times that are due. It shows a simulation when they notice a jump of the clock. */
  readonly onTimeCheck?: (() => void) | undefined;
  /** Takes the name of a deleted rule, or of its thermostat, out of all roles and token scopes, except those of one user. */
  readonly endGrants?: (kind: "devices" | "rules", name: string, exceptUser?: string) => Promise<void>;
}

export type RulesComponents = RulesContext & RulesPorts;

export interface RuleSignaturesContext extends RulesContext {
  readonly signatures: Pick<UserSignatures, "problemOf" | "wasAccepted">;
  readonly trust: RulesContext["trust"] & { readonly view: object };
}
