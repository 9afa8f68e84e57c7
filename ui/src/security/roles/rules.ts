import type { Rule } from "@pi-controller/schema";

/** Describes a rule, such as `get and list nodes` or `all actions on gpio, in namespace home`. */
export function ruleText({ verbs, resources, namespaces, names }: Rule): string {
  const allResources = (resources as readonly string[]).includes("*");
  const allVerbs = (verbs as readonly string[]).includes("*");
  const what = allResources ? "everything" : enumerate(resources);
  const does = allVerbs
    ? allResources
      ? "all actions"
      : `all actions on ${what}`
    : `${enumerate(verbs)} ${what}`;
  const limits = [
    namespaces === undefined ? "" : `in namespace ${enumerate(namespaces)}`,
    names === undefined ? "" : `only ${enumerate(names)}`,
  ].filter(Boolean);
  return limits.length === 0 ? does : `${does}, ${limits.join(", ")}`;
}

function enumerate(words: readonly string[]): string {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} and ${words.at(-1)}`;
}

/** A rule being edited. Its lists may still be empty, and names are a single string. */
export interface RuleDraft {
  /** A stable key for rendering. */
  readonly number: number;
  readonly verbs: readonly string[];
  readonly resources: readonly string[];
  readonly namespaces: string;
  readonly names: string;
}

export function draftsOf(rules: readonly Rule[]): readonly RuleDraft[] {
  return rules.map(({ verbs, resources, namespaces = [], names = [] }, number) => ({
    number,
    verbs,
    resources,
    namespaces: namespaces.join(", "),
    names: names.join(", "),
  }));
}

/** Appends a draft with read-only verbs and no resources. */
export function addDraft(drafts: readonly RuleDraft[]): readonly RuleDraft[] {
  const number = 1 + Math.max(-1, ...drafts.map((draft) => draft.number));
  return [...drafts, { number, verbs: ["get", "list", "watch"], resources: [], namespaces: "", names: "" }];
}

/** Converts drafts to unvalidated rules. The rule schema then reports what is missing. */
export function rulesOf(drafts: readonly RuleDraft[]): readonly object[] {
  return drafts.map(({ verbs, resources, namespaces, names }) => ({
    verbs: simplified(verbs),
    resources: simplified(resources),
    ...listIn("namespaces", namespaces),
    ...listIn("names", names),
  }));
}

/** Toggles `word`. Selecting `*` clears the other words, and selecting another word clears `*`. */
export function toggled(chosen: readonly string[], word: string): readonly string[] {
  if (chosen.includes(word)) return chosen.filter((other) => other !== word);
  return word === "*" ? ["*"] : [...chosen.filter((other) => other !== "*"), word];
}

/** A draft's error: what is still to be chosen, or else the schema's message. */
export function problemText(draft: RuleDraft, problem: string | undefined): string | undefined {
  if (problem === undefined) return undefined;
  if (draft.verbs.length === 0) return "Choose at least one action.";
  if (draft.resources.length === 0) return "Choose at least one kind of resource.";
  return problem;
}

function simplified(words: readonly string[]): readonly string[] {
  return words.includes("*") ? ["*"] : words;
}

function listIn(key: string, text: string): object {
  const words = text.split(/[\s,]+/).filter(Boolean);
  return words.length === 0 ? {} : { [key]: words };
}
