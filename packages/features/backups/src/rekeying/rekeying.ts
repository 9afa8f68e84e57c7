// Loaded on first use.
import type { FeatureContext } from "@pi-controller/feature";
import { type PartRestoreRequest, restorableParts } from "@pi-controller/feature/backup";
import {
  inRecoveryOrder,
  outlastingRequest,
  partSource,
  RecoveryRun,
  waitingStep,
} from "@pi-controller/feature/recovery";
import type { CallContext } from "@pi-controller/procedures";
import { RecentMap, SerialQueue } from "@pi-controller/runtime";
import { fieldError, MeshError } from "@pi-controller/schema";
import { keepersOf } from "@pi-controller/trust";
import type { RekeyPlan, RekeyRequest, RekeyResult, RekeyStatus } from "../contract/index.ts";
import type { manifest } from "../manifest.ts";
import { MeshSource } from "../mesh-source.ts";
import type { BackupModules, BackupsOptions, BackupsPorts } from "../modules.ts";
import { MESH, restorationCollection } from "../records.ts";
import { withLostNodes } from "../restoring/unrestored.ts";
import { vouchedSuccessors } from "../successors.ts";
import { effectsOf, tasksOf } from "./advice.ts";
import { type Choice, checkChoice, foundMesh } from "./found-mesh.ts";
import {
  accountItems,
  contentItems,
  endingCredentials,
  partRemarks,
  plannedNodes,
  type Snapshot,
} from "./plan.ts";
import { type Progress, progressFormat, withSteps } from "./progress.ts";

export type RekeyingComponents = Pick<
  FeatureContext<typeof manifest>,
  "apiUrlsOf" | "clock" | "documents" | "newId" | "nodes" | "now" | "operations" | "state" | "timeZone"
> &
  Pick<BackupsPorts, "auditedCalls" | "isNameSigned" | "parts" | "signedRecords" | "succession" | "trust"> &
  Pick<BackupModules, "lostNodes" | "schedule" | "successors">;

const PLAN_LIFETIME_MS = 3_600_000;
const MAX_PLANS = 4;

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
    this.#source = new MeshSource({
      ...components,
      // No sealed copy carries over to the new mesh.
      collectSecrets: async () => [],
      complete: (content) => withLostNodes(content, components.lostNodes),
    });
  }

  /** Takes a snapshot of the mesh, and describes it. @throws MeshError PERMISSION_DENIED unless the caller is an admin */
  async plan(context: CallContext): Promise<RekeyPlan> {
    const { clock, newId, now, parts, schedule, trust } = this.#components;
    this.#adminOf(context);
    const { view } = trust;
    const content = await this.#source.collect({ schedule: schedule.current() });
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
    const { clock, nodes, now, parts, succession } = this.#components;
    const admin = this.#adminOf(context);
    const snapshot = this.#plans.get(plan);
    const self = snapshot?.plan.nodes.find(({ id }) => id === nodes.self);
    if (!snapshot || !self || clock.monotonic() - snapshot.madeMs > PLAN_LIFETIME_MS) {
      const message = "must be a plan that this node made in the last hour: make a new one";
      throw fieldError("Cannot replace the keys: plan", "plan", message);
    }
    if (decisions.newPassword.normalize("NFKC") === password.normalize("NFKC"))
      throw fieldError("Cannot replace the keys: newPassword", "newPassword", "must differ from the old one");
    const choice: Choice = {
      ...{ ...decisions, snapshot, admin, self, nowMs: now(), version: this.#version },
      mesh: this.#source.describe(),
      tasks: [
        ...tasksOf(snapshot.content, snapshot.view),
        ...partRemarks(parts(), snapshot.content, this.#request(context)),
      ],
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
    const { nodes: former, remaining, startedAt, tasks } = (await this.#load()).progress;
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

  /**
   * Certifies the nodes that have moved, and restores the remaining objects in the caller's name. Each is restored only once,
   * so that a later call undoes no change.
   *
   * @throws MeshError as `status`; UNAUTHENTICATED for a wrong password; UNAVAILABLE while this node is still restoring
   */
  finish(password: string, context: CallContext): Promise<RekeyStatus> {
    const { succession } = this.#components;
    return this.#queue.run(async () => {
      const { progress, save } = await this.#load();
      if (this.#restoration() === undefined)
        throw new MeshError(
          "UNAVAILABLE",
          "This node is still setting up the new mesh. Try again in a moment",
        );
      await succession.certify(password, context);
      const request = { ...this.#request(outlastingRequest(context)), password, mustBeWhole: true };
      await this.#restoreRemaining(progress, request, save);
      return this.status();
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

  async #restoreRemaining(
    progress: Progress,
    request: PartRestoreRequest,
    save: (progress: Progress) => Promise<void>,
  ): Promise<void> {
    const ids = progress.remaining.map(({ id }) => id);
    const tasks = new Set(progress.tasks);
    const sources = inRecoveryOrder(restorableParts(this.#components.parts())).map((part) => {
      // A part would only say that its secrets are missing. The tasks already say to change them.
      const remark = part.secrets === undefined ? (text: string) => void tasks.add(text) : undefined;
      const suspects = progress.suspended?.[part.name] ?? [];
      return partSource(part, { ids, remark, request: { ...request, suspects }, saved: progress.parts });
    });
    await new RecoveryRun(this.#components, {
      sources,
      steps: ids.map((id) => waitingStep(id, id)),
      store: (steps) => save(withSteps({ ...progress, tasks: [...tasks] }, steps)),
    }).run();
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

  /** It has no `secrets`: the thief may know them all, so none comes back. */
  #request(context: CallContext): PartRestoreRequest {
    const { auditedCalls: calls, nodes, trust } = this.#components;
    const origin = { meshId: trust.view.meshId, node: nodes.self };
    return {
      calls,
      context,
      origin,
      successorOf: vouchedSuccessors(this.#components),
      occasion: "new-keys",
      stolen: true,
    };
  }

  /** The right to update backups is not enough: a plan lists all accounts, and carrying it out removes every node. */
  #adminOf({ requester }: CallContext): Choice["admin"] {
    const admin = keepersOf(this.#components.trust.view).find(({ id }) => id === requester.userId);
    const refusal = requester.refusal({ verb: "revoke", resource: "nodes" });
    if (admin !== undefined && refusal === undefined) return admin;
    throw new MeshError("PERMISSION_DENIED", refusal ?? "Only an admin with a password can replace the keys");
  }
}
