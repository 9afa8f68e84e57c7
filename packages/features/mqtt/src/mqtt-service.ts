import type { Finding, Problem } from "@pi-controller/feature/problems";
import { type CallContext, demand } from "@pi-controller/procedures";
import { errorMessage, Reconciler, type Service, Subscriptions } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import { Bridge } from "./bridge.ts";
import { AccessCheck } from "./broker/access-check.ts";
import { brokerAddress } from "./broker/broker.ts";
import { connect } from "./broker/connect.ts";
import { openSession } from "./broker/open-session.ts";
import { applyChange } from "./connection/apply-change.ts";
import type { BrokerAccess } from "./connection/broker-access.ts";
import { outageFindings, setupProblems } from "./connection/connection-problems.ts";
import { type ConnectionStore, currentConnection } from "./connection/connection-store.ts";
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
import { getBridgeStatus, idleStatus } from "./messages.ts";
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
  readonly #subscriptions = new Subscriptions();
  #isCaughtUp = false;
  #active:
    | { readonly bridge: Bridge; readonly revision: string; readonly settings: MqttSettings }
    | undefined;

  constructor(
    components: MqttComponents,
    options: { readonly onAccess: (access: LinkAccess) => void; readonly store: ConnectionStore },
  ) {
    this.#components = components;
    this.#reconciler = new Reconciler(components, {
      pass: () => {
        options.onAccess(this.#linkAccess());
        return this.#switchBridge();
      },
      failureMessage: "Could not apply the MQTT settings",
    });
    this.#store = options.store;
  }

  async start(): Promise<void> {
    void this.#components.caughtUp.then(() => {
      this.#isCaughtUp = true;
    });
    const { secret } = this.#store;
    // It also reports each change of the settings.
    if (secret !== undefined)
      this.#subscriptions.add(secret.secrets.observe(() => this.#reconciler.trigger()));
    this.#reconciler.trigger();
  }

  async stop(): Promise<void> {
    this.#subscriptions.end();
    this.#reconciler.stop();
    await this.#reconciler.settled();
    await this.#active?.bridge.stop({ withdraw: false });
  }

  connection(): MqttConnection | undefined {
    const current = currentConnection(this.#store);
    return (
      current && { ...current.settings, hasPassword: current.lacksPassword || current.password !== undefined }
    );
  }

  async overview(call: CallContext): Promise<MqttOverview> {
    const { nodes } = this.#components;
    const connection = this.connection() ?? null;
    const statuses = await Promise.all(
      nodes
        .all()
        .map(async (node) => ({ node, name: nodes.nameOf(node), ...(await this.#statusOf(node, call)) })),
    );
    return { connection, nodes: statuses.toSorted((one, other) => one.name.localeCompare(other.name)) };
  }

  status(): BridgeStatus {
    const rejection = this.#store.isContested() ? UNVERIFIED : null;
    const current = currentConnection(this.#store);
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
    return outageFindings(idleStatus(currentConnection(this.#store) === undefined ? "off" : "connecting"));
  }

  setupProblems(): Problem[] {
    return setupProblems(this.status());
  }

  /** @throws MeshError INVALID_ARGUMENT, PERMISSION_DENIED; FAILED_PRECONDITION if the test fails, or for a stale revision */
  async set(change: MqttChange, call: CallContext): Promise<MqttConnection> {
    const { trust } = this.#components;
    for (const right of rightsOnAllDevices(this.#components)) demand(call.requester, right);
    const mesh = { meshName: trust.view.meshName, hasRole: (role: string) => hasRole(trust.view, role) };
    const update = async () => {
      const access = applyChange(currentConnection(this.#store), change, mesh);
      if (change.skipTest !== true && call.isDryRun !== true) await this.#test(access);
      return { ...access.settings, brokerPassword: access.password ?? null };
    };
    await this.#store.edit("mqtt", update, call);
    return this.connection() as MqttConnection;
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
    const current = currentConnection(this.#store);
    if (current === undefined) return "none";
    return current.lacksPassword ? "pending" : { settings: current.settings, password: current.password };
  }

  async #switchBridge(): Promise<void> {
    const { trust } = this.#components;
    const active = this.#active;
    const next = currentConnection(this.#store);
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
