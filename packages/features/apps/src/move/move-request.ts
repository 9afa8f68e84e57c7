import type { OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import { policyInEffect } from "../backup/place.ts";
import { choosePolicy, policyRemarks } from "../backup/policy.ts";
import type { AppsComponents } from "../components.ts";
import type { moveApp } from "../contract/index.ts";
import { liveNodesOf, requireAlive, requireIdle, startOperation, step } from "../deploy/app-operations.ts";
import { askForPlan } from "../deploy/app-planner.ts";
import { requireRevision } from "../deploy/revisions.ts";
import { allowDeparture, readMountsHere } from "../node-procedures.ts";
import { remarksOnDependents } from "../status/dependents.ts";
import { judgeMove, type MovePlan } from "./move-plan.ts";

export type MoveRequest = z.infer<typeof moveApp.input>;

/** Changes nothing. @throws MeshError if the app is unknown, busy or on several nodes, or a node is down */
export async function planMove(
  components: AppsComponents,
  request: MoveRequest,
  call: CallContext,
): Promise<MovePlan> {
  const { refusals, remarks } = await survey(components, request, call);
  return { refusals, remarks };
}

async function survey(
  components: AppsComponents,
  { name, node: to, withoutHostData }: MoveRequest,
  call: CallContext,
) {
  const { calls, nodes, registry } = components;
  const nameOf = (node: string): string => nodes.nameOf(node);
  const before = registry.requireWithGuests(name);
  requireIdle(components, name);
  requireAlive(components, to);
  if (before.instances.length > 1)
    throw new MeshError(
      "FAILED_PRECONDITION",
      `App ${name} runs on several nodes. Change their labels, and deploy it again`,
    );
  const [from] = liveNodesOf(components, before);
  if (from === to) throw new MeshError("FAILED_PRECONDITION", `App ${name} is already on ${nameOf(to)}`);
  const { bundle, revision } = await requireRevision(components, before, call);
  const [{ plan }, source, dependents] = await Promise.all([
    askForPlan(components, { node: to, name, bundle, web: revision.web, isDeployed: true }, call),
    calls.call(readMountsHere, { node: from, name }, call),
    remarksOnDependents(components, { name, nodes: [from] }, call),
  ]);
  const isSourceFull = source.isDiskFull;
  if (isSourceFull && from === nodes.self)
    throw new MeshError(
      "RESOURCE_EXHAUSTED",
      `The disk of ${nameOf(from)} is too full to record the move. Log in to another node, such as ${nameOf(to)}, and move the app from there`,
    );
  const verdict = judgeMove({
    name,
    from: nameOf(from),
    to: nameOf(to),
    mounts: source.items,
    plan,
    withoutHostData,
  });
  const backup = await choosePolicy(
    components,
    { requested: undefined, current: policyInEffect(components, before), appNodes: [to] },
    call,
  );
  const remarks = [
    ...verdict.remarks,
    ...dependents,
    `${nameOf(from)} keeps its copy of the data until you discard it: pictl apps node ${nameOf(from)}`,
    ...policyRemarks(components, backup, [to]),
  ];
  return { ...verdict, remarks, backup, before, from, isSourceFull, revision };
}

/** Starts a move, unless its plan has refusals. @throws MeshError, and then has changed nothing */
export async function startMove(
  components: AppsComponents,
  request: MoveRequest,
  call: CallContext,
): Promise<OperationView> {
  const { calls, newId, nodes, registry } = components;
  const { name, node: to } = request;
  const { backup, before, from, isSourceFull, refusals, remarks, revision } = await survey(
    components,
    request,
    call,
  );
  if (refusals.length > 0)
    throw new MeshError("FAILED_PRECONDITION", refusals.join("\n"), {
      manual: "reference/compose#moves-and-restores",
    });
  if (registry.get(name)?.version !== before.version)
    throw new MeshError("ABORTED", `Somebody has just changed app ${name}. Try again`);

  const moved = {
    ...before,
    revision,
    previous: null,
    labels: null,
    backup,
    instances: [{ node: to, copy: newId() }],
  };
  // In rising versions. The last outranks the fallback, which any member could otherwise publish later.
  const handOver = await registry.sign(moved, call);
  const fallback = await registry.sign(before, call);
  const record = await registry.sign(moved, call);
  const handOverVersion = handOver.version;
  if (isSourceFull) await calls.call(allowDeparture, { node: from, name, handOver, fallback }, call);
  const preparation = {
    name,
    record,
    from,
    fallback,
    ...(isSourceFull && { fullSourceVersion: handOverVersion }),
  };
  const lastPass = isSourceFull
    ? [
        step(to, "apps.receive", { name, from }, "Stop the app, and copy what has changed"),
        step(to, "apps.hand-over", { name, record: handOver }, "Take the app over"),
      ]
    : [
        step(from, "apps.hold", { name, handOverVersion, fallback }, "Stop the app"),
        step(to, "apps.receive", { name, from }, "Copy what has changed"),
        step(from, "apps.hand-over", { name, record: handOver }, "Hand the app over"),
      ];
  const steps = [
    step(to, "apps.prepare-move", preparation, "Fetch the files and images"),
    step(to, "apps.copy", { name, from }, "Copy the data"),
    ...lastPass,
    step(to, "apps.apply", { name, handOverVersion }, "Start the app, and wait until it is healthy"),
  ];
  const title = `Move app ${name} to ${nodes.nameOf(to)}`;
  return startOperation(
    components,
    { kind: "apps.move", name, title, stages: steps.map((each) => [each]), remarks },
    call,
  );
}
