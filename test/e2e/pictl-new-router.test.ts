// Features: nodes
import { execFile, execFileSync, spawn } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { capabilities, skipWithout } from "../capabilities.ts";
import { startOn } from "../support/hosts.ts";
import { Ethernet, type Host } from "../support/namespaces.ts";
import { Cleanup } from "../support/peer-process.ts";
import { waitFor } from "../support/wait.ts";

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

function renumber({ address, namespace }: Host): void {
  const ip = (...args: string[]) => execFileSync("ip", ["-n", namespace, "addr", ...args, "dev", "eth0"]);
  ip("delete", `${address}/24`);
  ip("add", `${address.replace("10.99.", "10.98.")}/24`);
}

/** Logs in by address, starts `pictl mcp`, and then gives both machines addresses in another range. */
async function replaceRouter() {
  const lan = new Ethernet();
  cleanup.add(() => lan.remove());
  const [pi, laptop] = [lan.addHost("pi-a"), lan.addHost("laptop")];
  const peer = await startOn(cleanup, pi, "pi-a");
  const { password, userName } = await peer.claim("home");
  const config = join(cleanup.temporaryDirectory(), "pictl.json");
  const env = { ...process.env, NODE: process.execPath, PICTL_CONFIG: config, PICTL_PASSWORD: password };
  const onLaptop = ["netns", "exec", laptop.namespace, join(bundleDirectory, "pictl")];
  const pictl = async (...args: string[]) =>
    (await promisify(execFile)("ip", [...onLaptop, ...args], { env })).stdout;
  const root = execFileSync("ip", [
    "netns",
    "exec",
    pi.namespace,
    "curl",
    "-s",
    "--noproxy",
    "*",
    `${peer.url}/root.pem`,
  ]);
  const url = `https://${pi.address}:${new URL(peer.url).port}`;
  await pictl("login", url, "--user", userName, "--fingerprint", new X509Certificate(root).fingerprint256);

  const mcp = spawn("ip", [...onLaptop, "mcp"], { env });
  cleanup.add(() => void mcp.kill());
  const answers = createInterface({ input: mcp.stdout });
  const ping = async (): Promise<string> => {
    mcp.stdin.write(`${JSON.stringify({ jsonrpc: "2.0", id: 1, method: "ping" })}\n`);
    return String(await once(answers, "line"));
  };
  expect(await ping()).toContain('"result"');

  for (const host of [pi, laptop]) renumber(host);
  await waitFor("the new address is announced", async () =>
    (await pictl("nodes", "discover").catch(() => "")).includes("10.98.0.1"),
  );
  return { config, oldLogin: readFileSync(config, "utf8"), pictl, ping };
}

describe.skipIf(skipWithout(capabilities.namespaces))("pictl after a new router", () => {
  let home: Awaited<ReturnType<typeof replaceRouter>>;
  beforeAll(async () => {
    home = await replaceRouter();
  });

  it("finds its mesh without a login, and saves the address", async () => {
    expect(await home.pictl("get", "nodes", "-o", "name")).toBe("pi-a\n");
    expect(readFileSync(home.config, "utf8")).toContain('"movedTo": "https://10.98.0.1:');
  });

  it("finds its mesh in a command that was already running", async () => {
    await waitFor("MCP answers", async () => (await home.ping()).includes('"result"'));
  });

  it("refuses a certificate that none of its nodes has signed, and says what to do", async () => {
    writeFileSync(
      home.config,
      home.oldLogin.replaceAll("10.99.", "10.98.").replace(/(?<="issuerKeys": \[)[^\]]*/, ""),
    );
    await expect(home.pictl("get", "nodes")).rejects.toThrow(/for another host name.*After a new router/s);
  });
});
