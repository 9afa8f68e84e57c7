// Runs the manual's examples that switch an output, with the advice of their pages.
import { describe, it } from "vitest";
import { scenarios } from "./examples/index.ts";
import { Trial } from "./examples/trial.ts";

describe.each(scenarios)("$page", (scenario) => {
  it.each(Object.entries(scenario.claims))("%s", (_title, check) => check(new Trial(scenario)));
});
