import { describe, expect, it } from "vitest";
import { backUpApp, browseAppBackup, listAppBackups, restoreAppFile } from "../contract/index.ts";
import { AppMesh, WIKI } from "../testing/app-mesh.ts";

async function backedUp() {
  const mesh = await AppMesh.withWiki();
  await mesh.backUp();
  const backup = (await mesh.call(listAppBackups, WIKI)).items[0]?.id ?? "";
  return { mesh, file: { ...WIKI, backup, path: "project/notes" } };
}

describe("a file in a backup", () => {
  it("can be listed without interrupting a backup", async () => {
    const { file, mesh } = await backedUp();
    const running = await mesh.call(backUpApp, WIKI);
    await mesh.until(() => mesh.serving().length === 0, 20);
    await mesh.call(browseAppBackup, file, { at: "b" });
    expect((await mesh.finish(running)).state).toBe("done");
  });

  it("can be listed while the app's node is down", async () => {
    const { file, mesh } = await backedUp();
    mesh.powerOff("a");
    await expect(mesh.call(browseAppBackup, file)).resolves.toMatchObject({ nextOffset: null });
  });

  it("is restored although the node that took the request dies", async () => {
    const { file, mesh } = await backedUp();
    const started = await mesh.call(restoreAppFile, file, { at: "b" });
    await mesh.reach(started, "restore-file");
    mesh.powerOff("b");
    expect((await mesh.finish(started)).state).toBe("done");
  });

  it.each(["", "/mnt/usb", "project/../other", "project//notes"])("cannot have the path %j", (path) => {
    expect(restoreAppFile.input.safeParse({ ...WIKI, backup: "4f2a9c1e", path }).error?.issues).toMatchObject(
      [{ path: ["path"] }],
    );
  });
});
