import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { request } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { Gateway } from "@pi-controller/access";
import { MemorySecurity, memoryProcedures } from "@pi-controller/http/testing";
import type { HeldDevice } from "@pi-controller/kubernetes";
import type { GpioChange, GpioValue, Observed } from "@pi-controller/pins/contract";
import { seededRandom, silentLogger } from "@pi-controller/runtime";
import { VirtualClock } from "@pi-controller/runtime/testing";
import { MeshError } from "@pi-controller/schema";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { deviceLimits, openDeviceSocket } from "./device-socket.ts";

const change: GpioChange = {
  type: "gpio.state.changed",
  node: "n",
  reservation: null,
  namespace: null,
  name: null,
  gpio: 17,
  cause: "write",
  level: "high",
  dutyCycle: null,
  timestamp: "2026-12-01T00:00:00.000Z",
  kernelTimestampNs: null,
};

describe("a container's device socket", () => {
  let directory: string;
  let close: () => Promise<void>;
  let written: GpioValue[];
  let isOver: boolean;
  let refusal: string | undefined;
  let security: MemorySecurity;

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), "device-socket-"));
    written = [];
    isOver = false;
    refusal = undefined;
    security = new MemorySecurity();
    const observed: Observed = {
      level: "high",
      dutyCycle: null,
      frequencyHz: null,
      stopped: false,
      fault: null,
    };
    const demand = () => {
      if (isOver) throw new MeshError("ABORTED", "gpio17 is not this pod's any more");
    };
    const device: HeldDevice = {
      name: "gpio17",
      requester: () => ({ userName: "k8s:home", userId: null, refusal: () => refusal }),
      async show() {
        demand();
        const mode = { kind: "output", activeLow: false, drive: "push-pull", initial: "low" } as const;
        return { device: "gpio17", purpose: "Pod default/blink", mode, onExpire: "low", observed };
      },
      async write(value) {
        demand();
        written.push(value);
        return observed;
      },
      turnsOff: (value) => "level" in value && value.level === "low",
      i2c: async (address, operations) => ({ results: [[Number(address), operations.length]] }),
      spi: async ({ speedHz }) => ({ results: [[speedHz]] }),
      async *changes() {
        yield change;
        isOver = true;
        demand();
      },
    };
    // The clock never advances, so the rate limit never refills.
    const clock = new VirtualClock();
    const gateway = new Gateway({ security, procedures: memoryProcedures(), clock });
    const components = { clock, gateway, random: seededRandom(1), logger: silentLogger };
    close = await openDeviceSocket(components, join(directory, "socket"), device);
  });
  afterEach(async () => {
    await close();
    rmSync(directory, { recursive: true });
  });

  const ask = async (method: string, path: string, body = "") => {
    const { promise, resolve, reject } = Promise.withResolvers<{ status: number; text: string }>();
    request({ socketPath: join(directory, "socket"), method, path, agent: false }, (answer) => {
      text(answer).then((found) => resolve({ status: answer.statusCode ?? 0, text: found }), reject);
    })
      .on("error", reject)
      .end(body);
    return promise;
  };

  const changes = [
    ["PUT", "/value", "high", "pins.write"],
    ["POST", "/i2c/0x48", '{"operations":[{"op":"read","length":1}]}', "pins.i2c"],
    ["POST", "/spi", '{"transfers":[{"bytes":[1]}]}', "pins.spi"],
  ] as const;

  it.each(changes)(
    "audits %s %s once, naming the edge and the socket",
    async (method, path, body, action) => {
      expect((await ask(method, path, body)).status).toBe(200);
      await ask("GET", "/");
      const client = { actor: "k8s:home", address: "socket of gpio17", detail: "via pod-socket" };
      expect(security.records).toMatchObject([{ ...client, action, target: "gpio17", outcome: "allowed" }]);
    },
  );

  it.each([...changes, ["GET", "/", "", "pins.get"], ["GET", "/changes", "", "pins.changes"]] as const)(
    "denies %s %s to a cluster without the right",
    async (method, path, body, action) => {
      refusal = "The cluster may not use pins";
      expect((await ask(method, path, body)).status).toBe(403);
      expect(written).toEqual([]);
      expect(security.records).toMatchObject([{ action, outcome: "denied" }]);
    },
  );

  it("accepts plain-text values and the JSON of the REST API", async () => {
    for (const body of ["high", "0\n", "7.5%", '{"level":"low"}', '{"value":{"dutyCycle":0.5}}']) {
      expect((await ask("PUT", "/", body)).status).toBe(200);
    }
    expect(written).toEqual([
      { level: "high" },
      { level: "low" },
      { dutyCycle: 0.075 },
      { level: "low" },
      { dutyCycle: 0.5 },
    ]);
    expect((await ask("GET", "/value")).text).toBe("high\n");
    expect(JSON.parse((await ask("GET", "/")).text)).toMatchObject({ observed: { level: "high" } });
  });

  it("runs transactions on bus devices", async () => {
    const read = JSON.stringify({ operations: [{ op: "read", length: 2 }] });
    expect((await ask("POST", "/i2c/0x48", read)).text).toBe('{"results":[[72,1]]}\n');
    const transfers = JSON.stringify({ transfers: [{ bytes: [1] }] });
    expect((await ask("POST", "/spi", transfers)).text).toBe('{"results":[[500000]]}\n');
  });

  it.each([
    ["PUT", "/", "maybe", 400, "value"],
    ["PUT", "/", '{"level":"up"}', 400, ""],
    ["PUT", "/", "{", 400, ""],
    ["PUT", "/", "x".repeat(deviceLimits.maxBodyBytes + 1), 413, ""],
    ["POST", "/i2c/0x48", '{"operations":[],"token":"1.1"}', 400, "operations"],
    ["DELETE", "/", "", 405, ""],
    ["GET", "/../gpio18", "", 404, ""],
  ])("rejects %s %s with the body %.20j", async (method, path, body, status, field) => {
    const answer = await ask(method, path, body);
    expect(answer.status).toBe(status);
    const problem = JSON.parse(answer.text);
    expect(problem).toMatchObject({ status });
    if (field !== "") expect(problem.fields[0].field).toBe(field);
    expect(written).toEqual([]);
  });

  it("streams one change per line, and ends with the error", async () => {
    const lines = (await ask("GET", "/changes")).text.trim().split("\n");
    expect(lines.map((line) => JSON.parse(line))).toMatchObject([change, { status: 409, code: "ABORTED" }]);
    expect((await ask("PUT", "/", "high")).status).toBe(409);
    expect((await ask("GET", "/changes")).status).toBe(409);
  });

  it("accepts off beyond the rate limit, and refuses on", async () => {
    for (let each = 0; each < deviceLimits.requestBurst; each++) await ask("GET", "/value");
    expect((await ask("PUT", "/", "high")).status).toBe(429);
    expect((await ask("PUT", "/", "low")).status).toBe(200);
    expect(written).toEqual([{ level: "low" }]);
  });

  it("accepts off while the pod has used up its connections", async () => {
    const held = Array.from({ length: deviceLimits.maxConnections }, () =>
      connect(join(directory, "socket")),
    );
    await Promise.all(held.map((socket) => once(socket, "connect")));
    expect((await ask("PUT", "/", "low")).status).toBe(200);
  });

  it("limits the request rate", async () => {
    const statuses: number[] = [];
    for (let each = 0; each <= deviceLimits.requestBurst; each++) {
      statuses.push((await ask("GET", "/value")).status);
    }
    expect(statuses.filter((status) => status !== 200)).toEqual([429]);
  });
});
