// Features: pins
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createClient } from "@pi-controller/client";
import { meshMethods } from "@pi-controller/client/procedures";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { buildClients } from "../../scripts/build-clients.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { type Example, examplesInSection } from "../support/examples.ts";
import { type Laptop, startLaptop } from "../support/laptop.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup } from "../support/peer-process.ts";
import { fillIn, type TriedMesh, triedMeshOf } from "../support/run-examples.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

describe.skipIf(skipWithout(capabilities.openssl))("a laptop without a checkout or a registry", () => {
  let mesh: TriedMesh;
  let laptop: Laptop;
  beforeAll(async () => {
    await buildClients();
    mesh = await triedMeshOf(cleanup, ...(await startMesh(cleanup, 2)));
    laptop = await startLaptop(cleanup);
  });

  /** Runs examples of the manual in a new terminal, which is set up as the manual says. */
  function follow(examples: readonly Example[], token = mesh.apiToken): Promise<string> {
    const [setUp] = examplesInSection("docs/reference/api.md", "Examples") as [Example];
    const steps = [{ ...setUp, replacements: [] }, ...examples].map((example) => {
      const text = fillIn(example, mesh);
      return example.savedAs === undefined ? text : `cat > ${example.savedAs} <<'END'\n${text}\nEND`;
    });
    return laptop.run(steps.join("\n"), { "API token:": token, Password: mesh.password });
  }

  const installSdk = examplesInSection("docs/guides/sdk.md", "Install");

  it("gets no SDK without a token", async () => {
    await expect(follow(installSdk, "")).rejects.toThrow("E401");
  });

  it("installs the SDK from a node, and blinks another node's pin", async () => {
    await follow(installSdk);
    const client = createClient({ baseUrl: mesh.urls[1], credentials: { bearer: mesh.apiToken } });
    const writes = async (): Promise<unknown[]> => {
      const levels: unknown[] = [];
      for await (const { data } of meshMethods(client).events.watch({ type: "gpio.state.changed" })) {
        if (data.cause === "write" && levels.push(data.level) === 4) break;
      }
      return levels;
    };
    const [levels] = await Promise.all([
      writes(),
      follow(examplesInSection("docs/guides/sdk.md", "Blink an LED")),
    ]);
    expect(levels).toEqual(["high", "low", "high", "low"]);
  });

  it("installs the project again from its lock file", async () => {
    const again = { ...(installSdk[0] as Example), text: "npm cache clean --force\nnpm ci" };
    await follow([again]);
    const manifest = join(laptop.project, "node_modules/@pi-controller/client/package.json");
    expect(JSON.parse(readFileSync(manifest, "utf8"))).toMatchObject({ name: "@pi-controller/client" });
  });

  it("installs pictl, whose login outlasts the terminal", async () => {
    await follow(examplesInSection("docs/guides/cli.md", "Install it elsewhere"));
    expect(await laptop.run("pictl get nodes")).toContain("pi-b");
  });

  it("has the token in no file, not even npm's logs", () => {
    expect(laptop.filesWith("/api/v2/clients/").join()).toMatch(/_logs.*package-lock/);
    expect(laptop.filesWith(mesh.apiToken)).toEqual([]);
  });
});
