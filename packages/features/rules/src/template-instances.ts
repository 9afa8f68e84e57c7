// The rules that node templates make on this node. It implements a port of the templates feature.
import type { DeviceInfo, Renaming } from "@pi-controller/device-model";
import { canonicalJson } from "@pi-controller/document";
import { demand, type Requester } from "@pi-controller/procedures";
import { fieldError, inEntry, MeshError, parseInput, problemText } from "@pi-controller/schema";
import { blockedOutputsOf } from "./change.ts";
import { checkFailsSafe, checkFormulas, checkRule, checkTemplateRule, placeProblems } from "./check-rule.ts";
import {
  devicesOf,
  type RuleRequest,
  type RuleSpec,
  ruleRequestSchema,
  ruleWithTimeZone,
  timeZoneOfRule,
} from "./contract/index.ts";
import type { Submission } from "./messages.ts";
import type { LocalRules } from "./node/local-rules.ts";
import type { RulesComponents } from "./ports.ts";
import { currentSpec } from "./published.ts";
import { renameInRule } from "./renaming.ts";
import { demandEffects, deviceOfRule } from "./rights.ts";
import { checkJobs } from "./signing.ts";

export interface TemplateRulesComponents extends RulesComponents {
  readonly local: () => Promise<LocalRules>;
}

type Entry = { readonly name: string };

interface Author {
  readonly requester: Requester;
  readonly signature: string;
  readonly template: string;
}

interface Instance {
  readonly name: string;
  /** Always a `RuleRequest`. */
  readonly content: object;
}

export class TemplateRules {
  readonly #components: TemplateRulesComponents;

  constructor(components: TemplateRulesComponents) {
    this.#components = components;
  }

  /** Checks what can be checked without a node. @param own the template's devices, which hide the mesh's of the same names */
  async check(entries: readonly Entry[], own: readonly DeviceInfo[], requester: Requester): Promise<Entry[]> {
    const { location, timeZone } = this.#components;
    const all = new Map([...this.#components.devices.list(), ...own].map((device) => [device.name, device]));
    const devices = {
      get: (name: string) => all.get(name) ?? this.#components.devices.get(name),
      list: () => [...all.values()],
    };
    const requests: RuleRequest[] = [];
    for (const [index, entry] of entries.entries()) {
      await inEntry("rules", index, async () => {
        const request = parseInput(ruleRequestSchema, entry, "rule");
        const spec = this.#specOf(request);
        checkTemplateRule(spec, own);
        demandEffects(this.#components, requester, { after: spec });
        await checkJobs(this.#components, spec);
        await checkFormulas(devices, spec);
        checkRule(
          { ...this.#components, devices },
          spec,
          requests.map((each) => this.#specOf(each)),
        );
        const fields = [
          ...placeProblems(spec, { location: location() !== undefined, timeZone: timeZone() !== undefined }),
        ];
        if (fields.length > 0)
          throw new MeshError("INVALID_ARGUMENT", `Invalid rule: ${problemText(fields)}`, { fields });
        requests.push(request);
      });
    }
    return requests;
  }

  instancesOf(
    entries: readonly Entry[],
    { renamings }: { readonly renamings: readonly Renaming[] },
  ): (Instance & { isEnabled: boolean; blocks: string[]; uses: string[] })[] {
    // Renaming does not depend on the time zone, which is filled in only when the rule is saved.
    const specs = entries.map((entry) =>
      renamings.reduce(renameInRule, parseInput(ruleRequestSchema, entry, "rule") as RuleSpec),
    );
    return inOrderOfSaving(specs).map((content) => {
      const { enabled: isEnabled, name } = content;
      return { name, content, isEnabled, blocks: blockedOutputsOf(content), uses: devicesOf(content) };
    });
  }

  async has(name: string): Promise<boolean> {
    return (await this.#components.local()).held(name) !== undefined;
  }

  async isFrom(name: string, template: string): Promise<boolean> {
    return (await this.#components.local()).held(name)?.template === template;
  }

  async isTaken({ content, name }: Instance, template: string): Promise<boolean> {
    const held = (await this.#components.local()).held(name);
    if (held === undefined || held.template === template) return false;
    // A user has saved or restored it, or another template has left it behind.
    return meaningOf(held.spec) !== meaningOf(this.#specOf(content as RuleRequest));
  }

  async differs({ content, name }: Instance): Promise<boolean> {
    const held = (await this.#components.local()).held(name)?.spec;
    if (held === undefined) return false;
    const wanted = this.#specOf(content as RuleRequest);
    return held.enabled !== wanted.enabled || meaningOf(held) !== meaningOf(wanted);
  }

  async save({ content, name }: Instance, author: Author): Promise<void> {
    const request = content as RuleRequest;
    const rules = await this.#components.local();
    const before = rules.held(name)?.spec;
    const isNew = before === undefined;
    demand(
      author.requester,
      isNew ? { verb: "create", resource: "rules" } : { verb: "update", resource: "rules", name },
    );
    const spec = this.#specOf(request);
    await checkFailsSafe(this.#components.devices, spec, before);
    const followsZone = timeZoneOfRule(request) === undefined && timeZoneOfRule(spec) !== undefined;
    await rules.replace({ ...this.#submissionOf(spec, author), ...(followsZone && { followsZone }) }, author);
  }

  async renew(name: string, author: Author): Promise<void> {
    const rules = await this.#components.local();
    const held = rules.held(name);
    // A rule that a user has edited has that user's signature.
    if (held?.template !== author.template || held.signature === author.signature) return;
    const { followsZone, revision: replaces } = held;
    const submission = this.#submissionOf(currentSpec(held, this.#components.timeZone()), author);
    await rules.replace({ ...submission, followsZone, isRenewal: true, replaces }, author);
  }

  async rename(name: string, renamings: readonly Renaming[], author: Author): Promise<void> {
    const rules = await this.#components.local();
    const held = rules.held(name);
    if (held?.template !== author.template) return;
    const spec = renamings.reduce<RuleSpec>(renameInRule, held.spec);
    if (canonicalJson(spec) === canonicalJson(held.spec)) return;
    demand(author.requester, { verb: "update", resource: "rules", name });
    const { followsZone } = held;
    await rules.replace({ ...this.#submissionOf(spec, author), ...(followsZone && { followsZone }) }, author);
  }

  async stop(names: readonly string[], { requester }: Author): Promise<void> {
    const rules = await this.#components.local();
    for (const name of names) {
      const spec = rules.held(name)?.spec;
      if (spec?.enabled !== true || blockedOutputsOf(spec).length > 0) continue;
      demand(requester, { verb: "update", resource: "rules", name });
      await rules.disable(name, { requester });
    }
  }

  async delete(name: string, { requester }: Author): Promise<void> {
    if (!(await this.has(name))) return;
    demand(requester, { verb: "delete", resource: "rules", name });
    const device = deviceOfRule(this.#components, name);
    await (await this.#components.local()).delete(name, { requester });
    await this.#components.endGrants?.("rules", name);
    if (device !== undefined) await this.#components.endGrants?.("devices", device);
  }

  #specOf(request: RuleRequest): RuleSpec {
    return ruleWithTimeZone(request, () => {
      const timeZone = this.#components.timeZone();
      if (timeZone !== undefined) return timeZone;
      throw fieldError("Invalid rule", "when.timeZone", "is required, because the mesh has no time zone");
    });
  }

  #submissionOf(spec: RuleSpec, { signature }: Author): Submission {
    return {
      node: this.#components.nodes.self,
      name: spec.name,
      text: JSON.stringify(spec),
      signature,
      jobGrants: {},
    };
  }
}

/** A sequence comes before all that use it, and a block before whatever may switch its output. */
function inOrderOfSaving(specs: readonly RuleSpec[]): RuleSpec[] {
  const seen = new Set<RuleSpec>();
  const sequences = specs.filter(({ kind }) => kind === "sequence");
  const withNeeds = (spec: RuleSpec): RuleSpec[] => {
    if (seen.has(spec)) return [];
    seen.add(spec);
    const used = devicesOf(spec);
    return [...sequences.filter(({ name }) => used.includes(name)).flatMap(withNeeds), spec];
  };
  return [...specs.filter((spec) => blockedOutputsOf(spec).length > 0), ...specs].flatMap(withNeeds);
}

function meaningOf({ displayName: _displayName, enabled: _enabled, node: _node, ...spec }: RuleSpec): string {
  return canonicalJson(spec);
}
