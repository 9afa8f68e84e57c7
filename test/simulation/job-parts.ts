import { jobInvariants } from "./invariants/jobs.ts";
import { lockInvariants } from "./invariants/locks.ts";
import { ProcessesEnd } from "./invariants/processes.ts";
import { NothingStaleStarts } from "./invariants/stale-orders.ts";
import { JobMachines } from "./jobs/job-machines.ts";
import { RunHistory } from "./jobs/run-history.ts";
import { LockMembers } from "./locks/lock-members.ts";
import { aimFault } from "./plan/aim-fault.ts";
import type { Parts } from "./run.ts";
import { JobSubmissions } from "./workload/job-submissions.ts";
import { LockClients } from "./workload/lock-clients.ts";

/** Jobs and the clients of two locks, with most faults aimed at the voters and at the nodes that run jobs. */
export function jobParts(): Parts {
  const members = new LockMembers();
  const history = new RunHistory();
  const machines = new JobMachines(history);
  const clients = new LockClients(members, { locks: 2, clientsPerLock: 2 });
  const jobs = new JobSubmissions({ intervalMs: 3_000 });
  return {
    install: (world) => members.install(world, machines.install(world, members.cards)),
    workloads: [clients, jobs],
    invariants: [
      ...lockInvariants(clients),
      ...jobInvariants({ history, machines, submissions: jobs.submissions }),
      new NothingStaleStarts({ history, submissions: jobs.submissions }),
      new ProcessesEnd(),
    ],
    apply: (world, fault) => members.cards.apply(world, fault),
    aim: (world, fault) => aimFault(world, fault, [members.voters(world), history.holders()]),
  };
}
