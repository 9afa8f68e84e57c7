import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { localFiles, type RootAccess, runProgram, succeeded, UNIT_FOLDER } from "@pi-controller/hosts";
import { DATA_FOLDER, PROGRAM, SERVER_TOKEN, unitOf, writeRecord } from "@pi-controller/hosts/k3s";
import { expect, it, onTestFinished } from "vitest";
import { copyEtcd, discardEtcd, pruneCopies, resetEtcd } from "./k3s-etcd.ts";
import { DATA_GUARD, unitText } from "./k3s-unit.ts";

const ETCD = `${DATA_FOLDER}/server/db/etcd`;

/** @param missing the output of the data guard */
async function stoppedServer({ missing = "", files = [SERVER_TOKEN, `${ETCD}/member/wal`] }) {
  const root = mkdtempSync(join(tmpdir(), "etcd-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const { copyIn, exists, read, readPart, remove, write } = localFiles({ root });
  const run: RootAccess["run"] = async (program, [first = "", ...args]) => {
    if (program === "find")
      return runProgram(program, [join(root, first), ...args], {}, { PATH: "/usr/bin:/bin" });
    return succeeded(program === DATA_GUARD ? missing : "LoadState=loaded\nActiveState=inactive\n");
  };
  const access: RootAccess = { simulated: true, copyIn, exists, read, readPart, remove, run, write };
  await writeRecord(access, {
    version: "v1.37.2+k3s1",
    sha256: "",
    imagesFileName: null,
    imagesSha256: null,
    complete: true,
  });
  await write(`${UNIT_FOLDER}/${unitOf("server")}`, unitText("server"), 0o644);
  for (const file of [PROGRAM, ...files]) await write(file, "old", 0o600);
  return { access, copies: () => readdirSync(join(root, DATA_FOLDER, "snapshots")) };
}

it.each([
  ["reset", resetEtcd],
  ["discard", discardEtcd],
])("refuses to %s the data under the mount point of a missing disk", async (_verb, change) => {
  const { access } = await stoppedServer({ missing: "no disk is mounted at /mnt/ssd" });
  await expect(change(access, "copy")).rejects.toThrow("no disk is mounted");
});

it("clears a server that has lost its database and its token", async () => {
  const { access } = await stoppedServer({ missing: "there is no database", files: [`${ETCD}/name`] });
  await discardEtcd(access, "copy");
  expect(await access.exists(ETCD)).toBe(false);
});

it("keeps every attempt's copy until they are pruned to the last three", async () => {
  const { access, copies } = await stoppedServer({});
  const names = [2030, 2031, 2032, 2033].map((year) => `before-recovery-${year}0101000000`);
  for (const name of names) await copyEtcd(access, name);
  expect(copies()).toEqual(names);
  await pruneCopies(access);
  expect(copies()).toEqual(names.slice(1));
});
