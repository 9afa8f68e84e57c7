import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { createFeatures } from "./features.ts";
import { foundMesh } from "./found-mesh.fixture.ts";

vi.mock(import("./features.ts"), async (importOriginal) => {
  const original = await importOriginal();
  return { createFeatures: vi.fn<typeof original.createFeatures>(original.createFeatures) };
});

const ROOT = join(import.meta.dirname, "../..");
/** The kit and the schedule have a field of their own in every backup. */
const BUILT_IN = ["backups"];

/** Many collections are declared in modules that an idle peer never loads, so this reads the sources. */
function declaredChoices(): { readonly file: string; readonly part: string }[] {
  return globSync(["packages/{core,features}/*/src/**/*.ts", "peer/src/**/*.ts"], { cwd: ROOT })
    .filter((file) => !/\.(test|fixture)\.ts$|\/testing\//.test(file))
    .flatMap((file) =>
      [...readFileSync(join(ROOT, file), "utf8").matchAll(/backup: \{ part: "([^"]+)"/g)].map(
        ([, part = ""]) => ({ file, part }),
      ),
    );
}

it("gives a member exactly one backup part for each name that stored data refers to", async () => {
  await foundMesh();
  const { features } = await vi.waitUntil(
    () => vi.mocked(createFeatures).mock.results.find((result) => result.type === "return")?.value,
    { timeout: 20_000 },
  );
  const names = [
    ...BUILT_IN,
    ...features.flatMap(({ backupParts = [] }) => backupParts).map(({ name }) => name),
  ];
  const choices = declaredChoices();
  expect(choices).toContainEqual({
    file: "packages/features/firewall/src/local-firewall.ts",
    part: "firewall",
  });
  expect(choices.filter(({ part }) => !names.includes(part))).toEqual([]);
  expect(names).toEqual([...new Set(names)]);
});
