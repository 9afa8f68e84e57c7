import { EventEmitter } from "node:events";
import { linkSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type sendUnaryData,
} from "@grpc/grpc-js";
import { silentLogger, systemClock, systemRandom } from "@pi-controller/runtime";
import { afterEach, beforeEach, expect, it } from "vitest";
import { DevicePlugin, type RegisterRequest, Registration } from "../generated/device_plugin_pb.ts";
import { methodDefinition, serviceDefinition } from "../grpc-service.ts";
import { BOARD_RESOURCE, BoardPlugin } from "./board-plugin.ts";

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
  const requests = new EventEmitter<{ register: [RegisterRequest] }>();
  const nextRegistration = () =>
    new Promise<RegisterRequest>((resolve) => requests.once("register", resolve));
  const server = new Server();
  server.addService(serviceDefinition(Registration), {
    register({ request }: ServerUnaryCall<RegisterRequest, object>, answer: sendUnaryData<object>) {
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
}: RegisterRequest): Promise<{ readonly devices: unknown; readonly given: unknown }> {
  const client = new Client(`unix:${join(directory, endpoint)}`, credentials.createInsecure());
  const list = methodDefinition(DevicePlugin.method.listAndWatch);
  const stream = client.makeServerStreamRequest(
    list.path,
    list.requestSerialize,
    list.responseDeserialize,
    {},
  );
  stream.on("error", () => undefined);
  const devices = await new Promise((resolve) => stream.once("data", resolve));
  const { path, requestSerialize, responseDeserialize } = methodDefinition(DevicePlugin.method.allocate);
  const given = await new Promise((resolve, reject) => {
    client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      { containerRequests: [{}] },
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
    expect(registered).toMatchObject({ version: "v1beta1", resourceName: BOARD_RESOURCE });
    const device = (path: string) => ({ containerPath: path, hostPath: path, permissions: "rw" });
    const devices = ["/dev/gpiochip0", "/dev/i2c-1", "/dev/spidev0.0"].map(device);
    expect(await ask(registered)).toMatchObject({
      devices: { devices: [{ id: "board", health: "Healthy" }] },
      given: { containerResponses: [{ devices }] },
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
  expect(devices).toMatchObject({ devices: [{ id: "board", health: "Healthy" }] });
  kubelet.stop();
});
