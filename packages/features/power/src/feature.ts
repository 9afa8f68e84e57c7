import type { Feature, FeatureContext } from "@pi-controller/feature";
import { withResources } from "@pi-controller/feature/resources";
import type { StepContext } from "@pi-controller/operations";
import { type CallContext, type Implementation, implement } from "@pi-controller/procedures";
import { backgroundService } from "@pi-controller/runtime";
import { MeshError, type NodeId } from "@pi-controller/schema";
import {
  getProtection,
  listPower,
  type NodePower,
  type NodeSelection,
  type PowerAction,
  type PowerState,
  planPower,
  protectNode,
  restartNodes,
  shutDownNodes,
  unprotectNode,
} from "./contract/index.ts";
import { powerIncidentOf } from "./incidents.ts";
import { implementInspect } from "./inspect.ts";
import { LocalMachine } from "./local-machine.ts";
import { type manifest, RULE_ORDER_METHOD } from "./manifest.ts";
import { createPlan, type Plan, toOperation } from "./plan.ts";
import type { PowerPorts, RuleOrder } from "./ports.ts";
import { downtimeCollection, powerState } from "./power-state.ts";
import { createProtections, protectedNodes } from "./protections.ts";
import { powerActions } from "./root/index.ts";
import type { RuleTarget } from "./rules/target.ts";
import { powerSteps, restartInStep, type StepComponents } from "./steps.ts";
import { surveyNodes } from "./survey.ts";

export interface PowerFeature extends Feature {
  /** @returns `restarting` or `shutting down` while a node is doing that */
  readonly activityOf: (node: NodeId) => string | undefined;
  /** The restart or shutdown that a node has announced, and not come back from. */
  readonly downtimeOf: (node: NodeId) => PowerAction | undefined;
  /** Restarts this node at once, without a plan, and shows it as restarting. */
  readonly restartNow: () => Promise<void>;
  /** Restarts this node, with safe outputs, from a step of another feature's operation. @throws StepFailure if it stays on */
  readonly restartInStep: (context: StepContext) => Promise<void>;
  /** See `runOrder`. */
  readonly runForRule: (order: RuleOrder) => Promise<void>;
  /** The nodes that users have protected from restarts, each with the reason. */
  readonly protectedNodes: () => Promise<ReadonlyMap<NodeId, string>>;
}

/** Restarts and shuts down several nodes in one operation. */
export function powerFeature(context: FeatureContext<typeof manifest>, ports: PowerPorts): PowerFeature {
  const { confirm, documents, nodes, now, operations, roster } = context;
  const { clusters } = ports;
  const root = context.rootClient(powerActions);
  const machine = new LocalMachine({
    ...context,
    ...ports,
    root,
    records: documents.own.collection(downtimeCollection),
  });
  const protections = createProtections(context);
  const stepComponents: StepComponents = {
    machine,
    bootId: root.bootId,
    nodeName: () => nodes.nameOf(nodes.self),
    awaitHalts: async (...args) => (await import("./halts.ts")).awaitHalts(context, ...args),
  };

  const downtime = (node: NodeId) => documents.node(node).collection(downtimeCollection).get(node);

  function stateOf(node: NodeId): PowerState {
    if (!nodes.all().includes(node)) return "offline";
    return powerState(downtime(node), nodes.isAlive(node), now());
  }

  function list(): NodePower[] {
    const reasons = protectedNodes(protections);
    return roster.all().map(({ id, name }) => {
      const reason = reasons.get(id);
      const protection = reason === undefined ? null : { reason };
      return { id, name, state: stateOf(id), cluster: clusters.clusterOf(id) ?? null, protection };
    });
  }

  async function plan(action: PowerAction, selection: NodeSelection, call: CallContext): Promise<Plan> {
    const survey = await surveyNodes({ ...context, reasons: protectedNodes(protections) }, selection, call);
    const planned = createPlan({ ...survey, action, clusters, self: nodes.self });
    const devices = await ports.deviceRemarks(
      survey.ready.map(({ id }) => id),
      action,
      call,
    );
    return { ...planned, remarks: [...devices, ...planned.remarks] };
  }

  const start =
    (action: PowerAction) => async (input: NodeSelection & { password: string }, call: CallContext) => {
      await confirm(input.password, call);
      return operations.start(toOperation(await plan(action, input, call)), call);
    };

  let target: Promise<RuleTarget> | undefined;
  async function loadTarget(): Promise<RuleTarget> {
    const { rules } = ports;
    if (rules === undefined) throw new MeshError("UNIMPLEMENTED", "This node has no rules");
    const isProtected = async () => protectedNodes(protections).has(nodes.self);
    target ??= import("./rules/target.ts").then(
      ({ RuleTarget }) =>
        new RuleTarget({ ...context, isProtected, machine, rules, shutdownBlocker: root.shutdownBlocker }),
    );
    return target;
  }
  const orders = backgroundService("power orders", (subscriptions) =>
    subscriptions.add(
      context.network.handle(RULE_ORDER_METHOD, async (request) => (await loadTarget()).answer(request)),
    ),
  );

  return withResources([protections], {
    procedures: [
      implement(listPower, () => ({ items: list() })),
      implement(planPower, (input, call) => plan(input.action, input, call)),
      implement(restartNodes, start("restart")),
      implement(shutDownNodes, start("shutdown")),
      ...protectionProcedures(protections, nodes),
      implementInspect({ ...context, ...ports, bootId: root.bootId, shutdownBlocker: root.shutdownBlocker }),
    ],
    actions: powerSteps(stepComponents),
    problems: { incidentOf: (event) => powerIncidentOf(event, nodes) },
    services: [machine, orders],
    activityOf(node) {
      const state = stateOf(node);
      return state === "restarting" || state === "shutting down" ? state : undefined;
    },
    downtimeOf: (node) => downtime(node)?.action,
    restartNow: () => machine.goDown("restart"),
    restartInStep: async (step) => restartInStep(stepComponents, await root.bootId(), step),
    async runForRule(order) {
      const { runOrder } = await import("./rules/run-order.ts");
      return runOrder({ ...context, stateOf, target: await loadTarget() }, order);
    },
    protectedNodes: async () => protectedNodes(protections),
  } satisfies PowerFeature);
}

function protectionProcedures(
  protections: ReturnType<typeof createProtections>,
  nodes: FeatureContext["nodes"],
): Implementation[] {
  return [
    implement(getProtection, ({ node }, { tell }) => {
      const reason = protectedNodes(protections).get(node);
      if (reason === undefined) throw new MeshError("NOT_FOUND", `${nodes.nameOf(node)} is not protected`);
      tell?.({ revision: protections.revisionOf(node) });
      return { node, reason };
    }),
    implement(protectNode, (protection, call) => protections.save(protection, call)),
    implement(unprotectNode, ({ node }, call) => protections.edit(node, () => undefined, call)),
  ];
}
