// Features: all
import { globSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createDemoHome, greenhouseDevices, houseDevices } from "../../scripts/demo/home.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type Example, examplesInSection } from "../support/examples.ts";
import { startMesh } from "../support/meshes.ts";
import { openApiFixtures, openApiTools, runWithTools } from "../support/openapi-tools.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { runExamples, type TriedMesh, triedMeshOf } from "../support/run-examples.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.pythonClient))("Python", () => {
  let peer: PeerProcess;
  let mesh: TriedMesh;
  let directory: string;
  const deviceCount = houseDevices.length + greenhouseDevices.length;

  /** Runs examples of the manual with these programs, which `.ci/run` has installed instead of the reader's pip. */
  function runWith(programs: string, examples: readonly Example[], cwd = cleanup.temporaryDirectory()) {
    const setUp = {
      ...(examples[0] as Example),
      language: "sh",
      text: `PATH=${programs}:$PATH; pip() { :; }`,
    };
    return runExamples([setUp, ...examples], mesh, cwd);
  }

  beforeAll(async () => {
    const [first, second] = await startMesh(cleanup, 2);
    await createDemoHome(first.request.bind(first), second.request.bind(second), first.access);
    const devices = async () => ((await first.request("/api/v2/devices")).body as { items: unknown[] }).items;
    await waitFor("pi-a lists all devices", async () => (await devices()).length === deviceCount);
    [peer, mesh, directory] = [
      first,
      await triedMeshOf(cleanup, first, second),
      cleanup.temporaryDirectory(),
    ];
  });

  it("generates a client without a warning, and runs the manual's example with it", async () => {
    const examples = examplesInSection("docs/reference/api.md", "Python").map((example) => ({
      ...example,
      replacements: [["client generate", "client generate --fail-on-warning"]] as const,
    }));
    expect(await runWith(openApiTools, examples, directory)).toBeUndefined();
  });

  it("has a function for every route of the document", async () => {
    const { paths } = (await peer.request("/api/v2/openapi.json")).body as { paths: Record<string, object> };
    const functions = globSync("mesh_api/api/*/[a-z]*.py", { cwd: directory });
    expect(functions).toHaveLength(Object.values(paths).flatMap(Object.keys).length);
  });

  it("reads the demo house, edits a rule and drives a pin", async () => {
    const command = ["pytest", "-p", "no:cacheprovider", join(openApiFixtures, "test_client.py")];
    const { output, succeeded } = await runWithTools(command, directory, {
      DEVICE_COUNT: String(deviceCount),
      PEER_TOKEN: mesh.apiToken,
      PEER_URL: peer.url,
      PYTHONPATH: directory,
    });
    expect(succeeded, output).toBe(true);
  });

  it("finds the same owners of a key as the mesh, with the manual's example", async () => {
    const [ring] = examplesInSection("docs/guides/topology.md", "Computing it yourself", 3) as [Example];
    const get = async (path: string) =>
      JSON.stringify(JSON.stringify((await peer.request(`/api/v2/${path}`)).body));
    const checks = [`import json\npoints = build(json.loads(${await get("ring")})["members"])`];
    for (const key of ["a", "kitchen", "Küche", "pump", "42"]) {
      const answer = await get(`ring/owners?replicas=2&key=${encodeURIComponent(key)}`);
      checks.push(
        `assert owners(points, "${key}", 2) == [each["id"] for each in json.loads(${answer})["owners"]]`,
      );
    }
    expect(
      await runWith(openApiTools, [{ ...ring, text: [ring.text, ...checks].join("\n") }]),
    ).toBeUndefined();
  });
});
