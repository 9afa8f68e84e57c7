import { type Example, examplesOf } from "../../../support/examples.ts";

/** Identifies a YAML example of the manual. */
export interface ExampleKey {
  /** Relative to the repository. */
  readonly page: string;
  /** A text that no other YAML example on the page contains. */
  readonly contains: string;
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
