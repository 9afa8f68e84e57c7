import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  statSync,
  symlinkSync,
} from "node:fs";
import type { RootAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { folderData } from "../testing/folder-data.ts";
import { activate, finishActivation } from "./activation.ts";
import { discard, keep, listKept, save, withScratch } from "./kept.ts";

const label = (digit: number) =>
  ({ id: `0${String(digit).repeat(25)}`, reason: "update", at: new Date(0).toISOString() }) as const;
const [SAVED, ASIDE] = [label(1), label(2)];
const UNDO = { kept: SAVED.id, setAside: ASIDE };

async function updatedApp() {
  const data = folderData({ "project/settings": "old", "volumes/db/rows": "old" });
  chmodSync(data.pathOf("volumes/db"), 0o700);
  await save(data, SAVED);
  for (const path of ["project/settings", "volumes/db/rows", "volumes/cache/added"]) data.write(path, "new");
  return data;
}

function expectUndone(data: Awaited<ReturnType<typeof updatedApp>>): void {
  expect([data.read("project/settings"), data.read("volumes/db/rows")]).toEqual(["old", "old"]);
  expect(statSync(data.pathOf("volumes/db")).mode & 0o777).toBe(0o700);
  expect(readdirSync(data.pathOf("volumes/cache"))).toEqual([]);
  for (const path of ["project/settings", "volumes/db/rows", "volumes/cache/added"])
    expect(readFileSync(`${data.kept}/${ASIDE.id}/${path}`, "utf8")).toBe("new");
}

it("brings back saved data, and sets the current data aside", async () => {
  const data = await updatedApp();
  await activate(data, UNDO);
  expectUndone(data);
  expect(await listKept(data.access, data.kept)).toMatchObject([ASIDE]);
});

it("does not overwrite a saved copy when the step is repeated", async () => {
  const data = await updatedApp();
  await save(data, SAVED);
  await activate(data, UNDO);
  await activate(data, UNDO);
  expectUndone(data);
});

it("brings back kept data whose summary lists no parts", async () => {
  const data = await updatedApp();
  data.write(`kept/${SAVED.id}/summary.json`, JSON.stringify({ ...SAVED, bytes: 1 }));
  await activate(data, UNDO);
  expectUndone(data);
});

it("finishes a swap that was begun by renaming folders", async () => {
  const data = await updatedApp();
  data.write(`kept/${SAVED.id}/summary.json`, JSON.stringify({ ...SAVED, bytes: 1 }));
  data.write("activation.json", JSON.stringify(UNDO));
  mkdirSync(`${data.kept}/${ASIDE.id}`);
  renameSync(data.pathOf("project"), `${data.kept}/${ASIDE.id}/project`);
  await finishActivation(data);
  expectUndone(data);
});

it("loses nothing if files are installed after an interrupted swap was finished", async () => {
  const data = await updatedApp();
  const run: RootAccess["run"] = (program, ...rest) =>
    program === "sync" && existsSync(`${data.kept}/${ASIDE.id}/summary.json`)
      ? Promise.reject(new Error("power cut"))
      : data.access.run(program, ...rest);
  await expect(activate({ ...data, access: { ...data.access, run } }, UNDO)).rejects.toThrow("power cut");
  await finishActivation(data);
  data.write("project/compose.yaml", "services: {}");
  await activate(data, UNDO);
  expectUndone(data);
});

it("changes nothing if the kept data was discarded", async () => {
  const data = await updatedApp();
  await discard(data, SAVED.id);
  await expect(activate(data, UNDO)).rejects.toMatchObject({ code: "NOT_FOUND" });
  expect(data.read("volumes/db/rows")).toBe("new");
});

it.each(["link", "link/project", "../project"])("refuses received data whose folder is %s", async (path) => {
  const data = folderData();
  const keeping = withScratch(data, (scratch) => {
    symlinkSync(data.folder, `${scratch}/link`);
    return keep(data, [{ name: "project", path: `${scratch}/${path}` }], SAVED);
  });
  await expect(keeping).rejects.toMatchObject({ code: "DATA_LOSS" });
  expect(data.read("project/compose.yaml")).toBe("services: {}");
});
