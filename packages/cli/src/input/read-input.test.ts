import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { confirmKit, restoreBackupPart } from "@pi-controller/backups/contract";
import { PASSWORD_VARIABLE, UsageError } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { renameDevice, updateDevice } from "@pi-controller/devices/contract";
import { reservePin } from "@pi-controller/pins/contract";
import { nodeIdSchema, passwordSchema } from "@pi-controller/schema";
import { describe, expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { parseCommandLine } from "../command-line.ts";
import { fieldsOf } from "./fields.ts";
import { readInput } from "./read-input.ts";
import type { Names } from "./read-value.ts";

const procedure = {
  input: z.strictObject({
    id: z.string(),
    nodes: z
      .array(z.strictObject({ node: nodeIdSchema, role: z.enum(["server", "agent"]).optional() }))
      .min(1),
    network: z.strictObject({ podCidr: z.string().default("10.42.0.0/16") }).prefault({}),
    labels: z.record(z.string(), z.string()).optional(),
    leave: z.array(z.enum(["traefik", "servicelb"])).default([]),
    drainTimeoutMs: z.coerce.number().int().optional(),
    dryRun: z.boolean().default(false),
    password: passwordSchema,
    privateKey: z.string().optional(),
  }),
  http: { method: "POST", path: "/things/{id}" },
} as const;

const { terminal } = testTerminal({
  readInput: async () => Buffer.from("labels: { site: home }\nnetwork: { podCidr: 10.1.0.0/16 }\n"),
});

const names: Names = {
  id: async (_kind, name) => `id-of-${name}`,
  reservation: async (text) => ({ id: text, token: "1.7" }),
};

async function read(...argv: readonly string[]): Promise<Record<string, unknown>> {
  const fields = fieldsOf(procedure);
  const { common, flags, words } = parseCommandLine(argv, [...fields.positional, ...fields.flags]);
  return readInput(fields, { words, flags, file: common.file }, { terminal, names, env: {} });
}

describe("the input of a procedure", () => {
  it("accepts the flag of a deprecated password without a prompt", async () => {
    const typed = { words: ["lamp", "desk"], flags: { password: [true] }, file: undefined };
    const input = await readInput(fieldsOf(renameDevice), typed, { terminal, names, env: {} });
    expect(Object.keys(input)).toEqual(["name", "newName"]);
  });

  it("takes a script's password as the key, only where a password can open a backup", async () => {
    const helpers = {
      ...testTerminal({ isInteractive: false }),
      names,
      env: { PICTL_PASSWORD: "a long password" },
    };
    const typed = { flags: {}, file: undefined };
    expect(
      await readInput(fieldsOf(restoreBackupPart), { ...typed, words: ["b", "settings"] }, helpers),
    ).toMatchObject({
      kitKey: "a long password",
    });
    await expect(readInput(fieldsOf(confirmKit), { ...typed, words: [] }, helpers)).rejects.toThrow(
      "kitKey of a --file",
    );
  });

  it("takes an MQTT address in one flag", async () => {
    const fields = fieldsOf(updateDevice);
    const { flags, words } = parseCommandLine(
      ["plug", "--mqtt", "zigbee2mqtt=Hall plug,part=l2,timer"],
      fields.flags,
    );
    const input = await readInput(fields, { words, flags, file: undefined }, { terminal, names, env: {} });
    expect(input["mqtt"]).toEqual({ zigbee2mqtt: "Hall plug", part: "l2", timer: true });
  });

  it("is built from arguments and flags", async () => {
    const input = await read(
      ...["home", "pi-a,role=server", "pi-b"],
      ...["--labels", "role=door", "--labels", "floor=1,5", "--leave", "traefik,servicelb"],
      ...["--drain-timeout-ms", "500", "--dry-run", "--network.pod-cidr=10.9.0.0/16"],
    );
    expect(input).toEqual({
      id: "home",
      nodes: [{ node: "id-of-pi-a", role: "server" }, { node: "id-of-pi-b" }],
      labels: { role: "door", floor: "1,5" },
      leave: ["traefik", "servicelb"],
      drainTimeoutMs: 500,
      dryRun: true,
      network: { podCidr: "10.9.0.0/16" },
      password: "answer to Your password: ",
    });
  });

  it.each([
    [["--dry-run"], true],
    [["--dry-run=yes"], true],
    [["--dry-run", "True"], true],
    [["--dry-run=off"], false],
    [["--dry-run", "no"], false],
    [["--no-dry-run"], false],
  ])("sets a boolean flag with %j", async (flags, dryRun) => {
    expect(await read(...flags, "home", "pi-a")).toMatchObject({ id: "home", dryRun });
    expect(await read("home", "pi-a", ...flags)).toMatchObject({ id: "home", dryRun });
  });

  it.each([
    [["--drain-timeout", "1m30s"], 90_000],
    [["--drain-timeout", "1.5s"], 1_500],
    [["--drain-timeout-ms", "2s"], 2_000],
    [["--drain-timeout", "0"], 0],
  ])("parses the duration in %j", async (flags, drainTimeoutMs) => {
    expect(await read("home", "pi-a", ...flags)).toMatchObject({ drainTimeoutMs });
  });

  it("accepts required fields as flags or as arguments", async () => {
    const fromFlags = await read("--nodes", "pi-a", "--nodes=pi-b,role=agent", "--id", "home");
    expect(fromFlags).toMatchObject({
      id: "home",
      nodes: [{ node: "id-of-pi-a" }, { node: "id-of-pi-b", role: "agent" }],
    });
    expect(await read("pi-a", "--id", "home")).toMatchObject({ id: "home", nodes: [{ node: "id-of-pi-a" }] });
  });

  it("is read from a file, with flags taking precedence", async () => {
    const input = await read("home", "pi-a", "--file", "-", "--network.pod-cidr", "10.2.0.0/16");
    expect(input).toMatchObject({ labels: { site: "home" }, network: { podCidr: "10.2.0.0/16" } });
  });

  it("is read from a file, with node names resolved", async () => {
    const directory = mkdtempSync(join(tmpdir(), "pictl-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const file = join(directory, "cluster.yaml");
    const content =
      "id: home\r\nnodes:\r\n  - pi-a\r\n  - node: pi-b\r\n    role: agent\r\nlabels:\r\n  room: Küche\r\n";
    writeFileSync(file, content);
    expect(await read("--file", file)).toMatchObject({
      id: "home",
      nodes: [{ node: "id-of-pi-a" }, { node: "id-of-pi-b", role: "agent" }],
      labels: { room: "Küche" },
    });
  });

  it.each([
    [["home"], "NODE... is missing"],
    [[], "ID is missing"],
    [["--id", "home", "--dry-run"], "NODE... is missing"],
    [["home", "pi-a", "--labels", "door"], "“door” must be NAME=VALUE"],
    [["home", "pi-a,rank=1"], "“pi-a,rank=1”: unknown field “rank”"],
    [["home", "pi-a", "--colour", "red"], "Unknown option '--colour'"],
    [["home", "pi-a", "--dry-run=maybe"], "--dry-run takes yes or no, not “maybe”"],
    [["home", "pi-a", "--file", "/nowhere.yaml"], "Cannot read /nowhere.yaml"],
  ])("is rejected for %j", async (argv, problem) => {
    const refused = await read(...argv).catch((error: unknown) => error);
    expect(refused).toBeInstanceOf(UsageError);
    expect((refused as Error).message).toContain(problem);
  });

  it("takes a password from the environment, but never from the command line", async () => {
    const fields = fieldsOf(procedure);
    const typed = { words: ["home", "pi-a"], flags: {}, file: undefined };
    const helpers = {
      terminal,
      names,
      env: { [PASSWORD_VARIABLE]: "secret" },
    };
    expect(await readInput(fields, typed, helpers)).toMatchObject({ password: "secret" });
    expect(() => parseCommandLine(["home", "pi-a", "--password=secret"], fields.flags)).toThrow(UsageError);
  });
});

it.each([
  [
    ["i2c-1:0x20", "i2c", "--safe-transaction.operations", "write-register,register=0x12,bytes=0,0"],
    { operations: [{ op: "write-register", register: 0x12, bytes: [0, 0] }] },
  ],
  [
    ["spi-0.0", "spi", "--safe-transaction.transfers", "0x40,0", "--safe-transaction.mode", "3"],
    { transfers: [{ bytes: [0x40, 0] }], mode: 3 },
  ],
])("reads the safe transaction of a reservation from %j", async (argv, safeTransaction) => {
  const fields = fieldsOf(reservePin);
  const { flags, words } = parseCommandLine(["porch", ...argv], [...fields.positional, ...fields.flags]);
  const input = await readInput(fields, { words, flags, file: undefined }, { terminal, names, env: {} });
  expect(input["safeTransaction"]).toEqual(safeTransaction);
});

it("reads choices in any case, and a negative number after its flag", async () => {
  const input = z.strictObject({
    thermostat: z.strictObject({ mode: z.enum(["heat", "cool"]), target: z.number() }),
  });
  const fields = fieldsOf({ input, http: { method: "POST", path: "/things" } });
  const { flags, words } = parseCommandLine(
    ["--thermostat.mode", "Cool", "--thermostat.target", "-18,5"],
    fields.flags,
  );
  expect(await readInput(fields, { words, flags, file: undefined }, { terminal, names, env: {} })).toEqual({
    thermostat: { mode: "cool", target: -18.5 },
  });
});

it.each([
  ["a1=hidden", { hidden: true }],
  ["a1=Moisture,hidden", { displayName: "Moisture", hidden: true }],
  ["a1=Moisture, left bed", { displayName: "Moisture, left bed" }],
])("reads the channel %j", async (text, a1) => {
  const channel = z.object({ displayName: z.string().optional(), hidden: z.boolean().optional() });
  const fields = fieldsOf({
    ...procedure,
    input: z.object({ channels: z.record(z.string(), channel).optional() }),
  });
  const typed = { words: [], flags: { channels: [text] }, file: undefined };
  expect(await readInput(fields, typed, { terminal, names, env: {} })).toEqual({ channels: { a1 } });
});
