import { type Handover, requirePassword } from "@pi-controller/feature/recovery";
import { listVoters, resetVoters } from "../contract/index.ts";

/** Replaces the only voter, as in a mesh of two. Any larger set of voters replaces a revoked one by itself. */
export const onlyVoterHandover: Handover = {
  name: "locks",
  async tasks(request) {
    const { call, calls, oldNode } = request;
    const { items } = await calls.call(listVoters, {}, call);
    if (items.length !== 1 || items[0]?.id !== oldNode) return [];
    const run = async (): Promise<void> => {
      await calls.call(resetVoters, { password: requirePassword(request) }, call);
    };
    return [{ key: "voters", title: "Choose new lock voters, which grant locks after five minutes", run }];
  },
};
