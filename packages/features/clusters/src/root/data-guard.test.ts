import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { dataGuardScript } from "./data-guard.ts";

const SQLITE = "k3s/server/db/state.db";

function temporaryFolder(parent: string): string {
  const folder = mkdtempSync(join(parent, "data-guard-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Runs the real script on a folder with these files. `ROOT` in a text stands for that folder. */
function machineWith(files: Readonly<Record<string, string>>) {
  const root = temporaryFolder(tmpdir());
  for (const [name, text] of Object.entries({ fstab: "", ...files })) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text.replaceAll("ROOT", root));
  }
  const script = dataGuardScript({ data: `${root}/k3s`, settings: root });
  const env = { PATH: process.env["PATH"], LIBMOUNT_FSTAB: `${root}/fstab` };
  const guard = async (verb: "check" | "remember" | "wait"): Promise<string> =>
    (await promisify(execFile)("sh", ["-c", script, "guard", verb], { env })).stdout
      .trim()
      .replace(root, "ROOT");
  return { root, guard };
}

const fstabLine = (target: string, options = "nofail"): string => `LABEL=ssd ${target} ext4 ${options} 0 2\n`;

it.each(["ROOT", "ROOT/k3s", "ROOT/k3s/storage", "ROOT/k3s/server/db"])(
  "requires a disk that fstab mounts at %s, even if the card has an old database",
  async (target) => {
    const { guard } = machineWith({ fstab: fstabLine(`${target}/`), [SQLITE]: "old" });
    expect(await guard("check")).toBe(`no disk is mounted at ${target}`);
  },
);

it("requires the disk behind a dangling link", async () => {
  const { guard, root } = machineWith({
    fstab: fstabLine(String.raw`ROOT/große\040SSD`) + fstabLine("ROOT/a/much/longer/path"),
  });
  symlinkSync(`${root}/große SSD/k3s`, `${root}/k3s`);
  expect(await guard("check")).toBe("no disk is mounted at ROOT/große SSD");
});

it("lets a new server start while unrelated disks are missing", async () => {
  const { guard } = machineWith({ fstab: fstabLine("ROOT/k3") + fstabLine("ROOT/k3s", "noauto") });
  await guard("remember");
  expect(await guard("check")).toBe("");
});

it("remembers a mounted disk once, even if fstab does not list it", async () => {
  const { guard, root } = machineWith({});
  symlinkSync(temporaryFolder("/dev/shm"), `${root}/k3s`);
  await guard("remember");
  await guard("remember");
  expect(readFileSync(`${root}/required-data`, "utf8").match(/^\/dev\/shm$/gm)).toHaveLength(1);
  expect(await guard("check")).toBe("");
});

it("requires a remembered disk only while the data's path leads to it", async () => {
  const { guard, root } = machineWith({ "required-data": "ROOT/ssd\n" });
  expect(await guard("check")).toBe("");
  symlinkSync(`${root}/ssd`, `${root}/k3s`);
  expect(await guard("check")).toBe("no disk is mounted at ROOT/ssd");
});

it.each([SQLITE, "k3s/server/db/etcd/member/wal/0.wal"])(
  "requires a database once %s has existed",
  async (file) => {
    const { guard, root } = machineWith({ [file]: "data" });
    await guard("remember");
    expect(await guard("check")).toBe("");
    rmSync(`${root}/k3s`, { recursive: true });
    expect(await guard("check")).toBe("there is no database in ROOT/k3s/server/db");
  },
);

it("lets a server without a database join another one", async () => {
  const { guard } = machineWith({
    "required-data": "database\n",
    "config.yaml": 'server: "https://pi-a:6443"\n',
  });
  expect(await guard("check")).toBe("");
});

it("refuses to start a server only once etcd has removed it", async () => {
  const { guard, root } = machineWith({ "k3s/server/db/etcd/member/wal/0.wal": "data" });
  expect(await guard("wait")).toBe("");
  writeFileSync(`${root}/k3s/server/db/etcd/tombstone`, "");
  await expect(guard("wait")).rejects.toMatchObject({ code: 1 });
});
