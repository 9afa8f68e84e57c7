import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type AgeKey, ageHeader, fileKeyOf, newAgeKey } from "../format/age.ts";
import { openClusterFile, sealClusterFile } from "./cluster-file.ts";

const CONTENT = randomBytes(3_000_000);
const ABOUT = {
  version: "0.1.0",
  madeAt: "2026-12-24T12:00:00.000Z",
  node: "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp",
  cluster: { id: "lab", uid: "01JAAAAAAAAAAAAAAAAAAAAAAA", version: "v1.37.2+k3s1" },
};
let folder: string;
let key: AgeKey;
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "cluster-file-"));
  key = await newAgeKey();
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

async function buffered(file: AsyncIterable<Uint8Array>): Promise<Uint8Array[]> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of file) chunks.push(chunk);
  return chunks;
}

async function write(about: object = {}): Promise<string> {
  const content = (async function* () {
    for (let at = 0; at < CONTENT.length; at += 100_000) yield CONTENT.subarray(at, at + 100_000);
  })();
  const file = await sealClusterFile(
    { ...ABOUT, ...about },
    { datastore: "sqlite", bytes: CONTENT.length, token: "K10secret", content },
    { recipients: [key.recipient], sign: (bytes) => bytes.subarray(0, 20) },
  );
  const path = join(folder, "lab.age");
  writeFileSync(path, Buffer.concat(await buffered(file)));
  return path;
}

async function open(path: string, known = key) {
  const fileKey = await fileKeyOf(ageHeader(readFileSync(path)), known);
  return openClusterFile(path, fileKey, {
    isGenuine: (node, signed, signature) =>
      node === ABOUT.node && Buffer.compare(signed.subarray(0, 20), signature) === 0,
    signal: AbortSignal.timeout(30_000),
    target: join(folder, "data"),
  });
}

it("encrypts a cluster's data and token, and reads them back", async () => {
  const path = await write();
  expect(readFileSync(path).includes("K10secret")).toBe(false);
  const { about, token } = await open(path);
  expect(about).toMatchObject({ ...ABOUT, datastore: "sqlite", bytes: CONTENT.length });
  expect(token).toBe("K10secret");
  expect(CONTENT.equals(readFileSync(join(folder, "data")))).toBe(true);
});

it("explains why a truncated, damaged, forged or foreign file is rejected", async () => {
  const path = await write();
  const whole = readFileSync(path);
  await expect(open(path, await newAgeKey())).rejects.toThrow("belongs to another emergency kit");
  writeFileSync(path, "something else");
  await expect(open(path)).rejects.toThrow("is not a cluster backup");
  for (const length of [600, 1_500_000, whole.length - 1]) {
    writeFileSync(path, whole.subarray(0, length));
    await expect(open(path)).rejects.toThrow("is incomplete or damaged");
    rmSync(join(folder, "data"), { force: true });
  }
  const damaged = Buffer.from(whole);
  damaged[2_000_000] = (damaged[2_000_000] ?? 0) ^ 1;
  writeFileSync(path, damaged);
  await expect(open(path)).rejects.toThrow("is incomplete or damaged");
  rmSync(join(folder, "data"), { force: true });
  await write({ node: "12D3KooWGRUVh3aVbN1Zd5JjJeLzUFpHrpyhsyy5rv6jZr4BmSVu" });
  await expect(open(path)).rejects.toThrow("is not signed by a node of this mesh");
});
