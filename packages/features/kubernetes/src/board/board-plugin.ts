import { existsSync, type FSWatcher, readdirSync, rmSync, watch } from "node:fs";
import { join } from "node:path";
import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  Client,
  credentials,
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
} from "@grpc/grpc-js";
import type { Logger, Service } from "@pi-controller/runtime";
import { Reconciler, type ReconcilerComponents } from "@pi-controller/runtime";
import {
  type AllocateRequest,
  type AllocateResponseSchema,
  DevicePlugin,
  type ListAndWatchResponseSchema,
  type RegisterRequestSchema,
  Registration,
} from "../generated/device_plugin_pb.ts";
import { methodDefinition, serviceDefinition } from "../grpc-service.ts";

/** The resource that a container requests to get the devices of its node's board. */
export const BOARD_RESOURCE = "pi-controller.io/board";
const SOCKET = "pi-controller-board.sock";
const KUBELET_SOCKET = "kubelet.sock";
/** The device files of pins and buses. */
const DEVICES = /^(gpiochip\d+|i2c-\d+|spidev\d+\.\d+)$/;
const ANSWER_WITHIN_MS = 5_000;

export interface BoardPluginOptions {
  /** The directory with the sockets of the kubelet and its plugins: `/var/lib/kubelet/device-plugins`. */
  readonly directory: string;
  /** Where the node's `/dev` is mounted. It is only listed. */
  readonly devices: string;
}

/**
 * A Kubernetes device plugin that offers one device, the board. Its container may open the board's device files and no others, so a
 * peer needs no privileged container.
 */
export class BoardPlugin implements Service {
  readonly name = "board plugin";
  readonly #logger: Logger;
  readonly #options: BoardPluginOptions;
  readonly #registering: Reconciler;
  #server: Server | undefined;
  #watcher: FSWatcher | undefined;

  constructor(components: ReconcilerComponents, options: BoardPluginOptions) {
    this.#logger = components.logger;
    this.#options = options;
    this.#registering = new Reconciler(components, {
      pass: () => this.#register(),
      failureMessage: "Could not register this node's board with the kubelet; retrying",
      logLevel: "info",
      debounceMs: 200,
    });
  }

  async start(): Promise<void> {
    // A kubelet forgets its plugins when it restarts. Its new socket often reuses the old inode, so only the event shows a restart.
    this.#watcher = watch(this.#options.directory, (_event, name) => {
      if (name === KUBELET_SOCKET) this.#registering.trigger();
    });
    this.#registering.trigger();
  }

  async stop(): Promise<void> {
    this.#watcher?.close();
    this.#registering.stop();
    await this.#registering.settled();
    this.#server?.forceShutdown();
  }

  async #register(): Promise<void> {
    const { directory } = this.#options;
    const kubelet = join(directory, KUBELET_SOCKET);
    if (!existsSync(kubelet)) return;
    // A starting kubelet removes the sockets of all plugins.
    await this.#serve(join(directory, SOCKET));
    const client = new Client(`unix:${kubelet}`, credentials.createInsecure());
    const { path, requestSerialize, responseDeserialize } = methodDefinition(Registration.method.register);
    const request: MessageInitShape<typeof RegisterRequestSchema> = {
      version: "v1beta1",
      endpoint: SOCKET,
      resourceName: BOARD_RESOURCE,
    };
    try {
      await new Promise<void>((resolve, reject) => {
        const deadline = Date.now() + ANSWER_WITHIN_MS;
        client.makeUnaryRequest(
          path,
          requestSerialize,
          responseDeserialize,
          request,
          { deadline },
          (error) => (error === null ? resolve() : reject(error)),
        );
      });
    } finally {
      client.close();
    }
    this.#logger.info({ devices: this.#devices() }, `Registered ${BOARD_RESOURCE} with the kubelet`);
  }

  async #serve(socket: string): Promise<void> {
    this.#server?.forceShutdown();
    const server = new Server();
    server.addService(serviceDefinition(DevicePlugin), {
      getDevicePluginOptions: (_call: unknown, answer: sendUnaryData<object>) => answer(null, {}),
      // The stream stays open, because the board cannot disappear while its node runs.
      listAndWatch: (
        call: ServerWritableStream<object, MessageInitShape<typeof ListAndWatchResponseSchema>>,
      ) => void call.write({ devices: [{ id: "board", health: "Healthy" }] }),
      allocate: (
        { request }: ServerUnaryCall<AllocateRequest, object>,
        answer: sendUnaryData<MessageInitShape<typeof AllocateResponseSchema>>,
      ) => {
        const devices = this.#devices().map((path) => ({
          containerPath: path,
          hostPath: path,
          permissions: "rw",
        }));
        answer(null, { containerResponses: request.containerRequests.map(() => ({ devices })) });
      },
    });
    rmSync(socket, { force: true });
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(`unix:${socket}`, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      );
    });
    this.#server = server;
  }

  /** The device paths on the node; empty if it has no pins. */
  #devices(): readonly string[] {
    return readdirSync(this.#options.devices)
      .filter((name) => DEVICES.test(name))
      .toSorted()
      .map((name) => `/dev/${name}`);
  }
}
