import type { SignedRecord } from "@pi-controller/feature";
import type { Conflict } from "@pi-controller/feature/conflicts";
import type { Finding, Problem } from "@pi-controller/feature/problems";
import { type CallContext, demand, endDryRun } from "@pi-controller/procedures";
import { errorMessage, Reconciler, type Service } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Bridge } from "./bridge.ts";
import { AccessCheck } from "./broker/access-check.ts";
import { brokerAddress } from "./broker/broker.ts";
import { connect } from "./broker/connect.ts";
import { openSession } from "./broker/open-session.ts";
import { applyChange } from "./connection/apply-change.ts";
import { outageFindings, setupProblems } from "./connection/connection-problems.ts";
import { type BrokerAccess, ConnectionStore } from "./connection/connection-store.ts";
import { hasRole, rightsOnAllDevices, roleRequester } from "./connection/role-requester.ts";
import type {
  BridgeStatus,
  MqttChange,
  MqttConnection,
  MqttOverview,
  MqttSettings,
} from "./contract/index.ts";
import type { LinkAccess } from "./device-link.ts";
import type { MeshFacts } from "./discovery/publisher.ts";
import { getBridgeStatus, idleStatus, type Secret } from "./messages.ts";
import type { MqttComponents } from "./ports.ts";
import { Topics } from "./topics.ts";

/** Both leave time to answer within a request's deadline. */
const TEST_TIMEOUT_MS = 5_000;
const STATUS_TIMEOUT_MS = 3_000;

const NO_PASSWORD = "Waiting for the password from another node. If none has it any more, enter it again";
const UNVERIFIED =
  "The latest settings are ignored, because they are not signed by a user who still has the right to change them. Save them again on a node that has them";

/** Runs a bridge for the connection that this node has accepted, and implements the procedures. */
export class MqttService implements Service {
  readonly name = "mqtt";
  readonly #components: MqttComponents;
  readonly #store: ConnectionStore;
  readonly #reconciler: Reconciler;
  #isCaughtUp = false;
  #active:
    | { readonly bridge: Bridge; readonly revision: string; readonly settings: MqttSettings }
    | undefined;

  constructor(components: MqttComponents, options: { readonly onAccess: (access: LinkAccess) => void }) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => {
        options.onAccess(this.#linkAccess());
        return this.#switchBridge();
      },
      failureMessage: "Could not apply the MQTT settings",
    });
    this.#store = new ConnectionStore({ ...components, onChange: () => this.#reconciler.trigger() });
  }

  async start(signal: AbortSignal): Promise<void> {
    void this.#components.caughtUp.then(() => {
      this.#isCaughtUp = true;
    });
    await this.#store.start(signal);
    this.#reconciler.trigger();
  }

  async stop(): Promise<void> {
    this.#reconciler.stop();
    await Promise.all([this.#store.stop(), this.#reconciler.settled()]);
    await this.#active?.bridge.stop({ withdraw: false });
  }

  stored(): ReturnType<ConnectionStore["stored"]> {
    return this.#store.stored();
  }

  connection(): MqttConnection | undefined {
    const current = this.#store.current();
    return (
      current && { ...current.settings, hasPassword: current.lacksPassword || current.password !== undefined }
    );
  }

  async overview(call: CallContext): Promise<MqttOverview> {
    const { nodes } = this.#components;
    const connection = this.connection() ?? null;
    call.tell?.({ revision: this.#store.revision });
    if (connection === null && !(await this.#store.hasRejected())) return { connection, nodes: [] };
    const statuses = await Promise.all(
      nodes
        .all()
        .map(async (node) => ({ node, name: nodes.nameOf(node), ...(await this.#statusOf(node, call)) })),
    );
    return { connection, nodes: statuses.toSorted((one, other) => one.name.localeCompare(other.name)) };
  }

  async status(): Promise<BridgeStatus> {
    const rejection = (await this.#store.hasRejected()) ? UNVERIFIED : null;
    const current = this.#store.current();
    if (current === undefined) return idleStatus("off", rejection);
    if (current.lacksPassword) return idleStatus("connecting", NO_PASSWORD);
    const status =
      this.#active?.revision === current.revision ? this.#active.bridge.status() : idleStatus("connecting");
    const { role } = current.settings;
    const lostRole = hasRole(this.#components.trust.view, role)
      ? null
      : `The role ${role} has been deleted, so nothing is published`;
    return { ...status, problem: status.problem ?? rejection ?? lostRole };
  }

  outageFindings(): Finding[] {
    if (this.#active !== undefined) return outageFindings(this.#active.bridge.status());
    return outageFindings(idleStatus(this.#store.current() === undefined ? "off" : "connecting"));
  }

  async setupProblems(): Promise<Problem[]> {
    return setupProblems(await this.status());
  }

  /** @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED; FAILED_PRECONDITION if the test fails, or for a stale revision */
  async set(change: MqttChange, call: CallContext): Promise<MqttConnection> {
    const { trust } = this.#components;
    for (const right of rightsOnAllDevices(this.#components)) demand(call.requester, right);
    this.#store.requireRevision(call);
    const access = applyChange(this.#store.current(), change, {
      meshName: trust.view.meshName,
      hasRole: (role) => hasRole(trust.view, role),
    });
    endDryRun(call);
    if (change.skipTest !== true) await this.#test(access);
    await this.#store.set(access, call);
    call.tell?.({ revision: this.#store.revision });
    return { ...access.settings, hasPassword: access.password !== undefined };
  }

  /** @throws MeshError NOT_FOUND */
  async delete(call: CallContext): Promise<void> {
    if (this.#store.current() === undefined && !(await this.#store.hasRejected())) {
      throw new MeshError("NOT_FOUND", "There is no MQTT connection");
    }
    await this.#store.set(undefined, call);
  }

  signedRecords(): Promise<readonly SignedRecord[]> {
    return this.#store.signedRecords();
  }

  conflicts(): Promise<readonly Conflict[]> {
    return this.#store.conflicts();
  }

  secretFor(digest: string): Secret {
    return this.#store.secretFor(digest);
  }

  async #test(access: BrokerAccess): Promise<void> {
    const { clock, nodes } = this.#components;
    const options = {
      node: nodes.self,
      clientId: `pi-controller-${nodes.self}-test`,
      timeoutMs: TEST_TIMEOUT_MS,
    };
    // Also ends a session whose broker never confirms the disconnection.
    const signal = AbortSignal.timeout(2 * TEST_TIMEOUT_MS);
    const check = new AccessCheck(clock, new Topics(access.settings), nodes.self);
    const session = await openSession(
      { clock, connect },
      { ...access, ...options, signal, onMessage: (message) => check.onMessage(message) },
    ).catch((error: unknown) => {
      throw new MeshError("FAILED_PRECONDITION", errorMessage(error));
    });
    const problem = await check.findProblem(session);
    session.close();
    if (problem !== undefined) throw new MeshError("FAILED_PRECONDITION", problem);
  }

  async #statusOf(node: NodeId, call: CallContext): Promise<BridgeStatus> {
    const { calls, nodes } = this.#components;
    if (!nodes.isAlive(node)) return idleStatus("unknown", "The node is down");
    try {
      return await calls.call(getBridgeStatus, { node }, { ...call, timeoutMs: STATUS_TIMEOUT_MS });
    } catch (error) {
      if (!(error instanceof MeshError)) throw error;
      return idleStatus("unknown", error.message.slice(0, 1_000));
    }
  }

  #linkAccess(): LinkAccess {
    const current = this.#store.current();
    if (current === undefined) return "none";
    return current.lacksPassword ? "pending" : { settings: current.settings, password: current.password };
  }

  async #switchBridge(): Promise<void> {
    const { trust } = this.#components;
    const active = this.#active;
    const next = this.#store.current();
    if (active?.revision === next?.revision) return;
    this.#active = undefined;
    await active?.bridge.stop({
      withdraw: next === undefined || !isSamePlace(active.settings, next.settings),
    });
    if (next === undefined || next.lacksPassword || this.#reconciler.isStopped) return;
    const requester = roleRequester(trust, next.settings.role);
    // It connects at once, because only a connected bridge can withdraw the entities of a connection that was removed.
    const isCaughtUp = () => this.#isCaughtUp;
    const bridge = new Bridge(
      { ...this.#components, connect, isCaughtUp, requester, mesh: meshFacts(this.#components) },
      next,
    );
    this.#active = { bridge, revision: next.revision, settings: next.settings };
    bridge.start();
  }
}

/** Whether new settings lead to the same entities, as when only TLS or the login changes. */
function isSamePlace(one: MqttSettings, other: MqttSettings): boolean {
  return (
    brokerAddress(one.url).host === brokerAddress(other.url).host &&
    one.discoveryPrefix === other.discoveryPrefix &&
    one.baseTopic === other.baseTopic
  );
}

export function meshFacts(components: MqttComponents): MeshFacts {
  const { boardOf, isBeingReplaced, isOfFormerMesh, nodes, roster, trust } = components;
  return {
    self: nodes.self,
    ownNode: () => roster.all().find(({ self }) => self),
    standingOf(node) {
      if (trust.view.members.has(node)) return "member";
      if (!trust.view.revocations.has(node) && isOfFormerMesh?.(node) !== true) return undefined;
      return isBeingReplaced?.(node) === true ? "being-replaced" : "removed";
    },
    isAlive: (node) => nodes.isAlive(node),
    knowsDevicesOf: (node) => boardOf(node) !== undefined,
    observe: (listener) => trust.observe(listener),
  };
}
