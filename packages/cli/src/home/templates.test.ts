import type { Mesh, Terminal } from "@pi-controller/cli-kit";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { fieldError, MeshError } from "@pi-controller/schema";
import { DENIED_JOBS, isDeniedJobs, type TemplateSpec } from "@pi-controller/templates/contract";
import { describe, expect, it } from "vitest";
import { type ApplyOptions, applyHome } from "./apply.ts";
import { exportHome } from "./export.ts";
import { createMesh, nodes } from "./testing/test-mesh.ts";

const LAMP = "      - { name: lamp, kind: switch, gpio: 23 }\n";
const HOME = `devices:
  - { name: closed, node: pi-a, kind: switch, virtual: true }
templates:
  - name: bench
    labels: { role: bench }
    devices:
${LAMP}      - { name: door, kind: contact, gpio: 27 }
      - { name: iron, kind: switch, gpio: 22 }
    rules:
      - name: night
        while: { device: closed, is: on }
        block: [iron]
`;

/** Both nodes have the label `role=bench`, and follow whatever template is saved. */
function createLab(refusal?: MeshError) {
  const { mesh: plain, writes } = createMesh();
  const labelled = nodes.map((node) => ({ ...node, labels: { role: "bench" } }));
  const saved = new Map<string, TemplateSpec>();
  const rights = { mayList: true };
  const viewOf = (spec: TemplateSpec) => ({
    ...spec,
    nodes: nodes.map(({ id, name }) => {
      const named = (kind: "devices" | "rules") => (spec[kind] ?? []).map((each) => `${name}-${each.name}`);
      const denial = isDeniedJobs({ ...spec, devices: spec.devices ?? [], rules: spec.rules ?? [] }, id) && {
        problem: DENIED_JOBS,
      };
      return {
        node: id,
        name,
        state: "applied",
        ...denial,
        devices: named("devices"),
        rules: named("rules"),
      };
    }),
  });
  async function call(
    procedure: { name: string },
    input: TemplateSpec & { dryRun?: true; prune?: boolean },
  ): Promise<unknown> {
    if (procedure.name === "nodes.export-items")
      return { items: labelled.map(({ id, labels }) => ({ item: { id, labels }, revision: "1" })) };
    if (procedure.name === "node-templates.list" && !rights.mayList)
      throw new MeshError("PERMISSION_DENIED", "You may not list node-templates");
    if (procedure.name === "node-templates.list") return { items: [...saved.values()].map(viewOf) };
    if (procedure.name !== "node-templates.set") return plain.call(procedure as never, input);
    if (refusal !== undefined && input.devices !== undefined) throw refusal;
    if (input.prune !== true && (input.devices?.length ?? 0) < (saved.get(input.name)?.devices.length ?? 0))
      throw fieldError("Invalid template", "prune", "is required");
    if (input.dryRun !== true) saved.set(input.name, input);
    return viewOf(input);
  }
  const mesh = { ...plain, call, nodes: async () => labelled } as unknown as Mesh;
  async function apply(text: string, options: Partial<ApplyOptions> = {}, answers: Partial<Terminal> = {}) {
    const { notes, printed, terminal } = testTerminal(answers);
    const all = { dryRun: false, prune: false, yes: false, ...options };
    await applyHome({ env: {}, mesh, terminal }, { name: "home.yaml", text }, all);
    return [...printed, ...notes].join("");
  }
  return { apply, mesh, rights, writes, devices: () => saved.get("bench")?.devices.map(({ name }) => name) };
}

async function planOf(text: string, options: Partial<ApplyOptions> = {}): Promise<string> {
  const { apply } = createLab();
  await apply(HOME);
  return apply(text, { dryRun: true, ...options });
}

describe("the nodes in a template's plan", () => {
  it("are none for a mistyped label, and those that stop following are named", async () => {
    const plan = await planOf(HOME.replace("role: bench", "role: bnech"));
    expect(plan).toContain("Warning: no node has the labels of template bench: role=bnech\n");
    expect(plan).toContain("Warning: pi-a, pi-b will stop following template bench.");
    expect(plan).not.toContain("Nodes of template");
  });

  it("go by the labels that the file gives them, even if the template is unchanged", async () => {
    const plan = await planOf(`${HOME}nodes: [{ name: pi-b, labels: { role: bnech } }]`);
    expect(plan).toContain("Nodes of template bench: pi-a\n");
    expect(plan).toContain("Warning: pi-b will stop following template bench.");
  });
});

describe("taking an entry out of a template", () => {
  const without = HOME.replace(LAMP, "");

  it("is planned as a deletion on each node", async () => {
    expect(await planOf(without)).toContain(
      "update template bench\n  remove device lamp\ndelete device lamp of template bench on pi-a, pi-b\n",
    );
  });

  it("is planned for all entries when the template is pruned", async () => {
    expect(await planOf("templates: []", { prune: true })).toContain(
      "delete rule night of template bench on pi-a, pi-b\n",
    );
  });

  it("deletes nothing on a node that stops following", async () => {
    expect(await planOf(without.replace("role: bench", "role: desk"))).not.toContain("delete device");
  });

  it.each([
    ["n", ["lamp", "door", "iron"]],
    ["y", ["door", "iron"]],
  ])("follows the answer %s", async (answer, left) => {
    const { apply, devices } = createLab();
    await apply(HOME);
    await apply(without, {}, { ask: async () => answer });
    expect(devices()).toEqual(left);
  });

  it("is refused before any change if the user cannot see what would go", async () => {
    const { apply, rights, writes } = createLab();
    await apply(HOME);
    rights.mayList = false;
    writes.length = 0;
    await expect(apply(without.replaceAll("closed", "shut"))).rejects.toThrow("right to list node-templates");
    expect(writes).toEqual([]);
  });

  it("needs --yes in a script", async () => {
    const { apply, devices } = createLab();
    await apply(HOME);
    await expect(apply(without, {}, { isInteractive: false })).rejects.toThrow("needs --yes");
    await apply(without, { yes: true }, { isInteractive: false });
    expect(devices()).toEqual(["door", "iron"]);
  });
});

it("names the entries that an edit of a template changes", async () => {
  expect(await planOf(HOME.replace("gpio: 22", "gpio: 24").replace("[iron]", "[lamp, iron]"))).toContain(
    "  device iron: gpio: 22 -> 24\n  rule night: block: [iron] -> [lamp, iron]\n",
  );
});

describe("a template whose rule runs a job", () => {
  const JOBS = 'jobs:\n  - { name: copy, command: [sync], schedule: { cron: "@yearly", timeZone: UTC } }\n';
  const COPYING = `${HOME}      - { name: copy, when: { type: change, device: door }, actions: [{ type: job, job: copy }] }
    jobNodes: [pi-a]
${JOBS}`;

  it("has a change of its jobNodes listed in the plan", async () => {
    expect(await planOf(COPYING)).toContain("  jobNodes: (none) -> [pi-a]\n");
  });

  it("gets a warning in the plan about each node that its jobNodes leave out", async () => {
    expect(await planOf(COPYING)).toContain(
      "Warning: template bench cannot run its jobs or commands on pi-b.",
    );
  });

  it("is exported with the names of its jobNodes", async () => {
    const { apply, mesh } = createLab();
    await apply(COPYING);
    expect(await exportHome(mesh)).toContain("jobNodes: [pi-a]\n");
    expect(await apply(COPYING, { dryRun: true })).not.toContain("update template");
  });

  it("does not fail the apply of an export if its jobNodes leave out a node", async () => {
    const { apply, mesh, writes } = createLab();
    await apply(COPYING);
    writes.length = 0;
    const { notes, terminal } = testTerminal({});
    const file = { name: "home.yaml", text: await exportHome(mesh) };
    const options = { dryRun: false, prune: false, yes: false };
    expect(await applyHome({ env: {}, mesh, terminal }, file, options)).toBe(0);
    expect(notes).toContain(`Template bench on pi-b: ${DENIED_JOBS}\n`);
    expect(await apply(file.text, { dryRun: true })).not.toContain("update");
    expect(writes).toEqual([]);
  });

  it.each([
    ["job", JOBS, "jobs: []", "rule copy: actions[0].job: there is no scheduled job named copy"],
    ["device", /^devices:\n.*/, "devices: []", "rule night: while.device"],
  ])(
    "keeps --prune from deleting a %s that it uses, even if it is unchanged",
    async (_, used, pruned, problem) => {
      const { apply, writes } = createLab();
      await apply(COPYING);
      writes.length = 0;
      await expect(apply(COPYING.replace(used, pruned), { prune: true, yes: true })).rejects.toThrow(problem);
      expect(writes).toEqual([]);
    },
  );
});

describe("a faulty template changes nothing", () => {
  it.each([
    ["device: closed", "device: shut", /line 12: template bench: rule night: while.device: .*shut/],
    ["[iron]", "[irn]", /template bench: rule night: .*irn/],
    ["[iron]", "[door]", /line 13: template bench: rule night: block/],
    ["[iron]", "[closed]", /rule night: it can set only the template's devices/],
    ["gpio: 23", "mqtt: { tasmota: lamp }", /line 7: template bench: device lamp: mqtt.tasmota: must have/],
    [
      "while: { device: closed, is: on }\n        block: [iron]",
      "when: { type: change, device: door }\n        actions: [{ type: job, job: copy }]",
      /rule night: actions\[0\].job: there is no scheduled job named copy/,
    ],
    [
      "gpio: 22",
      "mqtt: { zigbee2mqtt: '{node}_iron' }",
      /line 13: template bench: rule night: block\[0\]: iron has no timer/,
    ],
    ["is: on", "is: banana", /line 12: template bench: rule night: while.is/],
    ["gpio: 22", "gpio: 23", /line 9: template bench: device iron: gpio: GPIO23 is used by the device lamp/],
    ["name: door", "name: lamp", /line 8: template bench: device lamp: name: is already used on line 7/],
  ])("with %s as %s", async (right, wrong, problem) => {
    const { apply, writes } = createLab();
    await expect(apply(HOME.replace(right, wrong))).rejects.toThrow(problem);
    expect(writes).toEqual([]);
  });

  it("if the user lacks a right to its entries", async () => {
    const { apply, writes } = createLab(new MeshError("PERMISSION_DENIED", "You may not create rules"));
    await expect(apply(HOME)).rejects.toThrow("You may not create rules");
    expect(writes).toEqual([]);
  });
});
