// Features: all
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { BackupList } from "@pi-controller/backups";
import { afterEach, expect, it } from "vitest";
import { repositoryRoot } from "../../scripts/processes.ts";
import { EMPTY_PARTS, ONLY_WHOLE } from "../support/dead-card/parts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";

const cleanup = new Cleanup();
afterEach(() => cleanup.run());

/** Many collections are declared in modules that an idle peer never loads, so this reads the sources. */
function declaredChoices(): { readonly file: string; readonly part: string }[] {
  return globSync(["packages/{core,features}/*/src/**/*.ts", "peer/src/**/*.ts"], { cwd: repositoryRoot })
    .filter((file) => !/\.(test|fixture)\.ts$|\/testing\//.test(file))
    .flatMap((file) =>
      [...readFileSync(join(repositoryRoot, file), "utf8").matchAll(/backup: \{ part: "([^"]+)"/g)].map(
        ([, part = ""]) => ({ file, part }),
      ),
    );
}

it("has exactly one backup part for each name that stored data refers to", async () => {
  const [peer] = await startMesh(cleanup, 1);
  const { parts } = (await peer.request("/api/v2/backups")).body as BackupList;
  const names = [...ONLY_WHOLE, ...parts.map(({ name }) => name)];
  const choices = declaredChoices();
  expect(choices).toContainEqual({
    file: "packages/features/firewall/src/local-firewall.ts",
    part: "firewall",
  });
  expect(choices.filter(({ part }) => !names.includes(part))).toEqual([]);
  expect(names).toEqual([...new Set(names)]);
});

it.each(Object.entries(EMPTY_PARTS))(
  "has the test that restores %s in place of dead-card's",
  (_, { file, title }) => {
    expect(readFileSync(join(repositoryRoot, file), "utf8")).toContain(`"${title}"`);
  },
);
