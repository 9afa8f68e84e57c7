import { type Simulation, succeeded } from "@pi-controller/hosts";

/** K3s leaves no packet filter rules and no processes behind on a simulated machine. */
export const simulation: Simulation = {
  programs: {
    "iptables-save": () => succeeded(),
    "ip6tables-save": () => succeeded(),
    "sync --file-system": () => succeeded(),
    pkill: () => ({ exitCode: 1, stdout: "", stderr: "" }),
  },
};
