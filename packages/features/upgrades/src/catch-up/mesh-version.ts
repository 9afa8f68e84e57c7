import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { SignedCollection } from "@pi-controller/feature/signed-collection";
import { packageVersionSchema } from "@pi-controller/hosts/contract";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import { type OperationPlan, oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import * as z from "zod";
import type { UpgradesContext } from "../context.ts";
import { disableCatchUp, MAY_UPDATE, type Rollout } from "../contract/index.ts";
import { UPGRADE_ACTIONS } from "../plan-upgrade.ts";

export const meshVersionSchema = z.object({
  version: packageVersionSchema,
  signature: z.string().max(4_096),
});
export type SignedVersion = z.infer<typeof meshVersionSchema>;

const collection = defineCollection({
  name: "mesh-version",
  // It is useless without the package, which no backup holds.
  backup: { omitted: "program" },
  schema: meshVersionSchema,
});
const KEY = "mesh";
const ADVANCE_ACTION = "upgrades.advance";

/** The `kind` of the operations in which nodes catch up. */
export const CATCH_UP_KIND = "upgrades.catch-up";

type Components = Pick<
  UpgradesContext,
  "calls" | "clock" | "documents" | "logger" | "nodes" | "random" | "signatures" | "trust"
>;

/** The version to which older nodes upgrade by themselves. A user signs it, because it makes them install software unattended. */
export class MeshVersion {
  readonly records: SignedCollection<SignedVersion>;
  readonly #components: Components;

  constructor(components: Components) {
    this.#components = components;
    this.records = new SignedCollection(components, {
      kind: "mesh-version",
      collection,
      whenLapsed: "ends",
      digestOf: ({ version }) => hash("sha256", canonicalJson({ kind: "version of the mesh", version })),
      parse: (record) => record,
      keyOf: () => KEY,
      rightsOf: () => [MAY_UPDATE],
      describe: ({ version }) => `Older nodes catch up with Pi-Controller ${version}`,
      removerOf: () => (call) => components.calls.call(disableCatchUp, {}, call),
    });
  }

  /** @returns undefined while catching up is off */
  get(): Promise<SignedVersion | undefined> {
    return this.records.get(KEY);
  }

  clear(): Promise<void> {
    return this.records.delete(KEY);
  }

  /**
   * Ends an upgrade of the whole mesh with a step that raises this version, so that no node catches up with one that has failed.
   *
   * @param signer omit it for a preview
   * @returns the same plan if it is only for some labels, or while catching up is off
   */
  async advancedBy(plan: OperationPlan, { labels }: Rollout, signer?: CallContext): Promise<OperationPlan> {
    if (labels !== undefined) return plan;
    const installs = plan.steps.filter(({ action }) => action === UPGRADE_ACTIONS.install);
    const { version } = meshVersionSchema.pick({ version: true }).parse(installs[0]?.input);
    if (!(await this.#isBelow(version))) return plan;
    const step = {
      id: "advance",
      node: this.#components.nodes.self,
      action: ADVANCE_ACTION,
      input: signer === undefined ? { version, signature: "" } : await this.records.sign({ version }, signer),
      title: `Let other nodes catch up with ${version}`,
      after: installs.map(({ id }) => id),
    };
    return { ...plan, steps: [...plan.steps, step] };
  }

  /** The action of that step. It never fails, because that would roll back a good upgrade. */
  advanceAction(): StepAction {
    const { documents, logger } = this.#components;
    return stepAction({
      name: ADVANCE_ACTION,
      isCoveredBy: oneOf(MAY_UPDATE),
      input: meshVersionSchema,
      run: async (record) => {
        try {
          if (await this.#isBelow(record.version))
            await documents.mesh.collection(collection).put(KEY, record);
        } catch (error) {
          logger.warn({ error }, "Could not raise the version with which nodes catch up");
        }
      },
    });
  }

  async #isBelow(version: string): Promise<boolean> {
    const current = await this.get();
    return current !== undefined && comparePackageVersions(current.version, version) < 0;
  }
}
