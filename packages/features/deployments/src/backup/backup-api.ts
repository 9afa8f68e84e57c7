import type { OperationPlan, OperationView } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { fieldError, MeshError } from "@pi-controller/schema";
import type * as z from "zod";
import {
  type backUpData,
  DATA_RIGHT,
  type DataBackupPolicy,
  type DataBackups,
  type findDataBackups,
  type restoreData,
  type setDataBackupPolicy,
} from "../contract/backups.ts";
import type { DeploymentsComponents } from "../ports.ts";
import { nameOf } from "../registry/names.ts";
import type { DataSet } from "./data-sets.ts";
import { type AppPolicy, type Policies, policyOf } from "./policies.ts";
import { planRestore } from "./restore-plan.ts";
import { steps } from "./steps.ts";

export interface BackupApiComponents
  extends Pick<DeploymentsComponents, "newId" | "nodes" | "operations" | "repositories"> {
  /** @returns undefined if there is no such deployment */
  readonly dataSetsOf: (deployment: string) => readonly DataSet[] | undefined;
  /** Why a data set's last backup failed. */
  readonly failureOf: (dataSet: DataSet) => string | undefined;
  readonly policies: Pick<Policies, "edit" | "find" | "revisionOf">;
}

/** The procedures in `contract/backups.ts`, which describes their inputs and errors. */
export class BackupApi {
  readonly #components: BackupApiComponents;

  constructor(components: BackupApiComponents) {
    this.#components = components;
  }

  list(id: string, { tell }: Pick<CallContext, "tell"> = {}): DataBackups {
    tell?.({ revision: this.#components.policies.revisionOf(nameOf(id)) });
    const { failureOf, policies, repositories } = this.#components;
    const all = this.#dataSets(id).map((each) => ({ ...each, backups: repositories.backupsOf(each.name) }));
    const items = all.flatMap(({ backups, title }) =>
      backups.map(({ at, bytes, id, keeper, revision, target, testedAt }) => ({
        ...{ id, data: title, at, bytes, revision, keeper, target, testedAt },
      })),
    );
    return {
      items: items.toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at)),
      policy: policyOf(policies, nameOf(id)),
      dataSets: all.map((each) => ({
        data: each.title,
        folder: each.name,
        backedUpAt: each.backups[0]?.at ?? null,
        problem: failureOf(each) ?? null,
      })),
    };
  }

  backUp(
    { id, releaseLastGood, test }: z.output<typeof backUpData.input>,
    call: CallContext,
  ): Promise<OperationView> {
    const planned = this.#withData(id).map(({ name, node, policy, title }) => {
      if (!policy.enabled) throw new MeshError("FAILED_PRECONDITION", `Backups of ${id} are turned off`);
      if (node === undefined || !this.#components.nodes.isAlive(node))
        throw new MeshError("FAILED_PRECONDITION", `No node that is up has the ${title}`);
      const input = { name, test, ...(releaseLastGood === true && { releaseLastGood }) };
      return {
        id: `backup.${name}`,
        node,
        action: steps.backUp.name,
        input,
        title: `Back up the ${title}`,
        after: [],
      };
    });
    return this.#start(
      id,
      { kind: "deployments.backup", title: `Back up ${id}`, steps: planned, remarks: [] },
      call,
    );
  }

  restore(request: z.output<typeof restoreData.input>, call: CallContext): Promise<OperationView> {
    const { id } = request;
    const planned = planRestore(this.#components, this.#withData(id), request);
    return this.#start(
      id,
      { kind: "deployments.restore-data", title: `Restore the data of ${id}`, ...planned },
      call,
    );
  }

  async setPolicy(
    { id, ...changes }: z.output<typeof setDataBackupPolicy.input>,
    call: CallContext,
  ): Promise<DataBackupPolicy> {
    const { policies } = this.#components;
    const name = nameOf(id);
    this.#dataSets(id);
    const changed = () => {
      const before = policyOf(policies, name);
      const { enabled = before.enabled, everyHours = before.everyHours, keep = before.keep } = changes;
      const isMoved = changes.keeper !== undefined || changes.target !== undefined;
      const { keeper, target } = isMoved ? this.#placeOf(changes) : before;
      return { id: name, enabled, keeper, target, everyHours, keep };
    };
    await policies.edit(name, changed, call);
    return policyOf(policies, name);
  }

  /** Makes the checks of `setPolicy` on a whole policy. */
  checkPolicy(policy: AppPolicy): AppPolicy {
    this.#dataSets(policy.id);
    const name = nameOf(policy.id);
    if (name !== policy.id) throw fieldError("Invalid request: id", "id", `must be written ${name}`);
    return { ...policy, ...this.#placeOf(policy) };
  }

  async find({
    id,
    key: formerKey,
    kitKey: key = formerKey,
    target,
  }: z.output<typeof findDataBackups.input>): Promise<DataBackups> {
    if (key === undefined)
      throw fieldError("Cannot look for backups: kitKey", "kitKey", "enter it, or your password");
    const dataSets = this.#withData(id);
    const repositories = await this.#components.repositories.load();
    const outcomes = await Promise.allSettled(
      dataSets.map(({ name }) => repositories.adopt(name, target ?? null, key)),
    );
    const failures = outcomes.filter((outcome) => outcome.status === "rejected");
    if (failures.length === outcomes.length) throw failures[0]?.reason;
    return this.list(id);
  }

  /** A target is reached through the node that has its credentials. */
  #placeOf({
    keeper = null,
    target = null,
  }: Omit<z.output<typeof setDataBackupPolicy.input>, "id">): Pick<DataBackupPolicy, "keeper" | "target"> {
    const { nodes, repositories } = this.#components;
    const invalid = (field: string, problem: string) =>
      fieldError(`Invalid request: ${field}`, field, problem);
    if (keeper !== null && !nodes.all().includes(keeper))
      throw invalid("keeper", "must be a node of this mesh");
    if (target === null) return { keeper, target };
    const owner = repositories.nodeOfTarget(target);
    if (owner === undefined) throw invalid("target", "must be the id of a backup target");
    if (owner !== (keeper ?? owner))
      throw invalid("keeper", `must be ${nodes.nameOf(owner)}, which has that target`);
    return { keeper: owner, target };
  }

  #start(
    id: string,
    plan: Pick<OperationPlan, "kind" | "remarks" | "steps" | "title">,
    call: CallContext,
  ): Promise<OperationView> {
    const subject = { type: "deployment", id: nameOf(id) };
    return this.#components.operations.start(
      { ...plan, subject, access: DATA_RIGHT, onFailure: "keep" },
      call,
    );
  }

  #dataSets(id: string): readonly DataSet[] {
    const dataSets = this.#components.dataSetsOf(nameOf(id));
    if (dataSets === undefined) throw new MeshError("NOT_FOUND", `There is no app called ${id}`);
    return dataSets;
  }

  #withData(id: string): readonly DataSet[] {
    const dataSets = this.#dataSets(id);
    if (dataSets.length === 0)
      throw new MeshError("FAILED_PRECONDITION", `${id} has neither volumes nor objects`);
    return dataSets;
  }
}
