import type { Acting } from "@pi-controller/access";
import { pick, type Random } from "@pi-controller/runtime";
import { overdueStatements } from "@pi-controller/trust";
import type { RunningPeer } from "../world/compose-peer.ts";
import type { SimulatedMachine } from "../world/simulated-machine.ts";
import type { World } from "../world/world.ts";

/** Simulated keyrings accept any password. */
export const PASSWORD = "any";

/** A member whose process runs, and that process. */
export interface RunningMember {
  readonly machine: SimulatedMachine;
  readonly peer: RunningPeer;
}

export function runningMembers(world: World): RunningMember[] {
  return world.machines.flatMap((machine) =>
    machine.isRunning && machine.peer !== undefined ? [{ machine, peer: machine.peer }] : [],
  );
}

/** A random member for a user to work through. */
export function anyMember(world: World, random: Random): RunningMember | undefined {
  return pick(random, runningMembers(world));
}

/** The admin who has founded the mesh. */
export function admin(world: World): Acting {
  const { id, name, roles } = world.founding.authority.user.user;
  return {
    address: "192.0.2.1",
    userAgent: "simulation",
    correlationId: "simulation",
    principal: {
      userId: id,
      userName: name,
      roles,
      rules: [{ verbs: ["*"], resources: ["*"] }],
      via: "session",
      credentialId: "simulation",
      idleExpiresAt: null,
      expiresAt: null,
      canUnseal: true,
    },
  };
}

/** Like an admin's login, signs whatever is waiting for the authority. Rejects if publishing fails. */
export async function logIn(world: World, { peer }: RunningMember): Promise<number> {
  const { trust } = peer.core;
  const overdue = await overdueStatements(trust, trust.view, world.founding.authority);
  if (overdue.length > 0) await trust.publish(overdue);
  return overdue.length;
}

/** How something ended, for the trace. */
export function outcomeOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
