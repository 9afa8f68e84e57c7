import { type CallContext, demand, type MeshNodes } from "@pi-controller/procedures";
import { type GpioPolicy, type GpioQuota, type GpioQuotaView, MeshError } from "@pi-controller/schema";
import { usageOf } from "../ledger/limits.ts";
import type { AgreedSettings } from "../settings/agreed-settings.ts";
import { mayIn } from "./call-context.ts";
import type { ReservationViews } from "./reservation-views.ts";

export interface LimitSettingsComponents {
  readonly nodes: Pick<MeshNodes, "all">;
  readonly settings: AgreedSettings;
  readonly views: Pick<ReservationViews, "recordsOf">;
}

/** What tenants may hold, and what nodes do by themselves: agreed by all, in the mesh document. */
export class LimitSettings {
  readonly #components: LimitSettingsComponents;

  constructor(components: LimitSettingsComponents) {
    this.#components = components;
  }

  /** As `GpioUseCases.quotas`: those that the requester may see. */
  quotas({ requester }: CallContext): readonly GpioQuotaView[] {
    const access = { verb: "list", resource: "gpio-quotas" } as const;
    demand(requester, { ...access, namespace: { any: true } });
    const isShown = mayIn(requester, access);
    return this.#views(this.#components.settings.quotas().filter(({ namespace }) => isShown(namespace)));
  }

  /**
   * As `GpioUseCases.setQuota`. What is held already stays held. It takes a right to quotas as such: whoever may do
   * everything in a namespace must not be able to lift its limit.
   */
  async setQuota(quota: GpioQuota, context: CallContext): Promise<GpioQuotaView> {
    demand(context.requester, { verb: "create", resource: "gpio-quotas" });
    await this.#components.settings.setQuota(quota.namespace, quota, context);
    const [view] = this.#views([quota]);
    if (view === undefined) throw new MeshError("INTERNAL", "A quota has no view");
    return view;
  }

  /** As `GpioUseCases.removeQuota`. @throws MeshError NOT_FOUND */
  async removeQuota(namespace: string, context: CallContext): Promise<void> {
    demand(context.requester, { verb: "delete", resource: "gpio-quotas" });
    const { settings } = this.#components;
    if (settings.quotaOf(namespace) === undefined) {
      throw new MeshError("NOT_FOUND", `Namespace ${namespace} has no quota`);
    }
    await settings.setQuota(namespace, null, context);
  }

  policy({ requester }: CallContext): GpioPolicy {
    demand(requester, { verb: "get", resource: "gpio-policy" });
    return this.#components.settings.policy();
  }

  async setPolicy(policy: GpioPolicy, context: CallContext): Promise<GpioPolicy> {
    demand(context.requester, { verb: "update", resource: "gpio-policy" });
    await this.#components.settings.setPolicy(policy, context);
    return policy;
  }

  /** All records are gone through once, however many quotas there are. */
  #views(quotas: readonly GpioQuota[]): readonly GpioQuotaView[] {
    const { nodes, views } = this.#components;
    const recordsOf = Map.groupBy(
      nodes.all().flatMap((node) => views.recordsOf(node)),
      ({ namespace }) => namespace,
    );
    return quotas.map((quota) => ({ ...quota, used: usageOf(recordsOf.get(quota.namespace) ?? [], null) }));
  }
}
