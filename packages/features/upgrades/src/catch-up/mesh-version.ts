import { hash } from "node:crypto";
import { canonicalJson, defineCollection } from "@pi-controller/document";
import { SignedCollection, type SignedValues } from "@pi-controller/feature/signed-collection";
import { packageVersionSchema } from "@pi-controller/hosts/contract";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import { type OperationPlan, oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { ulidFactory } from "@pi-controller/runtime";
import { type NodeId, ulidSchema } from "@pi-controller/schema";
import * as z from "zod";
import type { UpgradesContext } from "../context.ts";
import { disableCatchUp, MAY_UPDATE, type Rollout } from "../contract/index.ts";
import { UPGRADE_ACTIONS } from "../plan-upgrade.ts";

export const meshVersionSchema = z.object({
  version: packageVersionSchema,
  /** New each time that a user turns catching up on. Raising the version keeps it. */
  consent: ulidSchema,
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

const MAX_WITHDRAWN = 20;
/** The consents that a node has seen end, in its own document, because any member could put their signed records back. */
const withdrawnCollection = defineCollection({
  name: "withdrawn-mesh-versions",
  backup: { omitted: "program" },
  schema: z.object({ consents: z.array(ulidSchema).max(MAX_WITHDRAWN) }),
});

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
  /** The consent of the last record that was in effect. */
  #seen: string | undefined;

  constructor(components: Components) {
    this.#components = components;
    this.records = new SignedCollection(components, {
      kind: "mesh-version",
      collection,
      whenLapsed: "ends",
      digestOf: ({ consent, version }) =>
        hash("sha256", canonicalJson({ kind: "version of the mesh", version, consent })),
      parse: (record) => record,
      keyOf: () => KEY,
      rightsOf: () => [MAY_UPDATE],
      describe: ({ version }) => `Older nodes catch up with Pi-Controller ${version}`,
      removerOf: () => (call) => components.calls.call(disableCatchUp, {}, call),
    });
  }

  /** @returns undefined while catching up is off */
  async get(): Promise<SignedVersion | undefined> {
    const record = await this.records.get(KEY);
    if (record === undefined) return undefined;
    const isWithdrawn = this.#components.nodes
      .all()
      .some((node) => this.#withdrawnAt(node).includes(record.consent));
    return isWithdrawn ? undefined : record;
  }

  /** @throws MeshError as `SignedCollection.put` */
  set(version: string, signer: CallContext): Promise<void> {
    return this.records.put({ version, consent: ulidFactory(this.#components)() }, signer);
  }

  /** Call it with each change of `records`. A signature that lapses withdraws nothing, since it can be renewed. */
  async noteWithdrawal({ ignored, inEffect }: SignedValues<SignedVersion>): Promise<void> {
    const { documents, nodes } = this.#components;
    const seen = this.#seen;
    if (seen !== undefined && [...inEffect, ...ignored].some(({ consent }) => consent === seen)) return;
    this.#seen = inEffect[0]?.consent;
    const before = this.#withdrawnAt(nodes.self);
    if (seen === undefined || before.includes(seen)) return;
    const consents = [...before, seen].slice(-MAX_WITHDRAWN);
    await documents.own.collection(withdrawnCollection).put(nodes.self, { consents });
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
    const consent = await this.#consentBelow(version);
    if (consent === undefined) return plan;
    const raised = { version, consent };
    const step = {
      id: "advance",
      node: this.#components.nodes.self,
      action: ADVANCE_ACTION,
      input: signer === undefined ? { ...raised, signature: "" } : await this.records.sign(raised, signer),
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
          if ((await this.#consentBelow(record.version)) === record.consent)
            await documents.mesh.collection(collection).put(KEY, record);
        } catch (error) {
          logger.warn({ error }, "Could not raise the version with which nodes catch up");
        }
      },
    });
  }

  /** @returns undefined unless catching up is on, with a lower version */
  async #consentBelow(version: string): Promise<string | undefined> {
    const current = await this.get();
    return current && comparePackageVersions(current.version, version) < 0 ? current.consent : undefined;
  }

  #withdrawnAt(node: NodeId): readonly string[] {
    return this.#components.documents.node(node).collection(withdrawnCollection).get(node)?.consents ?? [];
  }
}
