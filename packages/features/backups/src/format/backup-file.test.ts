import { randomBytes } from "node:crypto";
import { beforeAll, describe, expect, it } from "vitest";
import { backupRecordSchema } from "../records.ts";
import { type AgeKey, decrypt, encrypt, newAgeKey, readAgeKey } from "./age.ts";
import { pack, unpack } from "./archive.ts";
import { openBackup, sealBackup } from "./backup-file.ts";
import type { MeshContent } from "./mesh-content.ts";

const MADE_AT = "2026-06-01T00:00:00.000Z";
const summary = { users: ["ada"], quotas: [], nodes: ["pi-a"], reservations: 0, clusters: [] };
const about = {
  version: "1.2.3",
  madeAt: MADE_AT,
  node: "node-one-00001",
  mesh: { id: "0".repeat(32), name: "home" },
  summary,
};

let kit: AgeKey;
let content: MeshContent;
beforeAll(async () => {
  kit = await newAgeKey();
  content = {
    statements: [{ statement: "{}" }],
    quotas: [{ namespace: "default", pins: 3 }],
    policy: { onUnderVoltage: "stop" },
    nodes: [{ id: "node-one-00001", name: "pi-a", labels: { room: "Küche oben" }, model: null }],
    reservations: [],
    clusters: [],
    parts: {},
    secrets: [],
    suspended: {},
    lapsed: [],
    backups: {
      kit: { recipient: kit.recipient, createdAt: MADE_AT, createdBy: "ada" },
      schedule: { everyHours: 24, keep: 14 },
    },
  };
});

const seal = (recipients = [kit.recipient]) =>
  sealBackup(about, content, { recipients, sign: (bytes) => Buffer.from([bytes.length % 256]) });
const wrongField = (field: string, message: string) => ({
  code: "INVALID_ARGUMENT",
  details: { fields: [{ field, message: expect.stringContaining(message) }] },
});

describe("a backup", () => {
  it("can be decrypted with the kit's key or the trial restore's key", async () => {
    const trial = await newAgeKey();
    const file = await seal([kit.recipient, trial.recipient]);
    for (const key of [kit, trial]) {
      const opened = await openBackup(file, key);
      expect(opened.content).toEqual(content);
      expect(opened.about).toMatchObject(about);
      expect([...opened.signature]).toEqual([opened.signed.length % 256]);
    }
    // A short name such as "ada" would turn up in random base64 now and then.
    const decoded = Buffer.from(file.replaceAll(/^-----.*$/gm, ""), "base64").toString("latin1");
    expect(decoded).toContain("age-encryption.org");
    expect(file + decoded).not.toContain("node-one-00001");
  });

  it("is a standard compressed tar archive", async () => {
    const files = await unpack(await decrypt(await seal(), kit));
    expect([...files.keys()]).toEqual(["README.txt", "about.json", "about.signature", "mesh.json"]);
    expect(JSON.parse(files.get("mesh.json") ?? "")).toEqual(content);
  });

  it("has the same bytes as JSON.stringify gives, also for awkward values in a large mesh", async () => {
    const awkward = {
      left: undefined,
      empty: [{}, []],
      gap: [undefined, Number.NaN, -0],
      '"\n': "\ud83d \u2028 🌡\\",
    };
    const statements = Array.from({ length: 2_000 }, (_, index) => ({
      ...awkward,
      index,
      at: new Date(index),
    }));
    const large = { ...content, statements };
    const file = await sealBackup(about, large, { recipients: [kit.recipient], sign: (bytes) => bytes });
    const files = await unpack(await decrypt(file, kit));
    expect(files.get("mesh.json")).toBe(`${JSON.stringify(large, null, 1)}\n`);
    expect((await openBackup(file, kit)).content.statements).toHaveLength(2_000);
  });

  it("lets other work run while its content is serialized", async () => {
    let hasTurned = false;
    const seen: boolean[] = [];
    const statements = Array.from({ length: 100 }, () => ({
      toJSON() {
        if (seen.push(hasTurned) === 1) setImmediate(() => (hasTurned = true));
        return "x".repeat(1_000);
      },
    }));
    await sealBackup(
      about,
      { ...content, statements },
      { recipients: [kit.recipient], sign: (bytes) => bytes },
    );
    expect([seen[0], seen.at(-1)]).toEqual([false, true]);
  });

  it("holds years of signed records, but is rejected above the size limit", async () => {
    const signed = (count: number) =>
      Array.from({ length: count }, () => ({
        statement: "{}",
        signature: randomBytes(9_000).toString("base64"),
      }));
    const large = { ...content, statements: signed(200) };
    const file = await sealBackup(about, large, { recipients: [kit.recipient], sign: (bytes) => bytes });
    expect(file.length).toBeGreaterThan(2 * 1024 ** 2);
    expect(backupRecordSchema.shape.bytes.safeParse(file.length).success).toBe(true);
    expect((await openBackup(file, kit)).content.statements).toHaveLength(200);
    const huge = { ...content, statements: ["x".repeat(65 * 1024 ** 2)] };
    const refused = sealBackup(about, huge, { recipients: [kit.recipient], sign: (bytes) => bytes });
    await expect(refused).rejects.toMatchObject({ code: "RESOURCE_EXHAUSTED" });
  });

  it("reports whether the key or the file is invalid", async () => {
    const file = await seal();
    await expect(openBackup(file, await newAgeKey())).rejects.toMatchObject(
      wrongField("key", "another emergency kit"),
    );
    const cut = file.slice(0, file.length / 2);
    await expect(openBackup(cut, kit)).rejects.toMatchObject(wrongField("backup", "incomplete"));
    const lines = file.split("\n");
    const shorter = [...lines.slice(0, -6), ...lines.slice(-3)].join("\n");
    await expect(openBackup(shorter, kit)).rejects.toMatchObject(
      wrongField("backup", "incomplete or damaged"),
    );
    await expect(openBackup("holiday.jpg", kit)).rejects.toMatchObject(
      wrongField("backup", "not a Pi-Controller backup"),
    );
    const foreign = await encrypt(Buffer.from("hello"), [kit.recipient]);
    await expect(openBackup(foreign, kit)).rejects.toMatchObject(
      wrongField("backup", "not a Pi-Controller backup"),
    );
  });

  it("is rejected if a newer version made it, and the error names that version", async () => {
    const files = { "about.json": JSON.stringify({ format: 3, version: "9.0.0", new: true }) };
    const file = await encrypt(await pack(files, Date.parse(MADE_AT)), [kit.recipient]);
    await expect(openBackup(file, kit)).rejects.toMatchObject(wrongField("backup", "newer version (9.0.0)"));
  });
});

describe("an emergency kit's key", () => {
  it("is recognized in lower case, with spaces or with surrounding text", async () => {
    const { identity } = kit;
    const typed = [
      identity,
      identity.toLowerCase(),
      `Key   ${identity}\n\nKEEP THIS`,
      identity.match(/.{1,6}/g)?.join(" "),
    ];
    for (const text of typed) expect(await readAgeKey(text ?? "")).toEqual(kit);
  });

  it.each([
    ["0", "O"],
    ["0", "o"],
    ["8", "B"],
    ["1", "I"],
    ["1", "l"],
    ["L", "1"],
    ["L", "I"],
  ])("is accepted with every %s typed as %s", async (printed, typed) => {
    let key = kit;
    while (!key.identity.includes(printed)) key = await newAgeKey();
    expect(await readAgeKey(key.identity.replaceAll(printed, typed))).toEqual(key);
  });

  it("is rejected if it contains a typo", async () => {
    const last = kit.identity.at(-1) === "Q" ? "P" : "Q";
    await expect(readAgeKey(kit.identity.slice(0, -1) + last)).rejects.toMatchObject(
      wrongField("key", "contains a typo"),
    );
    await expect(readAgeKey(kit.recipient)).rejects.toMatchObject(wrongField("key", "must start with"));
  });
});
