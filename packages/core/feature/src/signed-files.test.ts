import { hash } from "node:crypto";
import { type Collection, defineCollection } from "@pi-controller/document";
import { memoryCollection } from "@pi-controller/document/simulated";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { HOUR_MS } from "@pi-controller/schema";
import { expect, it, onTestFinished } from "vitest";
import * as z from "zod";
import { SignedFiles } from "./signed-files.ts";
import { TestSignatures } from "./testing/index.ts";

const collection = defineCollection({
  name: "programs",
  backup: { omitted: "transient" },
  schema: z.object({ version: z.string(), sha256: z.string(), bytes: z.int(), signature: z.string() }),
});
type Program = z.infer<typeof collection.schema>;
const program = { version: "1", sha256: "a".repeat(64), bytes: 1 };

/** A mesh whose only node has the program's file, but has not listed it yet. */
async function startMesh() {
  const clock = new VirtualClock();
  const users = new TestSignatures();
  const records = memoryCollection<Program>();
  const members: string[] = [];
  const holders = new Set(["first"]);
  async function join(self: string): Promise<SignedFiles<Program>> {
    members.push(self);
    const programs = new SignedFiles<Program>(
      {
        clock,
        logger: silentLogger,
        random: seededRandom(1),
        documents: { mesh: { collection: <T>() => records as Collection<T> } },
        signatures: users.forNode(),
        trust: users,
        nodes: { self, all: () => members, isAlive: () => true },
        files: {
          holders: () => [...holders],
          keep: () => () => undefined,
          async fetch({ sha256 }) {
            holders.add(self);
            return sha256;
          },
          remove: async () => void holders.delete(self),
        },
      },
      {
        kind: "program",
        collection,
        digestOf: ({ sha256, version }) => hash("sha256", `${version}\n${sha256}`),
        keyOf: ({ version }) => version,
        rightsOf: () => [{ verb: "create", resource: "programs" }],
        describe: ({ version }) => `Program ${version}`,
      },
    );
    await programs.start();
    onTestFinished(() => programs.stop());
    return programs;
  }
  return { ada: users.signer("ada"), clock, first: await join("first"), holders, join };
}

it("copies a signed file to two of the nodes that join later, and removes all copies with its version", async () => {
  const { ada, clock, first, holders, join } = await startMesh();
  await first.records.put(program, ada);
  for (const node of ["b", "c", "d"]) await join(node);
  await clock.advance(HOUR_MS);
  expect(holders.size).toBe(3);
  await first.deleteVersion(program.version);
  await clock.advance(HOUR_MS);
  expect(holders.size).toBe(0);
});

it("does not copy a file that no user has signed", async () => {
  const { clock, first, holders, join } = await startMesh();
  await first.store({ ...program, signature: "forged" });
  await join("b");
  await clock.advance(HOUR_MS);
  expect([...holders]).toEqual(["first"]);
});
