import { adminOnly, defineManifest, eventText, meshEvent, readVerbs } from "@pi-controller/schema";
import * as z from "zod";

const lease = { name: z.string(), holder: z.string(), token: z.int() };
const voters = { epoch: z.int(), voters: z.array(z.string()) };

export const manifest = defineManifest({
  name: "locks",
  resources: {
    locks: { operator: [...readVerbs, "create", "update"], monitor: readVerbs },
    "lock-voters": adminOnly,
  },
  events: {
    "locks.lease.expired": meshEvent(lease, ({ holder, name }) =>
      eventText.warning(`saw lock ${name} expire: ${holder} stopped renewing it`),
    ),
    "locks.lease.revoked": meshEvent({ ...lease, cluster: z.string().optional() }, ({ holder, name }) =>
      eventText.warning(`revoked lock ${name} from ${holder}`),
    ),
    "locks.voters.changed": meshEvent(voters, ({ voters }, format) =>
      eventText.info(`set the lock voters to ${voters.map((id) => format.nodeName(id)).join(", ")}`),
    ),
    "locks.voters.reset": meshEvent(voters, ({ voters }, format) =>
      eventText.warning(`forced new lock voters: ${voters.map((id) => format.nodeName(id)).join(", ")}`),
    ),
  },
  stateFiles: {
    /** This node's persistent state as a lock voter. */
    voter: { name: "lock-voter", backup: { omitted: "identity" }, kind: "journal" },
  },
});
