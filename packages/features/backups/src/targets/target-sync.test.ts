import { hash } from "node:crypto";
import {
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { realpath } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ifThere } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ListedCluster } from "../clusters/cluster-directory.ts";
import { ADMINS } from "../contract/index.ts";
import type { Listed } from "../directory.ts";
import type { TargetRecord } from "../records.ts";
import type { CopyTarget } from "./copy-target.ts";
import { openTarget } from "./open-target.ts";
import { TargetSync } from "./target-sync.ts";

let directory: string;
let usb: string;
let record: TargetRecord;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "target-sync-"));
  usb = join(directory, "usb");
  record = {
    id: "target",
    kind: "folder",
    place: usb,
    clusterCopies: [],
    copies: [],
    copiedAt: null,
    problem: null,
  };
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

const fileOf = (id: string) => `pi-controller-${id}.age`;

function stored(content: string) {
  const sha256 = hash("sha256", content);
  writeFileSync(join(directory, sha256), content);
  return { bytes: content.length, sha256 };
}

const backup = (id: string) => ({ id, ...stored(`backup ${id}`) }) as Listed;
const clusterData = (id: string, ofBackup: string) =>
  ({ id, backup: ofBackup, cluster: "lab", file: stored(id), trial: { state: "passed" } }) as ListedCluster;

async function fetch({ sha256 }: { readonly sha256: string }): Promise<string> {
  const path = await ifThere(realpath(join(directory, sha256)));
  if (path === undefined) throw new MeshError("UNAVAILABLE", "No node that has it is online");
  return path;
}

async function sync(
  backups: readonly Listed[],
  { clusters = [], faults }: { clusters?: readonly ListedCluster[]; faults?: Partial<CopyTarget> } = {},
): Promise<void> {
  const wanted = { backups, clusters, keep: 2, isDeleted: () => false };
  const pass = new TargetSync({ files: { fetch }, now: Date.now }, record, wanted);
  try {
    await pass.run(
      { ...(await openTarget({ kind: "folder", place: usb })), ...faults },
      new AbortController().signal,
    );
  } finally {
    record = pass.record;
  }
}

it.each([
  ["folder", ["1-lab", "1", "2"]],
  ["ssh", ["2"]],
  ["s3", ["2"]],
] as const)("a target of kind %s gets the files %j if a password opens backup 1", async (kind, expected) => {
  record = { ...record, kind };
  const clusters = [{ ...clusterData("lab-of-1", "1"), recipient: ADMINS }];
  await sync([backup("2"), { ...backup("1"), recipient: ADMINS }], { clusters });
  expect(readdirSync(usb)).toEqual(expected.map(fileOf));
});

it("a folder on a network share gets no backup that a password opens", async () => {
  await sync([backup("2"), { ...backup("1"), recipient: ADMINS }], { faults: { isShare: true } });
  expect(readdirSync(usb)).toEqual([fileOf("2")]);
});

it("replaces copies that were deleted or truncated", async () => {
  const backups = [backup("2"), backup("1")];
  const clusters = [clusterData("lab-of-2", "2")];
  await sync(backups, { clusters });
  rmSync(join(usb, fileOf("2-lab")));
  truncateSync(join(usb, fileOf("1")), 3);
  await sync(backups, { clusters });
  const contents = readdirSync(usb).map((name) => readFileSync(join(usb, name), "utf8"));
  expect(contents).toEqual(["backup 1", "lab-of-2", "backup 2"]);
});

it("stops counting a lost copy that cannot be recreated, and still makes the others", async () => {
  const newest = backup("2");
  const backups = [newest, backup("1")];
  await sync(backups);
  rmSync(usb, { recursive: true });
  rmSync(join(directory, newest.sha256));
  await expect(sync(backups)).rejects.toThrow(`Could not fetch ${fileOf("2")} from the other nodes`);
  expect(record.copies).toEqual(["1"]);
  expect(readdirSync(usb)).toEqual([fileOf("1")]);
});

/** Ids that are dated days apart. */
const [FIRST, SECOND, THIRD] = ["1000000000", "2000000000", "3000000000"] as const;

it("deletes expired copies from a reconnected drive, and leaves other files alone", async () => {
  await sync([backup(SECOND), backup(FIRST)], { clusters: [clusterData("lab-of-1", FIRST)] });
  writeFileSync(join(usb, fileOf("0")), "from another mesh");
  renameSync(usb, join(directory, "drawer"));
  const later = [backup(THIRD), backup(SECOND)];
  await sync(later);
  rmSync(usb, { recursive: true });
  renameSync(join(directory, "drawer"), usb);
  await sync(later);
  expect(readdirSync(usb)).toEqual(["0", SECOND, THIRD].map(fileOf));
  expect(record.copies).toEqual([SECOND, THIRD]);
});

it("makes new copies although an expired one cannot be deleted", async () => {
  await sync([backup(SECOND), backup(FIRST)]);
  const faults = { remove: () => Promise.reject(new MeshError("PERMISSION_DENIED", "The object is locked")) };
  await expect(sync([backup(THIRD), backup(SECOND)], { faults })).rejects.toThrow("locked");
  expect(readdirSync(usb)).toEqual([FIRST, SECOND, THIRD].map(fileOf));
});

it("makes the other copies when the target refuses one", async () => {
  const target = await openTarget({ kind: "folder", place: usb });
  const writeFile: CopyTarget["writeFile"] = (name, file) =>
    name === fileOf("2")
      ? Promise.reject(new MeshError("RESOURCE_EXHAUSTED", "Too large"))
      : target.writeFile(name, file);
  await expect(sync([backup("2"), backup("1")], { faults: { writeFile } })).rejects.toThrow("Too large");
  expect(record.copies).toEqual(["1"]);
});

it("discards a copy that fails read-back verification", async () => {
  const faults = { hashOf: async () => hash("sha256", "something else") };
  await expect(sync([backup("1")], { faults })).rejects.toMatchObject({ code: "DATA_LOSS" });
  expect(record).toMatchObject({ clusterCopies: [], copies: [], copiedAt: null });
  expect(readdirSync(usb)).toEqual([]);
});

it("writes nothing when all copies exist, even if two servers saved the same cluster", async () => {
  const backups = [backup("1")];
  const clusters = [clusterData("by one", "1"), clusterData("by another", "1")];
  await sync(backups, { clusters });
  const before = record;
  await sync(backups, {
    clusters,
    faults: { writeFile: () => Promise.reject(new Error("Unexpected write")) },
  });
  expect(record).toEqual(before);
});

it("makes new copies although the size of an earlier one cannot be read", async () => {
  await sync([backup("1")]);
  const faults = { sizeOf: () => Promise.reject(new MeshError("PERMISSION_DENIED", "Access denied")) };
  await expect(sync([backup("2"), backup("1")], { faults })).rejects.toThrow("Access denied");
  expect(record.copies).toEqual(["1", "2"]);
});

it("removes a copy from a bucket again if an earlier removal has only hidden it", async () => {
  record = { ...record, kind: "s3" };
  await sync([backup(FIRST), backup(SECOND)]);
  const hide = async (name: string) => {
    rmSync(join(usb, name));
    throw new MeshError("UNAVAILABLE", "The connection was lost");
  };
  const later = [backup(SECOND), backup(THIRD)];
  await expect(sync(later, { faults: { remove: hide } })).rejects.toThrow("connection was lost");
  const removed: string[] = [];
  await sync(later, { faults: { remove: async (name) => void removed.push(name) } });
  expect(removed).toEqual([fileOf(FIRST)]);
});
