import { EventEmitter } from "node:events";
import { linkSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Client, credentials, Server, ServerCredentials, type ServerUnaryCall } from "@grpc/grpc-js";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { BOARD_RESOURCE, BoardPlugin } from "./board-plugin.ts";
import { devicePlugin, registration } from "./device-plugin-protocol.ts";

interface Registered {
  readonly version: string;
  readonly endpoint: string;
  readonly resource_name: string;
}

let directory: string;
let plugin: BoardPlugin;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "board-plugin-"));
  mkdirSync(join(directory, "dev"));
  for (const name of ["gpiochip0", "i2c-1", "mem", "sda", "spidev0.0"])
    writeFileSync(join(directory, "dev", name), "");
  const components = { clock: systemClock(), random: systemRandom(), logger: silentLogger };
  plugin = new BoardPlugin(components, { directory, devices: join(directory, "dev") });
});

afterEach(async () => {
  await plugin.stop();
  rmSync(directory, { recursive: true });
});

/** Serves the kubelet's registration service. `nextRegistration` resolves with the next request that it gets. */
async function startKubelet() {
  const requests = new EventEmitter<{ register: [Registered] }>();
  const nextRegistration = () => new Promise<Registered>((resolve) => requests.once("register", resolve));
  const server = new Server();
  server.addService(registration, {
    Register({ request }: ServerUnaryCall<Registered, object>, answer: (error: null, value: object) => void) {
      answer(null, {});
      requests.emit("register", request);
    },
  });
  const socket = join(directory, "new.sock");
  await new Promise<void>((listening, reject) => {
    server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? listening() : reject(error),
    );
  });
  renameSync(socket, join(directory, "kubelet.sock"));
  return { nextRegistration, stop: () => server.forceShutdown() };
}

/** Calls the plugin as the kubelet would. */
async function ask({
  endpoint,
}: Registered): Promise<{ readonly devices: unknown; readonly given: unknown }> {
  const client = new Client(`unix:${join(directory, endpoint)}`, credentials.createInsecure());
  const { Allocate, ListAndWatch } = devicePlugin;
  const listed = client.makeServerStreamRequest(
    ListAndWatch.path,
    ListAndWatch.requestSerialize,
    ListAndWatch.responseDeserialize,
    {},
  );
  listed.on("error", () => undefined);
  const devices = await new Promise((resolve) => listed.once("data", resolve));
  const given = await new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      Allocate.path,
      Allocate.requestSerialize,
      Allocate.responseDeserialize,
      { container_requests: [{ devices_ids: ["board"] }] },
      (error, answer) => (error === null ? resolve(answer) : reject(error)),
    );
  });
  client.close();
  return { devices, given };
}

it("exposes only the board's pins and buses, even to a kubelet that starts later", async () => {
  await plugin.start();
  for (let start = 0; start < 2; start++) {
    const kubelet = await startKubelet();
    const registered = await kubelet.nextRegistration();
    expect(registered).toMatchObject({ version: "v1beta1", resource_name: BOARD_RESOURCE });
    const device = (path: string) => ({ container_path: path, host_path: path, permissions: "rw" });
    const devices = ["/dev/gpiochip0", "/dev/i2c-1", "/dev/spidev0.0"].map(device);
    expect(await ask(registered)).toEqual({
      devices: { devices: [{ ID: "board", health: "Healthy" }] },
      given: { container_responses: [{ devices }] },
    });
    kubelet.stop();
  }
});

it("registers again when a restarted kubelet's socket has the inode of the old one", async () => {
  await plugin.start();
  const kubelet = await startKubelet();
  await kubelet.nextRegistration();
  const [socket, keptInode] = [join(directory, "kubelet.sock"), join(directory, "dev", "kept")];
  linkSync(socket, keptInode);
  rmSync(socket);
  rmSync(join(directory, "pi-controller-board.sock"));
  linkSync(keptInode, socket);
  const { devices } = await ask(await kubelet.nextRegistration());
  expect(devices).toEqual({ devices: [{ ID: "board", health: "Healthy" }] });
  kubelet.stop();
});
