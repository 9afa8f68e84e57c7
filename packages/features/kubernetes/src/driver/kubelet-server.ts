import { mkdir, rm } from "node:fs/promises";
import { dirname } from "node:path";
import type { DescService, MessageInitShape } from "@bufbuild/protobuf";
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData, status } from "@grpc/grpc-js";
import { type Logger, type Service } from "@pi-controller/runtime";
import {
  type Claim,
  type Device,
  DRAPlugin,
  type NodePrepareResourcesRequest,
  type NodeUnprepareResourcesRequest,
} from "../generated/dra_pb.ts";
import {
  type PluginInfoSchema,
  Registration,
  type RegistrationStatus,
} from "../generated/plugin_registration_pb.ts";
import { serviceDefinition } from "../grpc-service.ts";
import { DRIVER } from "./names.ts";
import { reasonOf } from "./prepared-claims.ts";

export type KubeletClaim = Pick<Claim, "name" | "namespace" | "uid">;
export type PreparedDevice = Omit<Device, "$typeName">;

export interface KubeletServerComponents {
  readonly logger: Logger;
  /** @throws MeshError whose message appears in the pod's events */
  readonly prepare: (claim: KubeletClaim) => Promise<readonly PreparedDevice[]>;
  /** Throws like `prepare`. */
  readonly unprepare: (claim: KubeletClaim) => Promise<void>;
  /** Called when a kubelet has registered this driver, after either of them has started. */
  readonly onRegistered: () => void;
}

export interface KubeletServerOptions {
  /** The paths of the two sockets. */
  readonly registration: string;
  readonly driver: string;
}

/** Serves this machine's kubelet over gRPC, on two sockets. */
export class KubeletServer implements Service {
  readonly name = "kubelet-server";
  readonly #components: KubeletServerComponents;
  readonly #options: KubeletServerOptions;
  readonly #servers: Server[] = [];

  constructor(components: KubeletServerComponents, options: KubeletServerOptions) {
    this.#components = components;
    this.#options = options;
  }

  async start(): Promise<void> {
    const { logger, onRegistered, prepare, unprepare } = this.#components;
    const { driver, registration } = this.#options;
    await this.#serve(driver, DRAPlugin, {
      nodePrepareResources: ({ claims }: NodePrepareResourcesRequest) =>
        this.#each(claims, async (claim) => ({ devices: await prepare(claim) })),
      nodeUnprepareResources: ({ claims }: NodeUnprepareResourcesRequest) =>
        this.#each(claims, async (claim) => {
          await unprepare(claim);
          return {};
        }),
    });
    // Register last, because the kubelet calls a driver as soon as it learns of it.
    await this.#serve(registration, Registration, {
      getInfo: async (): Promise<MessageInitShape<typeof PluginInfoSchema>> => ({
        type: "DRAPlugin",
        name: DRIVER,
        endpoint: driver,
        supportedVersions: ["v1.DRAPlugin"],
      }),
      notifyRegistrationStatus: async ({ error, pluginRegistered: isRegistered }: RegistrationStatus) => {
        if (isRegistered) onRegistered();
        else logger.error({ error }, "The kubelet rejected this node's pin driver");
        return {};
      },
    });
  }

  async stop(): Promise<void> {
    for (const server of this.#servers.splice(0)) server.forceShutdown();
  }

  /** Answers each claim separately, as the kubelet expects, so that one failure does not affect the others. */
  async #each<T extends object>(claims: readonly KubeletClaim[], act: (claim: KubeletClaim) => Promise<T>) {
    const answers: Record<string, T | { readonly error: string }> = {};
    for (const { name, namespace, uid } of claims) {
      const claim = { name, namespace, uid };
      answers[uid] = await act(claim).catch((error: unknown) => {
        this.#components.logger.warn({ error, claim }, "Failed to prepare or unprepare a pod's claim");
        return { error: reasonOf(error) };
      });
    }
    return { claims: answers };
  }

  async #serve(
    path: string,
    service: DescService,
    methods: Readonly<Record<string, (request: never) => Promise<object>>>,
  ): Promise<void> {
    const server = new Server();
    const handlers = Object.entries(methods).map(([name, act]) => [
      name,
      ({ request }: ServerUnaryCall<never, object>, answer: sendUnaryData<object>) => {
        act(request).then(
          (result) => answer(null, result),
          (error: unknown) => answer({ code: status.INTERNAL, details: reasonOf(error) }),
        );
      },
    ]);
    server.addService(serviceDefinition(service), Object.fromEntries(handlers));
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await rm(path, { force: true });
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(`unix:${path}`, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      );
    });
    this.#servers.push(server);
  }
}
