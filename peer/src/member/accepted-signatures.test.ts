import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { AcceptedSignatures } from "./accepted-signatures.ts";

const digest = (number: number) => String(number).padStart(64, "0");

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "accepted-"));
  path = join(directory, "accepted-signatures");
});
afterEach(() => rmSync(directory, { recursive: true }));

const open = (digestsInUse = async () => [digest(1)], where = directory) =>
  new AcceptedSignatures({ logger: silentLogger, digestsInUse }, { directory: where });
const fill = () => writeFileSync(path, Array.from({ length: 999 }, (_, index) => digest(index)).join("\n"));

async function addAndStop(added: string) {
  const accepted = open();
  await accepted.add(added);
  await accepted.stop();
}

describe("AcceptedSignatures", () => {
  it("remembers a digest across a restart", async () => {
    await addAndStop(digest(1));
    expect([await open().has(digest(1)), await open().has(digest(2))]).toEqual([true, false]);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  it("works in memory when the file cannot be written", async () => {
    const accepted = open(undefined, join(directory, "missing"));
    await accepted.add(digest(1));
    expect(await accepted.has(digest(1))).toBe(true);
  });

  it("does not compact a file that it could not read", async () => {
    mkdirSync(path);
    const accepted = open();
    await accepted.has(digest(1));
    rmSync(path, { recursive: true });
    writeFileSync(path, digest(1));
    for (let number = 2; number <= 1_001; number++) await accepted.add(digest(number));
    await accepted.stop();
    expect(await open().has(digest(1))).toBe(true);
  });

  it("appends safely after a torn line", async () => {
    writeFileSync(path, `${digest(1)}\n0000`);
    await addAndStop(digest(2));
    expect([await open().has(digest(1)), await open().has("0000"), await open().has(digest(2))]).toEqual([
      true,
      false,
      true,
    ]);
  });

  it("drops the digests of replaced records once the file is large", async () => {
    fill();
    const accepted = open();
    await accepted.add(digest(5_000));
    await accepted.stop();
    expect(readFileSync(path, "utf8")).toBe(digest(1));
  });

  it("drops nothing if the records cannot be listed", async () => {
    fill();
    const accepted = open(() => Promise.reject(new Error("The database is locked")));
    await accepted.add(digest(5_000));
    await accepted.stop();
    expect(await open().has(digest(7))).toBe(true);
  });
});
