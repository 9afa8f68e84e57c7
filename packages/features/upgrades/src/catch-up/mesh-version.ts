import { type ResourceContext, ResourceStore } from "@pi-controller/feature/resources";
import { comparePackageVersions } from "@pi-controller/hosts/package";
import { type OperationPlan, oneOf, type StepAction, stepAction } from "@pi-controller/operations";
import type { CallContext } from "@pi-controller/procedures";
import { parseJson } from "@pi-controller/schema";
import * as z from "zod";
import { catchUpVersion, MAY_UPDATE, type Rollout } from "../contract/index.ts";
import { formerVersion, wasWithdrawn } from "../migrations/former-packages.ts";
import { UPGRADE_ACTIONS } from "../plan-upgrade.ts";

const ADVANCE_ACTION = "upgrades.advance";

/** The `kind` of the operations in which nodes catch up. */
export const CATCH_UP_KIND = "upgrades.catch-up";

/** The version to which older nodes upgrade by themselves. A user signs it, because it makes them install software unattended. */
export class MeshVersion {
  readonly store: ResourceStore<{ version: string }>;

  constructor(context: ResourceContext, hasPackage: (version: string) => boolean) {
    this.store = new ResourceStore(context, catchUpVersion, {
      isCautious: (spec) => spec === undefined,
      isGone: (): boolean => wasWithdrawn(this.store),
      restorable: (spec) =>
        hasPackage(spec.version) ? spec : `The mesh has no package of ${spec.version} any more`,
      describe: ({ version }) => `Older nodes catch up with Pi-Controller ${version}`,
      inReview: "stops",
      recordKind: "mesh-version",
      // It is useless without the package, which no backup holds.
      backup: false,
      formerly: formerVersion,
    });
  }

  /** @returns undefined while catching up is off; `schedule` is the signed edit, for `versionIn` */
  async get(): Promise<{ readonly version: string; readonly schedule: string } | undefined> {
    const { store } = this;
    await store.log.adopt();
    const stored = (await store.isUnderReview()) ? undefined : store.find();
    const edit = stored && store.latestOf(stored.id);
    return stored && edit && { version: stored.spec.version, schedule: JSON.stringify(edit.record) };
  }

  /** The version in the schedule of an operation, which need not be the present one. @returns undefined without a valid signature */
  async versionIn(schedule: string): Promise<string | undefined> {
    const { store } = this;
    const edit = store.log.decode(parseJson(schedule));
    return edit && (await store.log.problemOf(edit)) === undefined
      ? store.specWith(edit)?.version
      : undefined;
  }

  /** @param version undefined turns catching up off. @throws MeshError as `ResourceStore.edit` */
  set(version: string | undefined, call: CallContext): Promise<void> {
    // Its entity tag is that of the list of upgrades.
    return this.store.edit(catchUpVersion.kind, () => (version === undefined ? undefined : { version }), {
      ...call,
      tell() {},
    });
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
    const { version } = catchUpVersion.spec.parse(installs[0]?.input);
    const current = await this.get();
    if (current === undefined || comparePackageVersions(current.version, version) >= 0) return plan;
    const step = {
      id: "advance",
      node: this.store.context.nodes.self,
      action: ADVANCE_ACTION,
      input: signer === undefined ? {} : await this.store.prepare({ version }, signer),
      title: `Let other nodes catch up with ${version}`,
      after: installs.map(({ id }) => id),
    };
    return { ...plan, steps: [...plan.steps, step] };
  }

  /** The action of that step. It never fails, because that would roll back a good upgrade. */
  advanceAction(): StepAction {
    const { context, log } = this.store;
    return stepAction({
      name: ADVANCE_ACTION,
      isCoveredBy: oneOf(MAY_UPDATE),
      input: z.looseObject({}),
      run: async (record) => {
        try {
          if ((await this.get()) !== undefined) await log.publish(record);
        } catch (error) {
          context.logger.warn({ error }, "Could not raise the version with which nodes catch up");
        }
      },
    });
  }
}
