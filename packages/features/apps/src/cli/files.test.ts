import { existsSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readDiskProject } from "../files/disk-project.ts";
import { versionOf } from "../files/folder.ts";
import { appFile } from "../files/index.ts";
import { fakeCli, folderWith } from "../testing/cli.ts";

const answers = {
  "apps.files": () => ({
    composeFiles: ["compose.yaml"],
    profiles: [],
    files: [
      appFile("bin/start", "#!/bin/sh", true),
      appFile("compose.yaml", "services:"),
      { ...appFile("acme.json", ""), mode: "0600" },
    ],
    secretFiles: [".env"],
  }),
};

it("saves the files, and says how to deploy them", async () => {
  const folder = folderWith("wiki", {});
  const { run, stderr } = fakeCli(answers);
  await run("files", "wiki", folder);
  expect(readFileSync(join(folder, "compose.yaml"), "utf8")).toBe("services:");
  expect(statSync(join(folder, "bin/start")).mode & 0o100).toBe(0o100);
  expect(stderr()).toContain("compose.yaml --name wiki\n");
});

it("saves the files with their permissions, in a private folder", async () => {
  const folder = join(folderWith("apps", {}), "wiki");
  await fakeCli(answers).run("files", "wiki", folder);
  const modes = ["", "acme.json", "compose.yaml"].map((path) => statSync(join(folder, path)).mode & 0o777);
  expect(modes).toEqual([0o700, 0o600, 0o644]);
});

it("notes the saved versions for the next deployment", async () => {
  const folder = folderWith("wiki", {});
  await fakeCli(answers).run("files", "wiki", folder);
  const { downloaded, id } = (await readDiskProject(folder)).folder ?? {};
  expect(downloaded).toEqual([id, ...answers["apps.files"]().files.map(versionOf)]);
});

it("replaces a file only with --overwrite", async () => {
  const folder = folderWith("wiki", { "compose.yaml": "mine" });
  const { run } = fakeCli(answers);
  await expect(run("files", "wiki", folder)).rejects.toThrow("already exists");
  expect(existsSync(join(folder, "bin"))).toBe(false);
  await run("files", "wiki", folder, "--overwrite");
  expect(readFileSync(join(folder, "compose.yaml"), "utf8")).toBe("services:");
});
