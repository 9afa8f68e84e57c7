import type { Feature } from "@pi-controller/feature";
import type { TestMesh } from "@pi-controller/feature/testing";
import type { manifest } from "../manifest.ts";

/** Saves the backup part of the feature `updates` on node a. @returns a function that restores it, and lists what has changed */
export async function saveBackupPart(
  mesh: TestMesh<typeof manifest, Record<string, Feature>>,
): Promise<(password?: string) => Promise<readonly string[]>> {
  const [part] = mesh.peer("a").features["updates"]?.backupParts ?? [];
  if (part === undefined) throw new Error("The feature has no backup part");
  const saved = part.schema.parse(JSON.parse(JSON.stringify(await part.save())));
  return async (password) => {
    const comparison = await part.compare?.(saved, {
      calls: mesh.peer("a").dispatcher,
      context: mesh.caller({ user: "bob" }),
      origin: { meshId: "home", node: mesh.node("a").id },
      successorOf: () => undefined,
      password,
    });
    const differences = comparison?.differences.filter((difference) => "apply" in difference) ?? [];
    for (const { apply, validate } of differences) {
      validate?.();
      await mesh.run(apply());
    }
    return differences.map(({ name }) => name);
  };
}
