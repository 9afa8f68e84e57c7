import { basename, dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { DeviceFile } from "./device-plugins.ts";
import { GrpcClient, serviceOf } from "./grpc-client.ts";
import { criProtocol } from "./protocols.ts";

const TIMEOUT_MS = 120_000;
const RETRY_MS = 500;
const EXEC_TIMEOUT_SECONDS = 60;
const labels = {
  node: "pi-controller/node",
  uid: "io.kubernetes.pod.uid",
  name: "io.kubernetes.pod.name",
  namespace: "io.kubernetes.pod.namespace",
  container: "io.kubernetes.container.name",
} as const;
/** Pods have no network of their own, which would need plugins (CNI): theirs is that of containerd. */
const security_context = { namespace_options: { network: "NODE", pid: "CONTAINER" } };

export interface PodName {
  readonly uid: string;
  readonly name: string;
  readonly namespace: string;
}

export interface ContainerSpec {
  readonly name: string;
  readonly image: string;
  readonly command: readonly string[];
  readonly args: readonly string[];
  readonly env: readonly { readonly key: string; readonly value: string }[];
  readonly mounts: readonly {
    readonly container_path: string;
    readonly host_path: string;
    readonly readonly: boolean;
  }[];
  readonly devices: readonly DeviceFile[];
  /** As `vendor.io/class=name`. */
  readonly cdiDevices: readonly string[];
  readonly user: number | undefined;
  readonly group: number | undefined;
  readonly security: {
    readonly addedCapabilities: readonly string[];
    readonly droppedCapabilities: readonly string[];
    readonly hasReadOnlyRoot: boolean;
    readonly gainsNoPrivileges: boolean;
  };
}

export interface Sandbox {
  readonly id: string;
  readonly metadata: PodName;
  readonly state: "SANDBOX_READY" | "SANDBOX_NOTREADY";
}

export interface ContainerStatus {
  readonly id: string;
  readonly metadata: { readonly name: string; readonly attempt: number };
  readonly state: "CONTAINER_CREATED" | "CONTAINER_RUNNING" | "CONTAINER_EXITED" | "CONTAINER_UNKNOWN";
  /** Nanoseconds since 1970, as the next one. */
  readonly started_at: number;
  readonly finished_at: number;
  readonly exit_code: number;
  readonly image_ref: string;
  readonly reason: string;
  readonly message: string;
}

/** Runs the pods of one node, by the Container Runtime Interface. Other nodes may use the same containerd. */
export class ContainerRuntime {
  readonly #client: GrpcClient;
  readonly #node: string;
  /** The process that started a containerd can remove all cgroups by the name of its socket's directory. */
  readonly #cgroup: string;

  constructor(socket: string, node: string) {
    this.#client = new GrpcClient(socket, runtimeService);
    this.#node = node;
    this.#cgroup = `/${basename(dirname(socket))}`;
  }

  /** Tells uids of pods in which something has changed; undefined when it may have been any. Goes on for ever. */
  async follow(onChange: (podUid?: string) => void): Promise<void> {
    for (;;) {
      await this.#client.follow("GetContainerEvents", (event) =>
        onChange((event as ContainerEvent).pod_sandbox_status?.metadata?.uid),
      );
      await sleep(RETRY_MS);
      onChange();
    }
  }

  /** Sandboxes of this node's pods, or of one. */
  async sandboxes(podUid?: string): Promise<readonly Sandbox[]> {
    const uid = podUid === undefined ? {} : { [labels.uid]: podUid };
    const filter = { label_selector: { [labels.node]: this.#node, ...uid } };
    const { items } = await this.#call<{ readonly items: Sandbox[] }>("ListPodSandbox", { filter });
    return items;
  }

  /** @param dnsServer for names of the cluster; the node's own when left out @returns the sandbox's id */
  async runSandbox(pod: PodName, logDirectory: string, dnsServer?: string): Promise<string> {
    const dns_config = dnsServer === undefined ? {} : { dns_config: dnsOf(pod, dnsServer) };
    const request = { config: { ...this.#sandboxConfig(pod, logDirectory), ...dns_config } };
    return (await this.#call<{ readonly pod_sandbox_id: string }>("RunPodSandbox", request)).pod_sandbox_id;
  }

  /** Ends all that runs in a sandbox, and leaves what became of it. */
  async stopSandbox(id: string): Promise<void> {
    await this.#call("StopPodSandbox", { pod_sandbox_id: id });
  }

  /** Removes a sandbox with all containers that are in it, whether they run or not. */
  async removeSandbox(id: string): Promise<void> {
    await this.#call("RemovePodSandbox", { pod_sandbox_id: id });
  }

  /** @param attempt how often the container was started before */
  async startContainer(
    sandbox: string,
    pod: PodName,
    spec: ContainerSpec,
    attempt: number,
    logDirectory: string,
  ): Promise<void> {
    const { name, image, command, args, env, mounts, devices, cdiDevices, user, group, security } = spec;
    const config = {
      metadata: { name, attempt },
      image: { image },
      ...{ command, args, envs: env, mounts, devices },
      labels: { ...labelsOf(pod), [labels.container]: name },
      log_path: `${name}_${attempt}.log`,
      linux: {
        security_context: {
          ...security_context,
          capabilities: {
            add_capabilities: security.addedCapabilities,
            drop_capabilities: security.droppedCapabilities,
          },
          readonly_rootfs: security.hasReadOnlyRoot,
          no_new_privs: security.gainsNoPrivileges,
          ...(user === undefined ? {} : { run_as_user: { value: user } }),
          ...(group === undefined ? {} : { run_as_group: { value: group } }),
        },
      },
      CDI_devices: cdiDevices.map((device) => ({ name: device })),
    };
    const { container_id } = await this.#call<{ readonly container_id: string }>("CreateContainer", {
      pod_sandbox_id: sandbox,
      config,
      sandbox_config: this.#sandboxConfig(pod, logDirectory),
    });
    await this.#call("StartContainer", { container_id });
  }

  /** Sends SIGTERM, and SIGKILL when the time is over. */
  async stopContainer(id: string, graceSeconds: number): Promise<void> {
    const request = { container_id: id, timeout: graceSeconds };
    await this.#call("StopContainer", request, TIMEOUT_MS + graceSeconds * 1000);
  }

  /** @returns what became of all containers of a sandbox, the latest attempts first */
  async statuses(sandbox: string): Promise<ContainerStatus[]> {
    const containers = await this.#containers({ pod_sandbox_id: sandbox });
    const statuses = await Promise.all(
      containers.map(({ id }) =>
        this.#call<{ readonly status: ContainerStatus }>("ContainerStatus", { container_id: id }),
      ),
    );
    return statuses.map(({ status }) => status).toSorted((a, b) => b.metadata.attempt - a.metadata.attempt);
  }

  /** Runs a command in a running container. @throws Error when there is none */
  async exec({ uid }: PodName, container: string, command: readonly string[]): Promise<ExecResult> {
    const label_selector = { [labels.uid]: uid, [labels.container]: container };
    const containers = await this.#containers({ label_selector, state: { state: "CONTAINER_RUNNING" } });
    if (containers[0] === undefined) throw new Error(`container not found ("${container}")`);
    const request = { container_id: containers[0].id, cmd: command, timeout: EXEC_TIMEOUT_SECONDS };
    const { stdout, stderr, exit_code } = await this.#call<ExecAnswer>("ExecSync", request);
    return { stdout: stdout.toString(), stderr: stderr.toString(), exitCode: exit_code };
  }

  async #containers(filter: object): Promise<readonly { readonly id: string }[]> {
    type Answer = { readonly containers: readonly { readonly id: string }[] };
    return (await this.#call<Answer>("ListContainers", { filter })).containers;
  }

  #sandboxConfig(pod: PodName, logDirectory: string): object {
    return {
      metadata: { ...pod, attempt: 0 },
      log_directory: logDirectory,
      labels: { ...labelsOf(pod), [labels.node]: this.#node },
      linux: { cgroup_parent: this.#cgroup, security_context },
    };
  }

  #call<Answer>(method: string, request: object, timeoutMs = TIMEOUT_MS): Promise<Answer> {
    return this.#client.call<Answer>(method, request, timeoutMs);
  }
}

export interface ExecResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

interface ExecAnswer {
  readonly stdout: Buffer;
  readonly stderr: Buffer;
  readonly exit_code: number;
}

interface ContainerEvent {
  readonly pod_sandbox_status: { readonly metadata: PodName | null } | null;
}

const runtimeService = serviceOf(criProtocol);

function dnsOf({ namespace }: PodName, server: string): object {
  const domains = [`${namespace}.svc.cluster.local`, "svc.cluster.local", "cluster.local"];
  return { servers: [server], searches: domains, options: ["ndots:5"] };
}

function labelsOf({ uid, name, namespace }: PodName): Record<string, string> {
  return { [labels.uid]: uid, [labels.name]: name, [labels.namespace]: namespace };
}
