// Features: all
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { bundleDirectory, repositoryRoot } from "../../scripts/processes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { differences } from "./match.ts";
import { recording } from "./releases.ts";
import { scriptsOf, understood } from "./settings.ts";

describe("settings and scripts written for the latest release", () => {
  const { settings, scripts } = recording("settings.json");
  const cleanup = new Cleanup();
  afterAll(() => cleanup.run());

  it.each(settings)("configures a peer as before: $about", ({ prints, ...written }) => {
    const program = [process.execPath, join(bundleDirectory, "peer.mjs")];
    const now = understood(written, { program, directory: cleanup.temporaryDirectory() });
    expect(differences(prints, now)).toEqual([]);
  });

  it("still has every npm script, with its flags", () => {
    const currentScripts = scriptsOf(repositoryRoot);
    for (const [name, offers] of Object.entries(scripts)) {
      expect(currentScripts[name], name).toEqual(expect.arrayContaining([...offers]));
    }
  });
});
