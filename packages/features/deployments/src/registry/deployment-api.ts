import { canonicalJson } from "@pi-controller/document";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError, parseInput } from "@pi-controller/schema";
import type * as z from "zod";
import type {
  AppliedDeployment,
  AppliedFile,
  applyDeployments,
  DeploymentSummary,
  DeploymentView,
  deleteDeployment,
  exportDeployment,
  History,
  undoDeployment,
} from "../contract/deployments.ts";
import { packageVersions } from "../contract/packages.ts";
import type { DeploymentStatus } from "../contract/status.ts";
import { spellingsOf } from "../gateway/routing.ts";
import type { Planner } from "../planning/planner.ts";
import type { DeploymentsContext, DeploymentsPorts } from "../ports.ts";
import { deploymentStatus } from "../rollout/deployment-status.ts";
import {
  failureOf,
  nextFallback,
  revisionsInUse,
  statusesOf,
  undoTarget,
} from "../rollout/revision-facts.ts";
import type { StatusReader } from "../rollout/status-reader.ts";
import type { DeploymentStore, NewRevision } from "./deployment-store.ts";
import { exportFile } from "./format/export.ts";
import { parseFile } from "./format/file.ts";
import { clustersOf, latestNumber } from "./history.ts";
import { type DeploymentRequest, deploymentRequestSchema } from "./model.ts";
import { nameOf } from "./names.ts";
import type { PackageApiComponents } from "./package-api.ts";
import { findPackage } from "./package-rules.ts";
import { requireRoom } from "./quota.ts";
import type { Revision, StoredDeployment } from "./revisions.ts";
import { baseLine, baseOf, type Provenance, provenanceToStore, requireFresh } from "./stale-files.ts";
import { deploymentSummary, deploymentView, hasFailed, historyView, overruledView } from "./views.ts";

export interface DeploymentApiComponents extends PackageApiComponents, Pick<DeploymentsPorts, "endGrants"> {
  readonly deployments: DeploymentStore;
  readonly planner: Pick<Planner, "plan">;
  readonly statusReader: Pick<StatusReader, "reports">;
  readonly now: DeploymentsContext["now"];
  readonly events: Pick<DeploymentsContext["events"], "emit">;
  readonly nodes: Pick<DeploymentsContext["nodes"], "self">;
}

/** A revision that is planned, but not yet signed. */
interface Proposal {
  readonly request: DeploymentRequest;
  readonly restores: number | undefined;
  readonly from: Provenance | undefined;
  readonly outcome: AppliedDeployment;
}

interface ProposalOptions {
  /** Proposes a revision even if the latest one is the same. */
  readonly force?: boolean;
  readonly restores?: Revision;
  readonly from?: Provenance;
  /** The deployments of the same file. */
  readonly together?: readonly DeploymentRequest[];
}

/** The procedures of deployments. `contract/deployments.ts` describes their inputs and errors. */
export class DeploymentApi {
  readonly #components: DeploymentApiComponents;

  constructor(components: DeploymentApiComponents) {
    this.#components = components;
  }

  list(): DeploymentSummary[] {
    return this.#components.deployments
      .all()
      .map((deployment) => deploymentSummary(deployment, this.#statusOf(deployment)))
      .filter(({ status }) => status.state !== "Deleted");
  }

  get(id: string): DeploymentView {
    const deployment = this.#find(id);
    const status = this.#statusOf(deployment);
    if (status.state === "Deleted") throw notFound(id);
    return deploymentView(deployment, status);
  }

  /** A deleted deployment has a history only if its deletion has overruled a revision. */
  history(id: string): History {
    const deployment = this.#find(id);
    const items = historyView(deployment, this.#components.statusReader.reports(deployment.name));
    const overruled = overruledView(deployment);
    if (items.length + overruled.length === 0) throw notFound(id);
    return { items, overruled };
  }

  async export(input: z.output<typeof exportDeployment.input>): Promise<{ source: string }> {
    const { request } = this.#choose(input, (deployment) => numbered(deployment, latestNumber(deployment)));
    const stored = (await this.#components.packageStore.all()).find(
      ({ name, version }) => name === request.package.name && version === request.package.version,
    );
    return {
      source: baseLine(request.name, latestNumber(this.#find(input.id))) + exportFile(request, stored),
    };
  }

  apply(input: z.output<typeof applyDeployments.input>, call: CallContext): Promise<AppliedFile> {
    const { clusters = [], dryRun, force, source } = input;
    const { changes, deployments, packageStore } = this.#components;
    return changes.run(async () => {
      call.beginChange?.();
      const packages = await packageStore.all();
      const file = parseFile(source, (name, version) => findPackage(packages, name, version));
      if (file.deployments.length === 0)
        throw new MeshError("INVALID_ARGUMENT", "The file has no apps. Apply it as a package");
      const applied = file.package ? await packageStore.check(file.package) : null;
      const added = applied?.change === "unchanged" && !force ? undefined : file.package;
      const refusal = added && call.requester.refusal(packageVersions.rights.save);
      if (refusal !== undefined) throw new MeshError("PERMISSION_DENIED", refusal);

      const proposals: Proposal[] = [];
      for (const written of file.deployments) {
        const targetClusters = clusters.length > 0 ? [...new Set(clusters)] : written.targetClusters;
        const request = { ...written, targetClusters };
        const { overruled = [], revisions = [] } = deployments.get(request.name) ?? {};
        const given = { origin: input.origin, base: baseOf(source, request.name) };
        if (!force) {
          this.#requireReplaceable(request);
          requireFresh(request, { ...given, createdBy: call.requester.userName }, { overruled, revisions });
        }
        const from = provenanceToStore(given, revisions);
        proposals.push(await this.#propose(request, call, { force, from, together: file.deployments }));
      }
      this.#requireRoom(proposals, added ? [[`The package ${added.name}`, added]] : []);
      if (!dryRun) {
        requireNoObstacles(proposals);
        if (added) await packageStore.put(added, call);
        for (const proposal of proposals) await this.#commit(proposal, call);
      }
      const outcomes = proposals.map(({ outcome }) => outcome);
      return { package: applied, deployments: outcomes, warnings: [...file.warnings] };
    });
  }

  undo(
    { dryRun, ...choice }: z.output<typeof undoDeployment.input>,
    call: CallContext,
  ): Promise<AppliedDeployment & { restores: number }> {
    return this.#components.changes.run(async () => {
      const restores = this.#choose(choice, revisionToRestore);
      const proposal = await this.#propose(restores.request, call, { force: true, restores });
      await this.#carryOut(proposal, call, dryRun);
      return { ...proposal.outcome, restores: restores.number };
    });
  }

  /** Deploys a request from a backup. */
  restore(definition: unknown, call: CallContext): Promise<void> {
    const request = parseInput(deploymentRequestSchema, definition, "deployment");
    return this.#components.changes.run(async () =>
      this.#carryOut(await this.#propose(request, call, {}), call, false),
    );
  }

  delete(
    { deleteObjects, deleteVolumes, id }: z.output<typeof deleteDeployment.input>,
    call: CallContext,
  ): Promise<DeploymentSummary> {
    const { changes, deployments, events, nodes } = this.#components;
    return changes.run(async () => {
      const name = nameOf(id);
      const { deletion, revisions = [] } = deployments.get(name) ?? {};
      // Other nodes may run a revision that this one cannot verify.
      const exists = revisions.length > 0 || deployments.unverifiedNumber(name) !== undefined;
      const addsToDeletion =
        deletion !== undefined &&
        ((deleteObjects && !deletion.deletesObjects) || (deleteVolumes === true && !deletion.deletesVolumes));
      if (!exists && !addsToDeletion) throw notFound(id);
      // This replaces the earlier deletion, which an offline cluster may not have seen.
      const earlier = exists ? undefined : deletion;
      const scope = {
        deletesObjects: deleteObjects || earlier?.deletesObjects === true,
        ...((deleteVolumes || earlier?.deletesVolumes) && { deletesVolumes: true as const }),
      };
      call.beginChange?.();
      await deployments.delete(name, scope, call);
      if (exists) await this.#endGrants(name, revisions);
      const data = {
        deployment: name,
        by: call.requester.userName,
        ...scope,
        clusters: clustersOf(revisions.at(-1)?.plan),
      };
      events.emit("deployments.deployment.deleted", { node: nodes.self, data });
      const deleted = this.#find(id);
      return deploymentSummary(deleted, this.#statusOf(deleted));
    });
  }

  /** A later deployment must not inherit them. A class that another deployment runs too keeps its grants. */
  async #endGrants(name: string, revisions: readonly Revision[]): Promise<void> {
    const { deployments, endGrants } = this.#components;
    const remaining = deployments.all().flatMap((each) => each.revisions.at(-1)?.request ?? []);
    const inUse = remaining.flatMap(spellingsOf);
    for (const each of new Set([name, ...revisions.flatMap(({ request }) => spellingsOf(request))]))
      if (!inUse.includes(each)) await endGrants(each);
  }

  async #propose(
    request: DeploymentRequest,
    call: CallContext,
    { force, restores, from = restores, together = [] }: ProposalOptions,
  ): Promise<Proposal> {
    const { statusReader, deployments, planner } = this.#components;
    const id = request.name;
    const history = deployments.get(id)?.revisions ?? [];
    const previous = history.at(-1);
    const inUse = revisionsInUse(statusReader.reports(id));
    const stored = deployments.all().flatMap(({ revisions }) => revisions.at(-1)?.request ?? []);
    const byName = new Map([...stored, ...together].map((each) => [each.name, each]));
    const others = [...byName.values()].filter(({ name }) => name !== id);
    const plan = await planner.plan({ request, history, inUse, others, restores }, call);
    // Applying a revision that was rolled back tries it again.
    const isUnchanged =
      !force &&
      previous !== undefined &&
      canonicalJson([previous.request, previous.plan.units]) === canonicalJson([request, plan.units]) &&
      failureOf(previous, statusesOf(statusReader.reports(id))) === undefined;
    const outcome: AppliedDeployment = isUnchanged
      ? { id, change: "unchanged", revision: previous.number, plan }
      : { id, change: previous ? "updated" : "created", revision: deployments.nextNumber(id), plan };
    return { request, restores: restores?.number, from, outcome };
  }

  async #carryOut(proposal: Proposal, call: CallContext, dryRun: boolean): Promise<void> {
    this.#requireRoom([proposal]);
    if (dryRun) return;
    requireNoObstacles([proposal]);
    call.beginChange?.();
    await this.#commit(proposal, call);
  }

  #requireRoom(proposals: readonly Proposal[], packages: readonly [string, object][] = []): void {
    const revisions = proposals
      .filter(({ outcome }) => outcome.change !== "unchanged")
      .map((proposal): [string, object] => [`The app ${proposal.outcome.id}`, proposal]);
    requireRoom(this.#components, new Map([...packages, ...revisions]));
  }

  async #commit({ from, outcome, request, restores }: Proposal, call: CallContext): Promise<void> {
    const { statusReader, deployments, events, nodes, now } = this.#components;
    const { change, id, plan } = outcome;
    if (change === "unchanged") return;
    const reports = statusReader.reports(id);
    const inUse = revisionsInUse(reports);
    const previous = deployments.get(id)?.revisions.at(-1);
    const fallback = nextFallback(previous, reports, now());
    const followsFailure = (previous && hasFailed(previous, reports)) || undefined;
    const { base, origin } = from ?? {};
    const revision: NewRevision = { request, plan, restores, fallback, followsFailure, base, origin, inUse };
    const number = await deployments.addRevision(revision, call);
    const data = {
      deployment: id,
      revision: number,
      by: call.requester.userName,
      clusters: clustersOf(plan, previous?.plan),
    };
    events.emit("deployments.deployment.applied", { node: nodes.self, data });
  }

  #requireReplaceable(request: DeploymentRequest): void {
    const { deployments } = this.#components;
    requireSameClass(request, deployments.get(request.name));
    // Without the latest plan, the new one might put objects into other clusters than those that have them.
    const unverified = deployments.unverifiedNumber(request.name);
    if (unverified === undefined) return;
    throw new MeshError(
      "FAILED_PRECONDITION",
      `This node cannot verify revision ${unverified} of ${request.name}. Review it with "pictl security signatures renew", or use --force to replace it`,
    );
  }

  /** The revision that a request names. @param byDefault picks one if it names none */
  #choose(
    { id, overruledId, revision }: z.output<typeof exportDeployment.input>,
    byDefault: (deployment: StoredDeployment) => Revision,
  ): Revision {
    if (overruledId === undefined) {
      const deployment = this.#findLive(id);
      return revision === undefined ? byDefault(deployment) : numbered(deployment, revision);
    }
    if (revision !== undefined)
      throw fieldError("Invalid request: overruledId", "overruledId", "cannot be combined with revision");
    const entry = this.#find(id).overruled.find((each) => each.id === overruledId);
    if (entry?.kind === "revision") return entry;
    throw new MeshError("NOT_FOUND", `${id} has no overruled revision with the id ${overruledId}`);
  }

  #statusOf(deployment: StoredDeployment): DeploymentStatus {
    return deploymentStatus(deployment, this.#components.statusReader.reports(deployment.name));
  }

  /** @param id a deployment's name or key */
  #find(id: string): StoredDeployment {
    const deployment = this.#components.deployments.get(nameOf(id));
    if (deployment === undefined) throw notFound(id);
    return deployment;
  }

  #findLive(id: string): StoredDeployment {
    const deployment = this.#find(id);
    if (deployment.revisions.length === 0) throw notFound(id);
    return deployment;
  }
}

function notFound(id: string): MeshError {
  return new MeshError("NOT_FOUND", `There is no app called ${id}`);
}

function numbered({ name, revisions }: StoredDeployment, number: number): Revision {
  const chosen = revisions.find((revision) => revision.number === number);
  if (chosen !== undefined) return chosen;
  const kept = revisions.map((revision) => revision.number).join(", ");
  throw new MeshError("NOT_FOUND", `${name} has no revision ${number}. Available revisions: ${kept}`);
}

function revisionToRestore(deployment: StoredDeployment): Revision {
  const target = undoTarget(deployment);
  if (target !== undefined) return target;
  throw new MeshError("FAILED_PRECONDITION", `${deployment.name} has no earlier revision`);
}

/** Two packages may use the same key by chance, and the second would then replace the first and inherit its objects. */
function requireSameClass(request: DeploymentRequest, stored: StoredDeployment | undefined): void {
  const current = stored?.revisions.at(-1)?.request ?? request;
  if (current.package.name === request.package.name && current.class.key === request.class.key) return;
  throw new MeshError(
    "ALREADY_EXISTS",
    `The app ${request.name} runs the class ${current.class.key} of the package ${current.package.name}. ` +
      "Choose another key, or use --force to replace it",
  );
}

function requireNoObstacles(proposals: readonly Proposal[]): void {
  const refusals = proposals
    .filter(({ outcome }) => outcome.plan.obstacles.length > 0)
    .map(({ outcome }) => `${outcome.id} cannot be deployed. ${outcome.plan.obstacles.join(" ")}`);
  if (refusals.length > 0) throw new MeshError("FAILED_PRECONDITION", refusals.join(" "));
}
