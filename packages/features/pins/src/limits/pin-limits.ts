import { isDeepStrictEqual } from "node:util";
import type { Feature } from "@pi-controller/feature";
import { describeChanges } from "@pi-controller/feature/backup";
import { type ResourceContext, ResourceStore, withResources } from "@pi-controller/feature/resources";
import { implement } from "@pi-controller/procedures";
import type { Unsubscribe } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { reservationsIn } from "../collections.ts";
import { getPinQuota, listPinQuotas, pinPolicy, pinQuotas } from "../contract/safety.ts";
import {
  type GpioPolicy,
  type GpioQuota,
  type GpioQuotaView,
  gpioPolicySchema,
} from "../contract/schemas/safety.ts";
import { usageOf } from "../ledger/limits.ts";
import { mayIn } from "../mesh/call-context.ts";
import { formerPolicy, formerQuotas } from "../migrations/former-limits.ts";

const DEFAULT_POLICY: GpioPolicy = Object.freeze(gpioPolicySchema.parse({}));
const LIMITS = ["pins", "pwm", "i2cDevices", "spiDevices", "powerMilliwatts"] as const;
const UNLIMITED = Object.fromEntries(LIMITS.map((name) => [name, null]));

/**
 * The quotas and the safety policy that this node enforces. An edit that it cannot verify may be genuine or forged, so it
 * applies only where it is stricter.
 */
export class PinLimits {
  readonly quotaStore: ResourceStore<GpioQuota, GpioQuotaView>;
  readonly policyStore: ResourceStore<GpioPolicy>;
  readonly #context: ResourceContext;

  /** @param ownCopy the records that this node had accepted before they were resources */
  constructor(context: ResourceContext, ownCopy: () => readonly object[]) {
    const shared = { inReview: "restricts", recordKind: "pin-setting" } as const;
    this.#context = context;
    this.quotaStore = new ResourceStore<GpioQuota, GpioQuotaView>(context, pinQuotas, {
      ...shared,
      isCautious: (quota, before) =>
        quota !== undefined && !isDeepStrictEqual(stricterQuota(before, quota), before),
      show: ({ name }) => this.#views([name])[0],
      describe: ({ namespace, ...limits }) =>
        `Pin quota of ${namespace} (${listFields(limits) || "no limits"})`,
      backup: {
        describeChange: (current, saved) => `Quota: ${describeChanges(current, { ...UNLIMITED, ...saved })}`,
      },
      formerly: { ...formerQuotas, ownCopy },
    });
    this.policyStore = new ResourceStore<GpioPolicy>(context, pinPolicy, {
      ...shared,
      isCautious: (policy = DEFAULT_POLICY, before = DEFAULT_POLICY) =>
        !isDeepStrictEqual(stricterPolicy(before, policy), before),
      showSetting: () => this.policy(),
      describe: (policy) => `Pin safety policy (${listFields(policy)})`,
      backup: {
        // It is not a valid namespace, so it cannot clash with the name of a quota.
        labelOf: () => "(policy)",
        describeChange: describeChanges,
        planFor: (saved, { standard }) =>
          isDeepStrictEqual(saved, this.#verifiedPolicy()) ? undefined : standard(saved),
      },
      formerly: { ...formerPolicy, ownCopy },
    });
  }

  /** Their procedures and services. Reading also shows the quotas that have only unverified edits. */
  feature(): ReturnType<typeof withResources<Feature>> {
    const access = { verb: "list", resource: "gpio-quotas" } as const;
    return withResources([this.quotaStore, this.policyStore], {
      procedures: [
        implement(listPinQuotas, (_, { requester }) => {
          const names = [...this.quotaStore.all(), ...this.quotaStore.unverified()].map(({ name }) => name);
          return { items: this.#views([...new Set(names)].filter(mayIn(requester, access))) };
        }),
        implement(getPinQuota, ({ namespace }, { requester, tell }) => {
          const [view] = this.#views([namespace].filter(mayIn(requester, access)));
          if (view === undefined) throw new MeshError("NOT_FOUND", `Namespace ${namespace} has no quota`);
          tell?.({ revision: this.quotaStore.revisionOf(namespace) });
          return view;
        }),
      ],
    });
  }

  /** Resolves once the edits that the mesh document has now are in effect. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.quotaStore.log.adopt(), this.policyStore.log.adopt()]);
  }

  observePolicy(listener: () => void): Unsubscribe {
    return this.policyStore.observe(listener);
  }

  quotaOf(namespace: string): GpioQuota | undefined {
    const unverified = this.quotaStore
      .unverified()
      .flatMap(({ name, spec }) => (name === namespace ? spec : []));
    return unverified.reduce(stricterQuota, this.quotaStore.find(namespace)?.spec);
  }

  policy(): GpioPolicy {
    return this.#unverifiedPolicies().reduce(stricterPolicy, this.#verifiedPolicy());
  }

  /** The power budget in milliwatts for a board with this limit of its own. Null means no limit. */
  powerBudget(boardLimit: number | null): number | null {
    const policies = [this.#verifiedPolicy(), ...this.#unverifiedPolicies()];
    return lowerLimit(...policies.map(({ boardMilliwatts }) => boardMilliwatts ?? boardLimit));
  }

  #verifiedPolicy(): GpioPolicy {
    return this.policyStore.find()?.spec ?? DEFAULT_POLICY;
  }

  #unverifiedPolicies(): GpioPolicy[] {
    return this.policyStore.unverified().map(({ spec }) => spec);
  }

  #views(namespaces: readonly string[]): GpioQuotaView[] {
    const { documents, nodes } = this.#context;
    const records = nodes.all().flatMap((node) => reservationsIn(documents.node(node), node));
    const recordsOf = Map.groupBy(records, ({ namespace }) => namespace);
    return namespaces
      .flatMap((namespace) => this.quotaOf(namespace) ?? [])
      .map((quota) => ({ ...quota, used: usageOf(recordsOf.get(quota.namespace) ?? [], null) }));
  }
}

function stricterQuota(known: GpioQuota | undefined, other: GpioQuota): GpioQuota {
  const quota = { ...other, ...known };
  for (const name of LIMITS) {
    const limit = lowerLimit(known?.[name], other[name]);
    if (limit !== null) quota[name] = limit;
  }
  return quota;
}

function stricterPolicy(known: GpioPolicy, other: GpioPolicy): GpioPolicy {
  const { boardMilliwatts } = known;
  return {
    onUnderVoltage: other.onUnderVoltage === "stop" ? "stop" : known.onUnderVoltage,
    onOverTemperature: other.onOverTemperature === "stop" ? "stop" : known.onOverTemperature,
    clear: other.clear === "by-hand" ? "by-hand" : known.clear,
    // Null stands for each board's own limit, which a number could exceed.
    boardMilliwatts: boardMilliwatts === null ? null : lowerLimit(boardMilliwatts, other.boardMilliwatts),
  };
}

/** Null and undefined mean no limit. */
function lowerLimit(...limits: readonly (number | null | undefined)[]): number | null {
  const given = limits.filter((limit) => typeof limit === "number");
  return given.length === 0 ? null : Math.min(...given);
}

function listFields(fields: Readonly<Record<string, number | string | null | undefined>>): string {
  return Object.entries(fields)
    .flatMap(([name, value]) => (value === null || value === undefined ? [] : `${name}: ${value}`))
    .join(", ");
}
