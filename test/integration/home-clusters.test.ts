// Clusters and flags in a home file, on a real peer. Each test continues from the one before.
// Features: clusters, flags
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { testTerminal } from "@pi-controller/cli-kit/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { run } from "../../packages/cli/src/run.ts";
import { startK3sMirror } from "../k3s/mirror.ts";
import { prepareForStandIn } from "../k3s/simulated-machine.ts";
import { asAdmin } from "../support/exit-codes/real-node.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";

const [NEWER, OLDER] = ["v1.37.2+k3s1", "v1.37.1+k3s1"];
const HOME = `clusters:
  - { name: lab, version: ${OLDER}, nodes: [pi-a], disable: [traefik] }
flags:
  - name: rate
    value: "1.10"
    overrides: [{ labels: "role=pump,room=garden", value: fast }, { node: pi-a, value: slow }]
`;

const cleanup = new Cleanup();
let peer: PeerProcess;

beforeAll(async () => {
  const mirror = await startK3sMirror(cleanup.temporaryDirectory(), [NEWER, OLDER]);
  cleanup.add(() => mirror.stop());
  [peer] = await startMesh(cleanup, 1, { flags: mirror.flags });
  prepareForStandIn(peer.dataDirectory);
});
afterAll(() => cleanup.run());

async function pictl(...args: string[]) {
  const { directory, env } = asAdmin(peer, cleanup);
  const { notes, printed, terminal } = testTerminal({ isInteractive: false });
  const code = await run(args, { terminal, env: { ...env, PICTL_CONFIG: join(directory, "config.json") } });
  return { code, printed: printed.join(""), notes: notes.join("") };
}

function apply(text: string, ...flags: string[]) {
  const file = join(cleanup.temporaryDirectory(), "home.yaml");
  writeFileSync(file, text);
  return pictl("apply", "-f", file, ...flags);
}

it("changes nothing if a new cluster cannot be planned", async () => {
  const { code, notes } = await apply(HOME.replace("[pi-a]", "[{ node: pi-a, role: agent }]"));
  expect([code, notes]).toEqual([
    2,
    expect.stringMatching(/line 2: cluster lab: nodes: must include a server/),
  ]);
  expect((await pictl("export")).printed).not.toContain("flags:");
});

it("creates a cluster and a flag, after which neither the file nor an export changes anything", async () => {
  expect(await apply(HOME)).toMatchObject({
    code: 0,
    printed: expect.stringContaining("create cluster lab"),
  });
  const exported = (await pictl("export")).printed;
  expect(exported).toMatch(/name: lab.*- node: pi-a\n +role: server.*disable: \[traefik\].*value: "1.10"/s);
  for (const text of [HOME, exported])
    expect(await apply(text, "--prune")).toEqual({ code: 0, printed: "Nothing to change.\n", notes: "" });
});

it("changes a cluster's description, but only reports another version", async () => {
  const changed = HOME.replace(OLDER, `${NEWER}, description: Bench`);
  expect(await apply(changed)).toMatchObject({
    code: 1,
    notes: expect.stringContaining(`Cluster lab keeps its version ${OLDER}`),
  });
  expect((await pictl("export")).printed).toContain(`description: Bench\n    version: "${OLDER}"`);
});

it("never prunes a cluster", async () => {
  expect((await apply("clusters: []", "--prune", "--yes")).printed).toBe("Nothing to change.\n");
});

it("lists the release to which the cluster can be upgraded", async () => {
  expect((await pictl("updates", "k3s", "list")).notes).toContain(
    `Available to download or install: ${NEWER}`,
  );
});
