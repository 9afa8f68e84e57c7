import { lockInvariants } from "./invariants/locks.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { LockMembers } from "./locks/lock-members.ts";
import { aimFault } from "./plan/aim-fault.ts";
import type { Parts } from "./run.ts";
import { LockClients } from "./workload/lock-clients.ts";

/** Heavy contention for locks, with most faults aimed at the voters. */
export function lockParts(): Parts {
  const members = new LockMembers();
  const clients = new LockClients(members, { locks: 4, clientsPerLock: 3 });
  return {
    install: (world) => members.install(world),
    workloads: [clients],
    invariants: [...lockInvariants(clients), new ProcessesEnd()],
    apply: (world, fault) => members.cards.apply(world, fault),
    aim: (world, fault) => aimFault(world, fault, [members.voters(world)]),
  };
}
