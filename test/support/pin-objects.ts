import type { GpioView } from "@pi-controller/pins/contract";
import type { KubeMesh } from "./kube-mesh.ts";
import { KUBECTL_POLL_MS } from "./kubernetes-tools.ts";
import type { PeerProcess } from "./peer-process.ts";
import { clientOf } from "./pins.ts";
import { waitFor } from "./wait.ts";

/** Options of `waitFor` and of `expect.poll`, for checks that run kubectl. */
export const PATIENCE = { everyMs: KUBECTL_POLL_MS } as const;
export const POLL = { interval: KUBECTL_POLL_MS } as const;

export interface PinObject {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly finalizers?: readonly string[];
  };
  readonly status?: {
    readonly state?: string;
    readonly assignedNode?: string;
    readonly connected?: boolean;
    readonly currentDutyCycle?: number;
    readonly conditions?: readonly {
      readonly type: string;
      readonly reason: string;
      readonly message: string;
    }[];
  };
}

export function manifest(kind: string, name: string, spec: object) {
  return { apiVersion: "hardware.pi-controller.io/v1", kind, metadata: { name, namespace: "default" }, spec };
}

export function onNode(name: string) {
  return { nodeSelector: { "kubernetes.io/hostname": name } };
}

export function readyCondition({ status }: PinObject) {
  return status?.conditions?.find(({ type }) => type === "Ready");
}

/** The pin objects of a cluster, and the mesh's reservations, as seen through one peer. */
export class PinObjects {
  readonly #mesh: KubeMesh;
  readonly #via: PeerProcess;

  constructor(mesh: KubeMesh, via: PeerProcess) {
    this.#mesh = mesh;
    this.#via = via;
  }

  kubectl(...args: readonly string[]): Promise<string> {
    return this.#mesh.kubectl(args, this.#via);
  }

  apply(...objects: readonly object[]): Promise<string> {
    return this.#mesh.apply(objects, this.#via);
  }

  /** @param object as `gpiopin/pump`, here and below */
  async read<T = PinObject>(object: string): Promise<T> {
    return JSON.parse(await this.kubectl("get", object, "-o", "json")) as T;
  }

  patch(object: string, change: object): Promise<string> {
    return this.kubectl("patch", object, "--type=merge", "-p", JSON.stringify(change));
  }

  /** Waits until a pin's status shows a level. */
  async shows(object: string, level: string): Promise<void> {
    await this.kubectl("wait", `--for=jsonpath={.status.state}=${level}`, "--timeout=2m", object);
  }

  /** Waits until the object's condition `Ready` has that reason. */
  reaches(object: string, reason: string): Promise<PinObject> {
    const check = async () => {
      const found = await this.read(object);
      if (readyCondition(found)?.reason === reason) return found;
      throw new Error(JSON.stringify(found.status));
    };
    return waitFor(`${object} is ${reason}`, check, PATIENCE);
  }

  async held(): Promise<readonly GpioView[]> {
    return (await clientOf(this.#via).gpio.list({ limit: 500 })).items;
  }

  /** Waits until the cluster serves all kinds. */
  async installed(): Promise<void> {
    const kinds = "gpiopins,pwmcontrollers,i2cdevices,spidevices,gpioquotas";
    for (const what of ["deviceclass/bus.pi-controller.io", kinds]) {
      await waitFor(`${what} can be read`, () => this.kubectl("get", what), PATIENCE);
    }
  }

  async deleteAll(): Promise<void> {
    await this.kubectl("delete", "pi-controller", "--all", "--timeout=2m");
    await waitFor("nothing is held", async () => (await this.held()).length === 0);
  }
}
