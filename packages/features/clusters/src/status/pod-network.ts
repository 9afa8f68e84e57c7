// Kubernetes calls a node ready even if Flannel's interface is gone or its port is blocked, so nodes try the network themselves.
import { BlockList } from "node:net";
import { networkInterfaces } from "node:os";
import type { ViewedNode } from "../views/cluster-view.ts";
import { certificateEnd, KUBELET_PORT } from "./certificates.ts";

const MAX_PROBED_NODES = 3;

export interface PodNetwork {
  /** This node's own address in it. */
  readonly address: string | undefined;
  /** Undefined if no other node could be tried. */
  readonly isWorking: boolean | undefined;
}

/**
 * Connects to other nodes' kubelets through the pod network. One answer is enough, so that only a broken node reports a problem.
 *
 * @param previous the address that this node has published
 */
export async function probePodNetwork(
  podCidr: string,
  previous: string | undefined,
  others: readonly ViewedNode[],
): Promise<PodNetwork> {
  const [network = "", prefix] = podCidr.split("/");
  const range = new BlockList();
  range.addSubnet(network, Number(prefix));
  const isInRange = (address: string | undefined): boolean => address !== undefined && range.check(address);
  const local = Object.values(networkInterfaces()).flatMap((each = []) => each.map(({ address }) => address));
  // A bridge without pods is not listed, but keeps its address.
  const own = local.filter(isInRange).sort()[0] ?? previous;
  const address = (await answers(own)) ? own : undefined;
  const targets = others.filter(({ health, isAlive }) => isAlive && isInRange(health?.podAddress));
  let isWorking = others.length === 0 ? true : undefined;
  for (const { health, record } of targets.slice(0, MAX_PROBED_NODES)) {
    if (await answers(health?.podAddress)) return { address, isWorking: true };
    // A kubelet that is down says nothing about the pod network.
    if (await answers(record.address ?? undefined)) isWorking = false;
  }
  return { address, isWorking };
}

async function answers(address: string | undefined): Promise<boolean> {
  return address !== undefined && (await certificateEnd(address, KUBELET_PORT)) !== undefined;
}
