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
import { DecodedFields, encodeFields } from "@pi-controller/runtime/protobuf";
import { afterEach, beforeEach, expect, it } from "vitest";
import { BOARD_RESOURCE, BoardPlugin } from "./board-plugin.ts";

interface Registered {
  readonly version: string;
  readonly endpoint: string;
  readonly resource_name: string;
}

const decode = (bytes: Buffer) => new DecodedFields(bytes);
const encode = (bytes: Uint8Array) => Buffer.from(bytes);
const EMPTY = new Uint8Array();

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
  const register = (
    { request }: ServerUnaryCall<DecodedFields, Uint8Array>,
    answer: sendUnaryData<Uint8Array>,
  ) => {
    answer(null, EMPTY);
    requests.emit("register", {
      version: request.text(1),
      endpoint: request.text(2),
      resource_name: request.text(3),
    });
  };
  server.register("/v1beta1.Registration/Register", register, encode, decode, "unary");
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
  const stream = client.makeServerStreamRequest("/v1beta1.DevicePlugin/ListAndWatch", encode, decode, EMPTY);
  stream.on("error", () => undefined);
  const listed = await new Promise<DecodedFields>((resolve) => stream.once("data", resolve));
  const request = encodeFields([[1, encodeFields([[1, "board"]])]]);
  const allocated = await new Promise<DecodedFields | undefined>((resolve, reject) => {
    client.makeUnaryRequest("/v1beta1.DevicePlugin/Allocate", encode, decode, request, (error, answer) =>
      error === null ? resolve(answer) : reject(error),
    );
  });
  client.close();
  const specOf = (spec: DecodedFields) => ({
    container_path: spec.text(1),
    host_path: spec.text(2),
    permissions: spec.text(3),
  });
  return {
    devices: {
      devices: listed.messages(1).map((device) => ({ ID: device.text(1), health: device.text(2) })),
    },
    given: {
      container_responses: allocated?.messages(1).map((each) => ({ devices: each.messages(3).map(specOf) })),
    },
  };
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
