import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { plainKeys, silentLogger } from "@pi-controller/runtime";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { hasSoftwareTpm, startSoftwareTpm } from "../testing/software-tpm.ts";
import { protectKeys, TPM_KEY } from "./key-protection.ts";

const NAMES = ["identity.key", "page.pem"];
const SECRET = "a private key\n";

let folder: string;
let directory: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "tpm-"));
  directory = join(folder, "data");
  mkdirSync(directory);
  writeFileSync(join(directory, "identity.key"), SECRET, { mode: 0o600 });
});
afterEach(() => rmSync(folder, { recursive: true }));

const stored = () => readFileSync(join(directory, "identity.key"), "utf8");
const protect = (isWanted: boolean, env: Readonly<Record<string, string>>) =>
  protectKeys({ directory, files: NAMES, isWanted, env }, silentLogger);

async function tpm(name: string) {
  const place = join(folder, name);
  mkdirSync(place);
  const started = await startSoftwareTpm(place);
  onTestFinished(() => started.stop());
  return started.env;
}

describe("protectKeys", () => {
  it("changes nothing if it is turned off or there is no working TPM", async () => {
    expect(await protect(false, {})).toBe(plainKeys);
    // Simulates a machine without the TPM tools.
    expect(await protect(true, { TPM2TOOLS_TCTI: "none", PATH: "/nowhere" })).toBe(plainKeys);
    expect(readdirSync(directory)).toEqual(["identity.key"]);
    expect(stored()).toBe(SECRET);
  });
});

describe.skipIf(!hasSoftwareTpm())("protectKeys with a TPM", () => {
  it("seals existing keys, unseals them at each start, and can be turned off again", async () => {
    const env = await tpm("one");
    const first = await protect(true, env);
    const sealed = stored();
    expect(first.isBound).toBe(true);
    expect(sealed).not.toContain(SECRET.trim());
    expect(first.open(sealed)).toBe(SECRET);
    expect(readFileSync(join(directory, TPM_KEY), "utf8")).not.toContain("a private key");
    const again = await protect(true, env);
    expect(stored()).toBe(sealed);
    expect(again.open(again.seal("another"))).toBe("another");

    expect(await protect(false, env)).toBe(plainKeys);
    expect([stored(), existsSync(join(directory, TPM_KEY))]).toEqual([SECRET, false]);
  });

  it("resumes after an interruption that left some keys unsealed", async () => {
    const env = await tpm("one");
    await protect(true, env);
    writeFileSync(join(directory, "page.pem"), SECRET, { mode: 0o600 });
    const keys = await protect(true, env);
    for (const name of NAMES) {
      const text = readFileSync(join(directory, name), "utf8");
      expect(text).not.toBe(SECRET);
      expect(keys.open(text)).toBe(SECRET);
    }
  });

  it("fails on another machine, and leaves the files unchanged", async () => {
    const env = await tpm("one");
    await protect(true, env);
    const sealed = stored();
    const other = await tpm("other");
    for (const isWanted of [true, false]) {
      await expect(protect(isWanted, other)).rejects.toMatchObject({
        code: "DATA_LOSS",
        message: expect.stringContaining("Put the card back into its original machine"),
      });
    }
    const withoutPrograms = { ...env, PATH: "/nowhere" };
    await expect(protect(true, withoutPrograms)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
      message: expect.stringContaining("apt install tpm2-tools"),
    });
    expect(stored()).toBe(sealed);
    expect((await protect(true, env)).open(sealed)).toBe(SECRET);
  });
});
