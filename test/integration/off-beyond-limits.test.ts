// Features: pins, devices, grpc, mcp
import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:http2";
import { join } from "node:path";
import { promisify } from "node:util";
import type { GpioView } from "@pi-controller/pins/contract";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bundleDirectory } from "../../scripts/processes.ts";
import { nodeOf } from "../support/acts.ts";
import { startMesh } from "../support/meshes.ts";
import { Cleanup, type PeerProcess } from "../support/peer-process.ts";
import { clientOf, reserveOutput, tokenOf } from "../support/pins.ts";

/** More requests than the limit of one a second lets through while a test runs. */
const REPEATS = 12;
const RESOURCE_EXHAUSTED = 8;

const cleanup = new Cleanup();
afterAll(() => cleanup.run());

/** Encodes a Protobuf field that is shorter than 128 bytes. */
function field(number: number, content: string | Buffer): Buffer {
  return Buffer.concat([Buffer.from([(number << 3) | 2, content.length]), Buffer.from(content)]);
}

describe.each(["user", "address"])("beyond the rate limit of one %s", (sender) => {
  let peer: PeerProcess;
  let led: GpioView;
  /** It is safe when high. */
  let relay: GpioView;

  beforeAll(async () => {
    [peer] = await startMesh(cleanup, 1, {
      env: { [`PI_CONTROLLER_${sender.toUpperCase()}_RATE_LIMIT`]: "1" },
    });
    const node = await nodeOf(peer);
    led = await reserveOutput(clientOf(peer), node, "GPIO17", { ttlMs: null, name: "led" });
    relay = await reserveOutput(clientOf(peer), node, "GPIO22", { ttlMs: null, onExpire: "high" });
    const lamp = { name: "lamp", node, kind: "switch", gpio: 23, class: "light" };
    expect(await peer.send("POST", "/api/v2/devices", lamp)).toMatchObject({ status: 201 });
    while ((await peer.request("/api/v2/nodes")).status !== 429);
  });

  async function outcomes<T>(send: () => Promise<T>): Promise<T[]> {
    const seen = new Set<T>();
    for (let each = 0; each < REPEATS; each++) seen.add(await send());
    return [...seen];
  }
  const statuses = (...request: Parameters<PeerProcess["send"]>) =>
    outcomes(async () => (await peer.send(...request)).status);
  const writeOf = (held: GpioView, level: string) => ({ token: tokenOf(held), value: { level } });

  it.each([
    ["an output", () => led, "high", "low"],
    ["an output that is safe when high", () => relay, "low", "high"],
  ])("%s goes off, but not on", async (_, held, on, off) => {
    const path = `/api/v2/pins/${held().id}`;
    expect(await statuses("PUT", path, writeOf(held(), on))).toContain(429);
    expect(await statuses("PUT", path, writeOf(held(), off))).toEqual([200]);
  });

  it("the look-up of one output passes, but not that of all", async () => {
    for (const path of [`pins/${led.id}`, "pins?name=led", "pins?node=pi-a&resource=GPIO17", "devices/lamp"])
      expect(await statuses("GET", `/api/v2/${path}`, undefined), path).toEqual([200]);
    expect(await statuses("GET", "/api/v2/pins?node=pi-a", undefined)).toContain(429);
  });

  it("a batch switches off, and its other writes are refused", async () => {
    const writes = [led, relay].map((held) => ({ id: held.id, ...writeOf(held, "low") }));
    const seen = await outcomes(async () => {
      const { results } = await clientOf(peer).gpio.batch({ writes } as never);
      return results.map(({ error }) => error?.code ?? "ok").join();
    });
    expect(seen.filter((each) => each !== "ok,ok")).toEqual(["ok,RESOURCE_EXHAUSTED"]);
  });

  it("a device goes off, but not on", async () => {
    expect(await statuses("POST", "/api/v2/devices/lamp/state", { value: "on" })).toContain(429);
    expect(await statuses("POST", "/api/v2/devices/lamp/state", { value: "off" })).toEqual([200]);
  });

  it("an output goes off over gRPC, but not on", async () => {
    const session = connect(peer.url.replace("http:", "https:"), { rejectUnauthorized: false });
    onTestFinished(() => session.close());
    const write = async (level: number) => {
      const message = Buffer.concat([
        field(2, "GPIO17"),
        field(4, tokenOf(led)),
        field(7, Buffer.from([8, level])),
      ]);
      const call = session.request({
        ":method": "POST",
        ":path": "/pi_controller.v1.NodeAgent/ControlGPIO",
        "content-type": "application/grpc",
        authorization: `Bearer ${peer.access.apiToken}`,
      });
      let status: unknown;
      for (const part of ["response", "trailers"])
        call.on(part, (headers) => (status ??= headers["grpc-status"]));
      call.end(Buffer.concat([Buffer.from([0, 0, 0, 0, message.length]), message])).resume();
      await once(call, "close");
      return Number(status);
    };
    expect(await outcomes(() => write(2))).toContain(RESOURCE_EXHAUSTED);
    expect(await outcomes(() => write(1))).toEqual([0]);
  });

  it("an agent switches a device off over MCP, but not on", async () => {
    const callTool = async (name: string, input: object) => {
      const response = await fetch(`${peer.url}/mcp`, {
        method: "POST",
        headers: {
          accept: "application/json, text/event-stream",
          authorization: `Bearer ${peer.access.apiToken}`,
          "content-type": "application/json",
        },
        body: JSON.stringify({
          jsonrpc: "2.0",
          id: 1,
          method: "tools/call",
          params: { name, arguments: input },
        }),
      });
      const text = await response.text();
      return { isDone: response.ok && !text.includes('"isError":true'), text };
    };
    const set = async (value: string) => {
      const { text } = await callTool("set_device", { name: "lamp", value });
      return (await callTool("apply_plan", { id: /plan\W+id\W+([\w-]{36})/.exec(text)?.[1] ?? "" })).isDone;
    };
    expect(await outcomes(() => set("on"))).toContain(false);
    expect(await outcomes(() => set("off"))).toEqual([true]);
  });

  it("nothing goes off without a login", async () => {
    const send = () => fetch(`${peer.url}/api/v2/pin-stops`, { method: "POST" });
    expect([401, 429]).toEqual(expect.arrayContaining(await outcomes(async () => (await send()).status)));
  });

  it("a release passes", async () => {
    expect(await statuses("DELETE", `/api/v2/pins/${relay.id}?token=${tokenOf(relay)}`, undefined)).toEqual([
      204,
    ]);
  });

  it.each([
    "devices set lamp off",
    "devices set Lamp off",
    "pins set pi-a GPIO17 low",
    "pins stop pi-a",
    "pins stop-all",
  ])("pictl %s passes during a flood", async (command) => {
    let isFlooding = true;
    const flood = async () => {
      while (isFlooding) await peer.request("/api/v2/nodes");
    };
    const flooding = flood();
    const env = {
      HOME: cleanup.temporaryDirectory(),
      PATH: process.env.PATH,
      PICTL_URL: peer.url,
      PICTL_TOKEN: peer.access.apiToken,
    };
    const running = promisify(execFile)(join(bundleDirectory, "pictl"), command.split(" "), { env });
    await expect(running.finally(() => (isFlooding = false))).resolves.toBeDefined();
    await flooding;
  });
});
