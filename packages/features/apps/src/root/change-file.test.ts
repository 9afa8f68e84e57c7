import { realpathSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { localAccess } from "@pi-controller/hosts";
import { expect, it } from "vitest";
import { temporaryFolder } from "../testing/folder-data.ts";
import { changeFile } from "./change-file.ts";

it("a file's mode is changed only if its path has no symbolic link", async () => {
  const [project, node] = [realpathSync(temporaryFolder()), realpathSync(temporaryFolder())];
  writeFileSync(`${node}/key`, "", { mode: 0o600 });
  symlinkSync(`${node}/key`, `${project}/key`);
  symlinkSync(node, `${project}/folder`);
  const open = (path: string) => changeFile(localAccess(), path, ["chmod", "644"]);
  const mode = () => statSync(`${node}/key`).mode & 0o777;
  await expect(open(`${project}/key`)).rejects.toThrow("symbolic link");
  await expect(open(`${project}/folder/key`)).rejects.toThrow("symbolic link");
  expect(mode()).toBe(0o600);
  await open(`${node}/key`);
  expect(mode()).toBe(0o644);
});
