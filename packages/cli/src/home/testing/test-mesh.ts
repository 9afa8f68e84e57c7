import type { Mesh, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { type BatchedSave, deviceSettingsSchema, saveBatch } from "@pi-controller/devices/contract";
import { type JobRequest, jobWithTimeZone } from "@pi-controller/jobs/contract";
import { type RuleRequest, ruleWithTimeZone } from "@pi-controller/rules/contract";
import { MeshError, type NodeView, type Rule } from "@pi-controller/schema";
import * as z from "zod";
import { type ApplyOptions, applyHome } from "../apply.ts";

export const nodes = [
  { id: `12D3KooW${"a".repeat(44)}`, name: "pi-a", membership: { state: "alive" } },
  { id: `12D3KooW${"b".repeat(44)}`, name: "pi-b", membership: { state: "dead" } },
] as NodeView[];

const HEADER = Array.from({ length: 28 }, (_, gpio) => ({
  gpio,
  reservedFor: null,
  powerUpPull: gpio <= 8 ? "up" : "down",
  reservation: gpio === 26 ? "held" : null,
}));

const EMPTY_LISTS = ["api-tokens", "apps", "clusters", "quotas", "node-templates", "roles", "users"].map(
  (noun) => `${noun}.list`,
);

type Stored = Record<string, unknown> & { name: string };

/** Stores what it is sent. The integration test runs the same commands against real peers. */
export function createMesh(rights?: readonly Rule[]) {
  const stored = {
    devices: new Map<string, Stored>(),
    rules: new Map<string, Stored>(),
    jobs: new Map<string, Stored>(),
    views: new Map<string, Stored>(),
    flags: new Map<string, Stored>(),
    location: new Map<string, Stored>(),
  };
  const writes: string[] = [];
  /** The names in each batch. */
  const batches: string[][] = [];
  let timeZone: unknown;
  const views = {
    devices: ({ name, node, state = {}, tripsByDefault, ...fields }: Stored) => ({
      name,
      node,
      state,
      tripsByDefault,
      settings: z.object(deviceSettingsSchema.shape).parse(fields),
    }),
    rules: (rule: Stored) => ruleWithTimeZone(rule as RuleRequest, () => String(timeZone)),
    jobs: ({ name, paused, secrets, ...spec }: Stored) => ({
      ...{ id: name, name, kind: "schedule", state: paused ? "paused" : "scheduled" },
      ...{
        spec: jobWithTimeZone({ name, ...spec } as JobRequest, String(timeZone)),
        secretNames: Object.keys(secrets as object),
      },
    }),
  };
  async function call({ name: procedure }: { name: string }, input: Stored): Promise<unknown> {
    if (procedure === saveBatch.name) return runBatch(saveBatch.input.parse(input).saves);
    if (/-items?$/.test(procedure)) return serveItems(procedure, input);
    if (procedure === "time-zone.set") {
      timeZone = input["timeZone"];
      return { inOtherZones: [] };
    }
    if (EMPTY_LISTS.includes(procedure)) return { items: [] };
    if (procedure === "nodes.list") return { items: nodes, nextCursor: null };
    const [section, verb] = procedure.split(".") as [keyof typeof views, string];
    const items = stored[section];
    const name = (input["id"] as string | undefined) ?? input.name;
    if (verb === "plan") return {};
    if (procedure === "pins.show") return { header: HEADER };
    if (procedure === "pins.get") return { holder: { userName: "ada" } };
    if (verb === "list") return { items: [...items.values()].map((item) => views[section](item)) };
    if (verb === "get") return views[section](items.get(name) as Stored);
    const rival = [...items.values()].find(
      (item) => item.name !== name && input["gpio"] && item["gpio"] === input["gpio"],
    );
    if (rival !== undefined) throw new MeshError("ALREADY_EXISTS", `The pin is used by ${rival.name}`);
    writes.push(`${procedure} ${name}`);
    if (verb === "delete") return items.delete(name);
    return items.set(name, verb === "pause" ? { ...items.get(name), name, paused: true } : input);
  }
  /** The procedures of a declared kind. */
  function serveItems(procedure: string, { item, name }: Stored): unknown {
    if (procedure === "time-zone.export-items")
      return { items: timeZone === undefined ? [] : [{ item: { timeZone }, revision: "1" }] };
    const [kind = "", verb] = procedure.split(".");
    const items = stored[kind as keyof typeof stored] ?? new Map<string, Stored>();
    if (verb === "export-items")
      return { items: [...items.values()].map((each) => ({ item: each, revision: "1" })) };
    if (verb === "preview-item") return { item, losesSecret: false };
    writes.push(`${procedure} ${name}`);
    if (verb === "prune-item") items.delete(name);
    else items.set(name, item as Stored);
    return { warnings: [] };
  }
  async function runBatch(saves: readonly BatchedSave[]): Promise<unknown> {
    batches.push(saves.map(({ input }) => String(input["name"])));
    const results = saves.map(({ input, procedure }) =>
      // Through `mesh`, so that a test which replaces `call` also sees the saves of a batch.
      (mesh.call as typeof call)({ name: procedure }, input as Stored).then(
        () => ({}),
        ({ code, details, message }: MeshError) => ({ error: { code, detail: message, ...details } }),
      ),
    );
    return { results: await Promise.all(results) };
  }
  const names = {
    labels: async () => new Map(nodes.map(({ id, name }) => [id, name])),
    id: async (_: string, text: string) =>
      nodes.find(({ name }) => name === text)?.id ??
      Promise.reject(new MeshError("NOT_FOUND", `There is no node called ${text}`)),
  };
  const mesh = {
    call,
    names,
    nodes: async () => nodes,
    userName: async () => "ada",
    rights: async () => rights,
    timeZone: async () => timeZone,
  } as unknown as Mesh;

  async function apply(
    text: string,
    options: Partial<ApplyOptions> = {},
    answers: Partial<Terminal> = {},
    env = {},
  ) {
    const { printed, terminal } = testTerminal(answers);
    writes.length = 0;
    batches.length = 0;
    await applyHome(
      { env, mesh, terminal },
      { name: "home.yaml", text },
      { dryRun: false, prune: false, yes: false, ...options },
    );
    return printed.join("");
  }
  return { apply, batches, mesh, stored, writes };
}
