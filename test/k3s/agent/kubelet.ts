import type { Options } from "../cli/options.ts";
import { startComponent } from "../component.ts";
import type { Machine } from "../machine.ts";
import { writePrivate } from "../pki/cluster-files.ts";
import type { CriticalSettings } from "../server/critical-settings.ts";
import { VERSION } from "../version.ts";
import { CONTAINERD_SOCKET, startContainerd } from "./containerd.ts";
import { askSupervisor, type JoinedNode } from "./join.ts";
import { startPodNetwork } from "./pod-network.ts";

/** Starts the real containerd, kubelet and kube-proxy, and the pod network. Only for test machines. */
export async function startKubelet(options: Options, machine: Machine, joined: JoinedNode): Promise<void> {
  const { directory, labels, node, supervisor } = joined;
  const settings = JSON.parse(await askSupervisor(supervisor, "/v1-k3s/config")) as CriticalSettings;
  const hasFlannel = settings["flannel-backend"] !== "none";
  if (hasFlannel) startPodNetwork(joined, settings["cluster-cidr"] ?? "10.42.0.0/16");
  await startContainerd(machine, directory, hasFlannel);
  const config = `${directory}/etc/kubelet.json`;
  writePrivate(config, JSON.stringify(kubeletConfiguration(directory, settings)));
  startComponent(machine, {
    name: "kubelet",
    program: "kubelet",
    flags: {
      config,
      kubeconfig: `${directory}/kubelet.kubeconfig`,
      // Makes it report K3s' version. Only the part after the + may differ from its own.
      version: VERSION,
      "hostname-override": node.name,
      "node-ip": node.addresses,
      "node-labels": Object.entries(labels).map((pair) => pair.join("=")),
      "register-with-taints": options.list("node-taint").join(",") || undefined,
    },
    extraFlags: options.values("kubelet-arg"),
  });
  startComponent(machine, {
    name: "proxy",
    program: "kube-proxy",
    flags: {
      kubeconfig: `${directory}/kubeproxy.kubeconfig`,
      "hostname-override": node.name,
      "cluster-cidr": settings["cluster-cidr"],
      // These belong to the kernel that test machines share, so they stay as they are.
      "oom-score-adj": 0,
      "conntrack-max-per-core": 0,
      "conntrack-tcp-timeout-established": 0,
      "conntrack-tcp-timeout-close-wait": 0,
    },
    extraFlags: options.values("kube-proxy-arg"),
  });
}

function kubeletConfiguration(directory: string, settings: CriticalSettings): object {
  return {
    apiVersion: "kubelet.config.k8s.io/v1beta1",
    kind: "KubeletConfiguration",
    containerRuntimeEndpoint: `unix://${CONTAINERD_SOCKET}`,
    cgroupDriver: "systemd",
    authentication: { x509: { clientCAFile: `${directory}/client-ca.crt` } },
    tlsCertFile: `${directory}/serving-kubelet.crt`,
    tlsPrivateKeyFile: `${directory}/serving-kubelet.key`,
    clusterDNS: [settings["cluster-dns"]],
    clusterDomain: settings["cluster-domain"],
    failSwapOn: false,
    oomScoreAdj: 0,
    resolvConf: "",
    // The disk is the host's, however full that is, and a pruned image could not be pulled again.
    evictionHard: { "imagefs.available": "1%", "nodefs.available": "1%" },
    imageGCHighThresholdPercent: 100,
  };
}
