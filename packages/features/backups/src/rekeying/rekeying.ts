// Loaded on first use.
import type { FeatureContext } from "@pi-controller/feature";
import { type PartRestoreRequest, successorsAmong } from "@pi-controller/feature/backup";
import type { CallContext } from "@pi-controller/procedures";
import { RecentMap, SerialQueue, sleep } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import { keepersOf } from "@pi-controller/trust";
import type { RekeyPlan, RekeyRequest, RekeyResult, RekeyStatus } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";
import { MeshSource } from "../mesh-source.ts";
import type { BackupModules, BackupsOptions, BackupsPorts } from "../modules.ts";
import { MESH, restorationCollection } from "../records.ts";
import { restorableParts, restoreDifference } from "../restore-part.ts";
import { effectsOf, tasksOf } from "./advice.ts";
import { type Choice, checkChoice, foundMesh } from "./found-mesh.ts";
import { accountItems, contentItems, endingCredentials, plannedNodes, type Snapshot } from "./plan.ts";
import { type Progress, progressFormat } from "./progress.ts";

export type RekeyingComponents = Pick<
  FeatureContext<typeof manifest>,
  "apiUrlsOf" | "clock" | "documents" | "newId" | "nodes" | "now" | "state" | "timeZone"
> &
  Pick<BackupsPorts, "auditedCalls" | "parts" | "succession" | "trust"> &
  Pick<BackupModules, "escrow" | "lostNodes" | "schedule" | "targets">;

const PLAN_LIFETIME_MS = 3_600_000;
const MAX_PLANS = 4;
/** Time for a restored object to reach the node of one that refers to it, such as the job of a rule. */
const SPREAD_MS = 2_000;
/** Stands in for the kit until the new one is made. */
const NO_KIT = { recipient: "", createdAt: "", createdBy: "" };

/** Replaces all keys of a mesh after a theft, by founding a new mesh that the chosen nodes move to. See DESIGN.md. */
export class Rekeying {
  readonly #components: RekeyingComponents;
  readonly #version: string;
  readonly #source: MeshSource;
  readonly #plans = new RecentMap<string, Snapshot & { readonly madeMs: number }>(MAX_PLANS);
  readonly #queue = new SerialQueue();

  constructor(components: RekeyingComponents, { version }: BackupsOptions) {
    this.#components = components;
    this.#version = version;
    this.#source = new MeshSource(components);
  }

  /** Takes a snapshot of the mesh, and describes it. @throws MeshError PERMISSION_DENIED unless the caller is an admin */
  async plan(context: CallContext): Promise<RekeyPlan> {
    const { clock, newId, now, parts, schedule, trust } = this.#components;
    this.#adminOf(context);
    const { view } = trust;
    const content = await this.#source.collect({ kit: NO_KIT, schedule: schedule.current() });
    const plan: RekeyPlan = {
      id: newId(),
      nodes: plannedNodes(this.#components, { content, view }),
      items: [...accountItems(view), ...(await contentItems(parts(), content, this.#request(context)))],
      ending: endingCredentials(view, now()),
      effects: effectsOf(content, context.arrival?.isIndirect === false),
    };
    this.#plans.set(plan.id, { view, content, plan, madeMs: clock.monotonic() });
    return plan;
  }

  /**
   * Founds the new mesh from a plan's snapshot. This node restarts into it just after the answer.
   *
   * @throws MeshError INVALID_ARGUMENT naming a field; as `Succession.found`
   */
  start({ password, plan, ...decisions }: RekeyRequest, context: CallContext): Promise<RekeyResult> {
    const { clock, nodes, now, succession, targets } = this.#components;
    const admin = this.#adminOf(context);
    const snapshot = this.#plans.get(plan);
    const self = snapshot?.plan.nodes.find(({ id }) => id === nodes.self);
    if (!snapshot || !self || clock.monotonic() - snapshot.madeMs > PLAN_LIFETIME_MS) {
      const message = "must be a plan that this node made in the last hour: make a new one";
      throw fieldError("Cannot replace the keys: plan", "plan", message);
    }
    if (decisions.newPassword.normalize("NFKC") === password.normalize("NFKC"))
      throw fieldError("Cannot replace the keys: newPassword", "newPassword", "must differ from the old one");
    const addresses = targets.all().map(({ place }) => place);
    const choice: Choice = {
      ...{ ...decisions, snapshot, admin, self, nowMs: now(), version: this.#version },
      mesh: this.#source.describe(),
      tasks: tasksOf(snapshot.content, snapshot.view, addresses),
    };
    checkChoice(choice);
    return succession.found(password, context, async (next) => {
      const result = await foundMesh(next, choice);
      // Nobody else can learn the kit and the passwords, so the caller must still be there.
      context.beginChange?.();
      return result;
    });
  }

  /** @throws MeshError NOT_FOUND unless this node has begun a replacement that is not dismissed */
  async status(): Promise<RekeyStatus> {
    return this.#statusOf((await this.#load()).progress);
  }

  /**
   * Certifies the nodes that have moved, and restores the remaining objects in the caller's name. Each is restored only once,
   * so that a later call undoes no change.
   *
   * @throws MeshError as `status`; UNAUTHENTICATED for a wrong password; UNAVAILABLE while this node is still restoring
   */
  finish(password: string, context: CallContext): Promise<RekeyStatus> {
    const { clock, succession } = this.#components;
    return this.#queue.run(async () => {
      const { progress, save } = await this.#load();
      if (this.#restoration() === undefined)
        throw new MeshError(
          "UNAVAILABLE",
          "This node is still setting up the new mesh. Try again in a moment",
        );
      await succession.certify(password, context);
      const request = { ...this.#request(context), password, mustBeWhole: true };
      let current = progress;
      for (;;) {
        const before = current.remaining.length;
        for (const kind of Object.keys(current.parts)) {
          current = await this.#restorePart(current, kind, request);
          await save(current);
        }
        if (current.remaining.length === 0 || current.remaining.length === before)
          return this.#statusOf(current);
        await sleep(clock, SPREAD_MS);
      }
    });
  }

  /** Discards the list of what is left to do. @throws MeshError as `status` */
  dismiss(): Promise<void> {
    return this.#queue.run(async () => {
      const { save } = await this.#load();
      const restoration = this.#restoration();
      if (restoration !== undefined) {
        const { rekeyingNode: _, ...rest } = restoration;
        await this.#components.documents.mesh.collection(restorationCollection).put(MESH, rest);
      }
      await save(undefined);
    });
  }

  async #restorePart(progress: Progress, kind: string, request: PartRestoreRequest): Promise<Progress> {
    const part = restorableParts(this.#components.parts()).find(({ name }) => name === kind);
    const wanted = progress.remaining.filter((item) => item.kind === kind).map(({ name }) => name);
    if (part === undefined || wanted.length === 0) return progress;
    const { differences } = await part.compare(part.schema.parse(progress.parts[kind]), request);
    const problems = new Map<string, string>();
    for (const difference of differences.filter(({ name }) => wanted.includes(name))) {
      const { name, problem } = await restoreDifference(difference, false);
      if (problem !== null) problems.set(name, problem);
    }
    const remaining = progress.remaining.flatMap((item) => {
      if (item.kind !== kind) return [item];
      const problem = problems.get(item.name);
      return problem === undefined ? [] : [{ ...item, problem }];
    });
    return { ...progress, remaining };
  }

  #statusOf({ nodes: former, remaining, startedAt, tasks }: Progress): RekeyStatus {
    const { lostNodes, nodes } = this.#components;
    const lost = new Set(lostNodes.all().map(({ id }) => id));
    const present = new Set(nodes.all().map((id) => nodes.nameOf(id)));
    const isRestored = this.#restoration() !== undefined;
    const stateOf = ({ id, isChosen, name }: Progress["nodes"][number]) => {
      // Even if another node has its name by now: it must not seem that a stolen node has moved.
      if (!isChosen) return "left-out";
      // A node that is no longer lost was either replaced or forgotten.
      if (isRestored && !lost.has(id)) return present.has(name) ? "moved" : "left-out";
      return present.has(name) ? "moving" : "waiting";
    };
    return {
      startedAt,
      remaining,
      tasks,
      nodes: former.map((node) => ({ name: node.name, state: stateOf(node) })),
    };
  }

  async #load() {
    const { state, trust } = this.#components;
    const { meshId } = trust.view;
    const file = state.open("rekeying", progressFormat);
    await file.load();
    const progress = file.get(meshId);
    if (progress !== undefined) return { progress, save: (next?: Progress) => file.set(meshId, next) };
    const elsewhere = this.#restoration()?.rekeyingNode;
    throw new MeshError(
      "NOT_FOUND",
      elsewhere === undefined
        ? "No replacement of the keys is in progress"
        : `The replacement of the keys was begun on ${elsewhere}. Log in on that node to continue`,
      { manual: "guides/replace-keys" },
    );
  }

  #restoration() {
    return this.#components.documents.mesh.collection(restorationCollection).get(MESH);
  }

  #request(context: CallContext): PartRestoreRequest {
    const { auditedCalls: calls, nodes, trust } = this.#components;
    const origin = { meshId: trust.view.meshId, node: nodes.self };
    return { calls, context, origin, successorOf: successorsAmong(nodes) };
  }

  /** The right to update backups is not enough: a plan lists all accounts, and carrying it out removes every node. */
  #adminOf({ requester }: CallContext): Choice["admin"] {
    const admin = keepersOf(this.#components.trust.view).find(({ id }) => id === requester.userId);
    const refusal = requester.refusal({ verb: "revoke", resource: "nodes" });
    if (admin !== undefined && refusal === undefined) return admin;
    throw new MeshError("PERMISSION_DENIED", refusal ?? "Only an admin with a password can replace the keys");
  }
}
