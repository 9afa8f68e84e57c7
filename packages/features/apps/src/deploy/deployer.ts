import { isDeepStrictEqual } from "node:util";
import { deleterByName } from "@pi-controller/feature/signing";
import type { OperationView } from "@pi-controller/operations";
import { type CallContext, endDryRun } from "@pi-controller/procedures";
import { MeshError, type NodeId } from "@pi-controller/schema";
import type * as z from "zod";
import { type Bundle, bundleDigest, hasSameFiles } from "../bundle.ts";
import type { InvitedChange } from "../catch-up/invitations.ts";
import type { AppsComponents } from "../components.ts";
import {
  type certifyApp,
  type deleteApp,
  type deployApp,
  isUndoneWithData,
  type undoApp,
  type updateApp,
} from "../contract/index.ts";
import { remarksOnData } from "../mounts/mount-requests.ts";
import { localHostOf } from "../names/hosts.ts";
import { checkImagesHere, readUndoDate } from "../node-procedures.ts";
import { requireAccepted } from "../plan/requirements.ts";
import type { NamesPort } from "../ports.ts";
import type { AppRecord, AppSpec } from "../records.ts";
import { remarksOnDependents } from "../status/dependents.ts";
import {
  type AppStep,
  liveNodesOf,
  requireAlive,
  requireIdle,
  startOperation,
  step,
} from "./app-operations.ts";
import type { AppPlanner } from "./app-planner.ts";
import type { BundleOffers } from "./bundle-offers.ts";
import { type RunningRevision, requireRevision, revisionToReturnTo } from "./revisions.ts";

const DEFAULT_WAIT_SECONDS = 300;

export interface DeployerComponents extends AppsComponents {
  readonly names: NamesPort;
  readonly offers: BundleOffers;
  readonly planner: AppPlanner;
}

type Input<Definition extends { readonly input: z.ZodType }> = z.infer<Definition["input"]>;
type Revisions = Pick<AppRecord, "previous" | "revision">;

interface Rollout {
  readonly kind: string;
  readonly title: string;
  readonly record: AppRecord;
  readonly bundle: Bundle;
  readonly nodes: readonly NodeId[];
  readonly downNodes?: readonly NodeId[];
  readonly takesNewest?: boolean;
  readonly saveData?: boolean;
  readonly adopt?: string | undefined;
  readonly remarks?: readonly string[];
}

/** Starts the operations that change what an app runs. All throw MeshError, and then have changed nothing. */
export class Deployer {
  readonly #components: DeployerComponents;

  constructor(components: DeployerComponents) {
    this.#components = components;
  }

  async up(
    { password, saveData, ...request }: Input<typeof deployApp>,
    call: CallContext,
  ): Promise<OperationView> {
    const { newId, nodes, planner, registry } = this.#components;
    const { name } = request;
    requireIdle(this.#components, name);
    registry.store.requireRevisions([name], call);
    const known = registry.get(name);
    const before = known && registry.withGuests(known);
    const { candidates, domain, running, view, ...planned } = await planner.plan(
      { ...request, saveData },
      call,
    );
    requireAccepted(view.nodes, (node) => nodes.nameOf(node));
    const bundle =
      view.needsPassword && password !== undefined && call.isDryRun !== true
        ? await this.#certified(name, planned.bundle, password, call)
        : planned.bundle;
    const chosen = view.nodes.map(({ node }) => node);
    const instanceOn = (node: NodeId) => before?.instances.find((each) => each.node === node);
    const instances = [
      ...chosen.map((node) => instanceOn(node) ?? { node, copy: newId() }),
      ...candidates.pending.flatMap((node) => instanceOn(node) ?? []),
    ];
    const isSame =
      running !== undefined &&
      hasSameFiles(bundle, running.bundle) &&
      isDeepStrictEqual(view.web, running.revision.web);
    const isOnlyChoice = isSame && Object.keys(request.mounts ?? {}).length > 0;
    const record = await this.#sign(
      before,
      {
        name,
        state: isOnlyChoice && before?.state === "stopped" ? "stopped" : "running",
        ...this.#revisionsAfter(before, { bundle, domain, web: view.web }, isSame ? running : undefined),
        labels: candidates.labels,
        isNameless: request.web === undefined ? (before?.isNameless ?? false) : request.web === null,
        // The first instance announces the name, so the order stays.
        instances: instances.toSorted((one, other) => rankIn(before, one.node) - rankIn(before, other.node)),
        backup: view.backup,
        waitSeconds: request.waitSeconds ?? before?.waitSeconds ?? DEFAULT_WAIT_SECONDS,
      },
      call,
    );
    endDryRun(call);
    call.tell?.({ revision: registry.revisionWith(record) });
    const title = `Deploy app ${name}`;
    // A caller that asked for no plan sees only these.
    const remarks = [...new Set([...view.nodes.flatMap((plan) => plan.remarks), ...view.remarks])];
    return this.#rollOut(
      {
        kind: "apps.up",
        title,
        record,
        bundle,
        nodes: chosen,
        downNodes: candidates.pending,
        saveData,
        adopt: request.adopt,
        remarks,
      },
      call,
    );
  }

  async certify({ name, password }: Input<typeof certifyApp>, call: CallContext): Promise<OperationView> {
    const { before, nodes, running } = await this.#current(name, call);
    if (running.revision.web === null)
      throw new MeshError("FAILED_PRECONDITION", `App ${name} has no web port, and so no name`);
    const bundle = await this.#certified(name, running.bundle, password, call);
    const revisions = this.#revisionsAfter(before, { ...running.revision, bundle }, running);
    const record = await this.#sign(before, { ...before, ...revisions }, call);
    const title = `Certify the name of app ${name}`;
    return this.#rollOut({ kind: "apps.certify", title, record, bundle, nodes }, call);
  }

  async update({ name, saveData }: Input<typeof updateApp>, call: CallContext): Promise<OperationView> {
    const { calls } = this.#components;
    const { before, nodes, running } = await this.#current(name, call);
    const checks = await Promise.all(nodes.map((node) => calls.call(checkImagesHere, { node, name }, call)));
    const takesNewest = checks.some(({ hasNewer }) => hasNewer);
    const problem = checks.find((check) => check.problem !== null)?.problem;
    if (!takesNewest && problem) throw new MeshError("FAILED_PRECONDITION", problem);
    const { bundle } = running;
    const revisions = this.#revisionsAfter(
      before,
      { ...running.revision, bundle },
      takesNewest ? undefined : running,
    );
    const record = await this.#sign(before, { ...before, ...revisions }, call);
    const remarks = takesNewest
      ? await remarksOnData(this.#components, { name, nodes, action: "update" }, call)
      : [`${name} already has the newest images.`];
    const title = `Update app ${name}`;
    return this.#rollOut(
      { kind: "apps.update", title, record, bundle, nodes, takesNewest, saveData, remarks },
      call,
    );
  }

  /** The undone revision becomes the previous one, so a second undo redoes the change. */
  async undo({ keepData, name }: Input<typeof undoApp>, call: CallContext): Promise<OperationView> {
    const before = this.#components.registry.requireWithGuests(name);
    requireIdle(this.#components, name);
    const { revision } = before;
    const previous = await revisionToReturnTo(this.#components, before, call);
    if (previous === null) throw new MeshError("FAILED_PRECONDITION", `App ${name} has no change to undo`);
    const nodes = liveNodesOf(this.#components, before);
    if (keepData === undefined) await this.#requireRecentChange(name, nodes, call);
    const record = await this.#sign(before, { ...before, revision: previous, previous: revision }, call);
    const prepare = (node: NodeId) =>
      step(
        node,
        "apps.prepare-undo",
        { name, record, keepData: keepData ?? false },
        `Prepare revision ${previous.number}`,
      );
    const title = `Return app ${name} to revision ${previous.number}`;
    const remarks = keepData
      ? []
      : [
          "The current data is set aside. A second undo brings it back.",
          ...(await remarksOnData(this.#components, { name, nodes, action: "undo" }, call)),
        ];
    const stages = [
      ...stagesOf(name, nodes, prepare),
      ...(await this.#inviting(record, nodes, { undo: keepData === undefined ? {} : { keepData } }, call)),
    ];
    return startOperation(this.#components, { kind: "apps.undo", name, title, stages, remarks }, call);
  }

  async delete({ deleteData, name }: Input<typeof deleteApp>, call: CallContext): Promise<OperationView> {
    const { nodes, ports, registry } = this.#components;
    // The data of an app that is already deleted can still be deleted.
    const before = registry.withGuests(
      (deleteData ? registry.get(name) : undefined) ?? registry.require(name),
    );
    const members = before.instances.map(({ node }) => node).filter((node) => nodes.all().includes(node));
    if (deleteData) for (const node of members) requireAlive(this.#components, node);
    const alive = members.filter((node) => nodes.isAlive(node));
    const record = await this.#sign(before, { ...before, state: "deleted" }, call);
    endDryRun(call);
    const what = deleteData ? "Remove the app and its data" : "Remove the app, and keep its data";
    const steps = (alive.length > 0 ? alive : [nodes.self]).map((node) =>
      step(node, "apps.remove", { name, record, deleteData }, what),
    );
    const remarks = members
      .filter((node) => !alive.includes(node))
      .map((node) => `${nodes.nameOf(node)} is down, and removes the app when it returns.`);
    if (deleteData)
      remarks.push(
        ...(await remarksOnData(this.#components, { name, nodes: alive, action: "delete" }, call)),
      );
    remarks.push(...(await remarksOnDependents(this.#components, { name, nodes: alive }, call)));
    const access = { verb: "delete", resource: "apps", name } as const;
    const title = `Delete app ${name}`;
    const operation = await startOperation(
      this.#components,
      { kind: "apps.delete", name, title, stages: [steps], remarks, access },
      call,
    );
    await registry.invitations.withdraw(name, call);
    await ports.endGrants?.(name, deleterByName(call, "apps"));
    return operation;
  }

  /** @throws MeshError FAILED_PRECONDITION if an undo would set aside more than an hour's data on one of the nodes */
  async #requireRecentChange(name: string, nodes: readonly NodeId[], call: CallContext): Promise<void> {
    const { calls, now } = this.#components;
    const dates = await Promise.all(nodes.map((node) => calls.call(readUndoDate, { node, name }, call)));
    const [oldest] = dates.flatMap(({ savedAt }) => savedAt ?? []).toSorted();
    if (oldest === undefined || isUndoneWithData(now() - Date.parse(oldest))) return;
    const command = `pictl apps undo ${name}`;
    throw new MeshError(
      "FAILED_PRECONDITION",
      [
        `The last change of ${name} is more than an hour old, so choose what happens to its data.`,
        `To keep using the current data: ${command} --keep-data`,
        `To set it aside, and return to the data of ${oldest.slice(0, 10)} ${oldest.slice(11, 16)} UTC: ${command} --no-keep-data`,
      ].join("\n"),
      {
        fields: [
          { field: "keepData", message: "must be true or false for a change that is more than an hour old" },
        ],
      },
    );
  }

  async #current(name: string, call: CallContext) {
    const before = this.#components.registry.requireWithGuests(name);
    requireIdle(this.#components, name);
    const nodes = liveNodesOf(this.#components, before);
    return { before, nodes, running: await requireRevision(this.#components, before, call) };
  }

  async #certified(name: string, bundle: Bundle, password: string, call: CallContext): Promise<Bundle> {
    return { ...bundle, authority: await this.#components.names.certify(localHostOf(name), password, call) };
  }

  /** Planning takes a while. @param before the record that the draft was made from */
  #sign(before: AppRecord | undefined, draft: AppSpec, call: CallContext): Promise<AppRecord> {
    const { registry } = this.#components;
    if (registry.get(draft.name)?.version !== before?.version)
      throw new MeshError("ABORTED", `Somebody has just changed app ${draft.name}. Try again`);
    return registry.sign(draft, call);
  }

  /** @param same the running revision, if its containers stay as they are. It then keeps its number, and what an undo returns to */
  #revisionsAfter(
    before: AppRecord | undefined,
    { bundle, domain, web }: Pick<AppRecord["revision"], "domain" | "web"> & { readonly bundle: Bundle },
    same: RunningRevision | undefined,
  ): Revisions {
    const content = { digest: bundleDigest(bundle), web, domain, isCertified: bundle.authority !== null };
    if (same !== undefined && before !== undefined) {
      const previous = same.revision.number === before.revision.number ? before.previous : null;
      return { revision: { ...same.revision, ...content }, previous };
    }
    const number = Math.max(before?.revision.number ?? 0, before?.previous?.number ?? 0) + 1;
    const at = new Date(this.#components.now()).toISOString();
    return { revision: { ...content, number, at }, previous: before?.revision ?? null };
  }

  async #rollOut(rollout: Rollout, call: CallContext): Promise<OperationView> {
    const { adopt, bundle, nodes, record, saveData = true, takesNewest = false } = rollout;
    const { name } = record;
    const input = {
      name,
      record,
      from: this.#components.nodes.self,
      takesNewest,
      saveData,
      ...(adopt && { adopt }),
    };
    const prepare = (node: NodeId) => step(node, "apps.prepare", input, "Fetch the files and images");
    const stages = [
      ...stagesOf(name, nodes, prepare),
      ...(await this.#inviting(record, nodes, rollout, call)),
    ];
    this.#components.offers.add(bundle);
    return startOperation(this.#components, { ...rollout, name, stages }, call);
  }

  /** The last stage of a change of an app with labels. There is none if no node could pass its files on. */
  async #inviting(
    record: AppRecord,
    nodes: readonly NodeId[],
    change: InvitedChange,
    call: CallContext,
  ): Promise<AppStep[][]> {
    const { registry } = this.#components;
    const { labels, name } = record;
    const node = nodes.at(-1);
    if (labels === null || node === undefined) return [];
    const invitation = await registry.invitations.sign(record, registry.get(name), change, call);
    if (invitation === undefined) return [];
    return [
      [step(node, "apps.invite", { name, invitation }, "Offer the app to other nodes with its labels")],
    ];
  }
}

/** All nodes prepare at once. They then change one by one, so that a broken change stops at the first. */
function stagesOf(name: string, nodes: readonly NodeId[], prepare: (node: NodeId) => AppStep): AppStep[][] {
  return [
    nodes.map(prepare),
    ...nodes.map((node) => [
      step(node, "apps.apply", { name }, "Start the app, and wait until it is healthy"),
    ]),
  ];
}

function rankIn(record: AppRecord | undefined, node: NodeId): number {
  const index = record?.instances.findIndex((each) => each.node === node) ?? -1;
  return index < 0 ? Number.MAX_SAFE_INTEGER : index;
}
