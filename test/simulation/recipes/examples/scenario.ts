import { type Example, examplesOf } from "../../../support/examples.ts";
import type { Trial } from "./trial.ts";

/** Identifies a YAML example of the manual. */
export interface ExampleKey {
  /** Relative to the repository. */
  readonly page: string;
  /** A text that no other YAML example on the page contains. */
  readonly contains: string;
}

/** What a page says about one of its examples. */
export interface Scenario extends ExampleKey {
  /** The devices that the example takes for granted: their settings in YAML, by name. */
  readonly given?: Readonly<Record<string, string>>;
  /** Tests by title. Each gets a house of its own. */
  readonly claims: Readonly<Record<string, (trial: Trial) => Promise<void>>>;
}

export function isYaml({ language }: Example): boolean {
  return language === "yaml" || language === "yml";
}

/** @throws Error unless exactly one example matches */
export function findExample({ contains, page }: ExampleKey): Example {
  const [example, ...others] = examplesOf([page]).filter(
    (each) => isYaml(each) && each.text.includes(contains),
  );
  if (example === undefined || others.length > 0)
    throw new Error(`${page} must have exactly one YAML example with “${contains}”`);
  return example;
}
