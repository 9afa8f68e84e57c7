import { firewallActions } from "@pi-controller/firewall/root";
import { hostActions, type RootActionSet } from "@pi-controller/hosts";

/** Everything that the peer can have done as root. The root helper and the simulated machine run nothing else. */
export const allowList: readonly RootActionSet[] = [hostActions, firewallActions];
