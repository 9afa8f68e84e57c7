import { isDeepStrictEqual } from "node:util";
import type { DeviceInfo } from "@pi-controller/device-model";
import type { Requester } from "@pi-controller/procedures";
import { type Access, DAY_MS } from "@pi-controller/schema";
import type { RuleSpec, RuleWarning } from "../contract/index.ts";
import type { RulesComponents } from "../ports.ts";
import { currentSpec, groupCopies, publishedRules } from "../published.ts";
import { Analysis } from "./analysis.ts";
import { Year } from "./year.ts";

/** Users with the same rights share a view, and a home has few roles. */
const MAX_VIEWS = 4;
/** Warnings about sun times would give the location away. */
const SEEING_LOCATION: Access = { verb: "get", resource: "mesh" };

type Components = Pick<
  RulesComponents,
  "devices" | "documents" | "location" | "nodes" | "now" | "rights" | "timeZone"
>;

/** What one user may see. Its parts are immutable, so a change shows as another object. */
interface View {
  readonly year: Year;
  readonly devices: readonly DeviceInfo[];
  readonly rules: readonly RuleSpec[];
  /** By rule, as far as they have been asked for. */
  readonly warnings: Map<string, Promise<RuleWarning[]>>;
}

/**
 * The warnings of the mesh's rules. They are worked out only from the rules and devices that the user may see, and kept until one
 * of those changes, for at most a day.
 */
export class MeshWarnings {
  readonly #components: Components;
  #views: readonly View[] = [];

  constructor(components: Components) {
    this.#components = components;
  }

  /** @param names of rules that the user is being shown @returns the warnings of each */
  async ofSaved(names: readonly string[], requester: Requester): Promise<RuleWarning[][]> {
    if (names.length === 0) return [];
    const view = this.#viewOf(requester, names);
    const results: RuleWarning[][] = [];
    let analysis: Analysis | undefined;
    for (const name of names) {
      const rule = view.warnings.has(name) ? undefined : view.rules.find((each) => each.name === name);
      if (rule !== undefined) {
        analysis ??= analysisOf(view, view.rules);
        view.warnings.set(name, analysis.warningsOf(rule));
      }
      results.push((await view.warnings.get(name)) ?? []);
    }
    return results;
  }

  /** The warnings that a rule would have once saved. */
  ofDraft(draft: RuleSpec, requester: Requester): Promise<RuleWarning[]> {
    const view = this.#viewOf(requester, []);
    const others = view.rules.filter(({ name }) => name !== draft.name);
    return analysisOf(view, [...others, draft]).warningsOf(draft);
  }

  #viewOf(requester: Requester, shown: readonly string[]): View {
    const may = (access: Access): boolean => requester.refusal(access) === undefined;
    const seesAll = may({ verb: "list", resource: "rules" });
    const rules = groupCopies(publishedRules(this.#components))
      .map(([latest]) => currentSpec(latest, this.#components.timeZone()))
      .filter(({ name }) => seesAll || shown.includes(name) || may({ verb: "get", resource: "rules", name }));
    const devices = this.#components.devices
      .list()
      .filter(({ name }) => may(this.#components.rights.seeing(name)));
    const year = this.#yearFor(may(SEEING_LOCATION));
    const view = this.#views.find(
      (each) => each.year === year && isSame(each.devices, devices) && isDeepStrictEqual(each.rules, rules),
    ) ?? { year, devices, rules, warnings: new Map() };
    this.#views = [view, ...this.#views.filter((each) => each !== view)].slice(0, MAX_VIEWS);
    return view;
  }

  #yearFor(seesLocation: boolean): Year {
    const [nowMs, timeZone] = [this.#components.now(), this.#components.timeZone()];
    const location = seesLocation ? this.#components.location() : undefined;
    const isCurrent = ({ year: { options } }: View): boolean =>
      Math.floor(options.nowMs / DAY_MS) === Math.floor(nowMs / DAY_MS) &&
      options.timeZone === timeZone &&
      options.location?.latitude === location?.latitude &&
      options.location?.longitude === location?.longitude;
    return this.#views.find(isCurrent)?.year ?? new Year({ nowMs, timeZone, location });
  }
}

function analysisOf({ devices, year }: View, rules: readonly RuleSpec[]): Analysis {
  const byName = new Map(devices.map((device) => [device.name, device]));
  return new Analysis({ deviceOf: (name) => byName.get(name), year }, rules);
}

function isSame<Item>(one: readonly Item[], other: readonly Item[]): boolean {
  return one.length === other.length && one.every((item, index) => item === other[index]);
}
