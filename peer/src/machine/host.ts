import { existsSync, renameSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import {
  DEVICE_DRIVER,
  deviceSpecification,
  type Host,
  type PodDevices,
  podDevicesIn,
} from "@pi-controller/hosts";
import { HELPER_SOCKET, helperHost } from "@pi-controller/hosts/helper";
import { podKubeconfig } from "@pi-controller/kubernetes";
import type { Clock, Logger, Service } from "@pi-controller/runtime";
import { type Board, MeshError } from "@pi-controller/schema";
import type { Config } from "../config/config.ts";
import { productVersion } from "../version.ts";
import { isSimulated } from "./board.ts";

/** Through what this peer changes its own machine. */
export interface OwnHost {
  readonly host: Host;
  /** Where Kubernetes finds this peer. */
  readonly podDevices: PodDevices;
  /** What has to run for it. */
  readonly services: readonly Service[];
  /** Whether it can change anything now. */
  hasRoot(): boolean;
  /** In a few words, for people. */
  describe(): string;
}

export interface HostComponents {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly board: () => Promise<Board>;
  readonly env: Readonly<Record<string, string | undefined>>;
}

type HostConfig = Pick<Config, "board" | "dataDir">;

/**
 * Root's part of the machine that this peer runs on: by the root helper, or simulated with a simulated board. In a pod, what
 * Kubernetes needs of it is done by the pod's own rights.
 */
export async function createHost(components: HostComponents, config: HostConfig): Promise<OwnHost> {
  const own = await createOwnHost(components, config);
  const pod = podHost(components.env);
  return pod === undefined ? own : { ...own, host: { ...own.host, ...pod.host }, podDevices: pod.podDevices };
}

async function createOwnHost(components: HostComponents, config: HostConfig): Promise<OwnHost> {
  if (isSimulated(config)) {
    const { simulatedHost } = await import("@pi-controller/hosts/simulated");
    const options = { dataDirectory: config.dataDir, version: productVersion() };
    const { host, service } = simulatedHost(components, options);
    const podDevices = podDevicesIn(resolve(config.dataDir));
    return { host, podDevices, services: [service], hasRoot: () => true, describe: () => "simulated" };
  }
  const hasRoot = () => existsSync(HELPER_SOCKET);
  return {
    host: helperHost(),
    podDevices: podDevicesIn(),
    services: [],
    hasRoot,
    describe: () =>
      hasRoot()
        ? "the root helper is running"
        : "no root helper: Kubernetes needs the Debian package of Pi-Controller",
  };
}

/** Where containerd and CRI-O look for devices that came after their start. */
const DEVICES_FILE = "/var/run/cdi/pi-controller.json";

/** What a peer needs of its machine to give pins to pods. */
export interface PodHost {
  readonly host: Pick<Host, "kubeconfig" | "nodeKubeconfig" | "offerDevices">;
  readonly podDevices: PodDevices;
}

/**
 * The same for a peer that is a pod itself, as the chart in `packaging/kubernetes` makes it: it asks the API as its service account, and
 * has the folders of the node in which the kubelet looks for drivers, at the paths that they have there.
 *
 * @returns undefined for a peer that is none
 */
export function podHost(env: Readonly<Record<string, string | undefined>>): PodHost | undefined {
  const { KUBELET_DIRECTORY: kubelet, NODE_NAME: node } = env;
  if (!kubelet || !node) return undefined;
  const directory = `${kubelet}/plugins/${DEVICE_DRIVER}`;
  const podDevices = {
    registration: `${kubelet}/plugins_registry/${DEVICE_DRIVER}-reg.sock`,
    driver: `${directory}/driver.sock`,
    ofDevice: (name: string) => `${directory}/${name}`,
  };
  const kubeconfig = async () => {
    const text = podKubeconfig(env);
    if (text !== undefined) return text;
    throw new MeshError("FAILED_PRECONDITION", "This pod has no token of a service account");
  };
  return {
    podDevices,
    host: {
      kubeconfig,
      nodeKubeconfig: kubeconfig,
      async offerDevices(names) {
        const text = JSON.stringify(deviceSpecification(podDevices, names), undefined, 2);
        // Whole at any time, for a runtime that reads it just now.
        writeFileSync(`${DEVICES_FILE}.new`, text);
        renameSync(`${DEVICES_FILE}.new`, DEVICES_FILE);
      },
    },
  };
}
