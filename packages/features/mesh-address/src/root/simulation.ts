import { type Simulation, succeeded } from "@pi-controller/hosts";

/** keepalived runs but does nothing: simulated machines share no network on which an address could move. */
export const simulation: Simulation = {
  programs: { keepalived: () => succeeded() },
  scripts: { "/usr/sbin/keepalived": "#!/bin/sh\nexec sleep infinity\n" },
};
