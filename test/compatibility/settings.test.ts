// Features: all
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { differences } from "./match.ts";
import { recordings } from "./releases.ts";
import { scriptsOf, understood } from "./settings.ts";

let currentScripts: ReturnType<typeof scriptsOf>;
beforeAll(() => {
  currentScripts = scriptsOf(repositoryRoot);
});

describe.each(recordings("settings.json"))("settings and scripts written for $commit", ({ recorded }) => {
  const { settings, scripts } = recorded;
  const cleanup = new Cleanup();
  afterAll(() => cleanup.run());

  it.each(settings)("configures a peer as before: $about", ({ prints, ...written }) => {
    const program = [process.execPath, join(bundleDirectory, "peer.mjs")];
    const now = understood(written, { program, directory: cleanup.temporaryDirectory() });
    expect(differences(prints, now)).toEqual([]);
  });

  it("still has every npm script, with its flags", () => {
    for (const [name, offers] of Object.entries(scripts)) {
      expect(currentScripts[name], name).toEqual(expect.arrayContaining([...offers]));
    }
  });
});
